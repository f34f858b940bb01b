import type { PodStatus } from '../../protocols/marathon/pods.ts';
import type { AppInfo } from '../../protocols/marathon/types.ts';
import type { Cause } from './cause.ts';
import { describeAway } from './text.ts';

/** A node, as far as its tasks are concerned. */
export interface Place {
  name: string;
  address: string;
  /** Whether it is known not to answer, which Mesos notices only after a while. */
  down: boolean;
  /** Whether it was a node of the cluster, and isn't any more. */
  hasLeft?: boolean;
}

/** Finds the place of a task; undefined if that isn't known. */
export type FindPlace = (host: string | undefined, agentId?: string, ports?: readonly number[]) => Place | undefined;

/** States of tasks that have ended. */
export const ends = /^TASK_(FINISHED|FAILED|KILLED|ERROR|LOST|DROPPED|GONE|GONE_BY_OPERATOR)$/;

/** Whether a task takes room on a node that answers. */
export function isThere({ state }: { state: string }): boolean {
  return state !== 'TASK_UNREACHABLE' && !ends.test(state);
}

interface Located {
  host: string | undefined;
  agentId?: string;
  ports?: readonly number[];
  localVolumes?: readonly unknown[];
}

/** Why an app or pod lacks an instance when that was on a node that is down, whatever Marathon still says about it. */
export function causeByNode(
  item: AppInfo | PodStatus,
  trouble: Cause | undefined,
  findPlace: FindPlace,
): (Cause & { app: string; sentence: string; hopeless: boolean }) | undefined {
  if (trouble && trouble.kind !== 'starting' && trouble.kind !== 'unhealthy') return undefined;
  const [tasks, wanted]: [Located[], number] =
    'spec' in item
      ? [item.instances.map((instance) => ({ ...instance, host: instance.agentHostname })), item.spec.scaling.instances]
      : [(item.tasks ?? []).filter(isThere).map((task) => ({ ...task, agentId: task.slaveId ?? '' })), item.instances];
  const placeOf = ({ host, agentId, ports }: Located) => findPlace(host, agentId, ports);
  const onLost = tasks.filter((task) => placeOf(task)?.down);
  // Others may have taken its place, or it isn't wanted any more.
  if (tasks.length - onLost.length >= wanted) return undefined;
  const unhealthy = trouble?.kind === 'unhealthy' ? trouble : undefined;
  const lost = unhealthy ? onLost.find(({ host }) => host === unhealthy.host) : onLost[0];
  const place = lost && placeOf(lost);
  if (!place) return undefined;
  const { host = '', ports = [], localVolumes = [] } = lost;
  const keepsData = localVolumes.length > 0;
  if (place.hasLeft && keepsData) {
    const away = { host, ports, hasLeft: true, holds: 'data' } as const;
    return { app: item.id, kind: 'unplaced', reasons: [], away, sentence: describeAway(away), hopeless: true };
  }
  // An instance with data stays with it.
  const state = place.hasLeft ? 'has left the cluster' : 'is unreachable';
  const awaits = keepsData ? `${place.name}, which ${state}` : `its task to be rescheduled: ${place.name} ${state}`;
  return { app: item.id, kind: 'starting', awaits, sentence: `waits for ${awaits}`, hopeless: false };
}
