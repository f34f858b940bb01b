/** Starts, watches and kills the process of a custom executor. custom-executors.ts exchanges the messages with it. */
import type { CommandEnd } from '../../../protocols/mesos/task-record.ts';
import type { FrameworkInfo, TaskStatusReason } from '../../../protocols/mesos/types.ts';
import { messageOf } from '../../../support/errors.ts';
import type { ProcessIdentity } from '../../../support/process.ts';
import { type Agent, agentIdOf, type ExecutorRun, environmentOf } from '../agent.ts';
import type { RunningCommand } from '../processes/commands.ts';
import { type AgentExecutor, isDone, stateOf } from '../records.ts';
import { createRun } from '../sandbox/folders.ts';
import { executorEnvironment, mergeVariables, readVariables } from '../tasks/environment.ts';
import { containerStatusOf, imageOf } from '../tasks/infos.ts';
import { prepareSandbox } from '../tasks/prepare.ts';
import { commandLine } from '../tasks/probe.ts';
import { sendUpdate } from '../tasks/statuses.ts';
import { executorEnded } from '../tasks/tasks.ts';
import { callDriverBack, forgetDriver } from './driver-notes.ts';

export function runOf({ executors }: Agent, executor: AgentExecutor): ExecutorRun {
  const known = executors.get(executor);
  if (known) return known;
  const run: ExecutorRun = {
    executor,
    preparing: new AbortController(),
    program: undefined,
    stream: undefined,
    queued: [],
    stopping: false,
    reason: 'REASON_EXECUTOR_TERMINATED',
    cancelWait: () => {},
    cancelKill: () => {},
    stopHeartbeat: () => {},
  };
  executors.set(executor, run);
  return run;
}

export function startProgram(agent: Agent, executor: AgentExecutor, framework: FrameworkInfo): void {
  const run = runOf(agent, executor);
  launch(agent, run, framework).catch((error: unknown) => {
    run.reason = run.stopping ? 'REASON_EXECUTOR_TERMINATED' : 'REASON_CONTAINER_LAUNCH_FAILED';
    takeEnd(agent, run, 1 << 8, `Failed to launch container: ${messageOf(error)}`);
  });
}

/** Takes over a program that an earlier agent started; it has a short time to subscribe again. */
export function adoptProgram(agent: Agent, executor: AgentExecutor, leader: ProcessIdentity): void {
  const { tools, flags } = agent;
  const run = runOf(agent, executor);
  run.program = tools.commands.adopt(executor.directory, leader);
  run.queued = [...executor.tasks.values()].filter((task) => stateOf(task) === 'TASK_STAGING');
  watch(agent, run, run.program);
  void callDriverBack(agent, executor.containerId);
  awaitSubscription(agent, run, flags.executorReregistrationTimeoutMs, 'REASON_EXECUTOR_REREGISTRATION_TIMEOUT');
}

/** Sends SIGTERM and, at the same time, SIGKILL. */
export function killProgram({ preparing, program }: ExecutorRun): void {
  preparing.abort();
  program?.kill(0);
}

/** Cancels the run's timers and ends its stream. The executor's program keeps running. */
export function closeRun({ executors }: Agent, run: ExecutorRun): void {
  executors.delete(run.executor);
  run.cancelWait();
  run.cancelKill();
  run.stopHeartbeat();
  run.stream?.end();
}

/** @throws Error with a message for the task's status, or the signal's reason */
async function launch(agent: Agent, run: ExecutorRun, framework: FrameworkInfo): Promise<void> {
  const { tools, flags } = agent;
  const { executor, preparing } = run;
  const { directory, containerId, frameworkId, info } = executor;
  const image = imageOf(info.container);
  if (image !== undefined)
    throw new Error(
      `the executor needs the image '${image}', but this agent runs executors as local processes. Set the image for the task instead`,
    );
  const executorId = info.executor_id.value;
  const command = info.command ?? {};
  const makeSandbox = () =>
    createRun(tools.workDir, { agentId: agentIdOf(agent), frameworkId, executorId, containerId });
  const sandbox = { directory, makeSandbox, containerId, command, user: command.user ?? framework.user };
  const user = await prepareSandbox(tools, sandbox, preparing.signal);
  const checkpoint = framework.checkpoint === true;
  const base = executorEnvironment(environmentOf(agent), { frameworkId, executorId, directory, checkpoint });
  const variables = await readVariables(command, tools.resolveSecret);
  preparing.signal.throwIfAborted();
  const program = await tools.commands.launch({
    directory,
    command: commandLine(command),
    environment: mergeVariables(base, variables),
    ...(user ? { user } : {}),
  });
  if (agent.executors.get(executor) !== run) return program.release();
  run.program = program;
  watch(agent, run, program);
  if (run.stopping || preparing.signal.aborted) killProgram(run);
  else awaitSubscription(agent, run, flags.executorRegistrationTimeoutMs, 'REASON_EXECUTOR_REGISTRATION_TIMEOUT');
}

function awaitSubscription({ context }: Agent, run: ExecutorRun, ms: number, reason: TaskStatusReason): void {
  const { clock, log } = context;
  run.cancelWait = clock.after(ms, () => {
    log.warn('the executor did not subscribe in time', { executor: run.executor.info.executor_id.value, ms });
    run.reason = reason;
    killProgram(run);
  });
}

function watch(agent: Agent, run: ExecutorRun, program: RunningCommand): void {
  agent.outputBudget.watch(run.executor.directory);
  void program.exited.then((end) => {
    const status = toWaitStatus(end);
    const seconds = agent.flags.executorRegistrationTimeoutMs / 1000;
    const isLate = run.reason === 'REASON_EXECUTOR_REGISTRATION_TIMEOUT';
    takeEnd(agent, run, status, isLate ? `Executor did not register within ${seconds}secs` : 'Executor terminated');
  });
}

/** Encodes how a command ended in the format of wait(2). Every signal is reported as SIGKILL, and an unknown end as 0. */
function toWaitStatus(end: CommandEnd | undefined): number {
  if (!end) return 0;
  return 'status' in end ? end.status << 8 : 9;
}

/** Handles the end of the program, and with it of its tasks. */
function takeEnd(agent: Agent, run: ExecutorRun, status: number, message: string): void {
  const { executor, reason } = run;
  if (agent.executors.get(executor) !== run) return;
  closeRun(agent, run);
  forgetDriver(agent, executor.containerId);
  for (const task of executor.tasks.values()) {
    if (isDone(task)) continue;
    sendUpdate(agent, task, {
      state: task.killed ? 'TASK_KILLED' : 'TASK_FAILED',
      message,
      reason,
      source: 'SOURCE_AGENT',
      container_status: containerStatusOf(agent.flags.advertiseIp, executor.containerId),
    });
  }
  executorEnded(agent, executor, status);
}
