// Diagnoses the apps of the user's own cluster, without quoting its stored secrets.

import type { StatusSources } from '../../cluster/status.ts';
import { createLostNodesQuery } from '../../cluster/status.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import { createSecretStore, storedValues } from '../secrets/store.ts';
import type { Destination } from '../targets/destination.ts';
import type { Evidence } from './diagnose.ts';
import { createEvidence, type EvidenceOptions, fetchDiagnoses } from './fetch.ts';

type DiagnosisContext = Pick<OperationContext, 'env'> & Partial<Pick<OperationContext, 'progress'>>;

export function createEvidenceOptions({ env, progress }: DiagnosisContext, cluster: string): EvidenceOptions {
  const secrets = () => storedValues(createSecretStore(statePaths(env).cluster(cluster).secretsDir));
  return { secrets, detail: progress?.detail };
}

/** Returns the function by which a status gets its diagnoses. */
export function createDiagnoser(context: DiagnosisContext): NonNullable<StatusSources['troubles']> {
  return (marathon, mesos, plan, lost) =>
    fetchDiagnoses(marathon, mesos, plan, lost, createEvidenceOptions(context, plan.name));
}

/** Returns the sources of information about nodes and tasks that a diagnosis uses. */
export function createDestinationEvidence(
  { mesos, cluster, listSecretValues: secrets }: Destination,
  options?: EvidenceOptions,
): Evidence {
  return createEvidence(mesos, cluster?.plan, cluster && createLostNodesQuery(cluster), { secrets, ...options });
}
