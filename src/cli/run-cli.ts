/**
 * Runs one command line: parses it, runs the command, and reports any error. The program (main.ts) and the tests both
 * enter here, each with its own `CliIo`.
 */

import { join } from 'node:path';
import type { TemplateTag } from '#support/command-lines';
import { DevclusterError, exitCodes } from '#support/errors';
import { isOpenPipe } from '#support/files/text-file';
import { fallBackTo } from '#support/ignored-errors';
import { packageRoot } from '#support/package/package-root';
import type { Variables } from '#support/processes/variables';
import { withTargetWording } from '#support/wording';
import { configSources } from './cluster/configuration.ts';
import { commandsWithoutKeyWarning, warnOfUnknownKeys } from './cluster/unknown-keys.ts';
import { commands } from './commands.ts';
import { assertWorksWithoutFolder } from './failures/deleted-folder.ts';
import { formatError, toErrorReport } from './failures/errors.ts';
import { loadCommand } from './load-command.ts';
import { withAppIds } from './parsing/app-names.ts';
import { createCommandLineAdapter } from './parsing/command-name.ts';
import { type CommandRequest, parseArguments } from './parsing/parse.ts';
import { createTargetContext } from './resolve-target.ts';
import type { CommandContext, CommandSpec, OutputStream } from './table/spec.ts';
import { createOutput, jsonText } from './terminal/output.ts';
import { createRenderer, type Renderer } from './terminal/renderer.ts';
import type { InterruptHandlers } from './terminal/signals.ts';
import { columnsOf, createStyle, createTextWriter, wantsColor } from './terminal/style.ts';

/** What `runCli` needs from the process that it runs in. */
export interface CliIo {
  /** What the user types to start the program, such as `npx devcluster`. Command lines in hints begin with it. */
  programName: string;
  cwd: string;
  /** Whether the user's folder no longer exists, so that `cwd` is only a substitute. */
  isFolderDeleted?: boolean;
  env: Variables;
  stdout: OutputStream;
  stderr: OutputStream;
  /** Makes `adaptCommands` use this adapter for the rest of the call. */
  setCommandAdapter(adapter: TemplateTag): void;
  /** Returns the signal that aborts when the user interrupts the command. */
  handleInterrupts(handlers: InterruptHandlers): AbortSignal;
  /** Is called with true while a command runs that prints until it is interrupted. */
  setFollowing?(isFollowing: boolean): void;
}

/** One call of `runCli`. The optional members are set as the call proceeds, since an error can occur at any step. */
interface CliCall {
  argv: readonly string[];
  io: CliIo;
  request?: CommandRequest;
  context?: CommandContext;
}

/**
 * @param argv the arguments, without the Node.js binary and the script
 * @returns the exit code; errors are printed instead of thrown
 */
export async function runCli(argv: readonly string[], io: CliIo): Promise<number> {
  const call: CliCall = { argv, io };
  try {
    // The adapter rewrites the command lines in hints. The parser's errors already need the program's name in them.
    io.setCommandAdapter(createCommandAdapter(io));
    const manualFolder = join(packageRoot(), 'docs');
    const request = parseArguments(argv, commands, columnsOf(io.stdout), join(manualFolder, 'README.md'));
    if (request.kind === 'text') return printHelp(io, request.text);
    if (request.kind === 'help') {
      const { formatCommandHelp } = await import('./help/command-help.ts');
      return printHelp(io, formatCommandHelp(request, columnsOf(io.stdout), manualFolder));
    }
    call.request = request;
    // Now that the line is parsed, hints also repeat its -c and --target.
    io.setCommandAdapter(createCommandAdapter(io, request));
    if (io.isFolderDeleted) assertWorksWithoutFolder(request, io.env);
    const renderer = createCallRenderer(call, request);
    call.context = createContext(io, request, renderer);
    return await runCommand(io, request, call.context).finally(renderer.close);
  } catch (thrown) {
    return printError(call, await explainError(call, thrown));
  }
}

