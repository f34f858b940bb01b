// Diagnoses apps whose tasks are on nodes that devcluster knows to be down. Mesos and Marathon only notice that later.
import type { PodStatus } from '../../protocols/marathon/pods.ts';
import type { AppInfo } from '../../protocols/marathon/types.ts';
import type { Cause } from './cause.ts';
import { describeMasterWait, describeUnreachableNode } from './text.ts';

/** The node that a task runs on. */
export interface TaskNode {
  name: string;
  address: string;
  /** Whether the node is known to be unresponsive. */
  down: boolean;
  /** Whether the node runs, but is cut off from the others. */
  isPartitioned?: boolean;
  /** Whether the node was removed from the cluster. */
  hasLeft?: boolean;
  /** Whether a new leading master waits ten minutes for the node's agent, before it reports its tasks as lost. */
  isAwaitedByMaster?: boolean;
}

/** Finds a task's node, or returns undefined if it isn't known. */
export type FindTaskNode = (
  host: string | undefined,
  agentId?: string,
  ports?: readonly number[],
) => TaskNode | undefined;

/** States of tasks that have ended. */
export const terminalStatePattern = /^TASK_(FINISHED|FAILED|KILLED|ERROR|LOST|DROPPED|GONE|GONE_BY_OPERATOR)$/;

/** Whether a task has neither ended nor become unreachable, and so uses a node's resources. */
export function usesResources({ state }: { state: string }): boolean {
  return state !== 'TASK_UNREACHABLE' && !terminalStatePattern.test(state);
}

const nodeStates = { removed: 'has left the cluster', down: 'is unreachable' };

/** Whether a starting app's diagnosis has come from `diagnoseLostNode`. */
export function isWaitingForLostNode({ awaits }: { awaits: string }): boolean {
  return Object.values(nodeStates).some((state) => awaits.endsWith(state));
}

interface TaskLocation {
  host: string | undefined;
  agentId?: string;
  ports?: readonly number[];
  localVolumes?: readonly unknown[];
}

/**
 * Diagnoses an app or pod that lacks an instance because its node is down. The result overrides an earlier diagnosis of
 * `starting` or `unhealthy`.
 */
export function diagnoseLostNode(
  item: AppInfo | PodStatus,
  diagnosis: Cause | undefined,
  findNode: FindTaskNode,
): (Cause & { app: string; sentence: string; hopeless: boolean }) | undefined {
  if (diagnosis && diagnosis.kind !== 'starting' && diagnosis.kind !== 'unhealthy') return undefined;
  const [tasks, desired]: [TaskLocation[], number] =
    'spec' in item
      ? [item.instances.map((instance) => ({ ...instance, host: instance.agentHostname })), item.spec.scaling.instances]
      : [
          (item.tasks ?? []).filter(usesResources).map((task) => ({ ...task, agentId: task.slaveId ?? '' })),
          item.instances,
        ];
  const nodeOf = ({ host, agentId, ports }: TaskLocation) => findNode(host, agentId, ports);
  const lostTasks = tasks.filter((task) => nodeOf(task)?.down);
  // Enough instances are on other nodes: the lost ones were replaced, or the app was scaled down.
  if (tasks.length - lostTasks.length >= desired) return undefined;
  const unhealthy = diagnosis?.kind === 'unhealthy' ? diagnosis : undefined;
  const lostTask = unhealthy ? lostTasks.find(({ host }) => host === unhealthy.host) : lostTasks[0];
  const node = lostTask && nodeOf(lostTask);
  if (!node) return undefined;
  const { host = '', ports = [], localVolumes = [] } = lostTask;
  const keepsData = localVolumes.length > 0;
  if (node.hasLeft && keepsData) {
    const unreachable = { host, ports, hasLeft: true, holds: 'data' } as const;
    return {
      app: item.id,
      kind: 'unplaced',
      reasons: [],
      away: unreachable,
      sentence: describeUnreachableNode(unreachable),
      hopeless: true,
    };
  }
  // An instance with persistent volumes can't move to another node.
  const state = node.hasLeft ? nodeStates.removed : nodeStates.down;
  const awaits = keepsData ? `${node.name}, which ${state}` : `its task to be rescheduled: ${node.name} ${state}`;
  const delay =
    node.isAwaitedByMaster && !node.hasLeft && !keepsData
      ? `, and ${describeMasterWait(node.name, node.isPartitioned)}`
      : '';
  return { app: item.id, kind: 'starting', awaits, sentence: `waits for ${awaits}${delay}`, hopeless: false };
}
