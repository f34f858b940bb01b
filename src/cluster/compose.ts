import { adaptCommands } from '#support/command-lines';
import { newMarathonPrincipal } from '../components/marathon.ts';
import { resolveEngine } from '../config/defaults.ts';
import { createIsolationError, withAllowedHosts } from '../config/isolation.ts';
import type { ClusterConfig } from '../config/types.ts';
import type { ComposeProject } from '../runtime/docker/compose.ts';
import { composeCluster, previewAllocation } from '../runtime/docker/compose-inputs.ts';
import { makePlan, type PlanInput } from '../topology/plan.ts';
import { describeMissingGate } from './access/protections.ts';
import type { ClusterContext } from './context.ts';
import { loadDockerFeatures } from './docker-features.ts';
import { isPlanned } from './state/record.ts';
import { buildAllocationRequest } from './up/allocate.ts';
import { chooseGate } from './up/choose-gate.ts';
import { canGainForwarder } from './up/close-cluster.ts';
import { assertNoHttpsAliases } from './up/https-alias-needs.ts';
import { omitProxyPasswords } from './up/proxy-passwords.ts';

interface ComposeOptions {
  configFolder?: string | undefined;
  /** The file that the new one replaces, and whose volumes it inherits. */
  replacedText?: string | undefined;
}

/**
 * Describes a cluster as a Docker Compose file. If the cluster doesn't exist in Docker, this describes the one that `up
 * --runtime docker` would create.
 * @throws DevclusterError missing when no Docker engine answers
 */
export async function buildComposeProject(
  context: ClusterContext,
  config: ClusterConfig,
  env: Readonly<Record<string, string | undefined>>,
  { configFolder, replacedText = '' }: ComposeOptions = {},
): Promise<ComposeProject> {
  const record = await context.records.read(config.name);
  if (config.network.allowed !== 'all')
    throw createIsolationError(
      "Compose wouldn't check that the router works before it starts the nodes",
      adaptCommands('Start the cluster with `devcluster up`'),
    );
  assertNoHttpsAliases(config, {
    cause: 'Compose signs no certificates',
    hint: adaptCommands('Start the cluster with `devcluster up`.'),
  });
  // The file has no router, even if the existing cluster has one.
  const existing =
    isPlanned(record) && record.runtime === 'docker'
      ? { ...record, config: withAllowedHosts(record.config, 'all') }
      : undefined;
  // A Compose file makes a new cluster, so it is as closed to other users as a new one, whatever the existing one has.
  const compose = (input: PlanInput) => {
    const plan = makePlan({ ...input, gate: chooseGate(input) });
    const warning = describeMissingGate({ config: input.config, plan });
    if (warning) context.progress.warn(warning);
    return composeCluster(env, plan, input.allocation);
  };
  if (existing && (await canGainForwarder(context, existing)))
    return compose({ ...existing, allocation: { ...existing.allocation, forwarded: true } });
  // Compose can't open a tunnel, so such a cluster needs other addresses.
  if (existing && !existing.allocation.isTunneled) return compose(existing);
  const engine = existing?.engine ?? resolveEngine(config);
  const preview = await previewAllocation(env, buildAllocationRequest(config, engine));
  const request = { config, configFolder, imageSet: preview.imageSet ?? 'clusterd', signal: context.signal };
  const clusterdTag = await (await loadDockerFeatures(context)).chooseClusterdTag(request);
  const allocation = { ...preview, clusterdTag };
  const marathonPrincipal = hasMarathonWithoutPrincipal(replacedText) ? undefined : newMarathonPrincipal;
  const publicConfig = omitProxyPasswords(config, engine, allocation.imageSet);
  return compose({ config: publicConfig, allocation, runtime: 'docker', engine, marathonPrincipal });
}

/** Masters would refuse a principal that Marathon didn't have before. */
function hasMarathonWithoutPrincipal(composeText: string): boolean {
  // Only an upstream Marathon has this flag, or is a service of its own. The user may have changed one of the two.
  const hasUpstreamMarathon = composeText.includes('--mesos_user') || /^ +\S+-marathon:(\s|$)/m.test(composeText);
  return hasUpstreamMarathon && !/mesos_authentication_principal/i.test(composeText);
}
