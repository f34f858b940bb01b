// Warns of orphans: apps, pods and catalog entries that still run, although their project or group no longer lists them.
// While nothing has left the project, this sends no request. While its list is the same, it writes no file.
// An id is stored before it is deployed, since a failed deployment leaves the app behind too.

import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { countDesiredInstances } from '#protocols/marathon/workload';
import { fallBackTo } from '#support/ignored-errors';
import { fetchWorkloads } from '../../clients/workloads.ts';
import {
  type AppSources,
  catalogSource,
  type ListedApps,
  omitListedApps,
  readListedApps,
  updateListedApps,
} from '../app-index/listed-apps.ts';
import type { OperationContext } from '../context.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import type { LocalSettings } from '../definitions/local-settings.ts';
import { commandOutputPrefix, type ReadOptions } from '../loading/read.ts';
import type { AppPlan } from '../planner/types.ts';
import type { ClusterDestination, Destination } from '../targets/destination.ts';
import { findLosses } from '../trash/notices.ts';
import { describeOrphan, type Orphan } from './internal/orphan-text.ts';
import { identifyItem, type ProjectListing, readProjectListing } from './internal/project-listing.ts';

export { adviseRemovingOrphans } from './internal/orphan-text.ts';

/** What a command has read, and is about to deploy. */
export interface ProjectReading {
  /** `up` also adds the catalog's entries. A preview stores nothing. */
  command: 'up' | 'deploy' | 'preview';
  paths: ReadOptions['paths'];
  definitions: readonly Definitions[];
  /** With a selection, the project's files with all their apps. */
  outlines?: readonly Definitions[] | undefined;
  local?: LocalSettings | undefined;
  plans?: readonly Pick<AppPlan, 'id' | 'change'>[];
  /** The apps and pods that stay for their data, although their groups' definitions lack them. */
  omittedIds?: readonly string[];
  /** Whether `--watch` has skipped a file, which may define any app. */
  hasBrokenFiles?: boolean;
}

interface OrphanSearch extends ProjectReading {
  context: OperationContext;
  destination: ClusterDestination;
  listing: ProjectListing;
  stored: ListedApps;
}

/**
 * Records which of the command's apps the project lists, and finds the orphans. It always warns of those of the command's
 * groups, and of the others only if the command is about the whole project. A failure doesn't stop the command.
 */
export async function trackOrphans(
  context: OperationContext,
  destination: Destination,
  reading: ProjectReading,
): Promise<Orphan[]> {
  const { omittedIds = [] } = reading;
  const search = await prepareSearch(context, destination, reading);
  const projectOrphans = search ? await recordAndFindOrphans(search).catch(fallBackTo([])) : [];
  const otherIds = omittedIds.filter((id) => !projectOrphans.some((orphan) => isIdInGroup(id, orphan.id)));
  const orphans = [...projectOrphans, ...otherIds.map(toGroupOrphan)];
  const warnsOfAll = search !== undefined && isAboutWholeProject(search);
  const warned = orphans.filter(({ id }) => warnsOfAll || omittedIds.some((each) => isIdInGroup(each, id)));
  await warnOfRunningOrphans(context, destination, warned).catch(fallBackTo(undefined));
  return orphans;
}

/** Warns of the apps and pods that stay for their data, after a change that no plan covers. */
export function warnOfOmittedApps(
  context: OperationContext,
  destination: Destination,
  ids: readonly string[],
): Promise<void> {
  return warnOfRunningOrphans(context, destination, ids.map(toGroupOrphan));
}

const toGroupOrphan = (id: string): Orphan => ({ id, isEntry: false, isOutsideProject: true });

/** Stopping an orphan ends its warning. */
async function warnOfRunningOrphans(
  context: OperationContext,
  destination: Destination,
  orphans: readonly Orphan[],
): Promise<void> {
  if (orphans.length === 0) return;
  const active = (await fetchWorkloads(destination.marathon)).filter((each) => countDesiredInstances(each) > 0);
  const running = orphans.filter(({ id }) => active.some((each) => isIdInGroup(each.id, id)));
  const ids = running.map(({ id }) => id);
  const losses = await findLosses(context, destination, ids);
  for (const orphan of running) context.progress.warn(describeOrphan(orphan, losses));
}

/** @returns undefined if the command has no project whose apps are recorded */
async function prepareSearch(
  context: OperationContext,
  destination: Destination,
  reading: ProjectReading,
): Promise<OrphanSearch | undefined> {
  const { cluster, name } = destination;
  if (!cluster || cluster.record.owner || !context.scope) return undefined;
  const [listing, stored] = await Promise.all([
    readProjectListing(context, reading.command === 'up' ? [] : reading.paths).catch(fallBackTo(undefined)),
    readListedApps(context, name),
  ]);
  return listing && { ...reading, context, destination: { ...destination, cluster }, listing, stored };
}

async function recordAndFindOrphans(search: OrphanSearch): Promise<Orphan[]> {
  const { command, hasBrokenFiles } = search;
  const { orphans, releasedIds } = await classifyUnlisted(search, hasBrokenFiles ? [] : await findUnlistedIds(search));
  if (command !== 'preview') await recordApps(search, releasedIds);
  return orphans;
}

function isAboutWholeProject(search: OrphanSearch): boolean {
  const { listing, command, outlines } = search;
  if (outlines) return false;
  const { apps, defaultFile } = listing;
  const hasReadApps = apps.length > 0 && selectUnread(search, apps).length === 0;
  return command === 'up' || hasReadApps || (defaultFile !== undefined && listReadFiles(search).includes(defaultFile));
}

