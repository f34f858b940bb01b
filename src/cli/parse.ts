import { Command, CommanderError, Help, InvalidArgumentError, Option } from 'commander';
import { adaptCommands } from '../support/command-lines.ts';
import { DevclusterError } from '../support/errors.ts';
import { nearest } from '../support/nearest.ts';
import {
  type ArgumentSpec,
  type CommandSpec,
  commandGroups,
  type GlobalOptions,
  type OptionSpec,
  type OptionValue,
} from './spec.ts';

/** The user's request: a command with its values, or a text such as the help. */
export type Request =
  | {
      kind: 'command';
      command: CommandSpec;
      arguments: Record<string, string | string[] | undefined>;
      options: Record<string, OptionValue>;
      globals: GlobalOptions;
    }
  | { kind: 'text'; text: string };

/** Allowed before and after the command. */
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
 * @throws DevclusterError usage, with the nearest known word as its hint
 */
export function parseArguments(argv: readonly string[], commands: readonly CommandSpec[]): Request {
  let text = '';
  let request: Request | undefined;
  const configureOutput = {
    writeOut: (chunk: string) => {
      text += chunk;
    },
    // Errors are thrown and printed in one place.
    writeErr: () => {},
    outputError: () => {},
  };
  const prepare = (command: Command, options: readonly OptionSpec[] = []) => {
    for (const option of options) command.addOption(makeOption(option));
    for (const option of globalOptions) command.addOption(makeOption(option).helpGroup('Global options:'));
    return command.exitOverride().configureOutput(configureOutput).helpOption('-h, --help', 'show help');
  };

  const program = prepare(new Command('devcluster'))
    .description('A Mesos cluster of your own: ZooKeeper, Mesos, Marathon and Mesos-DNS')
    .commandsGroup(`${commandGroups.setup}:`)
    .usage('[options] <command>')
    .helpCommand('help [command]', 'show help for a command')
    // A line of the help has room for what a command does, but not for its arguments.
    .configureHelp({ subcommandTerm: (command) => command.name(), formatHelp: commandsFirst });
  program.addOption(new Option('-V, --version', 'print the version'));
  for (const spec of commands) {
    const command = program.command(spec.name).description(spec.summary).helpGroup(`${commandGroups[spec.group]}:`);
    // The others are only listed; declaring their hundreds of options would slow down every start.
    if (!argv.includes(spec.name)) continue;
    prepare(command, spec.options);
    for (const argument of spec.arguments ?? []) addArgument(command, argument);
    if (spec.details) command.addHelpText('after', `\n${spec.details}`);
    if (spec.examples)
      command.addHelpText('after', `\nExamples:\n${spec.examples.map((each) => `  ${each}`).join('\n')}`);
    command.action(() => {
      const values = command.optsWithGlobals<Record<string, OptionValue>>();
      const positional = Object.fromEntries(
        (spec.arguments ?? []).map((argument, i) => [argument.name, command.processedArgs[i]]),
      );
      request = {
        kind: 'command',
        command: spec,
        arguments: positional,
        options: values,
        globals: toGlobals(program.opts(), command.opts()),
      };
    });
  }

  try {
    program.parse(argv, { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    const words = wordsOf(argv);
    const word = words[0] === 'help' ? words[1] : words[0];
    const isKnown = word === undefined || commands.some(({ name }) => name === word);
    const wantsHelp = text !== '' || error.code === 'commander.help';
    if (!isKnown && (wantsHelp || error.code === 'commander.unknownCommand')) throw unknownCommand(word, commands);
    if (wantsHelp) return { kind: 'text', text: text || program.helpInformation() };
    throw usageError(error, word, commands);
  }
  return request ?? { kind: 'text', text: text || program.helpInformation() };
}

/** The general help. Commander would list the common options before the commands. */
function commandsFirst(program: Command, help: Help): string {
  const parts = Help.prototype.formatHelp.call(help, program, help).trimEnd().split('\n\n');
  const isAboutOptions = (part: string) => /^[\w ]*options:\n/i.test(part);
  return `${[...parts.filter((part) => !isAboutOptions(part)), ...parts.filter(isAboutOptions)].join('\n\n')}\n`;
}

function toGlobals(outer: Record<string, OptionValue>, inner: Record<string, OptionValue>): GlobalOptions {
  const either = (name: string) => outer[name] === true || inner[name] === true;
  const last = (name: string) => (inner[name] ?? outer[name]) as string | undefined;
  return {
    cluster: last('cluster'),
    config: last('config'),
    json: either('json'),
    quiet: either('quiet'),
    verbose: either('verbose'),
    color: outer.color !== false && inner.color !== false,
    yes: either('yes'),
  };
}

function addArgument(command: Command, spec: ArgumentSpec): void {
  const name = `${spec.name}${spec.variadic ? '...' : ''}`;
  const argument = command.createArgument(spec.required ? `<${name}>` : `[${name}]`, spec.summary);
  if (spec.choices) argument.choices(spec.choices);
  command.addArgument(argument);
}

function makeOption(spec: OptionSpec): Option {
  const option = new Option(spec.flags, spec.summary);
  if (spec.choices) option.choices(spec.choices);
  if (spec.type === 'integer') option.argParser(number(/^\d+$/, 'Give a whole number.'));
  if (spec.type === 'number') option.argParser(number(/^\d+(\.\d+)?$/, 'Give a number.'));
  if (spec.type === 'seconds') option.argParser(number(/^\d+(\.\d+)?$/, 'Give a number of seconds.'));
  if (spec.type === 'list')
    option.argParser((value: string, before: string[] | undefined) => [...(before ?? []), value]);
  return option;
}

function number(pattern: RegExp, advice: string): (value: string) => number {
  return (value) => {
    if (!pattern.test(value)) throw new InvalidArgumentError(advice);
    return Number(value);
  };
}

/** The words that are neither options nor values of global options; the first one is the command. */
function wordsOf(argv: readonly string[]): string[] {
  return argv.filter(
    (word, i) => !word.startsWith('-') && !['-c', '--cluster', '--config'].includes(argv[i - 1] ?? ''),
  );
}

/** Names of our commands in other tools, unless they are similar to ours. */
const foreignWords = (): Readonly<Record<string, string>> => ({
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
});

/** Commander would treat `devcluster pu --help` as a request for the general help, and `stat` as `start`. */
function unknownCommand(word: string, commands: readonly CommandSpec[]): DevclusterError {
  const guess = nearest(
    word,
    commands.map(({ name }) => name),
  );
  const foreign = foreignWords()[word];
  return new DevclusterError('usage', 'USAGE', `unknown command '${word}'`, {
    hint: foreign
      ? adaptCommands`Here that is \`devcluster ${foreign}\`.`
      : guess
        ? `Did you mean ${guess}?`
        : adaptCommands('See `devcluster --help`.'),
  });
}

/** Keeps Commander's message, which is good; its guess of what was meant becomes the hint. */
function usageError(
  error: CommanderError,
  command: string | undefined,
  commands: readonly CommandSpec[],
): DevclusterError {
  const [message = '', ...rest] = error.message.replace(/^error: /, '').split('\n');
  const guess = /Did you mean (.*)\?/.exec(rest.join(' '))?.[1];
  const help = command ? adaptCommands`devcluster ${command} --help` : adaptCommands('devcluster --help');
  const missing = /missing required argument '(.*)'/.exec(message)?.[1];
  const spec = commands.find(({ name }) => name === command)?.arguments?.find(({ name }) => name === missing);
  const wanted = spec && `It is ${spec.choices ? `one of ${spec.choices.join(', ')}` : spec.summary}. `;
  return new DevclusterError('usage', 'USAGE', message, {
    hint: guess ? `Did you mean ${guess}?` : `${wanted ?? ''}See \`${help}\`.`,
  });
}
