/** Parses a command line with Commander, according to the table of commands. Nothing here prints or exits. */

import { Command, CommanderError, type HelpConfiguration, InvalidArgumentError, Option } from 'commander';
import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { findClosestWord } from '#support/text/closest-word';
import {
  type ArgumentSpec,
  type CommandSpec,
  commandGroups,
  type GlobalOptions,
  type OptionSpec,
  type OptionValue,
} from '../table/spec.ts';
import { createHelpLayout } from './help-layout.ts';
import { formatOverview, programSummary } from './overview.ts';

/** A command to run, with the values of its arguments and options. */
export interface CommandRequest {
  kind: 'command';
  command: CommandSpec;
  arguments: Record<string, string | string[] | undefined>;
  options: Record<string, OptionValue>;
  globals: GlobalOptions;
}

/** A request for the help of a command, or of one of its actions. */
export interface HelpRequest {
  kind: 'help';
  command: CommandSpec;
  /** The word after the command's name, which may name an action. */
  action: string | undefined;
}

/** What the user asked for: a command, its help, or a text to print, such as the program's help. */
export type CliRequest = CommandRequest | HelpRequest | { kind: 'text'; text: string };

/** A command line that Commander rejected. */
export class ParseError extends DevclusterError {
  /** The option that is unknown or has a wrong value, such as `-l`. It is undefined for other errors. */
  readonly option: string | undefined;

  constructor(message: string, hint: string, option: string | undefined) {
    super('usage', 'USAGE', message, { hint });
    this.option = option;
  }
}

/** The options of every command. They are allowed before and after the command's name. */
export const globalOptions: readonly OptionSpec[] = [
  {
    flags: '-c, --cluster <name>',
    summary: 'cluster name; default: DEVCLUSTER_NAME, the name in devcluster.yml, or dev-<user>',
    names: 'clusters',
  },
  { flags: '--config <file>', summary: 'configuration; default: the nearest devcluster.yml' },
  { flags: '--json', summary: 'print one JSON document, also for errors' },
  { flags: '-q, --quiet', summary: 'no progress on stderr' },
  { flags: '-v, --verbose', summary: 'more detail on stderr' },
  { flags: '--no-color', summary: 'no colours' },
  { flags: '-y, --yes', summary: 'answer yes to all questions' },
];

/**
 * @param argv without the node binary and the script
 * @param columns the width of the terminal that shows the help; Infinity for a pipe
 * @param manualPath the manual's first page, which the help names
 * @throws DevclusterError usage, with the nearest known word as its hint
 */
