// Decides what state an app or a pod is in. Everything in this file is pure, and also runs in the browser.

import type { DeploymentInfo } from '#protocols/marathon/types';
import { isPodStatus, listInstances, listTasks, type Workload, type WorkloadTask } from '#protocols/marathon/workload';
import type { Diagnosis } from '../diagnosis/diagnose.ts';
import { type FindTaskNode, type TaskNode, usesResources } from '../diagnosis/lost-nodes.ts';
import { isCleanExit } from '../diagnosis/task-end.ts';
import type { Incident } from '../incidents/types.ts';
import { countInstances, type InstanceCounts, listDeploymentIds, listUnhealthyTaskIds } from './counts.ts';
import { chooseState, type Verdict } from './state.ts';

/** How the tasks are doing. During an upgrade, a problem of the new tasks counts although the old ones serve. */
export type RuntimeState =
  | 'running'
  | 'stopped'
  | 'starting'
  | 'crashing'
  | 'unhealthy'
  /** The tasks exit with 0, and are started again. */
  | 'finished'
  /** The tasks fail while a snapshot has stopped the apps that they need. */
  | 'interrupted'
  /** The deployment has to start or stop other apps first. */
  | 'held'
  /** No node offers what an instance needs. */
  | 'unplaced'
  /** An instance is on a node that is down, which Marathon hasn't noticed yet. */
  | 'lost';

/** How the last change went. Old instances still serve if it is `failing` or `cancelled`. */
type RolloutState = 'done' | 'deploying' | 'failing' | 'cancelled';

export interface WorkloadState extends Verdict {
  workload: Workload;
  runtime: RuntimeState;
  rollout: RolloutState;
  /** The instances on a node that is down don't count, although Marathon may still list them. */
  counts: InstanceCounts;
  /** It is false if a task can't report, so that the counts are only what Marathon has heard last. */
  isCertain: boolean;
  /** The tasks of which Marathon only has an earlier report. */
  unseenTaskIds: string[];
  diagnosis: Diagnosis | undefined;
  /** The incidents of the present version, oldest first. */
  incidents: Incident[];
  hasHealthChecks: boolean;
  unhealthyTaskIds: string[];
  /** The deployments that include the workload, whoever has started them. */
  deploymentIds: string[];
}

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
    hasHealthChecks: isPodStatus(workload)
      ? workload.spec.containers.some(({ healthCheck }) => healthCheck !== undefined)
      : (workload.healthChecks ?? []).length > 0,
    unhealthyTaskIds: listUnhealthyTaskIds(workload),
  };
  return withIncidents(facts, incidents, now);
}

/** Completes the judgement, or repeats it with newer incidents. */
export function withIncidents(
  facts: Omit<WorkloadState, keyof Verdict | 'incidents'>,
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
