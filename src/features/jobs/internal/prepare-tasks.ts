// Finds the tasks of an app's `prepare` in the states of a Mesos master and its agents.

import { prepareLabel } from '#protocols/mesos/jobs';
import { isTerminal, type TaskState } from '#protocols/mesos/types';

/** A task in the /state of a master or an agent. One that an agent has only queued has no state. */
interface ListedTask {
  id: string;
  framework_id: string;
  state?: string;
  labels?: readonly { key: string; value?: string }[];
}

type TaskLists = Partial<
  Record<'tasks' | 'queued_tasks' | 'unreachable_tasks' | 'completed_tasks', readonly ListedTask[]>
>;

interface AgentFramework {
  executors?: readonly TaskLists[];
  completed_executors?: readonly TaskLists[];
}

export interface AgentState {
  frameworks?: readonly AgentFramework[];
  completed_frameworks?: readonly AgentFramework[];
}

export interface PrepareTasks {
  /** The tasks whose processes may still run. */
  running: ListedTask[];
  /** The frameworks that the master still keeps for such tasks, whether those run or not. */
  frameworkIds: string[];
}

/** An agent knows best whether its task runs, so the master only counts for the tasks that no agent lists. */
export function findPrepareTasks(
  app: string,
  master: { frameworks: readonly TaskLists[] },
  agents: readonly AgentState[],
): PrepareTasks {
  const listTasks = (lists: TaskLists) =>
    [lists.tasks, lists.queued_tasks, lists.unreachable_tasks, lists.completed_tasks]
      .flatMap((tasks) => tasks ?? [])
      .filter(({ labels }) => labels?.some(({ key, value }) => key === prepareLabel && value === app));
  const agentFrameworks = agents.flatMap((agent) => [
    ...(agent.frameworks ?? []),
    ...(agent.completed_frameworks ?? []),
  ]);
  const ofMaster = master.frameworks.flatMap(listTasks);
  const ofAgents = agentFrameworks.flatMap(({ executors = [] }) => executors).flatMap(listTasks);
  const ended = agentFrameworks.flatMap(({ completed_executors = [] }) => completed_executors).flatMap(listTasks);
  const tasksById = new Map([...ofMaster, ...ofAgents].map((task) => [task.id, task]));
  for (const { id } of ended) tasksById.delete(id);
  return {
    running: [...tasksById.values()].filter(({ state = 'TASK_STAGING' }) => !isTerminal(state as TaskState)),
    frameworkIds: ofMaster.map(({ framework_id }) => framework_id),
  };
}
