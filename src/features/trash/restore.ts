/**
 * Restores a removed app's data from the trash: marks the trash entries, lets Marathon create the app's volumes, stops
 * the app, swaps the data in, and starts the app. Each step is idempotent, and the marks record the progress, so
 * repeating an interrupted restore finishes it.
 */

import type { RestoreMark } from '#protocols/devcluster/trash';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { parseVolume } from '#protocols/marathon/persistence-id';
import type { AppInfo } from '#protocols/marathon/types';
import { graceMs, withDeadline } from '#support/async/deadline';
import { retry } from '#support/async/retry';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError, withOutcome } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { runStep } from '#support/steps/run-steps';
import { createUnconfirmedChangeError } from '../../clients/timeout.ts';
import { fetchWorkloads } from '../../clients/workloads.ts';
import {
  copyEntry,
  putEntry,
  readTrashes,
  removeEntry,
  removeMark,
  setPaused,
  swapEntry,
} from '../../cluster/data/trash.ts';
import { readDataLabel } from '../catalog/data-info.ts';
import { adoptRestoredData } from '../catalog/data-label.ts';
import { catalogGroup } from '../catalog/installed.ts';
import type { OperationContext } from '../context.ts';
import { isPod } from '../definitions/definition.ts';
import { declaredVolumes } from '../definitions/volumes.ts';
import type { MarathonChange } from '../rollout/change.ts';
import { type DeployOptions, runDeployment } from '../rollout/run-deployment.ts';
import { asInterim, planScaling } from '../rollout/scaling.ts';
import { submitWhenUnlocked } from '../rollout/submit-when-unlocked.ts';
import { withAppLock } from '../targets/app-lock.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import { withGracePeriods } from '../volumes/graceful-stop.ts';
import { createNodesDownError, findNode, type VolumeHolder } from '../volumes/nodes.ts';
import { type ClusterTrash, listVolumesOf, readTrash, unreachableNodes, warnOfNodes } from './content.ts';
import { describeEvictions } from './evictions.ts';
import {
  type CurrentApp,
  findHolders,
  findNewVolumeName,
  formatNodesDownHint,
  instancesIn,
  planCreation,
  readCurrent,
  storedDefinition,
} from './internal/restored-app.ts';
import { type RemovalChoice, selectRemoval } from './internal/select-removal.ts';
import { restoreCommand } from './loss.ts';
import { assignVolumes, type LocatedTrashEntry, type Removal, replacementTime } from './removals.ts';

export interface RestoredRemoval {
  app: string;
  id: string;
  volumes: number;
  instances: number;
}

type RestoreOptions = Pick<DeployOptions, 'timeoutSeconds' | 'force' | 'logsInstanceChanges'>;

interface RestoreRun {
  context: OperationContext;
  destination: ClusterDestination;
  options: RestoreOptions;
  trash: ClusterTrash;
  removal: Removal;
  /** The app that gets the data. */
  target: string;
}

/** How long the trash keeps data that an error's hint tells the user to restore later. */
const keptForHintMs = 24 * 3_600_000;

/** Restores the removal with that id, or else the app's default one. */
export async function restoreRemoval(
  context: OperationContext,
  destination: ClusterDestination,
  choice: RemovalChoice,
  options: RestoreOptions,
): Promise<RestoredRemoval> {
  const { app, id, target } = choice;
  if (target !== app && id === undefined && (await readCurrent(destination, app)))
    throw new DevclusterError('notFound', 'NOT_IN_TRASH', `${app} is still deployed, so its data isn't in the trash`, {
      hint: adaptCommands`Run \`devcluster remove ${app}\` first, or choose earlier data with --id.`,
    });
  const choose = (trash: ClusterTrash) => {
    warnOfNodes(context, destination.cluster, trash);
    return selectRemoval(trash, choice);
  };
  return restoreApp(context, destination, { app, target, choose }, options);
}

/**
 * @param choose picks the removal, once no other command restores the app
 * @throws DevclusterError with a hint that says how to go on
 */
