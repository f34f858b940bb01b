// Diagnoses the apps of the user's own cluster, without quoting its stored secrets.
import type { Evidence } from '../apps/diagnosis/diagnose.ts';
import { createEvidence, type EvidenceOptions, fetchDiagnoses } from '../apps/diagnosis/fetch.ts';
import { createSecretStore, storedValues } from '../apps/secrets/store.ts';
import type { StatusSources } from '../cluster/status.ts';
import { createLostNodesQuery } from '../cluster/status.ts';
import { statePaths } from '../runtime/paths.ts';
import type { OperationContext } from './context.ts';
import type { Destination } from './destination.ts';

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
