// Describes how a runtime ends the tasks of an agent. cluster/data/agents/stop-times.ts decides their time.
import type { ClusterPlan, NodePlan } from '../topology/types.ts';

export interface TaskStop {
  /** The task's id in Mesos. */
  id: string;
  sandbox: string;
  /** The ids of its persistent volumes. */
  volumeIds: readonly string[];
  /** The time between SIGTERM and SIGKILL. */
  graceMs: number;
}

export interface TaskStopResult {
  id: string;
  wasKilled: boolean;
}

export interface TaskStopRequest {
  /** The agent's work folder. */
  workDir: string;
  tasks: readonly TaskStop[];
  /** Whether tasks with containers of their own keep running, because their node's network stays. */
  keepsContainers?: boolean;
  onEnded(result: TaskStopResult): void;
}

/** These functions need nothing from the node host, so they also work if it hangs or runs another build. */
export interface TaskStopper {
  /** @returns the agent's journal, or undefined if no task can be running */
  readJournal(plan: ClusterPlan, node: NodePlan, workDir: string): Promise<string | undefined>;
  /** Stops the tasks side by side, and records for the agent's next start that they didn't end by themselves. */
  stopTasks(plan: ClusterPlan, node: NodePlan, request: TaskStopRequest): Promise<void>;
}
