/**
 * Detects options that were meant for devcluster, but that npm has read as its own settings. That happens in
 * `npx --no devcluster --cluster=other down`, which would otherwise remove the default cluster. npm takes the options
 * before the first plain word. A line that happens to act on the right cluster keeps working.
 */

import { readFileSync } from 'node:fs';
import { verbatim } from '#support/command-lines';
import { DevclusterError, valueOr } from '#support/errors';
import { resolveUserPath } from '#support/files/text-file';
import { findFile, loadClusterName } from '../../config/load.ts';
import { findNpm, hasVariable } from '../../features/temporary/launchers.ts';
import { configSources } from '../cluster/configuration.ts';
import type { CommandContext, CommandSpec } from '../table/spec.ts';

/** These commands do the same whichever cluster or configuration is selected. */
const commandsWithoutCluster = ['list', 'prune', 'target', 'completion', 'version'];

/** Without one of these options, a command keeps or changes other things than it was meant to. */
const protectiveOptions = {
  'keep-data': 'keepData',
  'delete-data': 'deleteData',
  'dry-run': 'dryRun',
  target: 'target',
};

/** @throws DevclusterError usage if npx has started this process, and kept an option that changes what it does */
export async function assertNoOptionKeptByNpx(context: CommandContext, command: CommandSpec): Promise<void> {
  const { env } = context;
  if (!/^['"]?(\S*\/)?devcluster(\.js)?['"]?$/.test(env.npm_lifecycle_script ?? '')) return;
  const shortForms = findShortClusterOptions(env);
  for (const option of ['cluster', 'config', ...Object.keys(protectiveOptions), ...shortForms.keys()]) {
    // npm passes its settings on in variables.
    const variable = `npm_config_${option.replaceAll('-', '_')}`;
    const value = env[variable];
    const cluster = shortForms.get(option);
    const meant = cluster ? 'cluster' : option;
    if (!value || !(await wouldChangeOutcome(context, command, meant, cluster ?? value))) continue;
    // A variable that npx has inherited, as from `npm run NAME --cluster=a`, wasn't on its command line.
    const npx = findNpm(env);
    if (npx === undefined || hasVariable(npx, variable, value) || isInNpmrc(env, option, value)) continue;
    const flag = cluster ? '-c' : `--${option}`;
    throw new DevclusterError('usage', 'USAGE', `npm has read ${flag} as its own option, so nothing was done`, {
      hint: verbatim("Put -- before the program's name: `npx --no -- devcluster …`."),
    });
  }
}

/** Maps the settings that npm has made of `-cNAME` or `-ycNAME` to the cluster's name. */
function findShortClusterOptions(env: CommandContext['env']): Map<string, string> {
  const options = new Map<string, string>();
  for (const [variable, value] of Object.entries(env)) {
    const name = variable.replaceAll('_', '-');
    const [, option, cluster] = /^npm-config-([qvy]*c(?!(?:luster|onfig|olor)$)([a-z][a-z\d-]*))$/.exec(name) ?? [];
    if (option && cluster && value === 'true') options.set(option, cluster);
  }
  // npm splits a name that consists of its own short options, and only the likes of `qa` and `app` are detected.
  if (env.npm_config_all && env.npm_config_loglevel) options.set('all', 'qa');
  else if (env.npm_config_all && env.npm_config_parseable) options.set('all', 'app');
  return options;
}

/** npm also passes on the settings of its files, such as the `target` for which native modules are built. */
function isInNpmrc(env: CommandContext['env'], option: string, value: string): boolean {
  const files = [`${env.npm_config_local_prefix}/.npmrc`, env.npm_config_userconfig, env.npm_config_globalconfig];
  // npm writes a variable's name in lower case and with underscores, however the file spells the setting.
  const setting = new RegExp(`^[ \\t]*${option.replaceAll('-', '[-_]')}[ \\t]*=[ \\t]*['"]?([^\\s'";#]+)`, 'im');
  return files.some((file = '') => setting.exec(valueOr(() => readFileSync(file, 'utf8'), ''))?.[1] === value);
}

async function wouldChangeOutcome(
  context: CommandContext,
  command: CommandSpec,
  option: string,
  value: string,
): Promise<boolean> {
  const { cwd, globals } = context;
  const options = context.options as Readonly<Record<string, unknown>>;
  if (option in protectiveOptions) {
    const isAccepted = command.options?.some(({ flags }) => flags.split(' ').includes(`--${option}`)) === true;
    return isAccepted && !options[protectiveOptions[option as keyof typeof protectiveOptions]];
  }
  if (commandsWithoutCluster.includes(command.name)) return false;
  const sources = configSources(context);
  if (option === 'cluster') return globals.cluster === undefined && value !== (await loadClusterName(sources));
  return globals.config === undefined && resolveUserPath(cwd, value) !== (await findFile(sources))?.path;
}
