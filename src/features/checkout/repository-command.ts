// Runs the commands of `apps` and `build`, which are the repository's own code.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { sleep } from '#support/async/retry';
import { DevclusterError, messageOf } from '#support/errors';
import { signalPid } from '#support/processes/process';
import { maskSecrets } from '#support/secrets/mask';
import { runStep } from '#support/steps/run-steps';
import { quoteBuildLog } from '#support/text/error-line';
import { sanitizeForTerminal } from '#support/text/terminal-text';
import { maxTimerMs } from '#support/time/timer-limit';
import { defaultCommandSeconds } from '../../config/settings.ts';
import type { OperationContext } from '../context.ts';

export interface RepositoryCommand {
  command: string;
  folder: string;
  timeoutSeconds?: number | undefined;
  /** Whether stdout is the command's result. Otherwise it counts as a log, like stderr. */
  printsDefinitions: boolean;
  /** The texts to mask where the log is shown. */
  maskedValues?: readonly string[];
}

const maxOutputMegabytes = 16;
const maxLogLength = 8000;
/** More is kept than is shown, so that a secret at the start of the shown part is whole when it is masked. */
const keptLogLength = 8 * maxLogLength;
/** The first error is sought in this many characters at the start of the log. */
const maxHeadLength = 16 << 20;
const shownLines = 15;
/** A daemon that the command has started, such as Gradle's, may keep the pipes open for ever. */
const drainMs = 1000;
/** This script runs its argument once it has read a line, so that the command never runs without its watchdog. */
const startOnRequest = 'command read devcluster_start && exec /bin/sh -c "$0" </dev/null';

/**
 * Prints a command and runs it in a shell. Ctrl-C and the timeout end all of its processes.
 * @returns its stdout, if it prints definitions
 * @throws DevclusterError deployment / REPOSITORY_COMMAND_FAILED with the first error and the end of its log
 */
export async function runRepositoryCommand(context: OperationContext, options: RepositoryCommand): Promise<Buffer> {
  const { progress, signal } = context;
  signal.throwIfAborted();
  // Control characters could hide a part of the command from the user.
  progress.note(`$ ${sanitizeForTerminal(options.command, false)}`);
  const title = progress.isBrief ? options.command : undefined;
  return runStep(progress, title, (step) => runInShell(context, options).finally(step.dismiss));
}

async function runInShell(context: OperationContext, options: RepositoryCommand): Promise<Buffer> {
  const { command, folder, timeoutSeconds = defaultCommandSeconds, printsDefinitions } = options;
  context.signal.throwIfAborted();
  const child = spawn('/bin/sh', ['-c', startOnRequest, command], {
    cwd: folder,
    env: context.env,
    stdio: 'pipe',
    detached: true,
  });
  const dismissWatchdog = startWatchdog(child);
  child.stdin.on('error', () => {}).end('\n');
  const result = { chunks: [] as Buffer[], size: 0, head: '', log: '', failure: undefined as string | undefined };
  let stopped: Promise<unknown> | undefined;
  const stop = (failure: string) => {
    result.failure ??= failure;
    dismissWatchdog();
    if (child.pid !== undefined) stopped ??= stopProcessGroup(child);
  };
  const addToLog = (chunk: Buffer) => {
    if (result.head.length < maxHeadLength) result.head += chunk.toString();
    result.log = (result.log + chunk.toString()).slice(-keptLogLength);
  };
  const addToOutput = (chunk: Buffer) => {
    result.size += chunk.length;
    if (result.size > maxOutputMegabytes << 20) stop(`printed more than ${maxOutputMegabytes} MB`);
    else result.chunks.push(chunk);
  };
  child.stdout.on('data', printsDefinitions ? addToOutput : addToLog);
  child.stderr.on('data', addToLog);
  const timedOut = `didn't end within ${timeoutSeconds} s (\`timeouts.command\`)`;
  const timer = setTimeout(() => stop(timedOut), Math.min(timeoutSeconds * 1000, maxTimerMs));
  const ended = new AbortController();
  context.signal.addEventListener('abort', () => stop('was interrupted'), { signal: ended.signal });
  context.runningCommands?.add(command);
  try {
    const closed = new Promise((resolve) => child.once('close', resolve));
    const [code, signal] = await once(child, 'exit');
    clearTimeout(timer);
    dismissWatchdog();
    if (code !== 0) result.failure ??= code === null ? `was ended by ${signal}` : `exited with ${code}`;
    await Promise.race([closed, sleep(drainMs, ended.signal)]);
    await stopped;
  } catch (error) {
    result.failure = `can't be started in ${folder}: ${messageOf(error)}`;
  } finally {
    clearTimeout(timer);
    context.runningCommands?.delete(command);
    ended.abort();
    child.stdout.destroy();
    child.stderr.destroy();
  }
  context.signal.throwIfAborted();
  if (result.failure !== undefined) throw createCommandError(options, result.failure, result);
  return Buffer.concat(result.chunks);
}

