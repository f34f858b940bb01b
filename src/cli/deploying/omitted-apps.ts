import { dirname } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { fallBackTo } from '#support/ignored-errors';
import { formatShellLine } from '#support/processes/shell-quoting';
import { findFile } from '../../config/load.ts';
import type { PlanOptions } from '../../features/deploy/types.ts';
import type { Destination } from '../../features/targets/destination.ts';
import { configSources } from '../cluster/configuration.ts';
import type { Context } from '../commands.ts';
import { listProjectDefinitions } from './named-ids.ts';

/**
 * Without arguments, a folder's marathon.json can take precedence over the `apps` of the devcluster.yml beside it, although
 * `up` deploys those. This function tells the user which of them are left out.
 */
export async function reportOmittedApps(
  context: Context<'deploy'>,
  { cluster }: Destination,
  { paths }: Pick<PlanOptions, 'paths'>,
  command: 'deploy' | 'diff',
): Promise<void> {
  if (!cluster || context.arguments.file.length > 0) return;
  const configured = await listAppFilesOfFolder(context).catch(fallBackTo([]));
  // The item `.` stands for the folder's marathon.json.
  const omitted = configured.filter((path) => path !== '.' && !paths.includes(path));
  if (omitted.length === 0) return;
  const ownFile = String(paths[0]);
  const { watch, dryRun } = context.options;
  const words = formatShellLine([...(watch ? ['--watch'] : []), ...(dryRun ? ['--dry-run'] : []), ownFile, ...omitted]);
  const line = command === 'diff' ? adaptCommands`devcluster diff ${words}` : adaptCommands`devcluster deploy ${words}`;
  context.progress.note(`Only ${ownFile} is read. To include the other \`apps\`, run:\n  ${line}`);
}

/** An outer folder's `apps` don't count, since a user who has changed to an app's folder means only that app. */
async function listAppFilesOfFolder(context: Context<'deploy'>): Promise<string[]> {
  const file = await findFile(configSources(context));
  if (!file || dirname(file.path) !== context.cwd) return [];
  return (await listProjectDefinitions(context)).filter((item) => typeof item === 'string');
}
