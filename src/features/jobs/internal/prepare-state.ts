// Describes what the jobs of `prepare` depend on, and compares that state with the one before their last success.
// No other command thus has to remember that it makes a migration due. Data that is gone doesn't count as a change, so
// a stopped or removed dependency doesn't fail a deployment that has nothing to migrate.

import type { ListedVolume } from '#protocols/devcluster/volumes';
import { parseVolume } from '#protocols/marathon/persistence-id';
import type { AppInfo } from '#protocols/marathon/types';
import { countDesiredInstances, isPodStatus, listTasks, type Workload } from '#protocols/marathon/workload';
import { isObject } from '#support/values/is-object';
import { type SecretInfo, secretPath } from '../../../cluster/data/secret-store.ts';
import { isSettled } from '../../app-state/counts.ts';
import { hashJson } from '../../builds/build-inputs.ts';
import { toAppDefinition } from '../../definitions/responses.ts';
import { usedSecrets } from '../../definitions/secret-references.ts';
import type { WorkloadDefinition } from '../../definitions/shape.ts';
import { declaredVolumes, volumesOf } from '../../definitions/volumes.ts';

/** What an app's jobs depend on, besides their commands. It is stored, so fields can only be added. */
export interface PrepareState extends DataState {
  /** A hash of the app's definition, and of when its secrets were changed. */
  app: string;
  /** Like `app`, but with the contents of built images in place of their tags, which a save of any file may change. */
  untaggedApp?: string;
  /** A hash of the files that the jobs run from; undefined if they run from none, or these can't be compared. */
  files?: string | undefined;
  /** A hash of the programs among those files that git ignores, if there are any. */
  programs?: string | undefined;
  /** If `files` includes output of the jobs, devcluster's labels of the app, which describe the files without it. */
  labelsBeforeOutput?: Record<string, unknown>;
}

export interface DataState {
  /** The data of the app's dependencies, and every volume that was restored. */
  data: DataIds;
  /** The persistence ids of all volumes. */
  volumes: string[];
}

/**
 * The content id of each volume by its persistence id, or null if its agent can't tell at the moment. An app without a
 * volume has its data in its tasks, so their ids stand for it.
 */
type DataIds = Record<string, string | null>;

export const isDevclusterLabel = (key: string): boolean => key.startsWith('devcluster.');

/** devcluster's own labels are left out, since a commit of the same files changes them. */
export function hashApp(
  { instances: _, labels, ...fields }: WorkloadDefinition,
  stored: readonly SecretInfo[],
): string {
  const usedNames = usedSecrets(fields).map(({ source }) => secretPath(source));
  const secrets = stored.filter(({ name }) => usedNames.includes(name));
  const ownLabels = Object.entries(labels ?? {}).filter(([key]) => !isDevclusterLabel(key));
  return hashJson(sortKeys([{ ...fields, labels: Object.fromEntries(ownLabels) }, secrets]));
}

function sortKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeys);
  if (!isObject(value)) return value;
  const keys = Object.keys(value).sort();
  return Object.fromEntries(keys.map((key) => [key, sortKeys(value[key])]));
}

/**
 * Identifies the data of an app's dependencies, and all other volumes, since a project may not declare its database as a
 * dependency.
 * @param volumes those of all agents that have responded
 * @param liveIds the tasks that run according to their agents
 */
export function describeData(
  dependencies: readonly Workload[],
  volumes: readonly ListedVolume[],
  liveIds: ReadonlySet<string>,
): DataState {
  const contentIds = new Map(volumes.map(({ id, contentId = id }) => [id, contentId]));
  const restored = [...contentIds].filter(([id, contentId]) => contentId !== id);
  const needed = dependencies
    .flatMap((each) => listDataHolders(each, liveIds))
    .map((id) => [id, contentIds.get(id) ?? null] as const);
  return { data: Object.fromEntries([...restored, ...needed]), volumes: [...contentIds.keys()] };
}

/** Lists an app's volumes, or else its tasks. An app that has none yet will bring new data, unlike one that lacks some. */
function listDataHolders(workload: Workload, liveIds: ReadonlySet<string>): string[] {
  const tasks = listTasks(workload);
  const hasVolumes = declaredVolumes(toAppDefinition(workload)).length > 0;
  const holders = hasVolumes ? volumesOf(workload) : tasks.filter(({ id }) => liveIds.has(id)).map(({ id }) => [id]);
  const instances = countDesiredInstances(workload);
  // The tasks of an app that keeps failing have no data to migrate.
  if (!hasVolumes && !isPodStatus(workload) && isFailing(workload)) return [];
  return holders.length === 0 && instances > 0 ? [`${workload.id} is starting`] : holders.flat();
}

function isFailing(app: AppInfo): boolean {
  const { lastTaskFailure: failure, versionInfo } = app;
  const hasFailed = failure?.state === 'TASK_FAILED' && failure.version >= (versionInfo?.lastConfigChangeAt ?? '');
  return hasFailed && !isSettled(app);
}

/** Data that is gone doesn't count as a change, since there is nothing to migrate. */
export function hasStateChanged(recorded: PrepareState, present: PrepareState): boolean {
  const isNew = ([id, contentId]: [string, string | null]) =>
    !Object.hasOwn(recorded.data, id) || (contentId !== null && contentId !== (recorded.data[id] ?? id));
  // An app that had no volume then can't be the database that the jobs have changed.
  const earlierApps = new Set(recorded.volumes.map((id) => parseVolume(id)?.app));
  const isRecreated = (id: string) => !recorded.volumes.includes(id) && earlierApps.has(parseVolume(id)?.app ?? id);
  return (
    present.volumes.some(isRecreated) ||
    recorded.app !== present.app ||
    (present.files !== undefined && recorded.files !== present.files) ||
    (present.programs !== undefined && recorded.programs !== present.programs) ||
    Object.entries(present.data).some(isNew)
  );
}
