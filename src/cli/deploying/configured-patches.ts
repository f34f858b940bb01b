import { existsSync } from 'node:fs';
import type { LocalPatches } from '../../apps/definitions/patches.ts';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import { type ConfigSources, findFile, loadConfig } from '../../config/load.ts';
import { isOpenPipe } from '../../support/files/text-file.ts';

/**
 * Reads the current patches from the command's configuration file or, if it has none, from the file that `up` used. If
 * `up` used no file, or that file is gone, they come from the cluster's record.
 * @throws DevclusterError usage if a file with patches is invalid, since the apps must not run without them
 */
export async function readConfiguredPatches(sources: ConfigSources, record: ClusterRecord): Promise<LocalPatches> {
  const { config, configFile } = record;
  const commandPatches = await readPatches(sources);
  if (commandPatches) return commandPatches;
  if (configFile === undefined || isOpenPipe(configFile) || !existsSync(configFile)) return config;
  return (await readPatches({ ...sources, file: configFile })) ?? { apps: [] };
}

/** A file without patches isn't parsed, so that errors in it don't stop a deployment. */
async function readPatches(sources: ConfigSources): Promise<LocalPatches | undefined> {
  const file = await findFile(sources).catch(() => undefined);
  if (!file || !/^[^#\n]*\bpatches["']?\s*:/m.test(file.text)) return undefined;
  const { config } = await loadConfig({ cwd: sources.cwd, env: {}, file: file.path });
  return { patches: config.patches, apps: config.apps, file: file.path };
}
