// Reads the settings of devcluster.yml that concern deployments. A file without them isn't validated, so that errors in
// it don't stop a deployment.
import { existsSync } from 'node:fs';
import { messageOf } from '#support/errors';
import { isOpenPipe } from '#support/files/text-file';
import { isObject } from '#support/values/is-object';
import { valueAt } from '#support/values/value-at';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import { readNamedFile, unreadableFileOf } from '../../config/find.ts';
import { type ConfigSources, findFile, loadConfig } from '../../config/load.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { readYaml } from '../../config/yaml.ts';
import { type LocalSettings, toLocalSettings } from '../../features/definitions/local-settings.ts';
import { configSources } from '../cluster/configuration.ts';
import { warnOfUnknownKeys } from '../cluster/unknown-keys.ts';
import type { CommandContext } from '../table/spec.ts';

type ConfigText = { path: string; text: string };

/**
 * Reads the current patches, builds and variables from the command's configuration file or, if it has none, from the
 * file that `up` used. If `up` used no file, or that file is gone, they come from the cluster's record.
 * @throws DevclusterError usage if the file is unreadable, or has such settings and is invalid, since the apps must not
 * run without them
 */
export async function readLocalSettings(
  context: CommandContext,
  { config, configFile }: ClusterRecord,
): Promise<LocalSettings> {
  const sources = configSources(context);
  const ownFile = await findExistingFile(sources, context.progress.warn);
  if (ownFile && isAdapting(ownFile)) return loadSettings(sources, ownFile);
  if (configFile === undefined || isOpenPipe(configFile) || !existsSync(configFile))
    return { ...toLocalSettings(config, configFile), parallel: readParallel(ownFile) ?? config.parallel };
  // Every command has already warned of its own file.
  if (ownFile?.path !== configFile) await warnOfUnknownKeys(context, { ...sources, file: configFile });
  const fileOfUp = await readNamedFile(configFile);
  // A syntax error may hide the key of a setting that the file had.
  const hidesSettings = adaptsDefinitions(config) && readYaml(fileOfUp.text).errors.length > 0;
  if (isAdapting(fileOfUp) || hidesSettings) return loadSettings(sources, fileOfUp);
  return { apps: [], parallel: readParallel(ownFile) ?? readParallel(fileOfUp) };
}

/** Any value but `true` gets the cautious order. */
function readParallel(file: ConfigText | undefined): boolean | undefined {
  return file && hasKey(file, 'parallel') ? valueAt(readYaml(file.text).value, ['parallel']) === true : undefined;
}

/** Finds the command's file. It is no error if --config names one that doesn't exist. */
async function findExistingFile(
  sources: ConfigSources,
  warn?: (message: string) => void,
): Promise<ConfigText | undefined> {
  try {
    return await findFile(sources);
  } catch (error) {
    if (unreadableFileOf(error) !== undefined) throw error;
    warn?.(messageOf(error));
    return undefined;
  }
}

function adaptsDefinitions({ patches, build, prepare, variables, apps }: ClusterConfig): boolean {
  const hasItems = (setting: object = {}) => Object.keys(setting).length > 0;
  return [patches, build, prepare, variables].some((setting) => hasItems(setting)) || apps.some(isObject);
}

function isAdapting(file: ConfigText): boolean {
  return (
    /^[^#\n]*\bpatches["']?\s*:/m.test(file.text) ||
    ['build', 'variables', 'prepare'].some((key) => hasKey(file, key)) ||
    hasCommand(file)
  );
}

/** Reads the `apps` of the command's configuration file. */
export async function readConfiguredApps(sources: ConfigSources, file: ConfigText): Promise<LocalSettings['apps']> {
  return hasKey(file, 'apps') ? (await loadSettings(sources, file)).apps : [];
}

/** Reads `variables` for a target, which needs only their names. */
export async function readDeclaredVariables(context: CommandContext): Promise<ClusterConfig['variables']> {
  const sources = configSources(context);
  const file = await findExistingFile(sources, context.progress.warn);
  if (!file || !hasKey(file, 'variables')) return undefined;
  const variables = valueAt(readYaml(file.text).value, ['variables']);
  return isObject(variables)
    ? (variables as ClusterConfig['variables'])
    : (await loadSettings(sources, file)).variables;
}

/**
 * Reads `strict` from the command's file, if it has the key.
 * @throws DevclusterError usage if the file has the key without a valid value
 */
export async function readStrictSetting(context: CommandContext): Promise<boolean | undefined> {
  const sources = configSources(context);
  const file = await findExistingFile(sources);
  if (!file || !hasKey(file, 'strict')) return undefined;
  const strict = valueAt(readYaml(file.text).value, ['strict']);
  if (typeof strict === 'boolean') return strict;
  return (await loadConfig({ cwd: sources.cwd, env: {}, file: file.path })).config.strict;
}

async function loadSettings({ cwd }: ConfigSources, { path }: ConfigText): Promise<LocalSettings> {
  return toLocalSettings((await loadConfig({ cwd, env: {}, file: path })).config, path);
}

function hasCommand({ text }: ConfigText): boolean {
  const apps = text.includes('command') ? valueAt(readYaml(text).value, ['apps']) : undefined;
  return Array.isArray(apps) && apps.some(isObject);
}

/** Whether the file has a top-level key. The start of a line tells that even if the file has a syntax error. */
function hasKey({ text }: ConfigText, key: string): boolean {
  if (!text.includes(key)) return false;
  return new RegExp(`^["']?${key}["']?\\s*:`, 'm').test(text) || valueAt(readYaml(text).value, [key]) !== undefined;
}
