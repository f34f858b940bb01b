// Finds out which apps of a plan get live folders, and tells the user what that means.
import { relative, resolve } from 'node:path';
import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import type { FileWatch } from '#support/files/file-watch';
import { fallBackTo } from '#support/ignored-errors';
import { formatFileList } from '#support/text/file-list';
import { joinWithAnd } from '../../../components/outage.ts';
import type { Build } from '../../../config/types.ts';
import { markerOfBuild } from '../../builds/configured-builds.ts';
import { listExcludedPaths } from '../../builds/image-inputs.ts';
import type { BuiltImage, ImageSet } from '../../builds/images.ts';
import type { OperationContext } from '../../context.ts';
import { allApps, type Definitions } from '../../definitions/definition.ts';
import type { LiveFields } from '../../definitions/live-fields.ts';
import { folderOf } from '../../definitions/local-settings.ts';
import { selectsApp } from '../../definitions/patches.ts';
import { imagesOf, type WorkloadDefinition } from '../../definitions/shape.ts';
import type { FailureIsolation } from '../../loading/failure-isolation.ts';
import type { Destination } from '../../targets/destination.ts';
import {
  assertLiveBuildFits,
  type LiveBuild,
  listLiveFolders,
  readLinkTargets,
  readLiveFields,
  restartsOnSave,
} from './live-folders.ts';
import type { LiveState } from './live-state.ts';

export interface LiveApp {
  build: LiveBuild;
  fields: LiveFields;
}

interface LivePlanner {
  destination: Destination;
  files: FileWatch;
  live: LiveState;
}

const maxNamedFiles = 5;

/** Checks and watches the live folders. An app whose `live` is invalid fails, and the others go on. */
export async function selectLiveApps(
  planner: LivePlanner,
  { definitions, imageSet }: { definitions: readonly Definitions[]; imageSet: ImageSet },
  isolation: FailureIsolation,
): Promise<Map<string, LiveApp>> {
  const { context, local } = imageSet;
  const apps = definitions.flatMap(allApps).map(({ id, definition }) => ({ ...definition, id }));
  const liveApps = new Map<string, LiveApp>();
  for (const [index, item] of (local?.build ?? []).entries()) {
    const selected = item.live ? apps.filter((app) => isBuiltBy(imageSet, app, index)) : [];
    if (!item.live || selected.length === 0) continue;
    const folder = resolve(folderOf(context, local), item.context ?? '.');
    const dockerfile = resolve(folder, item.dockerfile ?? 'Dockerfile');
    const build: LiveBuild = { ...item.live, index, hasBefore: item.before !== undefined, context: folder, dockerfile };
    build.linkTargets = readLinkTargets(build);
    if (!(await isVisibleToDaemon(context, planner, build.context))) continue;
    for (const folder of listLiveFolders(build)) planner.live.folders.set(folder, build);
    const ids = [...new Set(selected.map(({ id }) => id))];
    for (const app of selected.filter(({ id }) => !isolation.apps.has(id)))
      await isolation.attempt(isolation.apps, app.id, async () => {
        assertLiveBuildFits(build, app, ids);
        planner.files.add(listLiveFolders(build));
        await announceLiveFolders(imageSet, planner.live, app.id, { item, build });
        liveApps.set(app.id, { build, fields: readLiveFields(build) });
      });
  }
  return liveApps;
}

/** Two items with the same context have the same image, so the image alone doesn't tell an app's item. */
function isBuiltBy({ local, names }: ImageSet, app: WorkloadDefinition, index: number): boolean {
  const isMatch = (item: Build, i: number) =>
    selectsApp(item, app.id, undefined) && imagesOf(app).includes(names.get(markerOfBuild(i)) ?? '');
  return local?.build?.findLastIndex(isMatch) === index;
}

async function isVisibleToDaemon(
  { progress }: OperationContext,
  { destination: { cluster }, live }: LivePlanner,
  folder: string,
): Promise<boolean> {
  const known = live.visibleContexts.get(folder);
  if (known !== undefined) return known;
  const isVisible = await cluster?.runtime.docker?.seesFolder(cluster.plan, folder).catch(fallBackTo(undefined));
  // A check that has failed is repeated at the next save.
  if (isVisible === undefined) return true;
  if (!isVisible && ![...live.visibleContexts.values()].includes(false))
    progress.warn(
      `The Docker daemon can't see ${folder}, since it is on another machine or doesn't share that folder. ` +
        '`live` has no effect there, and each save builds the image.',
    );
  live.visibleContexts.set(folder, isVisible);
  return isVisible;
}

async function announceLiveFolders(
  { context: { cwd, progress }, local }: ImageSet,
  { announced }: LiveState,
  id: string,
  { item, build }: { item: Build; build: LiveBuild },
): Promise<void> {
  const hasJobs = local?.prepare?.some(({ app }) => toAbsoluteId(app) === id);
  const skipped = ['the build', ...(item.before ? ['`before`'] : []), ...(hasJobs ? ['`prepare`'] : [])];
  const folders = listLiveFolders(build);
  const mounts = Object.values(build.folders).map((path, i) => `${relative(cwd, folders[i]!) || '.'} at ${path}`);
  const effect = restartsOnSave(build) ? 'restarts the tasks' : 'is left to the app';
  const text = `${id} has live folders: ${mounts.join(', ')}. A save there ${effect}, and skips ${joinWithAnd(skipped)}.`;
  if (announced.get(id) === text) return;
  const excluded = await listExcludedPaths({ folder: build.context, dockerfile: build.dockerfile }, folders);
  if (excluded.length > 0)
    progress.warn(
      `${id} sees files in its live folders that .dockerignore keeps out of its image: ${formatFileList(cwd, excluded, maxNamedFiles)}`,
    );
  progress.note(text);
  announced.set(id, text);
}

/** Lists the images that a plan has for the items of `build`. */
export function listImagesOfBuilds({ local, names, images, errors }: ImageSet): Map<number, BuiltImage> {
  const entries = (local?.build ?? []).flatMap((_, index) => {
    const image = images.find(({ name }) => name === names.get(markerOfBuild(index)));
    return image && !errors.has(image.name) ? [[index, image] as const] : [];
  });
  return new Map(entries);
}
