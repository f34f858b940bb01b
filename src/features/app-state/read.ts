// Reads the state of apps and pods, for the commands and the library.

import type { MarathonClient } from '../../clients/marathon.ts';
import type { MesosClient } from '../../clients/mesos.ts';
import type { StatusSources } from '../../cluster/status.ts';
import type { LostNodes } from '../../components/outage.ts';
import {
  createEvidence,
  createEvidenceOptions,
  type DiagnosisContext,
  type EvidenceOptions,
  type FindLost,
  type Nodes,
} from '../diagnosis/create-evidence.ts';
import type { Diagnosis } from '../diagnosis/diagnose.ts';
import { fetchMarathonState } from '../diagnosis/fetch.ts';
import type { InspectionScope } from '../diagnosis/inspect.ts';
import type { PodVersionCache } from '../diagnosis/pod-versions.ts';
import { diagnoseWorkloads } from './diagnose.ts';
import { judgeWorkload, type WorkloadState } from './judge.ts';

interface StateSources {
  marathon: Parameters<typeof fetchMarathonState>[0] & Pick<MarathonClient, 'activity'>;
  mesos: MesosClient | (() => Promise<MesosClient | undefined>);
  /** A target has no plan. */
  plan: Nodes | undefined;
}

export interface StateQuery extends InspectionScope, EvidenceOptions {
  lost?: LostNodes | FindLost | undefined;
  /** Without it, a cancelled upgrade of a pod that is otherwise sound isn't looked for. */
  podVersions?: PodVersionCache | undefined;
}

/** Rejects if Marathon doesn't respond. The apps come before the pods. */
export async function readWorkloadStates(
  { marathon, mesos, plan }: StateSources,
  query: StateQuery = {},
): Promise<WorkloadState[]> {
  const responses = await fetchMarathonState(marathon, query);
  const evidence = createEvidence(typeof mesos === 'function' ? mesos : async () => mesos, plan, query.lost, query);
  const [diagnoses, findNode] = await Promise.all([
    diagnoseWorkloads(responses, { marathon, evidence }, query),
    evidence.local?.createNodeFinder(),
  ]).finally(evidence.close);
  const { apps, pods, deployments } = responses;
  const diagnosisById = new Map(diagnoses.map((diagnosis) => [diagnosis.app, diagnosis]));
  return [...apps, ...pods]
    .filter(({ id }) => query.isSelected?.(id) ?? true)
    .map((workload) => judgeWorkload(workload, { diagnosis: diagnosisById.get(workload.id), deployments, findNode }));
}

export async function readDiagnoses(sources: StateSources, query?: StateQuery): Promise<Diagnosis[]> {
  return (await readWorkloadStates(sources, query)).flatMap(({ diagnosis }) => diagnosis ?? []);
}

/** Returns the function by which a status gets its diagnoses. */
export function createDiagnoser(context: DiagnosisContext): NonNullable<StatusSources['troubles']> {
  return (marathon, mesos, plan, lost) =>
    readDiagnoses({ marathon, mesos, plan }, { ...createEvidenceOptions(context, plan.name), lost });
}

/** Returns the sentence that explains why this app or pod doesn't run, or undefined if it runs. */
export async function describeAppState(
  id: string,
  marathon: MarathonClient,
  mesos: StateSources['mesos'],
  plan?: Nodes,
  lost?: FindLost,
  options?: EvidenceOptions,
): Promise<string | undefined> {
  const [diagnosis] = await readDiagnoses(
    { marathon, mesos, plan },
    { ...options, lost, isSelected: (each) => each === id },
  );
  return diagnosis?.sentence;
}
