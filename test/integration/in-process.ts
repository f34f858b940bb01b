import { AsyncLocalStorage } from 'node:async_hooks';
import { existsSync } from 'node:fs';
import { withDeadline } from '#support/async/deadline';
import { joinTemplate, setCommandAdapter, type TemplateTag } from '#support/command-lines';
import { DevclusterError, exitCodes, valueOr } from '#support/errors';
import { commands } from '../../src/cli/commands.ts';
import { parseArguments } from '../../src/cli/parsing/parse.ts';
import { runCli } from '../../src/cli/run-cli.ts';
import type { Result } from './shell.ts';

interface Origin {
  folder: string;
  environment: Readonly<Record<string, string | undefined>>;
  /** Is given the output of a command that is still running. */
  onOutput?: ((text: string) => void) | undefined;
}

/** Calls that run at the same time each have their own adapter, so that each one's hints repeat its own -c. */
const currentCall = new AsyncLocalStorage<{ adapter: TemplateTag }>();

/** Outside a call, texts stay as they are written, as in the library. */
const adaptForCurrentCall: TemplateTag = (literals, ...values) =>
  (currentCall.getStore()?.adapter ?? joinTemplate)(literals, ...values);

/**
 * Runs a command's code in this process. Hints are those of a user who has `devcluster` on the PATH. Afterwards, this
 * process sends the cluster's credentials with each `httpCall`.
 */
export async function runInProcess(origin: Origin, args: readonly string[]): Promise<Result> {
  // A test that has timed out goes on, and must not create a cluster after its workplace was closed.
  if (!existsSync(origin.folder)) throw new Error(`${origin.folder} does not exist`);
  const interrupt = new AbortController();
  const ended = runCommand(origin, args, interrupt.signal);
  const each = { origin, interrupt, ended };
  running.add(each);
  return ended.finally(() => running.delete(each));
}

const running = new Set<{ origin: Origin; interrupt: AbortController; ended: Promise<Result> }>();

/** Interrupts the calls that tests have left running in a workplace: they hold its lock or the working directory. */
export async function interruptCommands(folder: string): Promise<void> {
  const left = [...running].filter(({ origin }) => `${origin.folder}/`.startsWith(`${folder}/`));
  for (const { interrupt } of left) interrupt.abort(new DevclusterError('interrupted', 'INTERRUPTED', 'Interrupted'));
  // A command that ignores the signal ends with its cluster.
  const all = Promise.allSettled(left.map(({ ended }) => ended));
  await withDeadline(all, performance.now() + 10_000, () => new Error('still running')).catch(() => {});
}

/** Their output would bypass the result, so that a test which expects none would pass. */
const usesStreams = (name: string, args: readonly string[]) =>
  ['exec', 'job', 'run'].includes(name) || (name === 'logs' && args.some((word) => /^(\/|app:)/.test(word)));

async function runCommand(origin: Origin, args: readonly string[], signal: AbortSignal): Promise<Result> {
  const request = valueOr(() => parseArguments(args, commands), undefined);
  const name = request?.kind === 'command' ? request.command.name : '';
  if (usesStreams(name, args)) throw new Error(`Use workspace.spawn for devcluster ${args.join(' ')}`);
  // Definitions are read relative to the process's working directory.
  const leave = ['deploy', 'diff', 'generate', 'init'].includes(name) ? enter(origin.folder) : undefined;
  const result: Result = { code: exitCodes.ok, stdout: '', stderr: '' };
  const capture = (stream: 'stdout' | 'stderr') => (text: string) => {
    result[stream] += text;
    origin.onOutput?.(text);
  };
  const store = { adapter: joinTemplate };
  setCommandAdapter(adaptForCurrentCall);
  try {
    result.code = await currentCall.run(store, runCli, args, {
      programName: 'devcluster',
      cwd: origin.folder,
      env: origin.environment,
      stdout: { write: capture('stdout') },
      stderr: { write: capture('stderr') },
      setCommandAdapter: (adapter) => (store.adapter = adapter),
      handleInterrupts: () => signal,
    });
  } finally {
    leave?.();
  }
  return result;
}

let entered: { folder: string; before: string; calls: number } | undefined;

/** Changes the working directory until all calls that run at the same time have left it. @returns leaves it */
function enter(folder: string): () => void {
  const current = entered ?? { folder, before: process.cwd(), calls: 0 };
  if (current.folder !== folder) throw new Error(`Another call is running in ${current.folder}`);
  process.chdir(folder);
  entered = current;
  current.calls++;
  return () => {
    if (--current.calls > 0) return;
    process.chdir(current.before);
    entered = undefined;
  };
}
