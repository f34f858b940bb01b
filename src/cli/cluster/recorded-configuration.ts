import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { valueOr } from '#support/errors';
import { folderContains } from '#support/files/links';
import { isOpenWithoutConsent } from '../../cluster/list-in-force.ts';
import { applyStoredOverrides } from '../../cluster/up/stored-overrides.ts';
import { expandNodes } from '../../config/defaults.ts';
import { type ConfigSources, loadConfig, type ScopedConfig } from '../../config/load.ts';
import { listChangedSettings, toRawConfig } from '../../config/recorded.ts';
import type { CommandContext } from '../table/spec.ts';
import { assertRecordedFileIsInForce } from './isolation-guard.ts';
import { readRecordIfIntact } from './open-cluster.ts';

/**
 * Loads the configuration of `up`. If the cluster came from a file and none is found here, the recorded settings take
 * the file's place, since the defaults would silently drop some, such as `network.blocked`.
 */
export async function loadConfigOrRecorded(context: CommandContext, sources: ConfigSources): Promise<ScopedConfig> {
  const loaded = await loadConfig(sources);
  const record = await readRecordIfIntact(context, loaded.config.name);
  const file = record?.configFile;
  if (!record || !file || loaded.file) return loaded;
  // Only a devcluster.yml is found from the folders below its own.
  const isOwnFolder = (folder: string, cwd: string) =>
    /^devcluster\.ya?ml$/.test(basename(file)) ? folderContains(folder, cwd) : folder === cwd;
  const isInFolder = valueOr(() => isOwnFolder(realpathSync(dirname(file)), realpathSync(context.cwd)), false);
  if (isInFolder && !existsSync(file)) {
    const dropped = listChangedSettings(record.config, applyStoredOverrides(loaded, record));
    const warning = `${file} is gone, so these settings return to their defaults: ${dropped.join(', ')}`;
    return dropped.length > 0 ? { ...loaded, warning } : loaded;
  }
  // This `up` gives such a cluster an empty list, so the file is compared with that.
  const router = isOpenWithoutConsent(record) ? { allowed: [] } : record.plan?.router;
  await assertRecordedFileIsInForce({ ...record, plan: record.plan && { router } }, context.env);
  context.progress.note(
    `Using the settings that '${record.name}' got from ${file}; its apps aren't deployed from here.`,
  );
  const recorded = await loadConfig(sources, toRawConfig(record.config));
  const { nodes } = record.config;
  const dropsNodeSettings =
    loaded.overrides.nodes && JSON.stringify(nodes) !== JSON.stringify(expandNodes(nodes.length));
  const warning = dropsNodeSettings
    ? `the number of nodes replaces the list of nodes from ${file}, with its settings`
    : undefined;
  return { ...recorded, scope: loaded.scope, overrides: loaded.overrides, file, isRecorded: true, warning };
}
