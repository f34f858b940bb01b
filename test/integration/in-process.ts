import { existsSync } from 'node:fs';
import { commands } from '../../src/cli/commands.ts';
import { formatError, reportOf } from '../../src/cli/errors.ts';
import { explain } from '../../src/cli/explain.ts';
import { loadCommand } from '../../src/cli/load-command.ts';
import { parseArguments } from '../../src/cli/parse.ts';
import type { CommandContext } from '../../src/cli/spec.ts';
import { createOutput, jsonText } from '../../src/cli/terminal/output.ts';
import { createPlainProgress } from '../../src/cli/terminal/progress.ts';
import { createStyle } from '../../src/cli/terminal/style.ts';
import { byDeadline } from '../../src/support/deadline.ts';
import { DevclusterError, exitCodes } from '../../src/support/errors.ts';
import type { Result, Workplace } from './devcluster.ts';

type Place = Pick<Workplace, 'folder' | 'environment'>;

const style = createStyle(false);

/**
 * Like `place.run`, but runs the command's code in this process, which takes a fraction of the time of starting it.
 * Hints name the program `devcluster`, without its path. Not for commands that use standard streams or signals
 * themselves (`exec`, `job`, `run`, `logs` of tasks, whatever goes on until Ctrl-C), nor for workplaces with their own
 * user or namespace. Afterwards, this process sends the cluster's credentials with each `httpCall`.
 * @throws for wrong arguments and --help; test those with `place.run`
 */
export async function call(place: Place, ...args: string[]): Promise<Result> {
  // A test that has timed out goes on, and must not create a cluster after its workplace was closed.
  if (!existsSync(place.folder)) throw new Error(`${place.folder} does not exist`);
  const interrupt = new AbortController();
  const ended = runCommand(place, args, interrupt.signal);
  const each = { place, interrupt, ended };
  running.add(each);
  return ended.finally(() => running.delete(each));
}

const running = new Set<{ place: Place; interrupt: AbortController; ended: Promise<Result> }>();

/** Interrupts the calls that tests have left running in a workplace: they hold its lock or the working directory. */
export async function endCalls({ folder }: Place): Promise<void> {
  const left = [...running].filter(({ place }) => `${place.folder}/`.startsWith(`${folder}/`));
  for (const { interrupt } of left) interrupt.abort(new DevclusterError('interrupted', 'INTERRUPTED', 'Interrupted'));
  // A command that ignores the signal ends with its cluster.
  const all = Promise.allSettled(left.map(({ ended }) => ended));
  await byDeadline(all, performance.now() + 10_000, () => new Error('still running')).catch(() => {});
}

/** Their output would bypass the result, so that a test which expects none would pass. */
const usesStreams = (name: string, args: readonly string[]) =>
  ['exec', 'job', 'run'].includes(name) || (name === 'logs' && args.some((word) => /^(\/|app:)/.test(word)));

async function runCommand(place: Place, args: readonly string[], signal: AbortSignal): Promise<Result> {
  const request = parseArguments(args, commands);
  if (request.kind !== 'command') throw new Error(`devcluster ${args.join(' ')} is no command`);
  if (usesStreams(request.command.name, args)) throw new Error(`Use place.run for devcluster ${args.join(' ')}`);
  const { json, quiet, verbose } = request.globals;
  const result: Result = { code: exitCodes.ok, stdout: '', stderr: '' };
  const context: CommandContext = {
    commands,
    arguments: request.arguments,
    options: request.options,
    globals: request.globals,
    output: createOutput((text) => (result.stdout += text), { json, color: false }),
    progress: createPlainProgress((text) => (result.stderr += text), { quiet, verbose, style }),
    lastWords: new Set(),
    signal,
    env: place.environment,
    cwd: place.folder,
  };
  const { name } = request.command;
  const { run } = await loadCommand(name);
  // Definitions are read relative to the process's working directory.
  const leave = ['deploy', 'diff'].includes(name) ? enter(place.folder) : undefined;
  try {
    result.code = (await run(context)) ?? exitCodes.ok;
  } catch (thrown) {
    const error = await explain(thrown, context);
    const { exitCode, document } = reportOf(error);
    result.code = exitCode;
    if (json) result.stdout += `${jsonText(document, 2)}\n`;
    else result.stderr += formatError(error, style, exitCode === exitCodes.unexpected);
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

/** Like `place.json`, by `call`. @throws with all output if the exit code isn't 0 */
export async function callJson<T = Record<string, never>>(place: Place, ...args: string[]): Promise<T> {
  const { code, stdout, stderr } = await call(place, ...args, '--json');
  if (code !== exitCodes.ok) throw new Error(`devcluster ${args.join(' ')} ended with ${code}\n${stdout}\n${stderr}`);
  return JSON.parse(stdout);
}
