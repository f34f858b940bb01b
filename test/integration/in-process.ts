import { commands } from '../../src/cli/commands.ts';
import { loadCommand } from '../../src/cli/load-command.ts';
import { parseArguments } from '../../src/cli/parse.ts';
import { createOutput } from '../../src/cli/terminal/output.ts';
import { exitCodes } from '../../src/support/errors.ts';
import { silentProgress } from '../../src/support/progress.ts';

/**
 * Runs a command's code with --json in this process, which takes a fraction of the time of starting it.
 * @throws the command's error, or if its exit code isn't 0
 */
export async function jsonInProcess<T>(args: readonly string[], cwd: string, env: NodeJS.ProcessEnv): Promise<T> {
  const request = parseArguments([...args, '--json'], commands);
  if (request.kind !== 'command') throw new Error(`devcluster ${args.join(' ')} is no command`);
  const { run } = await loadCommand(request.command.name);
  let printed = '';
  const code = await run({
    commands,
    arguments: request.arguments,
    options: request.options,
    globals: request.globals,
    output: createOutput((text) => (printed += text), { json: true, color: false }),
    progress: silentProgress,
    lastWords: new Set(),
    signal: new AbortController().signal,
    env,
    cwd,
  });
  if ((code ?? exitCodes.ok) !== exitCodes.ok)
    throw new Error(`devcluster ${args.join(' ')} ended with ${code}\n${printed}`);
  return JSON.parse(printed);
}
