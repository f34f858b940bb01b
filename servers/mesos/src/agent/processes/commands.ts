/**
 * Runs the commands of tasks and executors as local processes, and kills all of their descendants when they end. Each
 * command runs in a wrapper script (wrapper.ts) that records its end in the sandbox, so the agent's next run can adopt
 * it. A task's processes are found by their session and by a tag: the sandbox's path in their environment.
 */

import { type FSWatcher, lstatSync, watch } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { registerForeignTask } from '#protocols/mesos/foreign-tasks';
import { readTaskRecord } from '#protocols/mesos/task-processes';
import { type CommandEnd, taskRecordFile } from '#protocols/mesos/task-record';
import { sleep } from '#support/async/retry';
import { identifyProcess, isAlive, type ProcessIdentity, signalPid } from '#support/processes/process';
import { findTreeMembers, type TaggedProcess } from '#support/processes/process-tree';
import type { Cancel, Clock } from '#support/time/clock';
import { noteBackgroundProcesses } from '../inspection/task-notes.ts';
import { matchSandboxTag, type ProcessScans } from './scans.ts';
import {
  awaitRecord,
  type LaunchSpec,
  readWrappedCommandEnd,
  spawnWrapped,
  type Wrapper,
  writeWrapper,
} from './wrapper.ts';

/** A command that runs in its sandbox, in a session of its own. */
export interface RunningCommand {
  readonly pid: number;
  /**
   * Resolves when the command and all other processes of the task have ended, daemons included; with undefined if it
   * isn't known how the command ended.
   */
  readonly exited: Promise<CommandEnd | undefined>;
  /**
   * Sends SIGTERM to all of its processes, and SIGKILL after `graceMs`. A later call only changes that time.
   * @param waitsForAll whether the other processes keep that time when the command itself has ended
   */
  kill(graceMs: number, waitsForAll?: boolean): void;
  /** Stops watching the command, which keeps running. Then `exited` never resolves. */
  release(): void;
}

export interface CommandLauncher {
  /**
   * Resolves once the sandbox has the command's record, by which a later agent finds it.
   * @throws system errors when the process can't be started
   */
  launch(spec: LaunchSpec): Promise<RunningCommand>;
  /** Takes over a running command that an earlier agent launched. */
  adopt(directory: string, leader: ProcessIdentity): RunningCommand;
  /** The standard input of the running job in this sandbox, if this agent has launched it with one. */
  findInput(directory: string): Socket | undefined;
  /** Kills all processes of a sandbox, and below it, without waiting for a command. */
  killSandboxProcesses(directory: string): Promise<void>;
}

/** How often to check whether an adopted command still runs; its normal end is noticed at once by its record. */
const adoptedPollMs = 1000;
/**
 * A SIGTERM that comes while the wrapper forks is lost: the wrapper catches it, and the child isn't the command yet. So
 * a command that started less than this long ago gets the signal twice.
 */
const justStartedMs = 500;
const repeatSigtermMs = 200;
const sweepTimeoutMs = 5000;
const survivorPollMs = 50;

export interface CommandLauncherOptions {
  clock: Clock;
  scans: ProcessScans;
  /** The folder for the wrapper. */
  folder: string;
  /** The prefix that lets a command resolve the cluster's names. */
  enterNames?: (directory: string) => Promise<string[]>;
  shell?: string;
}

/** What all commands of an agent share. */
interface Launcher extends CommandLauncherOptions {
  readonly wrappers: Readonly<Record<'task' | 'job', Wrapper>>;
  /** The standard inputs of running jobs, by their sandboxes. Node.js closes each when its process exits. */
  readonly inputs: Map<string, Socket>;
  /** Callbacks that check adopted commands, called by one timer. */
  readonly polled: Set<() => void>;
  cancelPoll: Cancel | undefined;
}

/** A running command, launched or adopted. */
interface CommandState {
  readonly launcher: Launcher;
  readonly directory: string;
  readonly pid: number;
  /** Returns undefined once the command has ended, since another process may then have its pid. */
  readonly identity: () => ProcessIdentity | undefined;
  /** When the command was launched, in monotonic milliseconds. It is -Infinity for an adopted command. */
  startedAt: number;
  /** A job's wrapper leaves processes of its own behind. */
  readonly isJob?: boolean;
  /**
   * The processes that were sent a signal. They are remembered so that they are still found after leaving the session,
   * the process group and the tagged environment.
   */
  readonly signalled: ProcessIdentity[];
  readonly onExit: (end: CommandEnd | undefined) => void;
  cancelKill: Cancel | undefined;
  /** Cancels the second SIGTERM for a command that has just started. */
  cancelAgain: Cancel | undefined;
  /** Whether a grace period is running that lasts beyond the command's own end. */
  waitsForAll: boolean;
  /** Whether the command has ended or is no longer watched. */
  over: boolean;
  released: boolean;
}

