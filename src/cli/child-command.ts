import { constants } from 'node:os';
import { isatty } from 'node:tty';
import type { Variables } from '../operations/context.ts';
import { endLeftCommands, findCommands } from '../operations/temporary/left-commands.ts';
import { ownerHere } from '../operations/temporary/reaper.ts';
import { DevclusterError } from '../support/errors.ts';
import { identify, type ProcessIdentity } from '../support/process.ts';
import { isMissingProgram } from '../support/program-path.ts';
import { untilAborted } from '../support/settle.ts';

/** The command of `devcluster run`. */
export interface ChildCommand {
  /** @throws DevclusterError missing if it couldn't be started */
  exitCode: Promise<number>;
  /** The exit code, or undefined if the signal aborts first. */
  wait(signal: AbortSignal): Promise<number | undefined>;
  /**
   * Ends it, and the processes that it has started. In a terminal, those that have left its process group stay: they may
   * be the user's browser, editor or build daemon.
   */
  endProcesses(): Promise<void>;
}

/** Runs a command in this process's group and terminal, and forwards the signal that has aborted `signal` to it. */
export async function startCommand(
  [file = '', ...args]: readonly string[],
  signal: AbortSignal,
  env: Variables,
): Promise<ChildCommand> {
  const { execa } = await import('execa');
  // Asked first, since a terminal that was closed is no longer recognised.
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
  const forward = async () => {
    // Listed first: once it has ended, its children have another parent.
    const identity = child.pid === undefined ? undefined : identify(child.pid);
    processes = await findCommands(ownerHere().id, identity ? [identity] : []).catch(() => []);
    if (!isCtrlC(signal)) child.kill(signalName(signal));
  };
  signal.addEventListener('abort', forward);
  if (signal.aborted) void forward();
  const exitCode = child.then(({ exitCode: code, signal: ended, cause }) => {
    signal.removeEventListener('abort', forward);
    if (ended) return 128 + constants.signals[ended];
    if (code === undefined) throw notStarted(file, env, cause);
    return code;
  });
  return {
    exitCode,
    wait: (until) => untilAborted(exitCode, until).catch(() => (until.aborted ? undefined : exitCode)),
    async endProcesses() {
      await endLeftCommands(ownerHere().id, processes, scope);
      // It may have left the group itself.
      child.kill('SIGKILL');
    },
  };
}

function notStarted(file: string, env: Variables, cause: unknown): DevclusterError {
  const message = isMissingProgram(cause, file, env.PATH)
    ? `There is no program '${file}' on the PATH`
    : `'${file}' can't be run: ${String(cause)}`;
  const hint = 'Give a program and its arguments after --, or `sh -c` and a line.';
  return new DevclusterError('missing', 'COMMAND_NOT_STARTED', message, { hint, cause });
}

/** Whether Ctrl-C in a terminal has aborted it. That reaches the command directly, like all foreground processes. */
export function isCtrlC(signal: AbortSignal): boolean {
  return signalName(signal) === 'SIGINT' && process.stdin.isTTY;
}

function signalName({ reason }: AbortSignal): NodeJS.Signals {
  const details = reason instanceof DevclusterError ? (reason.details as { signal?: NodeJS.Signals }) : undefined;
  return details?.signal ?? 'SIGTERM';
}
