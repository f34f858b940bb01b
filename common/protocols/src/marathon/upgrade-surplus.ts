// Decides how to remove the surplus of an unfinished upgrade. Everything in this file is pure.
//
// A change that replaces such an upgrade finds more instances than the app should have. Marathon 1.11 stops that many at
// once, and doesn't know the results of its own checks at that point. It counts instances that have crashed, that wait for
// room, and that are still stopping. Source: TaskReplaceActor.scala of Marathon 1.11.24.

import { isTerminal, type TaskState } from '../mesos/types.ts';
import type { QueuePodItem } from './pods.ts';
import type { AppInfo, DeploymentInfo, QueueItem, ReadinessCheckResult } from './types.ts';
import { listInstances, type WorkloadInstance } from './workload.ts';

export interface UpgradeState {
  app: AppInfo;
  deployments: readonly DeploymentInfo[];
  queue: readonly (QueueItem | QueuePodItem)[];
  /** The instances that events have shown as scheduled. No response lists the id of one that was never launched. */
  scheduledIds?: Iterable<string> | undefined;
}

export interface Surplus {
  /** The tasks that have ended or wait for their launch, and those of the new version that aren't ready. */
  failedTaskIds: string[];
  /** Whether more tasks exist than the app should have, as while an old one is stopping. */
  hasExtraTasks: boolean;
  /** Whether the tasks and the instances that wait for their launch are more than the app should have. */
  hasExtraInstances: boolean;
}

const hasEnded = ({ state }: WorkloadInstance): boolean => isTerminal(state as TaskState);

/** Returns undefined unless a listed deployment is restarting the app while a task of an earlier version still runs. */
export function findSurplus(state: UpgradeState): Surplus | undefined {
  const { app, deployments } = state;
  const instances = listInstances(app);
  const restart = deployments
    .flatMap(({ currentActions }) => currentActions)
    .find((each) => each.action === 'RestartApplication' && each.app === app.id);
  if (!restart || !instances.some((each) => each.state === 'TASK_RUNNING' && !each.isCurrent)) return undefined;
  const failed = instances.filter(
    (each) => hasEnded(each) || (each.isCurrent && !isReady(app, restart.readinessCheckResults, each)),
  );
  // An unreachable task may never end, so nobody waits for it.
  const taskCount = instances.filter((each) => each.state !== 'TASK_UNREACHABLE').length;
  return {
    failedTaskIds: [...failed.map(({ id }) => id), ...(countQueued(state) > 0 ? listUnlaunchedTaskIds(state) : [])],
    hasExtraTasks: taskCount > app.instances,
    hasExtraInstances: taskCount + countQueued(state) > app.instances,
  };
}

/** Counts the instances that wait for their first launch, and whose ids are unknown. */
export function countUnknownInstances(state: Omit<UpgradeState, 'deployments'>): number {
  const knownCount = listInstances(state.app).filter(hasEnded).length + listUnlaunchedTaskIds(state).length;
  return Math.max(0, countQueued(state) - knownCount);
}

function isReady(
  app: AppInfo,
  results: readonly ReadinessCheckResult[],
  { id, state, tasks }: WorkloadInstance,
): boolean {
  if (state !== 'TASK_RUNNING' || tasks.some(({ isHealthy }) => isHealthy === false)) return false;
  return !app.readinessChecks?.length || results.some(({ taskId, ready }) => taskId === id && ready);
}

/** Marathon finds an instance by the id that its first task will have. */
function listUnlaunchedTaskIds({ app, scheduledIds = [] }: Pick<UpgradeState, 'app' | 'scheduledIds'>): string[] {
  const isLaunched = (instanceId: string) => app.tasks?.some(({ id }) => id.startsWith(instanceId));
  return [...scheduledIds].filter((id) => !isLaunched(id)).map((id) => `${id}._app.1`);
}

function countQueued({ app, queue }: Pick<UpgradeState, 'app' | 'queue'>): number {
  return queue.reduce((sum, item) => sum + ('app' in item && item.app.id === app.id ? item.count : 0), 0);
}