/** @throws system errors when the wrapper can't be written */
export function createCommandLauncher(options: CommandLauncherOptions): CommandLauncher {
  const { folder, shell } = options;
  const wrappers = { task: writeWrapper(folder, shell), job: writeWrapper(folder, shell, 'job') };
  const launcher: Launcher = { ...options, wrappers, inputs: new Map(), polled: new Set(), cancelPoll: undefined };
  return {
    launch: (spec) => launch(launcher, spec),
    adopt: (directory, leader) => adopt(launcher, directory, leader),
    findInput: (directory) => launcher.inputs.get(directory),
    killSandboxProcesses: (directory) => killSandboxProcesses(launcher, directory, []),
  };
}

async function launch(launcher: Launcher, spec: LaunchSpec): Promise<RunningCommand> {
  const { directory, user } = spec;
  const prefix = spec.namesOfHost ? [] : ((await launcher.enterNames?.(directory)) ?? []);
  const child = await spawnWrapped(launcher.wrappers[spec.job ? 'job' : 'task'], spec, prefix);
  // A job need not read its input, so a failed write is no error.
  if (child.stdin) launcher.inputs.set(directory, (child.stdin as Socket).on('error', () => {}).unref());
  const pid = child.pid!;
  const leader = user && identifyProcess(pid);
  // The task runs as another user than the agent, so its process is also noted in the agent's own folder.
  if (leader) registerForeignTask(launcher.folder, leader);
  let alive = true;
  // Until its exit is handled, no other process can have the pid.
  const identity = () => (alive ? identifyProcess(pid) : undefined);
  const { running: state, command } = createCommandHandle({
    launcher,
    directory,
    pid,
    identity,
    isJob: spec.job !== undefined,
  });
  child.once('exit', (code, signal) => {
    alive = false;
    launcher.inputs.delete(directory);
    void handleCommandEnd(state, readWrappedCommandEnd(directory, code, signal));
  });
  child.unref();
  await awaitRecord(child);
  state.startedAt = launcher.clock.monotonic();
  return command;
}

function adopt(launcher: Launcher, directory: string, leader: ProcessIdentity): RunningCommand {
  const identity = () => (isAlive(leader) ? leader : undefined);
  const { running: state, command } = createCommandHandle({ launcher, directory, pid: leader.pid, identity });
  let hasStopped = false;
  const checkForEnd = async () => {
    // The process is checked before its record is read: if it is gone by now, the record is final.
    const isGone = !isAlive(leader);
    const commandEnd = (await readTaskRecord(directory))?.end;
    if (hasStopped || !(commandEnd || isGone)) return;
    stop();
    void handleCommandEnd(state, commandEnd);
  };
  const cancel = poll(launcher, () => {
    if (!isAlive(leader)) void checkForEnd();
  });
  const watcher = watchRecord(directory, () => void checkForEnd());
  const stop = () => {
    hasStopped = true;
    cancel();
    watcher?.close();
  };
  void checkForEnd();
  return {
    ...command,
    release() {
      stop();
      command.release();
    },
  };
}

/** Returns undefined if the record can't be watched. Polling then notices the command's end a little later. */
function watchRecord(directory: string, onChange: () => void): FSWatcher | undefined {
  try {
    const record = join(directory, taskRecordFile);
    // The task may have replaced the record by a link, and following that link may hang.
    const watcher = lstatSync(record).isFile() ? watch(record, onChange) : undefined;
    return watcher?.on('error', () => {});
  } catch {
    return undefined;
  }
}

function poll(launcher: Launcher, check: () => void): Cancel {
  launcher.polled.add(check);
  launcher.cancelPoll ??= launcher.clock.every(adoptedPollMs, () => {
    for (const each of launcher.polled) each();
  });
  return () => {
    launcher.polled.delete(check);
    if (launcher.polled.size > 0) return;
    launcher.cancelPoll?.();
    launcher.cancelPoll = undefined;
  };
}

/** Creates the state and the handle of a command, whether it was launched or adopted. */
function createCommandHandle(fields: Pick<CommandState, 'launcher' | 'directory' | 'pid' | 'identity' | 'isJob'>) {
  const exited = Promise.withResolvers<CommandEnd | undefined>();
  const state: CommandState = {
    ...fields,
    startedAt: Number.NEGATIVE_INFINITY,
    signalled: [],
    onExit: exited.resolve,
    cancelKill: undefined,
    cancelAgain: undefined,
    waitsForAll: false,
    over: false,
    released: false,
  };
  const command: RunningCommand = {
    pid: fields.pid,
    exited: exited.promise,
    kill: (graceMs, waitsForAll = false) => kill(state, graceMs, waitsForAll),
    release() {
      state.released = true;
      stopWatching(state);
    },
  };
  return { running: state, command };
}