/**
 * Ends the command if this process is killed. Its lock on the checkout is then released, so the command would otherwise
 * go on writing files beside the next one.
 * @returns a function that ends the watchdog
 */
function startWatchdog({ pid }: ChildProcess): () => void {
  if (pid === undefined) return () => {};
  // The pipe closes when this process ends, however it ends.
  const script = `read _; ${buildStopScript(pid)}`;
  const shell = spawn(script, { shell: true, stdio: ['pipe', 'ignore', 'ignore'], detached: true });
  shell.on('error', () => {});
  return () => void shell.kill('SIGKILL');
}

/** The script sends SIGTERM to a process group, so that make can delete a half-written file, and SIGKILL after five seconds. */
function buildStopScript(pid: number): string {
  // Zombies don't count, since nothing may reap them in a container.
  const isRunning = process.platform === 'linux' ? `grep -qs ') [^Z] [0-9]* ${pid} ' /proc/*/stat` : `kill -0 -${pid}`;
  return `kill -TERM -${pid}; i=0; while [ $((i += 1)) -le 50 ] && ${isRunning}; do sleep 0.1; done; kill -KILL -${pid}`;
}

/**
 * A shell stops the command, since Ctrl-C ends this process at once. It also holds the pipes open, or SIGPIPE would end
 * a command that prints meanwhile.
 */
function stopProcessGroup({ pid, stdout, stderr }: ChildProcess): Promise<unknown> {
  const script = buildStopScript(pid!);
  const pipes = [stdout!, stderr!].filter((pipe) => !pipe.destroyed);
  const shell = spawn(script, { shell: true, stdio: ['ignore', 'ignore', 'ignore', ...pipes], detached: true });
  // Node.js pauses the pipes that it passes on.
  for (const pipe of pipes) pipe.resume();
  return once(shell, 'exit').catch(() => signalPid(-pid!, 'SIGKILL'));
}

function createCommandError(
  options: RepositoryCommand,
  failure: string,
  { head, log }: { head: string; log: string },
): DevclusterError {
  const { command, folder, maskedValues = [] } = options;
  const toLines = (text: string) => text.split('\n').filter((line) => line.trim() !== '');
  const lines = toLines(maskSecrets(log, { known: maskedValues, onlyKnown: true }).slice(-maxLogLength)).slice(
    -shownLines,
  );
  // The limit may have cut the head's last line within a masked value.
  const headLines = toLines(maskSecrets(head, { known: maskedValues, onlyKnown: true })).slice(
    0,
    head.length < maxHeadLength ? undefined : -1,
  );
  const quoted = quoteBuildLog(headLines, lines);
  const message = `\`${command}\` ${failure}${quoted && `. ${quoted}`}`;
  return new DevclusterError('deployment', 'REPOSITORY_COMMAND_FAILED', message, {
    hint: `Nothing that needs it was deployed. Run the command in ${folder} to see all of its output, or correct it in devcluster.yml.`,
    details: { command, lines },
  });
}
