import { commands } from '../../src/cli/commands.ts';
import { formatError, reportOf } from '../../src/cli/errors.ts';
import { explain } from '../../src/cli/explain.ts';
import { loadCommand } from '../../src/cli/load-command.ts';
import { parseArguments } from '../../src/cli/parse.ts';
import type { CommandContext } from '../../src/cli/spec.ts';
import { createOutput, jsonText } from '../../src/cli/terminal/output.ts';
import { createPlainProgress } from '../../src/cli/terminal/progress.ts';
import { createStyle } from '../../src/cli/terminal/style.ts';
import { exitCodes } from '../../src/support/errors.ts';
import type { Result, Workplace } from './devcluster.ts';

type Place = Pick<Workplace, 'folder' | 'environment'>;

const style = createStyle(false);

/**
 * Like `place.run`, but runs the command's code in this process, which takes a fraction of the time of starting it.
 * Hints name the program `devcluster`, without its path. Not for commands that use standard streams or signals
 * themselves (`exec`, `job`, `run`, `logs` of tasks, whatever goes on until Ctrl-C), nor for workplaces with their own
 * user or namespace. Afterwards, this process sends the cluster's credentials with each `httpCall`.
 */
export async function call(place: Place, ...args: string[]): Promise<Result> {
  const request = parseArguments(args, commands);
  if (request.kind !== 'command') throw new Error(`devcluster ${args.join(' ')} is no command`);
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
    signal: new AbortController().signal,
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
