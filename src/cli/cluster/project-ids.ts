import { join } from 'node:path';
import { readProjectFiles } from '../../features/app-index/read-files.ts';
import { readStoredApps } from '../../features/app-index/store.ts';
import { projectNames } from '../../features/definitions/files.ts';
import type { CommandContext } from '../table/spec.ts';
import { readConfiguration } from './configuration.ts';

/** Lists the ids of the project's apps and pods. It needs no cluster, and runs none of the project's commands. */
export async function listProjectIds(context: CommandContext): Promise<string[]> {
  const { env, cwd } = context;
  const { config } = await readConfiguration(context);
  const hasApps = config.apps.length > 0;
  const apps = hasApps ? config.apps : projectNames.map((name) => join(cwd, name));
  const files = await readProjectFiles({ ...config, apps }, env);
  const stored = hasApps && !files.isComplete ? await readStoredApps(env, config.name) : [];
  return [...files.apps, ...stored].map(({ id }) => id);
}
