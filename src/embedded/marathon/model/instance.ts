import type { IpAddress, LocalVolumeId, Timestamp } from '../../../protocols/marathon/types.ts';
import type { Attribute, TaskStatus } from '../../../protocols/mesos/types.ts';
import type { RemovalNote } from '../../../protocols/trash.ts';

/**
 * The wanted state of an instance. `Stopped` keeps its reservation; `Decommissioned` releases it and forgets the
 * instance.
 */
export type Goal = 'Running' | 'Stopped' | 'Decommissioned';

export type Condition =
  | 'Scheduled'
  | 'Provisioned'
  | 'Staging'
  | 'Starting'
  | 'Running'
  | 'Killing'
  | 'Unreachable'
  | 'UnreachableInactive'
  | 'Finished'
  | 'Failed'
  | 'Killed'
  | 'Error'
  | 'Dropped'
  | 'Gone'
  | 'Unknown';

/** Where an instance runs, from the offer that it used. */
export interface Placement {
  readonly agentId: string;
  readonly host: string;
  readonly region?: string;
  readonly zone?: string;
  readonly attributes: readonly Attribute[];
}

/** The current task of an instance. */
export interface InstanceTask {
  readonly id: string;
  /** In the order of the app's ports that have a host port; see `hostPortsByPort` of the launch. */
  readonly hostPorts: readonly number[];
  readonly stagedAt: Timestamp;
  readonly startedAt?: Timestamp;
  /** The last status Mesos reported. */
  readonly status?: TaskStatus;
  readonly ipAddresses: readonly IpAddress[];
}

/** The task of one container of a pod. */
export interface ContainerTask extends InstanceTask {
  /** The container's name. */
  readonly name: string;
}

/** Resources of an agent that are reserved for one instance, whether its task runs or not. */
interface Reservation {
  readonly volumes: readonly LocalVolumeId[];
  /** When it was requested; absent once it has appeared in an offer. */
  readonly askedAt?: Timestamp;
  /** When the instance was decommissioned, and how many volumes its app lost then. */
  readonly removal?: Pick<RemovalNote, 'removedAt' | 'volumes'>;
}

/** One copy of an app or a pod: plain data, kept in the store. */
export interface Instance {
  /** `shop_web.instance-<uuid>`. */
  readonly id: string;
  /** The path of the app or the pod. */
  readonly appId: string;
  /** Version of the app with which it was or will be launched. */
  readonly appVersion: Timestamp;
  readonly role: string;
  readonly goal: Goal;
  readonly condition: Condition;
  /** When `condition` last changed. */
  readonly since: Timestamp;
  /** When the task was first seen running. */
  readonly activeSince?: Timestamp;
  /** By the checks that Mesos or Marathon run; absent when unknown. */
  readonly healthy?: boolean;
  /** When the agent became unreachable. */
  readonly unreachableSince?: Timestamp;
  readonly placement?: Placement;
  /** For an app. */
  readonly task?: InstanceTask;
  /** For a pod: one for each container, in the pod's order. */
  readonly containers?: readonly ContainerTask[];
  /** Only for an instance that keeps data. */
  readonly reservation?: Reservation;
}

const terminalConditions: ReadonlySet<Condition> = new Set([
  'Finished',
  'Failed',
  'Killed',
  'Error',
  'Dropped',
  'Gone',
  'Unknown',
]);

/** Whether the instance's task has ended for good. */
export function isTerminalCondition(condition: Condition): boolean {
  return terminalConditions.has(condition);
}

/** Whether no task of the instance can be running: it waits for an offer, or its task has ended. */
export function holdsNothing(instance: Instance): boolean {
  return instance.condition === 'Scheduled' || isTerminalCondition(instance.condition);
}

/** All tasks of the instance. */
export function tasksOf(instance: Instance): readonly InstanceTask[] {
  if (instance.containers) return instance.containers;
  return instance.task ? [instance.task] : [];
}

/** Identifies one launch of an instance: the id of its first task. */
export function launchOf(instance: Instance): string | undefined {
  return tasksOf(instance)[0]?.id;
}

/** Whether to release the instance's resources: it isn't wanted any more, and nothing of it runs. */
export function isReleasable(instance: Instance): boolean {
  return instance.reservation !== undefined && instance.goal === 'Decommissioned' && holdsNothing(instance);
}

/** The instance, waiting for its next launch. It keeps the last task, since the next id is derived from that one's. */
export function rescheduled(instance: Instance): Instance {
  const { healthy: _h, activeSince: _a, unreachableSince: _u, ...kept } = instance;
  return { ...kept, condition: 'Scheduled' };
}

const activeConditions: ReadonlySet<Condition> = new Set([
  'Provisioned',
  'Staging',
  'Starting',
  'Running',
  'Killing',
  'Unreachable',
]);

/** Whether the instance has a task that may be running. */
export function isActive(instance: Instance): boolean {
  return activeConditions.has(instance.condition);
}

/** Whether the instance's agent can't be reached. */
export function isAway(instance: Instance): boolean {
  return instance.condition === 'Unreachable' || instance.condition === 'UnreachableInactive';
}