function kill(state: CommandState, graceMs: number, waitsForAll: boolean): void {
  const { clock } = state.launcher;
  if (state.over) return;
  const isFirstKill = !state.cancelKill;
  state.cancelKill?.();
  state.waitsForAll = waitsForAll;
  state.cancelKill = clock.after(graceMs, () => {
    state.waitsForAll = false;
    void signalAll(state, 'SIGKILL');
  });
  if (!isFirstKill) return;
  const sendSigterm = () => void signalAll(state, 'SIGTERM');
  sendSigterm();
  if (clock.monotonic() - state.startedAt < justStartedMs)
    state.cancelAgain = clock.after(Math.min(repeatSigtermMs, graceMs / 2), sendSigterm);
}

async function signalAll(state: CommandState, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  const { launcher, directory, pid, signalled } = state;
  const sendSignal = (target: number) => {
    trySignal(target, signal);
    // A stopped process only gets the signal when it continues.
    if (signal === 'SIGTERM') trySignal(target, 'SIGCONT');
  };
  const leader = state.identity();
  // A negative pid signals the whole process group. Processes outside of that group are signalled one by one below.
  if (leader) sendSignal(-pid);
  const members = await findSandboxProcesses(launcher, directory, [...signalled, ...(leader ? [leader] : [])]);
  if (state.over) return;
  for (const member of members) if (member.group !== pid) sendSignal(member.pid);
  signalled.push(...members.map((member) => ({ pid: member.pid, startTime: member.startTime })));
}

/** Kills remaining processes when the command has ended. */
async function handleCommandEnd(
  state: CommandState,
  commandEnd: CommandEnd | undefined | Promise<CommandEnd | undefined>,
): Promise<void> {
  // A shell ends at once on SIGTERM, while the program that it has started may still be writing its data.
  while (state.waitsForAll && !state.over && (await hasSurvivors(state))) await sleep(survivorPollMs);
  if (state.over) return;
  stopWatching(state);
  const { launcher, directory, pid, signalled } = state;
  const noteSurvivors = (members: readonly TaggedProcess[]) => {
    if (!state.cancelKill && !state.isJob)
      noteBackgroundProcesses(
        directory,
        members.filter((member) => member.pid !== pid),
      );
  };
  // The empty start time matches no process: the pid only identifies the group, unless a new process has it.
  const [end] = await Promise.all([
    commandEnd,
    killSandboxProcesses(launcher, directory, [{ pid, startTime: '' }, ...signalled], noteSurvivors),
  ]);
  if (!state.released) state.onExit(end);
}

/**
 * Whether the command's session or a daemon of it still runs. A shell of `devcluster exec` has the task's tag too, and
 * ignores SIGTERM. But it has its parent, whereas a daemon was adopted by init, or by whatever has adopted this process.
 */
async function hasSurvivors({ launcher, directory, pid }: CommandState): Promise<boolean> {
  const members = await findSandboxProcesses(launcher, directory, [{ pid, startTime: '' }]);
  return members.some(
    ({ group, session, parent }) => group === pid || session === pid || parent === 1 || parent === process.ppid,
  );
}

function stopWatching(state: CommandState): void {
  state.over = true;
  state.cancelKill?.();
  state.cancelAgain?.();
}

/** Returns no processes if the system is too busy to list them: then only the groups get signals. */
async function findSandboxProcesses({ scans }: Launcher, directory: string, leaders: readonly ProcessIdentity[]) {
  return findTreeMembers(await scans.scan().catch(() => []), { leaders, tagged: matchSandboxTag(directory) });
}

/** Kills all processes of a sandbox until none is found. @param beforeKill gets the processes that are found first */
async function killSandboxProcesses(
  launcher: Launcher,
  directory: string,
  leaders: readonly ProcessIdentity[],
  beforeKill?: (members: readonly TaggedProcess[]) => void,
): Promise<void> {
  const deadline = launcher.clock.monotonic() + sweepTimeoutMs;
  for (let round = 0; ; round++) {
    const members = await findSandboxProcesses(launcher, directory, leaders);
    if (members.length === 0 || launcher.clock.monotonic() > deadline) return;
    if (round === 0) beforeKill?.(members);
    for (const { pid } of members) trySignal(pid, 'SIGKILL');
  }
}

function trySignal(pid: number, signal: NodeJS.Signals): void {
  try {
    signalPid(pid, signal);
  } catch {
    // EPERM: a set-user-id program that we may not signal.
  }
}
