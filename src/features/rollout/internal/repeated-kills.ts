// Finds the apps whose tasks are killed again and again before any has been healthy. The verdict doesn't depend on it.
// Such an app can still recover, for instance when its database is up, so the kills only cause a notice.

import { hasMemoryLimit, isUnexplainedKill } from '#protocols/marathon/memory-kills';
import type { MarathonEvent } from '#protocols/marathon/types';
import {
  definitionOf,
  isCurrent,
  isPodStatus,
  listInstances,
  shortId,
  type Workload,
} from '#protocols/marathon/workload';
import { parseProgramEnd } from '#protocols/mesos/program-end';
import { startsOf } from '../../diagnosis/past-ends.ts';

/** `signal` is a SIGKILL that nobody has asked for. It only counts under a memory limit, which may be its cause. */
export type KillCause = 'memory' | 'signal' | 'health-check';

export interface RepeatedKills {
  app: string;
  /** The cause of each kill. */
  causes: readonly KillCause[];
}

export interface KillRecorder {
  observe(event: MarathonEvent): void;
  /**
   * Lists the workloads whose present version has had repeated kills, and no healthy instance.
   * @param diagnosedIds the workloads that don't run as they should; one without a health check is judged by this
   */
  findRepeatedKills(workloads: readonly Workload[], diagnosedIds: readonly string[]): RepeatedKills[];
}

interface AppRecord {
  /** The kills by the instance and its start, so that the containers of a pod count once. */
  kills: Map<string, { taskId: string; version: string; cause: KillCause }>;
  healthyVersions: Set<string>;
  /** The short ids of the instances whose task fails its health check. */
  unhealthyInstances: Set<string>;
}

const minKills = 2;

export function createKillRecorder(): KillRecorder {
  const records = new Map<string, AppRecord>();
  const getRecord = (id: string) => {
    return records.getOrInsert(id, { kills: new Map(), healthyVersions: new Set(), unhealthyInstances: new Set() });
  };
  return {
    observe(event) {
      if (event.eventType === 'instance_health_changed_event') recordHealth(getRecord(event.runSpecId), event);
      if (event.eventType === 'status_update_event') recordStatus(getRecord(event.appId), event);
      if (event.eventType === 'unhealthy_instance_kill_event')
        recordKill(getRecord(event.appId), event, 'health-check');
    },
    findRepeatedKills: (workloads, diagnosedIds) =>
      workloads.flatMap((workload) => {
        const record = getRecord(workload.id);
        recordHealthyInstances(record, workload);
        const isPresent = (version: string) => isPresentVersion(workload, version);
        const causes = [...record.kills.values()]
          .filter(({ version }) => isPresent(version))
          .filter(({ cause, taskId }) => cause !== 'signal' || hasMemoryLimit(definitionOf(workload), taskId))
          .map(({ cause }) => cause);
        const hasWorked =
          countCheckedTasks(workload) > 0
            ? [...record.healthyVersions].some(isPresent)
            : !diagnosedIds.includes(workload.id);
        return causes.length >= minKills && !hasWorked ? [{ app: workload.id, causes }] : [];
      }),
  };
}

type EventOf<Type> = Extract<MarathonEvent, { eventType: Type }>;

function recordHealth(record: AppRecord, event: EventOf<'instance_health_changed_event'>): void {
  if (event.healthy === true) record.healthyVersions.add(event.runSpecVersion);
  if (event.healthy === false) record.unhealthyInstances.add(shortId(event.instanceId));
}

/** If Mesos runs the health check, its kill has no event of its own: the instance is unhealthy, and then killed. */
function recordStatus(record: AppRecord, event: EventOf<'status_update_event'>): void {
  const { taskId, taskStatus, message } = event;
  if (taskStatus !== 'TASK_FAILED' && taskStatus !== 'TASK_KILLED') return;
  const wasUnhealthy = record.unhealthyInstances.delete(shortId(taskId));
  const { isOutOfMemory } = parseProgramEnd(message ?? '');
  if (isOutOfMemory) recordKill(record, event, 'memory');
  else if (taskStatus === 'TASK_KILLED' && wasUnhealthy) recordKill(record, event, 'health-check');
  else if (isUnexplainedKill({ taskId, state: taskStatus, message })) recordKill(record, event, 'signal');
}

function recordKill({ kills }: AppRecord, task: { taskId: string; version: string }, cause: KillCause): void {
  const key = `${shortId(task.taskId)} ${startsOf(task.taskId)}`;
  if (!kills.has(key)) kills.set(key, { taskId: task.taskId, version: task.version, cause });
}

/** Instances that were healthy before the wait began, as when an app is scaled, have no event. */
function recordHealthyInstances({ healthyVersions }: AppRecord, workload: Workload): void {
  for (const { version, tasks } of listInstances(workload))
    if (version && tasks.filter(({ isHealthy }) => isHealthy).length >= countCheckedTasks(workload))
      healthyVersions.add(version);
}

/** Counts the tasks of one instance that have a health check. */
function countCheckedTasks(workload: Workload): number {
  if (isPodStatus(workload)) return workload.spec.containers.filter(({ healthCheck }) => healthCheck).length;
  return workload.healthChecks?.length ? 1 : 0;
}

function isPresentVersion(workload: Workload, version: string): boolean {
  return isPodStatus(workload) ? version === workload.spec.version : isCurrent(workload, version);
}
