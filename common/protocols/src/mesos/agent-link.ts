/**
 * The private protocol between an embedded agent and the leading embedded master, which works like the public scheduler
 * API. The agent POSTs a SUBSCRIBE to `agentLinkPath` on the master's own port and keeps the response open. That
 * response is a RecordIO stream of `MasterMessage`s (JSON); when the stream ends, the connection is lost.
 *
 * The agent sends every other `AgentMessage` in a POST of its own, with the `agentStreamHeader` from the SUBSCRIBE's
 * response, and gets a 202. A master that doesn't know the stream responds with 403, and the agent subscribes again. A
 * master that isn't leading responds with 307, as on all its routes.
 *
 * Masters and agents always have the same engine, so this protocol needn't be libprocess.
 */
import type {
  AgentInfo,
  ExecutorInfo,
  FrameworkInfo,
  KillPolicy,
  Resource,
  TaskInfo,
  TaskState,
  TaskStatus,
  Value,
} from './types.ts';

export const agentLinkPath = '/internal/agent';
export const agentStreamHeader = 'devcluster-agent-stream';

/** A task in the report of an agent that registers again, so that a new leader knows the agent's tasks. */
export interface TaskReport {
  framework_id: Value;
  info: TaskInfo;
  /** The executor's id; for a command task the same as the task's. */
  executor_id: Value;
  /** All statuses so far, oldest first, without uuid; the last one has the current state. */
  statuses: TaskStatus[];
}

export interface ExecutorReport {
  framework_id: Value;
  info: ExecutorInfo;
}

export type AgentMessage =
  | {
      type: 'SUBSCRIBE';
      /** Without an `id` the master assigns one. */
      agent: AgentInfo;
      version: string;
      /** `slave(1)@ip:port`. */
      pid: string;
      capabilities: string[];
      /** Total resources, with reservations and volumes as checkpointed. */
      resources: Resource[];
      tasks: TaskReport[];
      executors: ExecutorReport[];
      frameworks: FrameworkInfo[];
    }
  | { type: 'PONG' }
  /**
   * The master forwards the status to the framework. The status has a `uuid`, and the framework's ACKNOWLEDGE goes back
   * to the agent. A repeated update has the task's `latest_state`, since later statuses wait behind it.
   *
   * Upstream sends `latest_state` with every update. Here, a scheduler that acknowledges sees each state of a short task
   * in order, in the operator API too. The resources of a scheduler that is gone are still freed, at the next repetition.
   */
  | { type: 'UPDATE'; framework_id: Value; status: TaskStatus; latest_state?: TaskState }
  | { type: 'EXECUTOR_EXITED'; framework_id: Value; executor_id: Value; status: number }
  /** From a custom executor to its framework. */
  | { type: 'MESSAGE'; framework_id: Value; executor_id: Value; data: string }
  /** The response to RECONCILE_TASKS lists the tasks that the agent doesn't know. */
  | { type: 'UNKNOWN_TASKS'; framework_id: Value; task_ids: Value[] }
  | { type: 'UNSUBSCRIBE' };

export type MasterMessage =
  | { type: 'SUBSCRIBED'; agent_id: Value; ping_timeout_ms: number; max_missed_pings: number }
  | { type: 'PING' }
  | { type: 'LAUNCH'; framework: FrameworkInfo; task: TaskInfo; executor?: ExecutorInfo }
  | { type: 'LAUNCH_GROUP'; framework: FrameworkInfo; executor: ExecutorInfo; tasks: TaskInfo[] }
  | { type: 'KILL'; framework_id: Value; task_id: Value; kill_policy?: KillPolicy }
  | { type: 'SHUTDOWN_EXECUTOR'; framework_id: Value; executor_id: Value }
  | { type: 'SHUTDOWN_FRAMEWORK'; framework_id: Value }
  | { type: 'ACKNOWLEDGE'; framework_id: Value; task_id: Value; uuid: string }
  | { type: 'MESSAGE'; framework_id: Value; executor_id: Value; data: string }
  | { type: 'RECONCILE_TASKS'; framework_id: Value; task_ids: Value[] }
  | { type: 'UPDATE_FRAMEWORK'; framework: FrameworkInfo }
  /**
   * The agent's total resources from now on, which it checkpoints with their reservations and volumes. `removal` is the
   * `RemovalNote` of the destroyed volumes, as JSON.
   */
  | { type: 'CHECKPOINT_RESOURCES'; resources: Resource[]; removal?: string }
  /** The agent was marked as gone, and must end all its tasks and itself. */
  | { type: 'SHUTDOWN'; message: string };
