// Reads the settings of devcluster.yml that concern deployments. A file without them isn't validated, so that errors in
// it don't stop a deployment.
import { existsSync } from 'node:fs';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import { type ConfigSources, findFile, loadConfig } from '../../config/load.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { readYaml } from '../../config/yaml.ts';
import { type LocalSettings, toLocalSettings } from '../../operations/definitions/local-settings.ts';
import { isOpenPipe } from '../../support/files/text-file.ts';
import { isObject } from '../../support/values/is-object.ts';
import { valueAt } from '../../support/values/value-at.ts';
import { configSources } from '../cluster/configuration.ts';
import { warnOfUnknownKeys } from '../cluster/unknown-keys.ts';
import type { CommandContext } from '../table/spec.ts';

type ConfigText = { path: string; text: string };

/**
 * Reads the current patches, builds and variables from the command's configuration file or, if it has none, from the
 * file that `up` used. If `up` used no file, or that file is gone, they come from the cluster's record.
 * @throws DevclusterError usage if a file with such settings is invalid, since the apps must not run without them
 */
export async function readLocalSettings(context: CommandContext, record: ClusterRecord): Promise<LocalSettings> {
  const sources = configSources(context);
  const { config, configFile } = record;
  const ofCommand = await readIfAdapting(sources);
  if (ofCommand) return ofCommand;
  if (configFile === undefined || isOpenPipe(configFile) || !existsSync(configFile))
    return toLocalSettings(config, configFile);
  const sourcesOfUp = { ...sources, file: configFile };
  // Every command has already warned of its own file.
  if ((await findFile(sources).catch(() => undefined))?.path !== configFile)
    await warnOfUnknownKeys(context, sourcesOfUp);
  return (await readIfAdapting(sourcesOfUp)) ?? { apps: [] };
}

async function readIfAdapting(sources: ConfigSources): Promise<LocalSettings | undefined> {
  const file = await findFile(sources).catch(() => undefined);
  if (!file) return undefined;
  const isAdapting =
    /^[^#\n]*\bpatches["']?\s*:/m.test(file.text) ||
    hasBuildOrVariables(file) ||
    hasKey(file, 'prepare') ||
    hasCommand(file);
  return isAdapting ? loadSettings(sources, file) : undefined;
}

/**
 * Reads the `apps` of the command's configuration file.
 * @param onlyIfAdapted ignores a file that has neither `build` nor `variables`
 */
export async function readConfiguredApps(
  sources: ConfigSources,
  file: ConfigText,
  { onlyIfAdapted }: { onlyIfAdapted: boolean },
): Promise<LocalSettings['apps']> {
  if (!hasKey(file, 'apps') || (onlyIfAdapted && !hasBuildOrVariables(file))) return [];
  return (await loadSettings(sources, file)).apps;
}

/** Reads `variables` for a target, which needs only their names. */
export async function readDeclaredVariables(sources: ConfigSources): Promise<ClusterConfig['variables']> {
  const file = await findFile(sources).catch(() => undefined);
  if (!file || !hasKey(file, 'variables')) return undefined;
  const variables = valueAt(readYaml(file.text).value, ['variables']);
  return isObject(variables)
    ? (variables as ClusterConfig['variables'])
    : (await loadSettings(sources, file)).variables;
}

async function loadSettings({ cwd }: ConfigSources, { path }: ConfigText): Promise<LocalSettings> {
  return toLocalSettings((await loadConfig({ cwd, env: {}, file: path })).config, path);
}

const hasBuildOrVariables = (file: ConfigText) => hasKey(file, 'build') || hasKey(file, 'variables');

function hasCommand({ text }: ConfigText): boolean {
  const apps = text.includes('command') ? valueAt(readYaml(text).value, ['apps']) : undefined;
  return Array.isArray(apps) && apps.some(isObject);
}

/** Whether the file has a top-level key. The start of a line tells that even if the file has a syntax error. */
function hasKey({ text }: ConfigText, key: string): boolean {
  if (!text.includes(key)) return false;
  return new RegExp(`^["']?${key}["']?\\s*:`, 'm').test(text) || valueAt(readYaml(text).value, [key]) !== undefined;
}
