import { untilAborted } from '#support/async/promises';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { ifFound, messageOf } from '#support/errors';
import type { MasterState, MesosClient, Sandbox, TaskState } from '../../clients/mesos.ts';
import { isTaskOf } from '../tasks/app-tasks.ts';
import type { TaskLines } from '../tasks/files.ts';
import { lastLinesOfStream } from '../tasks/logs.ts';

/** The last lines of one of a task's streams. */
export interface TaskOutput {
  taskId: string;
  stream: TaskLines['stream'];
  /** One text, since a secret may have several lines. */
  text: string;
  /** The latest time at which the last line can have been written, in milliseconds since 1970. */
  writtenAt: number;
  /** The file's size in bytes, just after the lines were read. */
  size?: number;
  /** How many of the last lines a healthy catalog entry wrote after its start; undefined for other tasks. */
  linesAfterStart?: number;
  /** When the task ended; undefined while it runs. */
  endedAt?: number | undefined;
}

/** The limit for all tasks together, so that a report is completed even if agents hang. */
const timeoutMs = 5_000;
/** How many of the last lines of each stream to read. */
const maxLines = 500;

/** The output in a task's sandbox; empty streams are left out. */
export async function readSandboxOutput(mesos: MesosClient, sandbox: Sandbox): Promise<TaskOutput[]> {
  const read = async (stream: TaskLines['stream']): Promise<TaskOutput[]> => {
    const lines = await lastLinesOfStream(mesos, sandbox, stream, maxLines);
    if (lines.length === 0) return [];
    const [modifiedAt = 0, { offset: size }] = await Promise.all([
      mesos.modifiedAt(sandbox, stream),
      mesos.read(sandbox, stream, -1),
    ]);
    // Agents report whole seconds.
    const writtenAt = modifiedAt + 999;
    return [{ taskId: sandbox.taskId, stream, text: lines.join('\n'), writtenAt, size }];
  };
  return (await Promise.all([read('stdout'), read('stderr')])).flat();
}

/**
 * The output of the running and ended tasks of these apps or groups.
 * @param includesJobs whether the tasks of frameworks that have ended count too
 * @returns also why some of it is missing
 */
export async function readTaskOutput(
  mesos: MesosClient,
  ids: readonly string[],
  includesJobs = false,
): Promise<{ output: TaskOutput[]; problems: string[] }> {
  const signal = createTimeoutSignal(timeoutMs);
  const output: TaskOutput[] = [];
  const problems = new Set<string>();
  const recordProblem = (error: unknown) =>
    problems.add(error === signal.reason ? `timeout after ${timeoutMs / 1000} s` : messageOf(error));
  const readTask = async (state: MasterState, { id, endedAt }: ListedTask) => {
    const sandbox = await ifFound(mesos.sandbox(id, state));
    const taskOutput = sandbox ? await readSandboxOutput(mesos, sandbox) : [];
    output.push(...taskOutput.map((each) => ({ ...each, endedAt })));
  };
  try {
    const state = await untilAborted(mesos.state(), signal);
    const frameworks = [...state.frameworks, ...(includesJobs ? state.completed_frameworks : [])];
    const tasks = newestFirst(frameworks).filter((task) => ids.some((id) => isTaskOf(task.id, id)));
    // An agent that hangs doesn't delay the others.
    const readAgent = async (agent: string) => {
      for (const task of tasks.filter((each) => each.slave_id === agent))
        if (!signal.aborted) await untilAborted(readTask(state, task), signal).catch(recordProblem);
    };
    await Promise.all([...new Set(tasks.map((task) => task.slave_id))].map(readAgent));
  } catch (error) {
    recordProblem(error);
  }
  return { output: [...output], problems: [...problems] };
}

type ListedTask = TaskState & Pick<TaskOutput, 'endedAt'>;

function newestFirst(frameworks: MasterState['frameworks']): ListedTask[] {
  const ended = frameworks
    .flatMap((framework) => framework.completed_tasks)
    .map((task) => ({ ...task, endedAt: (task.statuses.at(-1)?.timestamp ?? 0) * 1000 }));
  return [...frameworks.flatMap((framework) => framework.tasks), ...ended.sort((a, b) => b.endedAt - a.endedAt)];
}
