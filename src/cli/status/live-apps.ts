// The note of `status` about the apps that `deploy --watch` has given live folders.
import type { AppInfo } from '#protocols/marathon/types';
import { adaptCommands } from '#support/command-lines';
import { fallBackTo } from '#support/ignored-errors';
import { formatFileList } from '#support/text/file-list';
import { createClusterClients } from '../../cluster/access/clients.ts';
import { readLiveVersion } from '../../features/definitions/live-fields.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { CommandContext } from '../table/spec.ts';
import { judgeLiveFolder, type LiveFolderState, readLiveFolderTimes } from './live-folder-state.ts';

/** The status is already printed, so a slow Marathon only costs this note. */
const timeoutMs = 2000;
const maxNamedFolders = 3;

export async function noteLiveApps(
  { cwd, progress }: CommandContext,
  plan: ClusterPlan,
  onlyId?: string,
): Promise<void> {
  if (plan.runtime !== 'docker' || plan.endpoints.marathon.length === 0) return;
  const apps = await createClusterClients(plan, timeoutMs).marathon.appsWithTasks().catch(fallBackTo([]));
  for (const app of apps.filter(({ id }) => id === (onlyId ?? id))) {
    const live = readLiveVersion(app);
    if (!live) continue;
    const folders = Object.values(live.mounts);
    const warnings = describeLostFolders(cwd, app, folders);
    for (const warning of warnings) progress.warn(warning);
    if (warnings.length > 0) continue;
    const advice = adaptCommands('`devcluster deploy` builds them into its image, and drops the mounts.');
    progress.note(`${app.id} is live: it runs the files in ${formatFolders(cwd, folders)}. ${advice}`);
  }
}

const formatFolders = (cwd: string, folders: readonly string[]): string =>
  formatFileList(cwd, folders, maxNamedFolders) || 'this folder';

/** Says what has happened to the live folders that the app's tasks may no longer see, and what to do. */
function describeLostFolders(cwd: string, { id, tasks = [] }: AppInfo, folders: readonly string[]): string[] {
  const startTimes = tasks.flatMap(({ state, startedAt }) =>
    state === 'TASK_RUNNING' && startedAt ? Date.parse(startedAt) : [],
  );
  const states = folders.map((folder) => judgeLiveFolder(readLiveFolderTimes(folder), Math.min(...startTimes)));
  const deploy = adaptCommands('`devcluster deploy`, which builds the image and drops the mounts');
  const remount = adaptCommands`Run \`devcluster restart-app ${id}\` to mount the present files, or ${deploy}.`;
  const restore = adaptCommands`Bring the files back and run \`devcluster restart-app ${id}\`, or run ${deploy}.`;
  const describe = (state: LiveFolderState, [singular, plural]: [string, string], rest: string) => {
    const selected = folders.filter((_, index) => states[index] === state);
    const subject = selected.length > 1 ? 'the live folders' : 'the live folder';
    const verb = selected.length > 1 ? plural : singular;
    return selected.length > 0 ? [`${id}: ${subject} ${formatFolders(cwd, selected)} ${verb} ${rest}`] : [];
  };
  return [
    ...describe('gone', ['is', 'are'], `gone, so no new task can start. ${restore}`),
    ...describe('replaced', ['was', 'were'], `replaced, and a task from before doesn't see the new files. ${remount}`),
    ...describe('possibly-replaced', ['may', 'may'], `have been replaced since a task started. ${remount}`),
  ];
}
