// Diagnoses apps whose tasks are on nodes that devcluster knows to be down. Mesos and Marathon only notice that later.
import {
  countDesiredInstances,
  isPodStatus,
  listInstances,
  type Workload,
  type WorkloadInstance,
} from '#protocols/marathon/workload';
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
  /** Whether the node's tasks can't report, because its agent doesn't respond, or no master leads. */
  isSilent?: boolean;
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

/**
 * Diagnoses an app or pod that lacks an instance because its node is down. The result overrides an earlier diagnosis of
 * `starting` or `unhealthy`.
 */
export function diagnoseLostNode(
  item: Workload,
  diagnosis: Cause | undefined,
  findNode: FindTaskNode,
): (Cause & { app: string; sentence: string; hopeless: boolean }) | undefined {
  if (diagnosis && diagnosis.kind !== 'starting' && diagnosis.kind !== 'unhealthy') return undefined;
  // Unlike an app's tasks, a pod's instances count in any state.
  const instances = listInstances(item).filter(({ state = '' }) => isPodStatus(item) || usesResources({ state }));
  const nodeOf = ({ host, agentId = '', ports }: WorkloadInstance) => findNode(host, agentId, ports);
  const lostInstances = instances.filter((instance) => nodeOf(instance)?.down);
  // Enough instances are on other nodes: the lost ones were replaced, or the app was scaled down.
  if (instances.length - lostInstances.length >= countDesiredInstances(item)) return undefined;
  const unhealthy = diagnosis?.kind === 'unhealthy' ? diagnosis : undefined;
  const lost = unhealthy ? lostInstances.find(({ host }) => host === unhealthy.host) : lostInstances[0];
  const node = lost && nodeOf(lost);
  if (!node) return undefined;
  const { host, ports, volumes } = lost;
  const keepsData = volumes.length > 0;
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
  const state = node.hasLeft ? 'has left the cluster' : 'is unreachable';
  const awaits = keepsData ? `${node.name}, which ${state}` : `its task to be rescheduled: ${node.name} ${state}`;
  const delay =
    node.isAwaitedByMaster && !node.hasLeft && !keepsData
      ? `, and ${describeMasterWait(node.name, node.isPartitioned)}`
      : '';
  return {
    app: item.id,
    kind: 'starting',
    reason: { type: 'lost-node' },
    awaits,
    sentence: `waiting for ${awaits}${delay}`,
    hopeless: false,
  };
}