export function parseArguments(
  argv: readonly string[],
  commands: readonly CommandSpec[],
  columns = Infinity,
  manualPath = 'docs/README.md',
): CliRequest {
  let helpText = '';
  let request: CommandRequest | HelpRequest | undefined;
  const program = createProgram(createHelpLayout(columns, manualPath), (chunk) => {
    helpText += chunk;
  });
  for (const spec of commands) {
    const command = program.command(spec.name).description(spec.summary).helpGroup(`${commandGroups[spec.group]}:`);
    // Commands that the line doesn't name are only listed, since declaring hundreds of options would slow every start.
    if (!argv.includes(spec.name)) continue;
    declareCommand(command, spec).action(() => {
      request = readRequest(program, command, spec);
    });
    // The caller formats a command's help, so that its texts are only loaded on request.
    command.helpInformation = () => {
      request = { kind: 'help', command: spec, action: findHelpAction(program, command) };
      return '';
    };
  }

  try {
    program.parse(argv, { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    // Commander also throws after it has written the help.
    const wantsHelp = request !== undefined || helpText !== '' || error.code === 'commander.help';
    const name = findCommandName(argv);
    const isKnown = name === undefined || commands.some((spec) => spec.name === name);
    if (!isKnown && (wantsHelp || error.code === 'commander.unknownCommand')) throw unknownCommandError(name, commands);
    if (!wantsHelp) throw toParseError(error, name, commands, suggestForNodeAction(program));
    if (asksForOverview(argv)) return { kind: 'text', text: formatOverview() };
  }
  return request ?? { kind: 'text', text: helpText || program.helpInformation() };
}

/** Returns the `save` of `snapshot save --help` or of `help snapshot save`. */
function findHelpAction(program: Command, command: Command): string | undefined {
  const words = program.args[0] === 'help' ? program.args.slice(2) : command.args;
  return words.find((word) => !word.startsWith('-'));
}

/** Whether a line that gets the program's help names no command, and doesn't ask for all with `--help` or `help`. */
function asksForOverview(argv: readonly string[]): boolean {
  return listOperands(argv).length === 0 && !argv.includes('--help');
}

/** This is adapted to the program's name later, before the help is wrapped. */
const whereToStart = verbatim(
  'New here? `devcluster up` starts a cluster with sample apps. To join a project, run `devcluster onboard` in its repository: it checks this machine, starts a cluster and deploys the apps.',
);

/** Creates the root command. Subcommands inherit its handling of output, exits and --help. */
function createProgram(helpLayout: HelpConfiguration, writeOut: (chunk: string) => void): Command {
  const program = addGlobalOptions(new Command('devcluster'))
    .exitOverride()
    // Errors are thrown, and printed by the caller.
    .configureOutput({ writeOut, writeErr: () => {}, outputError: () => {} })
    .helpOption('-h, --help', 'show help')
    .description(`${programSummary}\n\n${whereToStart}`)
    .commandsGroup(`${commandGroups.setup}:`)
    .usage('[options] <command>')
    .helpCommand('help [command]', 'show help for a command')
    .configureHelp(helpLayout);
  return program.addOption(new Option('-V, --version', 'print the version'));
}

function addGlobalOptions(command: Command): Command {
  for (const option of globalOptions) command.addOption(makeOption(option).helpGroup('Global options:'));
  return command;
}

function declareCommand(command: Command, spec: CommandSpec): Command {
  for (const option of spec.options ?? []) command.addOption(makeOption(option));
  addGlobalOptions(command).helpOption('-h, --help', 'show help');
  for (const argument of spec.arguments ?? []) addArgument(command, argument);
  return command;
}

function readRequest(program: Command, command: Command, spec: CommandSpec): CommandRequest {
  // An option that wasn't given has a key too, so that `'force' in options` tells whether the command has it.
  const declared = Object.fromEntries(command.options.map((option) => [option.attributeName(), undefined]));
  return {
    kind: 'command',
    command: spec,
    arguments: Object.fromEntries((spec.arguments ?? []).map(({ name }, i) => [name, command.processedArgs[i]])),
    options: { ...declared, ...command.optsWithGlobals<Record<string, OptionValue>>() },
    globals: toGlobals(program.opts(), command.opts()),
  };
}

function toGlobals(
  beforeCommand: Record<string, OptionValue>,
  afterCommand: Record<string, OptionValue>,
): GlobalOptions {
  const isSet = (name: string) => beforeCommand[name] === true || afterCommand[name] === true;
  const lastValue = (name: string) => (afterCommand[name] ?? beforeCommand[name]) as string | undefined;
  return {
    cluster: lastValue('cluster'),
    config: lastValue('config'),
    json: isSet('json'),
    quiet: isSet('quiet'),
    verbose: isSet('verbose'),
    color: beforeCommand.color !== false && afterCommand.color !== false,
    yes: isSet('yes'),
  };
}

export function formatArgument({ name, label = name, required, variadic }: ArgumentSpec): string {
  const word = `${label}${variadic ? '...' : ''}`;
  return required ? `<${word}>` : `[${word}]`;
}

function addArgument(command: Command, spec: ArgumentSpec): void {
  const argument = command.createArgument(formatArgument(spec), spec.summary);
  if (spec.choices) argument.choices(spec.choices);
  command.addArgument(argument);
}

function makeOption(spec: OptionSpec): Option {
  const option = new Option(spec.flags, spec.summary);
  if (spec.choices) option.choices(spec.choices);
  if (spec.type === 'integer') option.argParser(createNumberParser(/^\d+$/, 'Give a whole number.'));
  if (spec.type === 'number') option.argParser(createNumberParser(/^\d+(\.\d+)?$/, 'Give a number.'));
  if (spec.type === 'seconds') option.argParser(createNumberParser(/^\d+(\.\d+)?$/, 'Give a number of seconds.'));
  if (spec.type === 'list')
    option.argParser((value: string, before: string[] | undefined) => [...(before ?? []), value]);
  return option;
}

function createNumberParser(pattern: RegExp, advice: string): (value: string) => number {
  return (value) => {
    if (!pattern.test(value)) throw new InvalidArgumentError(advice);
    return Number(value);
  };
}

/** Returns the command that a line names, also after `help`. */
function findCommandName(argv: readonly string[]): string | undefined {
  const [first, second] = listOperands(argv);
  return first === 'help' ? second : first;
}

/** Lists the words of a line that are neither options nor the values of global options. */
function listOperands(argv: readonly string[]): string[] {
  return argv.filter(
    (word, i) => !word.startsWith('-') && !['-c', '--cluster', '--config'].includes(argv[i - 1] ?? ''),
  );
}

/**
 * Maps the commands of other tools to ours. Similar names are left out, since `findClosestWord` finds them.
 * `suggestCommand` puts each value between backticks, which is why values with two commands have unbalanced ones.
 */
const listCommandEquivalents = (): Readonly<Record<string, string>> => ({
  create: 'up',
  delete: adaptCommands('down` (the cluster) or `devcluster remove'),
  destroy: 'down',
  rm: 'remove',
  ps: 'apps',
  ls: 'list',
  task: 'apps --tasks',
  service: 'apps',
  marathon: adaptCommands('deploy` or `devcluster apps'),
  package: 'catalog',
  shell: 'exec',
  config: 'generate config',
  info: 'status',
  nodes: 'status',
  pause: 'node pause NODE',
  resume: 'node resume NODE',
  partition: 'node partition NODE',
  heal: 'node heal NODE',
});

/** Commander would treat `devcluster pu --help` as a request for the general help, and suggest `start` for `stat`. */
function unknownCommandError(word: string, commands: readonly CommandSpec[]): DevclusterError {
  return new DevclusterError('usage', 'USAGE', `unknown command '${word}'`, { hint: suggestCommand(word, commands) });
}

function suggestCommand(word: string, commands: readonly CommandSpec[]): string {
  const equivalent = new Map(Object.entries(listCommandEquivalents())).get(word);
  if (equivalent) return adaptCommands`Here that is \`devcluster ${equivalent}\`.`;
  const names = commands.map(({ name }) => name);
  const guess = findClosestWord(word, names);
  return guess ? `Did you mean ${guess}?` : adaptCommands('See `devcluster --help`.');
}

/** `node` only injects faults. If it was given an action that another command does, this returns a hint at that command. */
function suggestForNodeAction(program: Command): string | undefined {
  const [action = '', word] = program.commands.find((command) => command.name() === 'node')?.args ?? [];
  const node = word === undefined || word.startsWith('-') ? 'NODE' : word;
  const { cluster } = program.opts<{ cluster?: string }>();
  const clusterOption = cluster === undefined ? '' : `-c ${cluster} `;
  const suggest = (line: string) => adaptCommands`Here that is \`devcluster ${clusterOption}${line}\`.`;
  if (action === 'exec') return suggest(`exec ${node} -- COMMAND`);
  if (['start', 'stop', 'restart', 'logs'].includes(action)) return suggest(`${action} ${node}`);
  return ['list', 'ls', 'status'].includes(action) ? suggest('status') : undefined;
}

/**
 * Keeps Commander's message, and turns its suggestion into the hint. Commander names the suggestion, the option and the
 * missing argument only in that message, so this is the one function that reads it.
 */
function toParseError(
  error: CommanderError,
  command: string | undefined,
  commands: readonly CommandSpec[],
  preferredHint: string | undefined,
): ParseError {
  // Commander lists surplus arguments, and one of them may be a secret, as in `secret set NAME VALUE`.
  const text =
    error.code === 'commander.excessArguments' ? error.message.replace(/(?<=got \d+):.*/s, '.') : error.message;
  const [message = '', ...rest] = text.replace(/^error: /, '').split('\n');
  const optionPattern = error.code === 'commander.unknownOption' ? /'(.*)'/ : /^option '([^ ,']+)/;
  const option = optionPattern.exec(message)?.[1];
  if (preferredHint) return new ParseError(message, preferredHint, option);
  const guess = /Did you mean (.*)\?/.exec(rest.join(' '))?.[1];
  if (guess) return new ParseError(message, `Did you mean ${guess}?`, option);
  const help = command ? adaptCommands`devcluster ${command} --help` : adaptCommands('devcluster --help');
  const missing = /missing required argument '(.*)'/.exec(message)?.[1];
  const spec = commands
    .find(({ name }) => name === command)
    ?.arguments?.find(({ name, label = name }) => label === missing);
  return new ParseError(message, `${spec ? describeArgument(spec) : ''}See \`${help}\`.`, option);
}

function describeArgument({ choices, summary }: ArgumentSpec): string {
  return `It is ${choices ? `one of ${choices.join(', ')}` : summary}. `;
}
