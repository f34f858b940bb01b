/** The part of an agent's `/state` that lists its tasks. */
export interface AgentTasks {
  frameworks?: { executors?: { tasks?: { id: string; state: string }[] }[] }[];
}

/** The ids of the tasks that run on an agent. Masters and frameworks learn of their ends only later. */
export function listRunningTaskIds({ frameworks = [] }: AgentTasks): string[] {
  return frameworks
    .flatMap(({ executors = [] }) => executors)
    .flatMap(({ tasks = [] }) => tasks)
    .flatMap(({ id, state }) => (state === 'TASK_RUNNING' ? [id] : []));
}