/**
 * Creates the adapter for command lines in hints. With a request, the lines repeat its -c, --config and --target,
 * because a copied line would otherwise act on another cluster.
 */
function createCommandAdapter({ programName }: CliIo, request?: CommandRequest): TemplateTag {
  const names = commands.map(({ name }) => name);
  const { cluster, config } = request?.globals ?? {};
  const repeatedConfig = config !== undefined && !isOpenPipe(config) ? config : undefined;
  return createCommandLineAdapter(programName, names, cluster, request && findTargetToRepeat(request), repeatedConfig);
}

/** Returns the value of --target and the commands that accept it. A URL with a password is never repeated. */
function findTargetToRepeat({ options: { target } }: CommandRequest) {
  if (typeof target !== 'string' || target.includes('@')) return undefined;
  const acceptsTarget = ({ options }: CommandSpec) => options?.some(({ flags }) => flags.startsWith('--target '));
  return { name: target, commands: commands.filter(acceptsTarget).map(({ name }) => name) };
}

function printHelp(io: CliIo, help: string): number {
  // The help comes from tables that were loaded before the program's name was known, so it is adapted as a whole.
  // The adapter is a template tag, so a text without interpolated values is passed as a list with one literal.
  const adaptTemplate = createCommandAdapter(io);
  createTextWriter(io.stdout, false)(adaptTemplate([help]));
  return exitCodes.ok;
}

function createCallRenderer(call: CliCall, { globals: { quiet, verbose } }: CommandRequest): Renderer {
  const color = hasColorOnStderr(call);
  return createRenderer(call.io, { quiet, verbose, color, style: createStyle(color, call.io.stderr) });
}

function createContext(io: CliIo, request: CommandRequest, renderer: Renderer): CommandContext {
  const { command, options, globals } = request;
  const { env, cwd } = io;
  const { progress, stdout, stderr } = renderer;
  const interruptMessages = new Set<string>();
  const pendingCleanups = new Set<Promise<unknown>>();
  const deferredCleanups = new Set<Promise<unknown>>();
  const signal = io.handleInterrupts({
    cleansUp: () => command.cleansUp === true || pendingCleanups.size + deferredCleanups.size > 0,
    onCleanUp: () => {
      // A terminal has echoed ^C, without ending the line.
      if (stderr.isTTY) stderr.write('\n');
      progress.warn('interrupted, cleaning up; press Ctrl-C again to quit at once');
    },
    onExit: () => {
      if (stderr.isTTY || interruptMessages.size > 0) stderr.write('\n');
      renderer.keepLiveText();
      for (const message of interruptMessages) createTextWriter(stderr, false)(`${message}\n`);
    },
  });
  const color = wantsColor(io.stdout, env, globals.color);
  const output = createOutput(stdout, { json: globals.json, color });
  return {
    commands,
    arguments: request.arguments,
    options,
    globals,
    output,
    renderer,
    progress,
    cleansUp: command.cleansUp,
    grantsTimeToStop: true,
    clonesRemovedVolumes: true,
    interruptMessages,
    pendingCleanups,
    deferredCleanups,
    signal,
    env,
    cwd,
    ...createTargetContext(command, { cwd, env, options, globals, progress }),
  };
}

function needsOwnerCheck({ command, arguments: { action }, options }: CommandRequest): boolean {
  const onlyReads = options.dryRun === true || options.print === true;
  const selectsNone = command.name === 'down' && options.all === true;
  return !onlyReads && !selectsNone && !command.defersOwnerCheck && appliesToAction(command.actsOnCluster, action);
}

function wouldStartTasks({ command, arguments: { action }, options }: CommandRequest): boolean {
  return options.dryRun !== true && appliesToAction(command.startsTasks ?? false, action);
}

