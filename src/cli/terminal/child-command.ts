import { isatty } from 'node:tty';
import { convertProcessSignalToExitCode } from 'node:util';
import { untilAborted } from '#support/async/promises';
import { DevclusterError } from '#support/errors';
import { findAbortingSignal } from '#support/processes/aborting-signal';
import { identifyProcess, type ProcessIdentity } from '#support/processes/process';
import { isMissingProgram, isNotOnPath } from '#support/processes/program-path';
import type { Variables } from '#support/processes/variables';
import { currentOwner } from '../../features/temporary/reaper.ts';
import { endRunProcesses, findRunProcesses } from '../../features/temporary/run-processes.ts';

/** The user's command that `devcluster run` has started as a child process. */
export interface ChildCommand {
  /** @throws DevclusterError missing if it couldn't be started */
  exitCode: Promise<number>;
  /** The exit code, or undefined if the signal aborts first. */
  wait(signal: AbortSignal): Promise<number | undefined>;
  /**
   * Ends the command and its descendants. In a terminal, descendants that have left the process group keep running,
   * since they may be the user's browser, editor or build daemon.
   */
  endProcesses(): Promise<void>;
}

/**
 * Starts a command in this process's group and terminal. When a Unix signal aborts `signal`, the command receives the
 * same Unix signal.
 */
export async function startChildCommand(
  [file = '', ...args]: readonly string[],
  signal: AbortSignal,
  env: Variables,
): Promise<ChildCommand> {
  const { execa } = await import('execa');
  // This is checked now, because a terminal is no longer recognised once it has been closed.
  const scope = isatty(0) ? 'group' : 'all';
  const child = execa(file, args, {
    stdio: 'inherit',
    env,
    extendEnv: false,
    reject: false,
    cleanup: false,
    forceKillAfterDelay: false,
  });
  let processes: ProcessIdentity[] = [];
  const forwardSignal = async () => {
    // The descendants are listed before the kill, because they get another parent when the command ends.
    const identity = child.pid === undefined ? undefined : identifyProcess(child.pid);
    processes = await findRunProcesses(currentOwner().id, identity ? [identity] : []).catch(() => []);
    if (!isCtrlC(signal)) child.kill(signalName(signal));
  };
  signal.addEventListener('abort', forwardSignal);
  if (signal.aborted) void forwardSignal();
  const exitCode = child.then(({ exitCode: code, signal: exitSignal, cause }) => {
    signal.removeEventListener('abort', forwardSignal);
    if (exitSignal) return convertProcessSignalToExitCode(exitSignal);
    if (code === undefined) throw notStartedError(file, env, cause);
    return code;
  });
  return {
    exitCode,
    wait: (waitSignal) => untilAborted(exitCode, waitSignal).catch(() => (waitSignal.aborted ? undefined : exitCode)),
    async endProcesses() {
      await endRunProcesses(currentOwner().id, processes, scope);
      // The command itself may have left the process group.
      child.kill('SIGKILL');
    },
  };
}

/** Rejects a mistyped program before anything is changed for it. */
export function assertOnPath([file]: readonly string[], env: Variables): void {
  if (file !== undefined && env.PATH && isNotOnPath(file, env.PATH)) throw notStartedError(file, env);
}

function notStartedError(file: string, env: Variables, cause?: unknown): DevclusterError {
  const message =
    cause === undefined || isMissingProgram(cause, file, env.PATH)
      ? `There is no program '${file}' on the PATH`
      : `'${file}' can't be run: ${String(cause)}`;
  const hint = 'Give a program and its arguments after --, or `sh -c` and a line.';
  return new DevclusterError('missing', 'COMMAND_NOT_STARTED', message, { hint, cause });
}

/**
 * Whether Ctrl-C in a terminal caused the abort. The terminal then signals the command too, so nothing is forwarded.
 */
export function isCtrlC(signal: AbortSignal): boolean {
  return signalName(signal) === 'SIGINT' && process.stdin.isTTY;
}

function signalName(signal: AbortSignal): NodeJS.Signals {
  return findAbortingSignal(signal) ?? 'SIGTERM';
}
