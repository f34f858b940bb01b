// Decides what state an app or a pod is in. Everything in this file is pure, and also runs in the browser.

import type { DeploymentInfo } from '#protocols/marathon/types';
import { isPodStatus, listInstances, listTasks, type Workload, type WorkloadTask } from '#protocols/marathon/workload';
import type { Diagnosis } from '../diagnosis/diagnose.ts';
import { type FindTaskNode, type TaskNode, usesResources } from '../diagnosis/lost-nodes.ts';
import { isCleanExit } from '../diagnosis/task-end.ts';
import type { Incident } from '../incidents/types.ts';
import { countInstances, type InstanceCounts, listDeploymentIds, listUnhealthyTaskIds } from './counts.ts';
import {
  chooseState,
  type RolloutState,
  type RuntimeState,
  type StateWithDetail,
  type WorkloadState,
} from './state.ts';

export interface WorkloadContext {
  diagnosis?: Diagnosis | undefined;
  deployments?: readonly DeploymentInfo[];
  /** A target's nodes aren't known. */
  findNode?: FindTaskNode | undefined;
  /** These may be of any app. */
  incidents?: readonly Incident[] | undefined;
}

export function judgeWorkload(workload: Workload, context: WorkloadContext, now = Date.now()): WorkloadState {
  const { diagnosis, deployments = [], findNode, incidents = [] } = context;
  const nodeOf = ({ host, agentId, ports }: WorkloadTask) => findNode?.(host, agentId, ports);
  // The tasks of a partitioned node may well be running.
  const isLive = (task: WorkloadTask) => !nodeOf(task)?.down || nodeOf(task)?.isPartitioned === true;
  const unseen = listTasks(workload).filter((task) => usesResources(task) && isUnseen(nodeOf(task)));
  const counts = countInstances(workload, isLive);
  const runtime = diagnosis ? classifyDiagnosis(diagnosis) : classifyCounts(counts);
  const basics = { workload, runtime, counts, diagnosis, deploymentIds: listDeploymentIds(workload, deployments) };
  const facts = {
    ...basics,
    rollout: judgeRollout(basics),
    isCertain: !unseen.some(isLive),
    unseenTaskIds: unseen.map(({ id }) => id),
    deadTaskIds: unseen.filter((task) => !isLive(task)).map(({ id }) => id),
    hasHealthChecks: isPodStatus(workload)
      ? workload.spec.containers.some(({ healthCheck }) => healthCheck !== undefined)
      : (workload.healthChecks ?? []).length > 0,
    unhealthyTaskIds: listUnhealthyTaskIds(workload),
  };
  return withIncidents(facts, incidents, now);
}

/** Completes the judgement, or repeats it with newer incidents. */
export function withIncidents(
  facts: Omit<WorkloadState, keyof StateWithDetail | 'incidents'>,
  all: readonly Incident[],
  now: number,
): WorkloadState {
  const app = { ...facts, incidents: all.filter((incident) => isAboutVersion(incident, facts.workload)) };
  const { state, detail } = chooseState(app, now);
  return { ...app, state, detail };
}

const isUnseen = (node: TaskNode | undefined) => node?.down || node?.isSilent;

/** Incidents are collected less often than versions may come, so those of a replaced one can still be on the list. */
function isAboutVersion({ app, lastAt }: Incident, workload: Workload): boolean {
  const changedAt = isPodStatus(workload) ? workload.spec.version : workload.versionInfo?.lastConfigChangeAt;
  return app === workload.id && (changedAt === undefined || Date.parse(lastAt) >= Date.parse(changedAt));
}

const runtimeOfKind: Record<string, RuntimeState> = {
  ended: 'crashing',
  unhealthy: 'unhealthy',
  unplaced: 'unplaced',
  held: 'held',
};

/** @param diagnosis a diagnosis, or its summary in a cluster's status */
export function classifyDiagnosis(diagnosis: Diagnosis | { kind: string; isExpected?: true }): RuntimeState {
  if ('reason' in diagnosis) {
    if (diagnosis.kind === 'ended' && isCleanExit(diagnosis.reason)) return 'finished';
    if (diagnosis.reason.type === 'lost-node') return 'lost';
  }
  return diagnosis.isExpected ? 'interrupted' : (runtimeOfKind[diagnosis.kind] ?? 'starting');
}

function classifyCounts({ desired, serving }: InstanceCounts): RuntimeState {
  if (desired === 0) return 'stopped';
  return serving < desired ? 'starting' : 'running';
}

function judgeRollout(state: Pick<WorkloadState, 'workload' | 'runtime' | 'counts' | 'deploymentIds'>): RolloutState {
  const { workload, runtime, counts, deploymentIds } = state;
  if (counts.servingOld > 0 && (runtime === 'crashing' || runtime === 'unhealthy')) return 'failing';
  if (deploymentIds.length === 0) return counts.servingOld > 0 ? 'cancelled' : 'done';
  // A deployment that hangs because of one app may be done with the others.
  const isComplete = counts.running === counts.desired && counts.serving === counts.desired;
  return isComplete && listInstances(workload).every(({ isCurrent }) => isCurrent) ? 'done' : 'deploying';
}