function appliesToAction(trait: boolean | readonly string[], action: unknown): boolean {
  return typeof trait === 'boolean' ? trait : trait.some((each) => each === action);
}

async function runCommand(io: CliIo, request: CommandRequest, context: CommandContext): Promise<number> {
  const { command, options } = request;
  if (io.env.npm_lifecycle_event === 'npx') {
    const { assertNoOptionKeptByNpx } = await import('./parsing/npx-options.ts');
    await assertNoOptionKeptByNpx(context, command);
  }
  if (!commandsWithoutKeyWarning.includes(command.name)) await warnOfUnknownKeys(context, configSources(context));
  if (needsOwnerCheck(request)) await (await import('./cluster/owner.ts')).checkClusterOwner(context, command);
  if (wouldStartTasks(request)) await (await import('./cluster/isolation-guard.ts')).assertMayStartTasks(context);
  const module = await loadCommand(command.name);
  io.setFollowing?.(options.follow === true || options.watch === true || command.name === 'events');
  const run = async () => (await module.run(await withAppIds(context, command))) ?? exitCodes.ok;
  // The command itself reports a list of targets that can't be read.
  const actsOnTarget = 'findTarget' in context && (await context.targetChoice.isInEffect().catch(fallBackTo(false)));
  try {
    return await (actsOnTarget ? withTargetWording(run) : run());
  } finally {
    if (context.signal.aborted) await Promise.allSettled(context.pendingCleanups ?? []);
    await Promise.all(context.deferredCleanups ?? []);
    io.setFollowing?.(false);
  }
}

/** Replaces an error by one that names its root cause, such as a missing `--`, a stopped cluster or a full disk. */
async function explainError({ argv, io, request, context }: CliCall, thrown: unknown): Promise<unknown> {
  const { explainMissingSeparator } = await import('./parsing/missing-separator.ts');
  // If `--` is missing, the word after -c wasn't meant as a cluster. So this one hint is built with an adapter that
  // doesn't repeat -c, and the request's adapter is restored afterwards.
  io.setCommandAdapter(createCommandAdapter(io));
  const separatorError = explainMissingSeparator(thrown, argv, commands);
  io.setCommandAdapter(createCommandAdapter(io, request));
  if (separatorError) return separatorError;
  if (!context) {
    const { explainMisplacedTarget } = await import('./parsing/misplaced-target.ts');
    const targetError = explainMisplacedTarget(thrown, argv, commands);
    if (targetError) return targetError;
    const { explainMissingAction } = await import('./parsing/missing-action.ts');
    const isReadByUser = io.stderr.isTTY && !hasFlag(argv, '--json');
    return (isReadByUser && explainMissingAction(thrown, argv, commands)) || thrown;
  }
  const { explainRootCause } = await import('./failures/root-cause.ts');
  return explainRootCause(thrown, context);
}

/** Prints an error as JSON on stdout or as text on stderr, and returns its exit code. */
function printError(call: CliCall, error: unknown): number {
  const { argv, io, request } = call;
  const { exitCode, document } = toErrorReport(error);
  const { json, verbose } = request?.globals ?? { json: hasFlag(argv, '--json'), verbose: false };
  if (json) io.stdout.write(`${jsonText(document, 2)}\n`);
  if (!json || verbose) {
    const color = hasColorOnStderr(call);
    const isUnexpected = !(error instanceof DevclusterError) && exitCode === exitCodes.unexpected;
    createTextWriter(io.stderr, color)(formatError(error, createStyle(color), verbose || isUnexpected));
  }
  return exitCode;
}

function hasColorOnStderr({ argv, io }: CliCall): boolean {
  return wantsColor(io.stderr, io.env, !hasFlag(argv, '--no-color'));
}

/** Looks for a flag without the parser, which may have rejected the line. Words after `--` belong to another program. */
function hasFlag(argv: readonly string[], flag: string): boolean {
  return argv.find((word) => word === flag || word === '--') === flag;
}