export function restoreApp(
  context: OperationContext,
  destination: ClusterDestination,
  { app, target = app, choose }: { app: string; target?: string; choose: (trash: ClusterTrash) => Removal },
  options: RestoreOptions,
): Promise<RestoredRemoval> {
  const lock = { id: target, command: verbatim('devcluster trash restore'), timeoutSeconds: options.timeoutSeconds };
  return withAppLock(context, destination, lock, async () => {
    const { signal, interruptMessages } = context;
    const trash = await readTrash(destination, app, signal);
    if (!trash.isSettled && !(await fetchWorkloads(destination.marathon)).some(({ id }) => id === app))
      throw new DevclusterError('conflict', 'STILL_REMOVING', `The data of ${app} hasn't reached the trash yet`, {
        hint: 'Run the command again when its tasks have ended.',
      });
    const restore: RestoreRun = { context, destination, options, trash, target, removal: choose(trash) };
    const mark = await prepareRestore(restore);
    const readyNodes = trash.nodes.filter(({ state }) => state === 'ready');
    const unfinishedMessage = `No data is lost, but ${target} may be stopped or lack it until ${restoreCommand(app, restore.removal.id, target)} has finished.`;
    interruptMessages?.add(unfinishedMessage);
    try {
      // Eviction from the trash is suspended while data is moved.
      await Promise.all(readyNodes.map((node) => setPaused(node, true, signal)));
      await moveData(restore, mark)
        .then(() => warnOfEvictions(restore))
        .catch((error: unknown) => {
          throw withOutcome(error, unfinishedMessage);
        });
      return await startAgain(restore, mark);
    } finally {
      interruptMessages?.delete(unfinishedMessage);
      await Promise.allSettled(readyNodes.map((node) => setPaused(node, false, createTimeoutSignal(1000))));
    }
  });
}

/** Checks the preconditions before the app is changed, and returns the mark to put on the trash entries. */
async function prepareRestore(restore: RestoreRun): Promise<RestoreMark> {
  const { context, destination, trash, removal, target } = restore;
  const { app, entries, missing: missingCount } = removal;
  const unreachable = unreachableNodes(trash);
  // If some volumes weren't found in the trash, any unreachable node may have them.
  const neededDownNodes =
    missingCount > 0 ? unreachable : unreachable.filter((name) => entries.some(({ node }) => node === name));
  if (neededDownNodes.length > 0)
    throw createNodesDownError(`The data of ${app}`, neededDownNodes, formatNodesDownHint());
  if (missingCount > 0 && !removal.isUnfinished)
    context.progress.warn(`${missingCount} of the volumes of ${app} aren't in the trash; only the others are restored`);
  const current = await readCurrent(destination, target);
  const holders = current ? findHolders(target, trash.nodes, current) : [];
  const definition = current?.definition ?? storedDefinition(removal, target);
  const declaredNames = declaredVolumes(definition).flatMap(({ name, isOnRootDisk }) => (isOnRootDisk ? name : []));
  const undeclaredVolume = entries
    .map(({ volume }) => parseVolume(volume)?.name ?? '')
    .find((name) => !declaredNames.includes(name));
  if (undeclaredVolume !== undefined && !findNewVolumeName(removal, definition)) {
    // The hint recommends removing the app, which could evict this older data from the trash, so it is protected.
    const keptUntil = Date.now() + keptForHintMs;
    for (const { node, ...entry } of entries)
      await putEntry(findNode(trash.nodes, node), { ...entry, keptUntil }, context.signal);
    throw new DevclusterError(
      'conflict',
      'VOLUMES_DIFFER',
      `${target} has no persistent volume '${undeclaredVolume}'${target === app ? ' any more' : ''}`,
      {
        hint: adaptCommands`\`devcluster remove ${target}\` moves its present data to the trash; then ${restoreCommand(app, removal.id, target)} restores the earlier definition too. The trash keeps that for at least a day.`,
      },
    );
  }
  const earlierMark = entries.find((entry) => entry.restore)?.restore;
  // Marathon chooses which stopped instances it starts, so all of them have to run.
  const counts = [instancesIn(removal), earlierMark?.instances, current?.instances, holders.length];
  const startedAt = replacementTime(removal, trash.removals, Date.now(), target);
  return { startedAt, instances: Math.max(...counts.map((count) => count ?? 0)) };
}

