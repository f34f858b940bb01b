// Runs a one-off command on the cluster, for `devcluster job` and `cluster.run()`. A job bypasses Marathon: this
// process registers as a Mesos framework, launches one task, and streams its output.
// Marathon would restart a finished command. A slow reader can't slow a task down, so a job has a far larger budget for
// output than an app, and fails if it exceeds that.
import { randomUUID } from 'node:crypto';
import { lostOutputPrefix } from '#protocols/mesos/jobs';
import { scalarOf } from '#protocols/mesos/resources';
import type { Amounts } from '#protocols/mesos/types';
import {
  type ContainerID,
  type FrameworkInfo,
  isTerminal,
  type Offer,
  type SchedulerEvent,
  type TaskStatus,
} from '#protocols/mesos/types';
import { graceMs, withDeadline } from '#support/async/deadline';
import { untilAborted } from '#support/async/promises';
import { retry, sleep } from '#support/async/retry';
import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError, messageOf } from '#support/errors';
import { ownUserName } from '#support/processes/user';
import { nameStatusCommand } from '#support/wording';
import type { FrameworkLink, MasterState, MesosClient, Sandbox } from '../../clients/mesos.ts';
import { createNoResponseError } from '../../clients/timeout.ts';
import { describeResourceShortage, listNodeCapacities } from '../diagnosis/capacity.ts';
import { copyTaskOutput, type OnOutput } from '../tasks/copy-output.ts';
import { buildJobTask, type Job } from './internal/job-task.ts';

export type { Job };

/** The defaults for jobs; the help of `job` states them. */
export const jobDefaults = { cpus: 0.5, mem: 512 } as const;

export interface JobOptions {
  onOutput: OnOutput;
  /** Called with each new reason for waiting. The text continues a sentence that starts with "the job". */
  onWaiting: (why: string) => void;
  onStart?: (taskId: string, host: string) => void;
  /** How long to wait for a node with enough free resources. */
  placementTimeoutMs: number;
  /** Runs before the job is placed, within the same timeout. */
  pullImage?: ((deadline: number, signal: AbortSignal) => Promise<void>) | undefined;
  /** How long to wait for the job's node to return after it has become unreachable. The default is 30 s. */
  unreachableTimeoutMs?: number;
  /** How long the task may go on if this process is killed. It is at least 30 s, which is the default. */
  orphanSeconds?: number;
  /** Whether the job may succeed without its output if its agent can't be reached at all, as behind a firewall. */
  mayLackOutput?: boolean;
  /** Aborting this signal kills the task. */
  signal: AbortSignal;
}

export interface JobEnd {
  taskId: string;
  /** The command's exit code. As in a shell, it is 128 plus the signal's number if a signal ended the command. */
  exitCode: number;
}

/**
 * How long Mesos keeps the task while this process is disconnected, for example during a change of the leading master.
 */
const failoverSeconds = 30;
const pollIntervalMs = 1000;
/** The wait for a killed task is longer than the agents' grace period between SIGTERM and SIGKILL. */
const killTimeoutMs = 8000;
/** The wait for an agent's final update is longer than the interval at which upstream agents repeat updates. */
const finalUpdateTimeoutMs = 15_000;
/** How long the end of the input is held back, in case Ctrl-C has caused it. */
const interruptDelayMs = 50;

/**
 * Runs a command on the cluster through Mesos' public scheduler API, and removes its framework afterwards. If the
 * signal aborts, the task is killed and the signal's reason is thrown.
 * @throws DevclusterError JOB_NOT_PLACED if no node has the resources, JOB_NOT_RUN if Mesos couldn't run the command,
 * JOB_OUTPUT_LOST if it succeeded but some output is missing, or SERVICE_UNREACHABLE
 */
