import { setCommandAdapter } from '../support/command-lines.ts';
import { DevclusterError, exitCodes, systemCode } from '../support/errors.ts';
import { commandLinesWith, commandName } from './command-name.ts';
import { commands } from './commands.ts';
import { formatError, reportOf } from './errors.ts';
import { loadCommand } from './load-command.ts';
import { parseArguments } from './parse.ts';
import type { CommandContext, CommandSpec, GlobalOptions, Output } from './spec.ts';
import { createOutput, jsonText } from './terminal/output.ts';
import { type CliProgress, canBeDrawnOn, createPlainProgress } from './terminal/progress.ts';
import { ownSignals } from './terminal/signals.ts';
import { createStyle, textFor, wantsColor } from './terminal/style.ts';

/** Runs one command line and ends the process with its exit code. All errors are caught here. */
export async function main(argv: readonly string[]): Promise<never> {
  let isFollowing = false;
  handleClosedPipes(() => isFollowing);
  const own = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;
  let json = own.includes('--json');
  let verbose = false;
  const color = wantsColor(process.stderr, process.env, !own.includes('--no-color'));
  let progress: CliProgress | undefined;
  let context: CommandContext | undefined;
  let exitCode: number;
  const invocation = { program: process.argv[1] ?? '', cwd: process.cwd(), env: process.env };
  const program = commandName(invocation);
  const names = commands.map(({ name }) => name);
  const withProgram = commandLinesWith(program, names);
  let withCluster = withProgram;
  setCommandAdapter(withProgram);
  try {
    const request = parseArguments(argv, commands);
    if (request.kind === 'text') {
      // Help has only our own text, from tables that were loaded before the program's name was known.
      await write(process.stdout, withProgram([request.text]));
      process.exit(exitCodes.ok);
    }
    const { globals, command } = request;
    ({ json, verbose } = globals);
    // Without -c, the next command would apply to another cluster.
    withCluster = commandLinesWith(program, names, globals.cluster, targetOf(request.options));
    setCommandAdapter(withCluster);
    // Steps are redrawn until they end. A command that watches doesn't end, so it prints lines.
    const draws = request.options.watch !== true && canBeDrawnOn(process);
    const shown = (progress = await createProgress(globals, color, draws));
    const lastWords = new Set<string>();
    const signal = ownSignals({
      cleansUp: command.cleansUp === true,
      onFirst: () => shown.warn('interrupted, cleaning up; press Ctrl-C again to quit at once'),
      // Written at once, even while steps are being drawn.
      onLeave: () => {
        for (const sentence of lastWords) process.stderr.write(textFor(process.stderr, `\n${sentence}\n`, false));
      },
    });
    const output = createStdout(globals);
    const module = await loadCommand(command.name);
    const { arguments: given, options } = request;
    context = {
      commands,
      arguments: given,
      options,
      globals,
      output,
      progress,
      lastWords,
      signal,
      env: process.env,
      cwd: process.cwd(),
    };
    isFollowing = options.follow === true || options.watch === true || command.name === 'events';
    try {
      exitCode = (await module.run(context)) ?? exitCodes.ok;
    } finally {
      isFollowing = false;
    }
    await progress.close();
  } catch (thrown) {
    await progress?.close();
    // If a separator is missing, what followed -c wasn't meant as a cluster.
    setCommandAdapter(withProgram);
    const misread = (await import('./missing-separator.ts')).withMissingSeparator(thrown, argv, commands);
    setCommandAdapter(withCluster);
    const error = misread ?? (context ? await (await import('./explain.ts')).explain(thrown, context) : thrown);
    const report = reportOf(error);
    exitCode = report.exitCode;
    if (json) await write(process.stdout, `${jsonText(report.document, 2)}\n`);
    if (!json || verbose) {
      const unexpected = !(error instanceof DevclusterError) && exitCode === exitCodes.unexpected;
      const text = formatError(error, createStyle(color), verbose || unexpected);
      await write(process.stderr, textFor(process.stderr, text, color));
    }
  }
  await Promise.all([write(process.stdout, ''), write(process.stderr, '')]);
  process.exit(exitCode);
}

/** The value of --target, and the commands that have this option. A URL with a password is refused, and never repeated. */
function targetOf({ target }: Record<string, unknown>) {
  if (typeof target !== 'string' || target.includes('@')) return undefined;
  const specs: readonly CommandSpec[] = commands;
  const having = specs.filter(({ options }) => options?.some(({ flags }) => flags.startsWith('--target ')));
  return { name: target, commands: having.map(({ name }) => name) };
}

function createStdout(globals: GlobalOptions): Output {
  const color = wantsColor(process.stdout, process.env, globals.color);
  const print = (text: string) => void process.stdout.write(textFor(process.stdout, text, color));
  return createOutput(print, { json: globals.json, color });
}

async function createProgress(globals: GlobalOptions, color: boolean, draws: boolean): Promise<CliProgress> {
  const options = { quiet: globals.quiet, verbose: globals.verbose, style: createStyle(color) };
  const toStderr = (text: string) => void process.stderr.write(textFor(process.stderr, text, color));
  if (!globals.quiet && draws) {
    const { createTerminalProgress } = await import('./terminal/progress-in-place.ts');
    return createTerminalProgress(toStderr, options);
  }
  return createPlainProgress(toStderr, options);
}

/** Resolves when the text has been written, or nobody reads the stream any more. */
function write(stream: NodeJS.WriteStream, text: string): Promise<void> {
  return new Promise((resolve) => {
    if (!stream.writable) resolve();
    else stream.write(text, () => resolve());
  });
}

/**
 * A command that prints until Ctrl-C ends quietly when its reader has gone, as in `devcluster logs -f | head`. Any other
 * finishes its work without output, so that its exit code is true.
 */
function handleClosedPipes(isFollowing: () => boolean): void {
  process.stdout.on('error', (error) => {
    if (!['EPIPE', 'ECONNRESET'].includes(systemCode(error) ?? '')) throw error;
    if (isFollowing()) process.exit(exitCodes.ok);
  });
  process.stderr.on('error', () => {});
}

/** Loads the code that nearly every command needs, so that the build can store it in compiled form. */
export async function loadAll(): Promise<void> {
  const common = ['up', 'down', 'status', 'start', 'apps', 'samples', 'logs', 'deploy', 'completion'];
  for (const name of common) await loadCommand(name);
  parseArguments(['status', '--json'], commands);
  await import('../runtime/process/index.ts');
  await import('../apps/definitions/samples.ts');
}

// The build runs the bundle's loader directly; users start it through bin/devcluster.js.
if (process.argv[2] !== '--write-cache' || process.argv[1]?.endsWith('/devcluster.js'))
  void main(process.argv.slice(2));