async function moveData(restore: RestoreRun, mark: RestoreMark): Promise<void> {
  const { context, destination, options, trash, removal, target } = restore;
  const { signal, progress } = context;
  const entries = removal.entries.map((entry) => ({ ...entry, restore: { ...entry.restore, ...mark } }));
  for (const { node, ...entry } of entries) await putEntry(findNode(trash.nodes, node), entry, signal);
  const { current, holders } = await runStep(progress, `find volumes for ${target}`, () => awaitVolumes(restore));
  const volumesByEntryId = assignVolumes(entries, holders, findNewVolumeName(removal, current.definition));
  if (!volumesByEntryId) throw new DevclusterError('conflict', 'VOLUMES_DIFFER', `${target} was changed meanwhile`);
  // `into` is set once an entry's data is in a volume, so an interrupted restore may have moved everything already.
  if (entries.every(({ restore: { into } }) => into !== undefined)) return;
  const stop = {
    title: `stop ${target}`,
    apps: [],
    change: asInterim(planScaling(current, 0)),
    appsWithGracePeriods: [target],
  };
  // The present data goes to the trash, from where the user may want it back whole. New volumes have no such data.
  const earlierVolumes = listVolumesOf(target, trash.nodes);
  const isNew = ({ node, volumes }: VolumeHolder) =>
    findNode(trash.nodes, node).state === 'ready' && volumes.every(({ id }) => !earlierVolumes.includes(id));
  const app = { id: target, definition: current.definition, holders: holders.filter((each) => !isNew(each)) };
  await withGracePeriods({ context, destination }, [app], () =>
    runDeployment(context, destination, stop, { ...options, throwsIfReplaced: true }),
  );
  const replaced = { removedAt: mark.startedAt, volumes: volumesByEntryId.size, definition: current.definition };
  await runStep(progress, `restore the data of ${target}`, async () => {
    for (const [id, { node, volume }] of volumesByEntryId) {
      const copies = entries.filter((entry) => entry.id === id);
      await moveEntryTo(restore, copies, node);
      await swapEntry(findNode(trash.nodes, node), id, { volume, replaced }, options.timeoutSeconds * 1000, signal);
    }
  });
  await markPlaceholders(restore, holders.filter(isNew));
  const movedEntries = entries.filter(({ id, node }) => volumesByEntryId.get(id)?.node !== node);
  if (movedEntries.length === 0) return;
  const targets = [...new Set(movedEntries.map(({ id }) => volumesByEntryId.get(id)?.node))].join(', ');
  const addressHint = isIdInGroup(target, catalogGroup)
    ? adaptCommands('`devcluster env` prints its URL')
    : adaptCommands('`devcluster apps` shows it');
  progress.warn(`the data of ${target} has moved to ${targets}, so its address changes; ${addressHint}`);
}

/** Marks what the app wrote to new volumes, so that it isn't offered as its data. A failure doesn't stop the restore. */
async function markPlaceholders(
  { context: { signal }, destination }: RestoreRun,
  holders: readonly VolumeHolder[],
): Promise<void> {
  const volumes = holders.flatMap((holder) => holder.volumes.map(({ id }) => id));
  if (volumes.length === 0) return;
  for (const node of await readTrashes(destination.cluster, signal))
    for (const entry of node.entries.filter(({ volume }) => volumes.includes(volume)))
      await putEntry(node, { ...entry, isPlaceholder: true }, signal).catch(fallBackTo(undefined));
}

async function warnOfEvictions({ context, destination: { cluster }, trash, removal }: RestoreRun): Promise<void> {
  // Reading the trash measures the replaced data, which is only worth the time if there is something to evict.
  if (trash.removals.every(({ id }) => id === removal.id)) return;
  const change = { before: trash.nodes, after: await readTrashes(cluster, context.signal), restored: removal };
  for (const warning of describeEvictions(change, cluster.record.config.budgets, Date.now()))
    context.progress.warn(warning);
}

/** Moves an entry to the target node and deletes its other copies, which would be outdated once the app runs. */
async function moveEntryTo(
  { context: { signal }, trash }: RestoreRun,
  copies: readonly LocatedTrashEntry[],
  target: string,
) {
  const others = copies.filter(({ node }) => node !== target);
  if (others.length === copies.length) {
    const { node, ...entry } = others[0]!;
    await copyEntry(findNode(trash.nodes, node), findNode(trash.nodes, target), entry, signal);
  }
  for (const { node, id } of others) await removeEntry(findNode(trash.nodes, node), id, signal);
}