export async function runJob(mesos: MesosClient, job: Job, options: JobOptions): Promise<JobEnd> {
  const deadline = performance.now() + options.placementTimeoutMs;
  const createTimeoutError = () => createNoResponseError('Mesos', options.placementTimeoutMs);
  const fetchState = () => withDeadline(mesos.state(), deadline + graceMs, createTimeoutError);
  const state = await fetchState();
  const nodes = listNodeCapacities(state.slaves);
  const tooLarge = describeResourceShortage(
    job,
    nodes.map(({ total }) => total),
  );
  if (tooLarge) throw unschedulableError(tooLarge);
  await options.pullImage?.(deadline, options.signal);
  const runningJob = startJob(mesos, job, userOf(state), options);
  const placementWait = new AbortController();
  const signal = AbortSignal.any([options.signal, placementWait.signal]);
  let teardownDeadline = deadline + 2 * graceMs;
  try {
    const placementTimeout = reportWhyItWaits(fetchState, job, { ...options, signal, deadline });
    const { taskId, host, container } = await Promise.race([runningJob.started, placementTimeout]);
    placementWait.abort();
    teardownDeadline = Number.POSITIVE_INFINITY;
    options.onStart?.(taskId, host);
    const output = deliverOutput(mesos, taskId, runningJob.ended, options);
    const ended =
      job.input && container
        ? deliverInput(mesos, { taskId, container, input: job.input }, runningJob.ended, options.signal)
        : runningJob.ended;
    const end = await untilAborted(ended, options.signal).catch(async (reason: unknown) => {
      if (await runningJob.kill()) await output;
      throw reason;
    });
    const outputError = await output;
    if (end.message?.startsWith(lostOutputPrefix))
      throw outputLostError(taskId, end.message.slice(lostOutputPrefix.length));
    const exitCode = exitCodeOf(end);
    if (outputError && exitCode === 0) throw outputError;
    return { taskId, exitCode };
  } finally {
    placementWait.abort();
    // If the teardown times out, the master removes the framework after its failover timeout.
    await withDeadline(runningJob.close(), teardownDeadline, createTimeoutError).catch(() => {});
  }
}

/** Masters and agents list a task a moment after it has started, and a new master only when its agent is back. */
function findSandbox(mesos: MesosClient, taskId: string, timeoutMs = 2000, signal?: AbortSignal): Promise<Sandbox> {
  return retry(() => mesos.sandbox(taskId), { timeoutMs, maxDelayMs: 100, ...(signal ? { signal } : {}) });
}

/**
 * Streams the job's input for as long as the job runs.
 * @returns the job's end
 * @throws DevclusterError JOB_NOT_RUN as soon as the stream breaks; the job then still waits for the rest
 */
async function deliverInput(
  mesos: MesosClient,
  { taskId, container, input }: { taskId: string; container: ContainerID; input: AsyncIterable<Buffer> },
  ended: Promise<TaskStatus>,
  interrupted: AbortSignal,
): Promise<TaskStatus> {
  const upload = new AbortController();
  // Ctrl-C also ends the program that writes the input. That end of the input may arrive just before the signal.
  const readCompleteInput = async function* () {
    yield* input;
    await sleep(interruptDelayMs, interrupted);
  };
  const send = async () => {
    const sandbox = await findSandbox(mesos, taskId, failoverSeconds * 1000, upload.signal);
    await mesos.sendInput(sandbox, container, readCompleteInput(), upload.signal);
  };
  const sent = send().catch((cause: unknown) => {
    const message = `The job was killed, since its input couldn't be delivered: ${messageOf(cause)}`;
    throw new DevclusterError('deployment', 'JOB_NOT_RUN', message, {
      hint: 'It may have processed a part of the input. If it may run twice, run it again.',
      details: { task: taskId },
      cause,
    });
  });
  return Promise.race([ended, sent.then(() => ended)]).finally(() => upload.abort());
}

/**
 * Streams the task's output. Lost output doesn't stop the job, which may be a migration.
 * @returns the error to throw later if output was lost
 */
async function deliverOutput(mesos: MesosClient, taskId: string, ended: Promise<unknown>, options: JobOptions) {
  let sandbox: Sandbox | undefined;
  try {
    const find = () => findSandbox(mesos, taskId);
    sandbox = await find().catch((): Promise<Sandbox> => ended.then(find));
    await copyTaskOutput(mesos, sandbox, ended, options.onOutput);
    return undefined;
  } catch (cause) {
    await options.onOutput(Buffer.from(`devcluster: the output can't be read: ${messageOf(cause)}\n`), 'stderr');
    if (!sandbox && options.mayLackOutput) return undefined;
    return outputLostError(taskId, cause);
  }
}

function outputLostError(taskId: string, cause: unknown): DevclusterError {
  const message = `The job has succeeded, but its output is incomplete: ${messageOf(cause)}`;
  return new DevclusterError('deployment', 'JOB_OUTPUT_LOST', message, {
    hint: /no space left|quota exceeded/i.test(message)
      ? "The disk with the cluster's data was full. Free some space and, if the job may run twice, run it again."
      : 'If it may run twice, run it again. For large output, redirect to a file or raise budgets.endedSandboxes.',
    details: { task: taskId, exitCode: 0 },
    cause,
  });
}

/** Jobs run as the same user as apps: the caller's name may not exist on the nodes. */
function userOf({ frameworks }: MasterState): string {
  return frameworks.find(({ user }) => user)?.user ?? ownUserName();
}

/**
 * Reports why the job has no node yet, once per reason. It never resolves.
 * @throws DevclusterError JOB_NOT_PLACED at the deadline, or the signal's reason
 */
