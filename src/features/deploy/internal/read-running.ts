// Takes the one reading of what runs that a plan is made from.

import { resolve } from 'node:path';
import type { GroupInfo } from '#protocols/marathon/types';
import { definitionOf, type Workload } from '#protocols/marathon/workload';
import { createLimiter } from '#support/async/limiter';
import { ifFound } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { sameJson } from '#support/values/same-json';
import type { MarathonClient } from '../../../clients/marathon.ts';
import { fetchWorkloads } from '../../../clients/workloads.ts';
import { commitOf, splitGitVersion } from '../../builds/code-version.ts';
import { isCommittedSince } from '../../checkout/git.ts';
import type { OperationContext } from '../../context.ts';
import { allApps, listFolderApps, readInstanceCount } from '../../definitions/definition.ts';
import { imagesOf, type WorkloadFields } from '../../definitions/shape.ts';
import type { DesiredFiles } from '../../loading/load.ts';
import { compareApps } from '../../outdated/find.ts';
import type { GitReader } from '../../outdated/types.ts';
import { selectCancelledUpgrades } from '../../planner/cancelled-upgrades.ts';
import { isKnownToDropFields, toStoredForm } from '../../planner/dropped-fields.ts';
import type { RunningState } from '../../planner/types.ts';
import type { Destination } from '../../targets/destination.ts';
import type { Save } from '../types.ts';

/** Each group needs a request of its own. */
const maxParallelRequests = 8;

export async function readRunningState(
  context: OperationContext,
  destination: Destination,
  desired: DesiredFiles,
  save: Save | undefined,
): Promise<RunningState> {
  const { marathon } = destination;
  const [workloads, deployments, groups] = await Promise.all([
    fetchWorkloads(marathon),
    // A target may not let the user of `diff` read its deployments.
    marathon.deployments().catch(fallBackTo(undefined)),
    fetchGroups(marathon, desired),
  ]);
  const apps = new Map(workloads.map((workload) => [workload.id, definitionOf(workload)]));
  const desiredIds = new Set(desired.definitions.flatMap(allApps).map(({ id }) => id));
  const ownWorkloads = workloads.filter(({ id }) => desiredIds.has(id));
  const cancelled = deployments ? await selectCancelledUpgrades(marathon, ownWorkloads, deployments) : [];
  const observations = {
    ...observeFolders(destination, desired, save),
    ...(await observeTasks(context, destination, desired, workloads)),
    fileSaved: save?.outdatedIds ?? [],
    imageReplaced: await findReplacedImages(context, destination, desired),
    definitionCommitted: destination.cluster ? [] : await findCommittedScalings(context, desired, apps),
    upgradeCancelled: cancelled.map(({ id }) => id),
  };
  return { apps, groups, observations, dropsFields: await detectDroppedFields(marathon, desired) };
}

/** Marathon's version is only fetched if it can change the plan. */
async function detectDroppedFields(marathon: MarathonClient, { definitions }: DesiredFiles): Promise<boolean> {
  if (definitions.flatMap(allApps).every(({ definition }) => sameJson(definition, toStoredForm(definition))))
    return false;
  return marathon.info().then(isKnownToDropFields, fallBackTo(false));
}

/** Selects the apps and pods whose tasks keep ending or are unhealthy, or whose version can't be placed at all. */
export async function findBrokenApps(destination: Destination, ids: string[]): Promise<string[]> {
  if (ids.length === 0) return [];
  const { observeApps } = await import('../../app-state/observe.ts');
  const isSelected = (id: string) => ids.includes(id);
  const states = await observeApps(destination, { isSelected });
  return states
    .filter(({ runtime }) => ['crashing', 'finished', 'unhealthy', 'unplaced'].includes(runtime))
    .filter(({ runtime, counts }) => runtime !== 'unplaced' || counts.serving === counts.servingOld)
    .map(({ workload }) => workload.id);
}

