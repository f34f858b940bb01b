/** Limits the cost of inspections: callers share readings, results are kept, and few readings run at a time. */

import { type AgentTask, getTaskState, isTaskTerminal } from '#protocols/mesos/agent-records';
import type { ListeningSocket, TaskProgram } from '#protocols/mesos/task-inspection';
import { createLimiter, type Limiter } from '#support/async/limiter';
import type { Agent } from '../agent.ts';
import type { SandboxFiles } from '../http/files.ts';
import { runsInDocker } from '../tasks/tasks.ts';
import type { InspectedTask, TaskView } from './inspected-task.ts';
import { createProcessView } from './process-view.ts';

export interface Inspector {
  readonly agent: Agent;
  readonly files: SandboxFiles;
  readonly observations: WeakMap<AgentTask, Observation>;
  readonly limiters: Readonly<Record<'sockets' | 'programs', Limiter>>;
}

/** What the agent remembers between the inspections of one task. */
export interface Observation extends InspectedTask {
  readonly view: TaskView;
  /** The latest reading of the sockets. It expires at a monotonic time. */
  reading?: { result: Promise<void>; expiresAt: number };
  sockets?: ListeningSocket[] | undefined;
  failedProgram?: Promise<TaskProgram | undefined> | undefined;
}

const queueTimeoutMs = 5000;
/** A reading is reused for a multiple of the time that it took, so that expensive ones are rare. */
const reuse = { factor: 4, maxMs: 3000 };
const maxSockets = 100;

export function createInspector(agent: Agent, files: SandboxFiles): Inspector {
  // A hanging file system blocks each thread that accesses it, so only one program is examined at a time.
  const limiters = { sockets: createLimiter(2), programs: createLimiter(1) };
  return { agent, files, observations: new WeakMap(), limiters };
}

export function observeTask({ agent, observations }: Inspector, inspected: InspectedTask): Observation {
  const { task, executor } = inspected;
  const docker = runsInDocker(agent, task, executor) && agent.docker;
  return observations.getOrInsertComputed(task, () => ({
    ...inspected,
    view: docker ? docker.createView(inspected) : createProcessView(agent, inspected),
  }));
}

export const isTaskRunning = (task: AgentTask) => ['TASK_RUNNING', 'TASK_KILLING'].includes(getTaskState(task));

/** Returns the sockets of a running task, or those that an ended one had at its last inspection. */
export async function readSockets(
  inspector: Inspector,
  observation: Observation,
): Promise<ListeningSocket[] | undefined> {
  const { clock } = inspector.agent.context;
  const { task, view } = observation;
  if (!isTaskRunning(task)) return observation.sockets;
  const startedAt = clock.monotonic();
  if (!observation.reading || observation.reading.expiresAt <= startedAt) {
    const result = runLimited(inspector, 'sockets', async () => {
      const sockets = await view.listSockets();
      // A task that is being killed closes its sockets, which says nothing about why it has failed.
      if (sockets && !task.killed && !isTaskTerminal(task)) observation.sockets = normalizeSockets(sockets);
    }).finally(() => {
      const now = clock.monotonic();
      observation.reading = { result, expiresAt: now + Math.min(reuse.maxMs, (now - startedAt) * reuse.factor) };
    });
    observation.reading = { result, expiresAt: Number.POSITIVE_INFINITY };
  }
  await observation.reading.result;
  return observation.sockets;
}

/** Sorts sockets, and lists each once, although several workers may listen on it. */
function normalizeSockets(sockets: readonly ListeningSocket[]): ListeningSocket[] {
  const distinct = new Map(sockets.map(({ address, port }) => [`${address} ${port}`, { address, port }]));
  return [...distinct.values()]
    .sort((a, b) => a.port - b.port || (a.address < b.address ? -1 : 1))
    .slice(0, maxSockets);
}

export function readProgram(inspector: Inspector, observation: Observation): Promise<TaskProgram | undefined> {
  const { task, view } = observation;
  if (getTaskState(task) !== 'TASK_FAILED') return view.readProgram(false);
  observation.failedProgram ??= runLimited(inspector, 'programs', () => view.readProgram(true)).catch((error) => {
    observation.failedProgram = undefined;
    throw error;
  });
  return observation.failedProgram;
}

function runLimited<T>(
  { agent, limiters }: Inspector,
  kind: keyof Inspector['limiters'],
  job: () => Promise<T>,
): Promise<T> {
  const error = () => new Error('too many tasks are being inspected');
  return limiters[kind](job, { clock: agent.context.clock, ms: queueTimeoutMs, error });
}