async function reportWhyItWaits(
  fetchState: () => Promise<MasterState>,
  job: Amounts,
  { deadline, ...options }: JobOptions & { deadline: number },
): Promise<never> {
  const reported = new Set<string>();
  for (;;) {
    await sleep(Math.min(pollIntervalMs, Math.max(0, deadline - performance.now())), options.signal);
    const nodes = await fetchState().then(
      ({ slaves }) => listNodeCapacities(slaves),
      () => [],
    );
    const free = nodes.map((node) => node.free);
    const why = describeResourceShortage(job, free, ' free') ?? 'waits for an offer of a node';
    if (performance.now() >= deadline) throw unschedulableError(why);
    if (!reported.has(why)) options.onWaiting(why);
    reported.add(why);
  }
}

function unschedulableError(why: string): DevclusterError {
  return new DevclusterError('deployment', 'JOB_NOT_PLACED', `The job can't be placed: it ${why}`, {
    hint: adaptCommands('Ask for less with --cpus and --mem, or make room; `devcluster apps` shows what runs.'),
  });
}

interface StartedJob {
  taskId: string;
  host: string;
  container?: ContainerID | undefined;
}

/** A job from its first offer to its end. */
interface RunningJob {
  /** Resolves when the task has started, or ended. */
  started: Promise<StartedJob>;
  ended: Promise<TaskStatus>;
  /**
   * Kills the task, and waits a limited time for its end.
   * @returns whether the task has ended
   */
  kill(): Promise<boolean>;
  /** Removes the framework, with any task that still runs. */
  close(): Promise<void>;
}

/** Registers the framework, accepts the first offer with enough resources, and follows the task. */
function startJob(
  mesos: MesosClient,
  job: Job,
  user: string,
  { unreachableTimeoutMs = failoverSeconds * 1000, orphanSeconds = 0, onWaiting }: JobOptions,
): RunningJob {
  const started = Promise.withResolvers<StartedJob>();
  const ended = Promise.withResolvers<TaskStatus>();
  // Either may be rejected while nobody awaits it.
  for (const { promise } of [started, ended]) promise.catch(() => {});
  let frameworkId: string | undefined;
  let launchedTask: { id: string; offer: Offer } | undefined;
  /** Repeats the reconciliation after a reconnect, because a new master may not know the agent yet. */
  let reconcileTimer: NodeJS.Timeout | undefined;
  /** Ends the wait for an unreachable node. */
  let unreachableTimer: NodeJS.Timeout | undefined;
  /** Ends the wait for the agent's update with the exit code. */
  let finalUpdateTimer: NodeJS.Timeout | undefined;
  const reconcile = () => {
    // A new master doesn't know the task, but it may know what became of its agent.
    const tasks = launchedTask ? [{ task_id: { value: launchedTask.id }, agent_id: launchedTask.offer.agent_id }] : [];
    void link.send({ type: 'RECONCILE', reconcile: { tasks } });
  };

  const onOffers = (offers: readonly Offer[]) => {
    // A job has one task, so all offers after its launch are declined.
    const offer = launchedTask
      ? undefined
      : offers.find(({ resources }) =>
          (['cpus', 'mem'] as const).every((name) => scalarOf(resources, name) >= job[name]),
        );
    const others = offers.filter((each) => each !== offer).map(({ id }) => id);
    if (others.length > 0)
      void link.send({ type: 'DECLINE', decline: { offer_ids: others, filters: { refuse_seconds: 1 } } });
    if (!offer) return;
    launchedTask = { id: `job.${randomUUID()}`, offer };
    const operations = [
      { type: 'LAUNCH' as const, launch: { task_infos: [buildJobTask(job, launchedTask.id, offer)] } },
    ];
    void link.send({ type: 'ACCEPT', accept: { offer_ids: [offer.id], operations } }).then((outcome) => {
      if (outcome === 'unsent') launchedTask = undefined;
    });
  };
  const onStatus = (status: TaskStatus) => {
    const { task_id, agent_id, uuid, state, reason } = status;
    if (uuid && agent_id) void link.send({ type: 'ACKNOWLEDGE', acknowledge: { agent_id, task_id, uuid } });
    if (task_id.value !== launchedTask?.id) return;
    if (reason === 'REASON_INVALID_OFFERS') {
      // The offer was no longer valid; the next one will do.
      launchedTask = undefined;
      return;
    }
    const task = { taskId: launchedTask.id, host: launchedTask.offer.hostname };
    watchReachability(task, status);
    if (state === 'TASK_RUNNING' || isTerminal(state)) {
      started.resolve({ ...task, container: status.container_status?.container_id });
      clearInterval(reconcileTimer);
    }
    if (lacksExitCode(status)) finalUpdateTimer ??= setTimeout(() => ended.resolve(status), finalUpdateTimeoutMs);
    else if (isTerminal(state)) ended.resolve(status);
  };
  const watchReachability = (task: StartedJob, status: TaskStatus) => {
    if (status.state !== 'TASK_UNREACHABLE') {
      clearTimeout(unreachableTimer);
      unreachableTimer = undefined;
    } else if (!unreachableTimer) {
      onWaiting("waits for its node, which can't be reached");
      unreachableTimer = setTimeout(() => {
        started.resolve(task);
        ended.resolve(status);
      }, unreachableTimeoutMs);
    }
  };
  const onEvent = (event: SchedulerEvent) => {
    if (event.type === 'SUBSCRIBED') {
      frameworkId = event.subscribed.framework_id.value;
      clearInterval(reconcileTimer);
      if (launchedTask) {
        reconcile();
        reconcileTimer = setInterval(reconcile, pollIntervalMs);
      }
    }
    if (event.type === 'OFFERS') onOffers(event.offers.offers);
    if (event.type === 'UPDATE') onStatus(event.update.status);
    if (event.type === 'ERROR') {
      const error = new DevclusterError('missing', 'JOB_REFUSED', `Mesos refuses the job: ${event.error.message}`);
      started.reject(error);
      ended.reject(error);
    }
  };
  const framework = () => ({ framework_info: frameworkOf(user, frameworkId, orphanSeconds), suppressed_roles: [] });
  const link: FrameworkLink = mesos.subscribe({ onEvent, framework });
  return {
    started: started.promise,
    ended: ended.promise,
    async kill() {
      if (!launchedTask) return false;
      const kill = { task_id: { value: launchedTask.id }, agent_id: launchedTask.offer.agent_id };
      // Without a master, no update would report the task's end, so don't wait for one.
      if ((await link.send({ type: 'KILL', kill })) === 'unsent') return false;
      return Promise.race([ended.promise.then(() => true), sleep(killTimeoutMs).then(() => false)]);
    },
    async close() {
      clearInterval(reconcileTimer);
      clearTimeout(unreachableTimer);
      clearTimeout(finalUpdateTimer);
      if (frameworkId) await link.send({ type: 'TEARDOWN' });
      link.close();
    },
  };
}

