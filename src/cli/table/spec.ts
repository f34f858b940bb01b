/** The types that all commands share: how one is declared in the table, and what it runs with. */

import type { OperationContext } from '../../features/context.ts';
import type { NamedTarget } from '../../features/targets/targets.ts';

/** The kinds of names that shell completion fetches at run time, with `completion --names KIND`. */
export type NameKind =
  | 'clusters'
  | 'targets'
  | 'secrets'
  | 'snapshots'
  | 'entries'
  | 'nodes'
  | 'services'
  | 'apps'
  | 'logs'
  | 'exec'
  | 'pages'
  | 'project'
  | 'deployed'
  | 'parts';

export interface ArgumentSpec {
  /** The key in `context.arguments`. */
  name: string;
  /** What the help calls the argument, if it takes several kinds of values: `node|service`. Default: the name. */
  label?: string;
  summary: string;
  required?: boolean;
  /** Takes all remaining arguments; its value is a list. */
  variadic?: boolean;
  choices?: readonly string[];
  /** The kind of names that shell completion offers for the argument. */
  names?: NameKind;
  /** Whether shell completion offers files beside those names. */
  takesFiles?: boolean;
}

export interface OptionSpec {
  /** In Commander's form: `-f, --follow`, `--nodes <n>`, `--no-samples`. */
  flags: string;
  summary: string;
  choices?: readonly string[];
  /** The kind of names that shell completion offers for the option's value. */
  names?: NameKind;
  /** `integer`: a whole number ≥ 0; `number` and `seconds`: any ≥ 0; `list`: may be repeated. Default: text. */
  type?: 'integer' | 'number' | 'seconds' | 'list';
}

/** Groups of commands by purpose, with their headings in the help; the most needed one comes first. */
export const commandGroups = {
  everyday: 'Everyday',
  apps: 'Apps',
  cluster: 'Cluster',
  setup: 'Setup and help',
} as const;

export type CommandGroup = keyof typeof commandGroups;

/** A row in the table of commands. Its code is `commands/<name>.ts`, which is only loaded when it runs. */
export interface CommandSpec {
  name: string;
  group: CommandGroup;
  summary: string;
  /**
   * Whether the command changes or runs something on the selected cluster, or else the actions that do. It is then
   * refused if that cluster is another project's. `run`, `prune` and `images` don't act on the selected cluster.
   */
  actsOnCluster: boolean | readonly string[];
  /** Whether the command calls `assertOwnCluster` itself, once it has chosen its cluster. */
  defersOwnerCheck?: boolean;
  /**
   * Whether the command starts tasks, or else the actions that do. It is then refused while the cluster lacks the file's
   * `network.allowed`. Commands that apply the file themselves, such as `up`, don't count.
   */
  startsTasks?: boolean | readonly string[];
  arguments?: readonly ArgumentSpec[];
  options?: readonly OptionSpec[];
  /** Whether the command gets time to undo or finish its work after Ctrl-C. Other commands exit at once. */
  cleansUp?: boolean;
}

export interface CommandModule {
  /** @returns the exit code if it isn't 0; errors are thrown */
  run(context: CommandContext): Promise<number | undefined> | Promise<void>;
}

export interface GlobalOptions {
  cluster: string | undefined;
  config: string | undefined;
  json: boolean;
  quiet: boolean;
  verbose: boolean;
  /** Whether the user allows colours; pipes never get any. */
  color: boolean;
  /** Answers every question with yes. */
  yes: boolean;
}

export type OptionValue = string | number | boolean | string[] | undefined;

/**
 * What a command runs with. A command's file uses `Context` of commands.ts, which fills in the two type parameters;
 * code that commands share declares only the options that it reads.
 */
export interface CommandContext<Options = object, Arguments = object> extends OperationContext {
  /** The table of all commands, which `completion` needs. */
  commands: readonly CommandSpec[];
  arguments: Arguments;
  options: Options;
  globals: GlobalOptions;
  output: Output;
  renderer: CommandRenderer;
  interruptMessages: Set<string>;
  targetChoice: TargetChoice;
}

