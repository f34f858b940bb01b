import { type FlagCommand, type Setting, type SettingPath, settingRows, type settings } from '../../config/settings.ts';
import type { OptionSpec, OptionValue } from './spec.ts';

/** The option type for each kind of setting. Other kinds are passed as text. */
const types = {
  nodes: 'integer',
  count: 'integer',
  megabytes: 'integer',
  seconds: 'seconds',
  choices: 'list',
} as const;

/** The literal type of a setting's option, or `never` if the command has no flag for that setting. */
type OptionOf<Row, Command> = Row extends {
  kind: infer Kind;
  flag: { flags: infer Flags; commands: readonly (infer C)[] };
}
  ? Command extends C
    ? { flags: Flags; summary: string } & (Kind extends keyof typeof types
        ? { type: (typeof types)[Kind] }
        : Pick<Row, keyof Row & 'choices'>)
    : never
  : never;

/**
 * Returns the options with which a command overrides settings of devcluster.yml, from the table of settings.
 * @param summaries replaces the help of options that mean something else in this command
 */
export function settingOptions<const Command extends FlagCommand>(
  command: Command,
  summaries: Partial<Record<SettingPath, string>> = {},
): OptionOf<(typeof settings)[SettingPath], Command>[] {
  const options = settingRows.flatMap(([path, row]): OptionSpec[] => {
    if (!row.flag?.commands.includes(command)) return [];
    const type = (types as Partial<Record<Setting['kind'], OptionSpec['type']>>)[row.kind];
    const summary = summaries[path] ?? row.flag.summary;
    return [
      { flags: row.flag.flags, summary, ...(type && { type }), ...(row.kind === 'choice' && { choices: row.choices }) },
    ];
  });
  return options as never;
}

/** Returns the values that the user gave for `settingOptions`, keyed by the path of the setting. */
export function settingValues(command: FlagCommand, options: object): Partial<Record<SettingPath, string>> {
  const values = settingRows.flatMap(([path, { flag }]) => {
    if (!flag?.commands.includes(command)) return [];
    const [, negated, name = ''] = /--(no-)?([\w-]+)/.exec(flag.flags) ?? [];
    const value = (options as Record<string, OptionValue>)[name.replace(/-(.)/g, (_, first) => first.toUpperCase())];
    // Without `--no-x`, Commander sets `x` to true.
    const isUnset = value === undefined || (negated && value) || (Array.isArray(value) && value.join() === '');
    return isUnset ? [] : [[path, String(value)]];
  });
  return Object.fromEntries(values);
}
