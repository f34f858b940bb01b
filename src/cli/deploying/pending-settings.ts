// The warning of `deploy`, `diff` and `deploy --watch` about changes of devcluster.yml that only `up` applies.
import { stat } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { toRealPath } from '#support/files/checkout';
import { isOpenPipe } from '#support/files/text-file';
import { fallBackTo } from '#support/ignored-errors';
import { formatShellLine } from '#support/processes/shell-quoting';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import { listPendingSettings } from '../../cluster/up/pending-settings.ts';
import { findFile, loadConfig } from '../../config/load.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { statePaths } from '../../runtime/paths.ts';
import { configSources } from '../cluster/configuration.ts';
import { readRecordIfIntact } from '../cluster/open-cluster.ts';
import type { CommandContext } from '../table/spec.ts';

/** An invalid file gets no warning, since the steps that need its settings report its errors. */
export async function warnOfPendingSettings(context: CommandContext, { cluster }: Destination): Promise<void> {
  const warning = cluster && (await describePendingSettings(context, cluster.record).catch(fallBackTo(undefined)));
  if (warning) context.progress.warn(warning);
}

/** Creates the check that `--watch` runs before each plan. It only warns again when other settings are pending. */
export function createPendingSettingsWarner(context: CommandContext, { cluster }: Destination): () => Promise<void> {
  let lastWarning: string | undefined;
  return async () => {
    // An `up` in another terminal may have changed the record.
    const record = cluster && (await readRecordIfIntact(context, cluster.record.name));
    const warning = record && (await describePendingSettings(context, record).catch(fallBackTo(lastWarning)));
    if (warning && warning !== lastWarning) context.progress.warn(warning);
    lastWarning = warning;
  };
}

async function describePendingSettings(context: CommandContext, record: ClusterRecord): Promise<string | undefined> {
  const ownFile = (await findFile(configSources(context)))?.path;
  const file = await chooseFileToCompare(context, record, ownFile);
  if (file === undefined || isOpenPipe(file)) return undefined;
  const loaded = await loadConfig({ cwd: context.cwd, env: {}, file });
  const pending = listPendingSettings(loaded, record);
  if (pending.length === 0) return undefined;
  // Outside the project's folder, a plain `up` doesn't read the file.
  const command = ownFile
    ? adaptCommands('devcluster up')
    : adaptCommands`devcluster up --config ${formatShellLine([file])}`;
  const name = ownFile ? relative(context.cwd, ownFile) : file;
  return `${name} has changes that only \`${command}\` applies: ${pending.join(', ')}`;
}

/** @returns undefined if the cluster's settings come from elsewhere, so that a difference is no change of the file */
async function chooseFileToCompare(
  { env }: CommandContext,
  { name, configFile }: ClusterRecord,
  ownFile: string | undefined,
): Promise<string | undefined> {
  if (ownFile === undefined) return configFile;
  // The record's paths were resolved from `configFile`, so that spelling is used even if a link leads to the file.
  if (configFile !== undefined) return toRealPath(ownFile) === toRealPath(configFile) ? configFile : undefined;
  // After an `up` without a file, only a file that was written later has changes.
  const recordFile = join(statePaths(env).cluster(name).folder, 'cluster.json');
  return (await stat(ownFile)).mtimeMs > (await stat(recordFile)).mtimeMs ? ownFile : undefined;
}