/** What every command may know about the target that is in effect. None of it leads to that target. */
export interface TargetChoice {
  isInEffect(): Promise<boolean>;
  /** Whether a command line without --target and -c would go to a target. */
  hasDefault(): Promise<boolean>;
  /** Is for a command whose outcome depends on the target. It tells the user of a choice that `target use` has made. */
  findName(): Promise<string | undefined>;
  /** Says that other commands go to a default target. It never throws. */
  noteDefault(): Promise<void>;
  /** Tells of a choice by `target use` even with --quiet. */
  announceChange(): Promise<void>;
}

/** The way to a target, which a command only has if its row has `targetOption`. */
export interface TargetAccess {
  /** Returns undefined for the user's own cluster. It tells the user of a choice that `target use` has made. */
  findTarget(): Promise<NamedTarget | undefined>;
}

/** The values of options by their long names in camel case: `--keep-failed` is `keepFailed`, `--no-wait` is `wait`. */
export type OptionsOf<Row extends OptionSpec> = {
  readonly [Option in Row as NameIn<Option['flags']>]?: Option extends { type: 'list' }
    ? string[]
    : Option extends { type: string }
      ? number
      : Option['flags'] extends `${string}<${string}`
        ? TextOf<Option>
        : boolean;
};

export type ArgumentsOf<Row extends ArgumentSpec> = {
  readonly [Argument in Row as Argument['name']]: Argument extends { variadic: true }
    ? string[]
    : TextOf<Argument> | (Argument extends { required: true } ? never : undefined);
};

type TextOf<Row> = Row extends { choices: readonly (infer Choice)[] } ? Choice : string;
type NameIn<Flags> = Flags extends `${string}--${infer Long}`
  ? CamelCase<Long extends `no-${infer Name}` ? Name : Long extends `${infer Name} ${string}` ? Name : Long>
  : never;
type CamelCase<Name> = Name extends `${infer First}-${infer Rest}`
  ? `${First}${Capitalize<CamelCase<Rest>>}`
  : Name & string;

/** The part of stdout or stderr that printing needs. */
export interface OutputStream {
  write(text: string, onWritten?: (error?: Error | null) => void): unknown;
  isTTY?: boolean | undefined;
  columns?: number | undefined;
  rows?: number;
}

/** What a command needs from the owner of its terminal, besides `progress` and `output`. */
export interface CommandRenderer {
  /** Whatever is printed while a step runs must go through these streams. */
  stdout: OutputStream;
  stderr: OutputStream;
  /** The colours and the width of stderr. */
  style: Style;
  /** Leaves the terminal to a prompt. Messages that arrive meanwhile are printed after it. */
  pause<T>(prompt: () => Promise<T>): Promise<T>;
  /**
   * Keeps lines at the bottom of the screen, in place of the previous ones, until the command ends. Only a terminal that
   * can be redrawn has this. The lines must be free of harmful control sequences.
   */
  showStatus?: ((format: (space: LiveSpace) => string[]) => void) | undefined;
  /** Sets the listener for the keys that are pressed while a status is shown. It is absent if the input is no terminal. */
  onKey?: ((listener: (key: string) => void) => void) | undefined;
}

/** The part of the window that a status may take. */
export interface LiveSpace {
  columns: number;
  rows: number;
}

/** Writes the output of commands to stdout. */
export interface Output {
  readonly json: boolean;
  /** Whether the text may have colours. */
  readonly color: boolean;
  /** Colours for the text, if stdout has them. */
  readonly style: Style;
  /** Whether stdout is a terminal. A few commands then have a layout that suits a window. */
  readonly isTerminal: boolean;
  /** Writes the result, once: the document with --json, otherwise the text (with a final newline, if it has none). */
  result(document: unknown, text: string, options?: TextOptions): void;
  /** Writes one item of a stream: with --json the document in one line, otherwise the text. */
  event(document: unknown, text: string, options?: TextOptions): void;
}

interface TextOptions {
  /** Whether the text is a script, a file's content or a log, whose lines must not be wrapped for a terminal. */
  isVerbatim?: boolean;
}

export interface Style {
  /** The window's width; `Infinity` for a pipe. */
  readonly columns: number;
  bold(text: string): string;
  dim(text: string): string;
  red(text: string): string;
  green(text: string): string;
  yellow(text: string): string;
  cyan(text: string): string;
}
