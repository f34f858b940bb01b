// Selects the checks that concern the user's cluster, so that `doctor` doesn't describe every kind of cluster.

import { listUpstreamComponents } from '../../components/image-sets.ts';
import { resolveEngine } from '../../config/defaults.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { servicesOf } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { DoctorCheck } from './check.ts';

/** The user's cluster if it exists, and the configuration if it is valid. */
interface ClusterSetup {
  plan?: ClusterPlan | undefined;
  config?: ClusterConfig | undefined;
}

const upstreamChecks = /^(zookeeper$|images-)/;
const dockerRuntimeChecks = /^(limits$|docker-)/;
/** A note from these checks means that there is enough for the embedded servers, but not for the upstream programs. */
const capacityChecks = ['docker-memory', 'docker-disk'];

/** Returns the checks to show by default. Warnings and failures are always among them. */
export function selectRelevantChecks(checks: readonly DoctorCheck[], setup: ClusterSetup): readonly DoctorCheck[] {
  if (usesUpstreamPrograms(setup)) return checks;
  const mayUseDocker = setup.config?.runtime === 'docker' || (setup.plan ?? setup.config)?.runtime !== 'process';
  return checks.flatMap((check): DoctorCheck[] => {
    const { name, state } = check;
    if (state === 'warning' || state === 'failure') return [check];
    if (upstreamChecks.test(name) || (dockerRuntimeChecks.test(name) && !mayUseDocker)) return [];
    return [capacityChecks.includes(name) ? { ...check, state: 'ok' } : check];
  });
}

function usesUpstreamPrograms({ plan, config }: ClusterSetup): boolean {
  if (plan?.nodes.flatMap(servicesOf).some(({ engine }) => engine === 'mesos')) return true;
  if (!config) return false;
  return listUpstreamComponents(config, resolveEngine(config)).length > 0;
}