/**
 * Whether the status is a new master's report that the task has failed, which has no exit code. The agent's own update
 * has one and should follow, because the agent repeats it until it is acknowledged.
 */
function lacksExitCode({ reason, state }: TaskStatus): boolean {
  return reason === 'REASON_RECONCILIATION' && (state === 'TASK_FAILED' || state === 'TASK_KILLED');
}

function frameworkOf(user: string, id: string | undefined, orphanSeconds: number): FrameworkInfo {
  return {
    name: verbatim('devcluster job'),
    user,
    ...(id ? { id: { value: id } } : {}),
    failover_timeout: Math.max(failoverSeconds, orphanSeconds),
    // Without checkpointing, an agent kills the framework's tasks when it restarts.
    checkpoint: true,
    roles: ['*'],
    capabilities: [{ type: 'MULTI_ROLE' }, { type: 'PARTITION_AWARE' }],
  };
}

/** Signals that end programs, by their names from strsignal(3). */
const signals: Readonly<Record<string, number>> = {
  Hangup: 1,
  Interrupt: 2,
  Quit: 3,
  Aborted: 6,
  Killed: 9,
  'Segmentation fault': 11,
  'Broken pipe': 13,
  Terminated: 15,
};

/**
 * Parses the exit code from the task's final status, which only has it in the message.
 * @throws DevclusterError JOB_NOT_RUN if the command didn't start or its node was lost
 */
function exitCodeOf({ state, message = '', reason }: TaskStatus): number {
  if (state === 'TASK_FINISHED') return 0;
  const [, status] = /exited with status (\d+)/.exec(message) ?? [];
  const [, signal] = /terminated with signal ([A-Za-z ]+?)(?: \(core dumped\))?$/.exec(message) ?? [];
  const code = status === undefined ? signal && 128 + (signals[signal] ?? 0) : Number(status);
  if (state === 'TASK_FAILED' && code && !/^Failed to/.test(message)) return code;
  if (/^TASK_(UNREACHABLE|GONE|GONE_BY_OPERATOR|LOST)$/.test(state)) {
    const nodeState = state === 'TASK_UNREACHABLE' ? "can't be reached" : 'was lost while it ran';
    throw new DevclusterError('deployment', 'JOB_NOT_RUN', `The job's node ${nodeState}, so its end is unknown`, {
      hint: `Run it again, if it may run twice; ${nameStatusCommand()} shows the nodes.`,
    });
  }
  throw new DevclusterError(
    'deployment',
    'JOB_NOT_RUN',
    `The job ended as ${state}: ${message || reason || 'no reason given'}`,
  );
}
