// Fetches Marathon's state, and diagnoses the apps in it.

import type { MarathonClient } from '../../clients/marathon.ts';
import type { MesosClient } from '../../clients/mesos.ts';
import type { StatusSources } from '../../cluster/status.ts';
import type { LostNodes } from '../../components/outage.ts';
import type { MarathonResponses } from './cause.ts';
import {
  createEvidence,
  createEvidenceOptions,
  type DiagnosisContext,
  type EvidenceOptions,
  type FindLost,
  type Nodes,
} from './create-evidence.ts';
import { type Diagnosis, diagnoseApps } from './diagnose.ts';
import { markExpectedDiagnoses } from './expected.ts';
import { addStuckVersions, inspectApps } from './inspect.ts';

export async function fetchMarathonState(
  marathon: Pick<MarathonClient, 'appsWithTasks' | 'pods' | 'queue' | 'deployments'>,
): Promise<MarathonResponses> {
  const [apps, pods, queue, deployments] = await Promise.all([
    marathon.appsWithTasks(),
    marathon.pods(),
    marathon.queue(),
    marathon.deployments(),
  ]);
  return { apps, pods, queue, deployments };
}

/** Returns the sentence that explains why this app or pod doesn't run, or undefined if it runs. */
export async function describeAppState(
  id: string,
  marathon: MarathonClient,
  mesos: () => Promise<MesosClient | undefined>,
  plan?: Nodes,
  lost?: FindLost,
  options?: EvidenceOptions,
): Promise<string | undefined> {
  const diagnoses = await diagnoseApps(await fetchMarathonState(marathon), createEvidence(mesos, plan, lost, options));
  return diagnoses.find(({ app }) => app === id)?.sentence;
}

/** Diagnoses all apps and pods of a cluster that don't run as they should. It is quick, since it inspects no tasks. */
export async function fetchDiagnoses(
  marathon: MarathonClient,
  mesos: MesosClient,
  plan: Nodes,
  lost?: LostNodes | FindLost,
  options?: EvidenceOptions,
): Promise<Diagnosis[]> {
  const responses = await fetchMarathonState(marathon);
  const evidence = createEvidence(async () => mesos, plan, lost, options);
  return addStuckVersions(responses, await diagnoseApps(responses, evidence), evidence);
}

/** Like `fetchDiagnoses`, and also inspects the failing tasks of the selected apps. */
export async function fetchInspectedDiagnoses(
  { marathon, mesos, plan }: { marathon: MarathonClient; mesos: MesosClient; plan: Nodes },
  { lost, isSelected, ...options }: EvidenceOptions & { lost?: FindLost; isSelected?: (app: string) => boolean },
): Promise<Diagnosis[]> {
  const evidence = createEvidence(async () => mesos, plan, lost, options);
  return inspectApps(await fetchMarathonState(marathon), evidence, isSelected).finally(evidence.close);
}

/** Returns the function by which a status gets its diagnoses. */
export function createDiagnoser(context: DiagnosisContext): NonNullable<StatusSources['troubles']> {
  return async (marathon, mesos, plan, lost) => {
    const diagnoses = await fetchDiagnoses(marathon, mesos, plan, lost, createEvidenceOptions(context, plan.name));
    return markExpectedDiagnoses(diagnoses, marathon);
  };
}