async function fetchGroups(marathon: MarathonClient, { definitions }: DesiredFiles): Promise<Map<string, GroupInfo>> {
  const limit = createLimiter(maxParallelRequests);
  const fetchGroup = async ({ id }: { id: string }) => {
    const group = await limit(() => ifFound(marathon.group(id)));
    return group ? [[id, group] as const] : [];
  };
  return new Map((await Promise.all(definitions.flatMap(({ groups }) => groups).map(fetchGroup))).flat());
}

/** Finds the apps whose files git can't compare. */
function observeFolders(
  { cluster }: Destination,
  { definitions, unreadFolders }: DesiredFiles,
  save: Save | undefined,
): RunningState['observations'] {
  // A target's tasks don't run this machine's files, and `--watch` sees each edit since it has deployed an app.
  const unversioned = cluster ? definitions.filter(({ isUnversioned }) => isUnversioned).flatMap(listFolderApps) : [];
  return {
    folderUnreadable: definitions.filter(({ sources = '' }) => unreadFolders.has(sources)).flatMap(listFolderApps),
    folderUnversioned: unversioned.filter((id) => !save?.watchedIds.has(id)),
  };
}

/** Finds the apps with a task that has started from other files or secrets than the present ones. */
async function observeTasks(
  context: OperationContext,
  { cluster }: Destination,
  desired: DesiredFiles,
  workloads: readonly Workload[],
): Promise<RunningState['observations']> {
  if (!cluster) return {};
  const ids = new Set(desired.definitions.flatMap(allApps).map(({ id }) => id));
  const query = { isSelected: (id: string) => ids.has(id), workloads, ...describeReadings(context, desired) };
  const compared = await compareApps(context, cluster, query);
  return {
    otherFilesStarted: compared.flatMap(({ app, files }) => (files.length > 0 ? app : [])),
    onlyOutputChanged: compared.flatMap(({ app, hasOnlyOwnOutput }) => (hasOnlyOwnOutput ? app : [])),
    secretChanged: compared.flatMap(({ app, secrets }) => (secrets.length > 0 ? app : [])),
  };
}

/** Returns what a command has read already, for the comparison of its apps' files. */
export function describeReadings(
  { cwd }: OperationContext,
  { definitions, outlines, imageSet }: DesiredFiles,
): { readGit: GitReader; definitionFiles: string[] } {
  return {
    readGit: imageSet.git,
    definitionFiles: (outlines ?? definitions).map(({ source }) => resolve(cwd, source)),
  };
}

/** Finds the scaled apps whose file was committed since they were labelled. For a generated file, any new commit counts. */
async function findCommittedScalings(
  { cwd }: OperationContext,
  { definitions }: DesiredFiles,
  running: RunningState['apps'],
): Promise<string[]> {
  const readCommit = (app: WorkloadFields) => splitGitVersion(commitOf(app) ?? '').commit;
  const ids: string[] = [];
  for (const file of definitions)
    for (const { id, definition } of allApps(file)) {
      const current = running.get(id);
      if (!current || readInstanceCount(current) === readInstanceCount(definition)) continue;
      if (['', readCommit(current)].includes(readCommit(definition))) continue;
      if ((await isCommittedSince(resolve(cwd, file.source), readCommit(current))) ?? true) ids.push(id);
    }
  return ids;
}

/** Docker is only queried for images that devcluster doesn't build, since a label tells the content of the others. */
async function findReplacedImages(
  context: OperationContext,
  destination: Destination,
  { definitions, images }: DesiredFiles,
): Promise<string[]> {
  const isForeign = (image: string) => !images.some(({ name }) => name === image);
  const apps = definitions.flatMap(allApps).filter(({ definition }) => imagesOf(definition).some(isForeign));
  if (apps.length === 0 || destination.cluster?.plan.runtime !== 'docker') return [];
  const { checkLocalImages } = await import('./local-images.ts');
  return checkLocalImages(context, destination, apps);
}