async function pullImages({ context, destination, removal, target }: RestoreRun, deadline: number): Promise<void> {
  if (destination.cluster.plan.runtime !== 'docker') return;
  const { pullMissingImages } = await import('../pulls/pull.ts');
  const definition = (await readCurrent(destination, target))?.definition ?? storedDefinition(removal, target);
  await pullMissingImages(context, destination, { apps: [definition], deadline });
}

/** Marathon only creates volumes for instances that it launches, so a new app runs for a moment without its data. */
async function awaitVolumes(restore: RestoreRun): Promise<{ current: CurrentApp; holders: VolumeHolder[] }> {
  const { context, destination, options, trash, removal, target } = restore;
  const { signal } = context;
  const { cluster } = destination;
  const timeoutMs = options.timeoutSeconds * 1000;
  const deadline = performance.now() + timeoutMs;
  const desiredInstances = instancesIn(removal);
  await pullImages(restore, deadline);
  const existingApp = await readCurrent(destination, target);
  if (!existingApp || findHolders(target, trash.nodes, existingApp).length < desiredInstances) {
    const change = existingApp
      ? asInterim(planScaling(existingApp, Math.max(desiredInstances, existingApp.instances)))
      : await planCreation(context, removal, target);
    const submitted = submitWhenUnlocked(destination, change, options.force, {
      signal,
      deadline,
    });
    await withDeadline(submitted, deadline + graceMs, () => createUnconfirmedChangeError(timeoutMs));
  }
  const checkVolumes = async () => {
    const current = await readCurrent(destination, target);
    const holders = current ? findHolders(target, await readTrashes(cluster, signal), current) : [];
    if (current && holders.length >= desiredInstances) return { current, holders };
    const message = `${target} has volumes for ${holders.length} of ${desiredInstances} instances`;
    throw new DevclusterError('deployment', 'DEPLOYMENT_TIMEOUT', message, {
      hint: adaptCommands('`devcluster apps` says why.'),
    });
  };
  return retry(checkVolumes, { timeoutMs: deadline - performance.now(), maxDelayMs: 200, signal });
}

/**
 * Starts the app, and then removes the marks, so that the command can be repeated until then. The marks are also
 * removed if the deployment fails.
 */
async function startAgain(restore: RestoreRun, { instances }: RestoreMark): Promise<RestoredRemoval> {
  const { context, destination, options, removal, target: app } = restore;
  const { id } = removal;
  const ids = new Set(removal.entries.map((entry) => entry.id));
  const removeMarks = async () => {
    for (const node of await readTrashes(destination.cluster, context.signal))
      for (const entry of node.entries) if (ids.has(entry.id)) await removeMark(node, entry.id, context.signal);
  };
  const change: MarathonChange = async (submit) => {
    const current = await readCurrent(destination, app);
    if (!current) throw new DevclusterError('conflict', 'VOLUMES_DIFFER', `${app} was removed meanwhile`);
    const labels = !isPod(current.definition) && (await findRestoredLabels(restore));
    return submit(
      labels ? { kind: 'patchApp', id: app, fields: { instances, labels } } : planScaling(current, instances),
    );
  };
  const start = { title: `start ${app}`, apps: [app], change };
  await runDeployment(context, destination, start, { ...options, throwsIfReplaced: true }).catch(async (error) => {
    if (!(error instanceof DevclusterError) || error.kind !== 'deployment')
      throw withOutcome(error, `Its data is restored; ${restoreCommand(removal.app, id, app)} starts it.`);
    await removeMarks();
    throw withOutcome(error, 'Its data is restored.');
  });
  await removeMarks();
  return { app, id, volumes: ids.size, instances };
}

/** A catalog entry has a label that describes its data, so it takes over that of the restored data. */
async function findRestoredLabels({ context, destination, removal, target }: RestoreRun) {
  const [definition] = removal.entries.flatMap((entry) => (entry.definition as AppInfo | undefined) ?? []);
  const saved = definition?.labels && readDataLabel(definition);
  if (!saved) return undefined;
  const environment = { runtime: destination.cluster.plan.runtime, env: context.env };
  const { labels, warnings } = await adoptRestoredData(await destination.marathon.app(target), saved, environment);
  for (const warning of warnings) context.progress.warn(warning);
  return labels;
}
