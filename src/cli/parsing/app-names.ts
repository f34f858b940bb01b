// Finds the words of a command line that may be short names of apps. The code that looks them up is only loaded for those.

import type { ArgumentSpec, CommandContext, CommandSpec, NameKind } from '../table/spec.ts';

const kindsWithApps: readonly (NameKind | undefined)[] = [
  'apps',
  'logs',
  'exec',
  'pages',
  'project',
  'deployed',
  'parts',
];
/** Ids begin with a slash, and `task:ID` has a colon. */
const shortName = /^[a-z0-9][a-z0-9./-]*$/;

/** Returns the context with ids in place of short names. `remove` needs the id, since it deletes. */
export async function withAppIds(context: CommandContext, command: CommandSpec): Promise<CommandContext> {
  if (command.name === 'remove') return context;
  const expand = async (parameter: Pick<ArgumentSpec, 'names' | 'takesFiles'>, value: unknown): Promise<unknown> => {
    if (Array.isArray(value)) return Promise.all(value.map((word) => expand(parameter, word)));
    if (typeof value !== 'string' || !kindsWithApps.includes(parameter.names) || !shortName.test(value)) return value;
    return (await import('../cluster/short-names.ts')).expandShortName(context, command, parameter, value);
  };
  const given: Record<string, unknown> = { ...context.arguments };
  for (const argument of command.arguments ?? []) given[argument.name] = await expand(argument, given[argument.name]);
  const options: Record<string, unknown> = { ...context.options };
  const names = command.options?.find(({ flags }) => flags.startsWith('--app '))?.names ?? 'apps';
  if (options.app !== undefined) options.app = await expand({ names }, options.app);
  return { ...context, arguments: given, options };
}