function listReadFiles({ context, definitions, outlines }: OrphanSearch): string[] {
  return (outlines ?? definitions).map(({ source }) => identifyItem(context.cwd, source));
}

/** A selection skips the files that are broken, so none of its paths counts as read. */
function selectUnread({ context: { cwd }, paths, outlines }: OrphanSearch, items: ReadOptions['paths']) {
  const read = new Set(outlines ? [] : paths.map((item) => identifyItem(cwd, item)));
  return items.filter((item) => !read.has(identifyItem(cwd, item)));
}

async function listConfiguredEntries({ catalog, folder }: ProjectListing): Promise<string[]> {
  if (catalog.length === 0) return [];
  return (await import('../catalog/configured-entries.ts')).listEntryIds(catalog, folder);
}

/** Finds the ids that the project has deployed, and that it is known not to list any more. */
async function findUnlistedIds(search: OrphanSearch): Promise<string[]> {
  const { listing, stored, command, definitions, outlines } = search;
  const definedIds = new Set((outlines ?? definitions).flatMap(allApps).map(({ id }) => id));
  const readFiles = listReadFiles(search);
  // `deploy` must stay fast, so it assumes that the project's other files still define their apps.
  const mayHaveLeft = (source: string) => command === 'up' || readFiles.includes(source) || !listing.files.has(source);
  const missing = Object.entries(stored[listing.key] ?? {}).filter(
    ([id, source]) => !definedIds.has(id) && mayHaveLeft(source),
  );
  if (missing.length === 0) return [];
  const entryIds = await listConfiguredEntries(listing);
  const ids = missing.map(([id]) => id).filter((id) => !entryIds.some((entry) => isIdInGroup(id, entry)));
  const otherIds = ids.length > 0 ? await readOtherIds(search) : [];
  if (!otherIds) return ids.filter((id) => stored[listing.key]![id] === catalogSource);
  return ids.filter((id) => !otherIds.includes(id));
}

/**
 * Reads the project's files that the command hasn't, since an app may have moved to one of them.
 * @returns undefined if their ids can't all be known, as with a command that prints definitions
 */
async function readOtherIds(search: OrphanSearch): Promise<string[] | undefined> {
  const { context, destination, listing, local } = search;
  const apps = selectUnread(search, [...listing.apps, ...(listing.defaultFile ? [listing.defaultFile] : [])]);
  if (apps.length === 0) return [];
  if (apps.some((item) => typeof item !== 'string')) return undefined;
  const { readProjectFiles } = await import('../app-index/read-files.ts');
  const { config } = destination.cluster.record;
  const { variables, patches } = local ?? config;
  const files = await readProjectFiles({ ...config, variables, patches, apps }, context.env);
  return files.isComplete ? files.apps.map(({ id }) => id) : undefined;
}

/** @returns the orphans, and the ids that the project gives up because they are gone or another project lists them */
async function classifyUnlisted(
  { destination, listing, stored, plans = [] }: OrphanSearch,
  ids: readonly string[],
): Promise<{ orphans: Orphan[]; releasedIds: string[] }> {
  if (ids.length === 0) return { orphans: [], releasedIds: [] };
  const workloads = await fetchWorkloads(destination.marathon);
  const idsOfOthers = Object.entries(stored).flatMap(([key, apps]) =>
    key !== listing.key && existsSync(key) ? Object.keys(apps) : [],
  );
  const unlisted = ids.toSorted().map((id) => {
    const isEntry = stored[listing.key]![id] === catalogSource;
    const members = workloads.filter((each) => (isEntry ? isIdInGroup(each.id, id) : each.id === id));
    const isRemovedByGroup = plans.some((plan) => plan.id === id && plan.change === 'remove');
    const isRunning = !isRemovedByGroup && members.some((each) => countDesiredInstances(each) > 0);
    return { id, isEntry, isRunning, isReleased: members.length === 0 || idsOfOthers.includes(id) };
  });
  return {
    orphans: unlisted.filter(({ isRunning, isReleased }) => isRunning && !isReleased),
    releasedIds: unlisted.filter(({ isReleased }) => isReleased).map(({ id }) => id),
  };
}

/** An app from a file that the project doesn't list is deployed by hand, and from then on belongs to no project. */
async function recordApps(search: OrphanSearch, releasedIds: readonly string[]): Promise<void> {
  const { context, destination, listing, stored, command, definitions } = search;
  const sources = definitions.flatMap((file) => {
    const source = identifyItem(context.cwd, file.source);
    const isListed = listing.files.has(source) || basename(source).startsWith(commandOutputPrefix);
    return allApps(file).map(({ id }) => ({ id, source, isListed }));
  });
  const entryIds = command === 'up' ? await listConfiguredEntries(listing) : [];
  const added: AppSources = Object.fromEntries([
    ...entryIds.map((id) => [id, catalogSource]),
    ...sources.filter(({ isListed }) => isListed).map(({ id, source }) => [id, source]),
  ]);
  const unlistedIds = sources.filter(({ isListed }) => !isListed).map(({ id }) => id);
  await updateListedApps(context, destination.name, stored, (listed) => {
    const kept = Object.entries(listed[listing.key] ?? {}).filter(([id]) => !releasedIds.includes(id));
    const apps = { ...Object.fromEntries(kept), ...added };
    const isNewAndEmpty = !(listing.key in listed) && Object.keys(apps).length === 0;
    return omitListedApps(isNewAndEmpty ? listed : { ...listed, [listing.key]: apps }, unlistedIds);
  });
}
