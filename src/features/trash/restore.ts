/**
 * Restores a removed app's data from the trash. Marathon creates the app's volumes, and the trash entries move to their
 * nodes. Only then is the app stopped, and the data swapped in, by the same journal as for a snapshot.
 *
 * The agent notes each swap in a mark on the entry, so a swap is safe to repeat, and the next restore can go on from
 * the marks if the journal is gone.
 */

import type { TrashEntry } from '#protocols/devcluster/trash';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { parseVolume } from '#protocols/marathon/persistence-id';
import type { AppInfo } from '#protocols/marathon/types';
import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError, withOutcome } from '#support/errors';
import { publishIgnoredError } from '#support/ignored-errors';
import { runStep } from '#support/steps/run-steps';
import { copyEntry, putEntry, readTrashes, removeEntry } from '../../cluster/data/trash.ts';
import type { Journal, JournalRemoval, JournalVolume } from '../../cluster/state/snapshot-journal.ts';
import { describeEarlierData, readRemovedDataInfo } from '../catalog/data-info.ts';
import { adoptRestoredData } from '../catalog/data-label.ts';
import { catalogLabels } from '../catalog/installed.ts';
import type { OperationContext } from '../context.ts';
import { isPod } from '../definitions/definition.ts';
import { catalogGroup } from '../definitions/own-groups.ts';
import { declaredVolumes } from '../definitions/volumes.ts';
import { restoreCommand } from '../recovery/restore-command.ts';
import { createSession, type Session, type SessionOptions, withLockedSession } from '../recovery/session.ts';
import { throwChangedError, waitUntilRunning } from '../recovery/stop-and-start-apps.ts';
import { finishEarlierCommand, type StopWriters, withStoppedWriters } from '../recovery/stopped-writers.ts';
import { describeRestored } from '../recovery/undo.ts';
import { waitForUpdatedApps } from '../recovery/update-logins.ts';
import { withAppLock } from '../targets/app-lock.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import { createNodesDownError, findNode, type VolumeHolder } from '../volumes/nodes.ts';
import { confirmEvictions } from './confirm-evictions.ts';
import { type ClusterTrash, listVolumesOf, readTrash, unreachableNodes, warnOfNodes } from './content.ts';
import { describeEvictions } from './evictions.ts';
import {
  awaitVolumes,
  findHolders,
  findNewVolumeName,
  formatNodesDownHint,
  instancesIn,
  readCurrent,
  storedDefinition,
} from './internal/restored-app.ts';
import {
  createNotInTrashError,
  findRemoval,
  findRepeatedRestore,
  type RemovalChoice,
} from './internal/select-removal.ts';
import { assignVolumes, hasSwappedData, listReplacedVolumes, type Removal, replacementTime } from './removals.ts';

interface RestoreRun extends Session {
  trash: ClusterTrash;
  removal: Removal;
  /** The app that gets the data. */
  target: string;
}

/** How long the trash keeps the data of a restore that fails, whose error tells the user how to go on. */
const keptForHintMs = 24 * 3_600_000;

/**
 * Takes the cluster's lock and then the app's, so the caller must hold neither. Both are released before the wait for
 * the app, so that an app that never gets healthy doesn't block other commands.
 * @throws DevclusterError that says what became of the data, and how to go on
 */
export async function restoreRemoval(
  context: OperationContext,
  destination: ClusterDestination,
  choice: RemovalChoice,
  options: SessionOptions,
): Promise<JournalRemoval> {
  const command = verbatim('devcluster trash restore');
  const { restored, updated } = await withLockedSession(context, destination, { command, options }, async (session) => {
    await finishEarlierCommand(session);
    return withAppLock(context, destination, { ...options, id: choice.target, command }, async () => {
      const trash = await readSettledTrash(session, choice);
      const repeated = findRepeatedRestore(session.swappedJournal.read(), trash, choice);
      if (repeated) return { restored: repeated, updated: [] };
      const removal = findRemoval(trash.removals, choice);
      if (!removal) throw createNotInTrashError(trash, choice);
      return replaceData({ ...session, trash, removal, target: choice.target });
    });
  });
  const session = createSession(context, destination, options);
  await awaitApp(session, restored);
  await waitForUpdatedApps(session, updated);
  return restored;
}

async function readSettledTrash({ context, destination }: Session, { app, id, target }: RemovalChoice) {
  const trash = await readTrash(destination, app, context.signal);
  warnOfNodes(context, destination.cluster, trash);
  const isDeployed = (await readCurrent(destination, app)) !== undefined;
  if (!trash.isSettled && !isDeployed)
    throw new DevclusterError('conflict', 'STILL_REMOVING', `The data of ${app} hasn't reached the trash yet`, {
      hint: 'Run the command again when its tasks have ended.',
    });
  if (isDeployed && target !== app && id === undefined)
    throw new DevclusterError('notFound', 'NOT_IN_TRASH', `${app} is still deployed, so its data isn't in the trash`, {
      hint: adaptCommands`Run \`devcluster remove ${app}\` first, or choose earlier data with --id.`,
    });
  return trash;
}

/** After an interruption the swapped journal stays, so that repeating the command succeeds. */
async function awaitApp(session: Session, { id, target }: JournalRemoval): Promise<void> {
  const { context, swappedJournal } = session;
  try {
    await waitUntilRunning(session, [target]);
  } catch (error) {
    throw withOutcome(error, describeRestored([]));
  } finally {
    // Another restore may have replaced the file meanwhile.
    if (!context.signal.aborted && swappedJournal.read()?.removal?.id === id) swappedJournal.remove();
  }
}

async function replaceData(run: RestoreRun): Promise<{ restored: JournalRemoval; updated: string[] }> {
  const { removal, target } = run;
  const restored = await prepareRestore(run);
  const first: Journal = { command: 'restore', apps: [], removal: restored };
  const { finished } = await withStoppedWriters(run, first, [], (stopWriters) =>
    prepareSwap(run, restored, stopWriters).catch((error: unknown) => {
      throw withOutcome(
        error,
        `The data is still in the trash. To try again, run ${restoreCommand(removal.app, removal.id, target)}.`,
      );
    }),
  ).finally(() => warnOfEvictions(run).catch(publishIgnoredError));
  if (!finished.apps.includes(target)) throwChangedError(target);
  return { restored, updated: finished.updated };
}

async function warnOfEvictions({ context, destination: { cluster }, trash, removal }: RestoreRun): Promise<void> {
  // Reading the trash measures the replaced data, which is only worth the time if there is something to evict.
  if (trash.removals.length === 1) return;
  const change = { before: trash.nodes, after: await readTrashes(cluster, context.signal), restored: removal };
  for (const warning of describeEvictions(change, cluster.record.config.budgets, Date.now()))
    context.progress.warn(warning);
}

/** Stores the fields in each of the removal's entries, and in the run's copies, from which later steps write them. */
async function updateEntries(
  { context, trash, removal }: RestoreRun,
  toFields: (entry: TrashEntry) => Partial<TrashEntry>,
): Promise<void> {
  for (const located of removal.entries) {
    const { node, ...entry } = Object.assign(located, toFields(located));
    await putEntry(findNode(trash.nodes, node), entry, context.signal);
  }
}

/** Checks the preconditions before the app is changed, and protects the data from eviction. */
async function prepareRestore(run: RestoreRun): Promise<JournalRemoval> {
  const { context, destination, trash, removal, target } = run;
  const { app, id, removedAt, entries, missing: missingCount } = removal;
  // If some volumes weren't found in the trash, any unreachable node may have them.
  const downNodes = unreachableNodes(trash).filter(
    (name) => missingCount > 0 || entries.some(({ node }) => node === name),
  );
  if (downNodes.length > 0) throw createNodesDownError(`The data of ${app}`, downNodes, formatNodesDownHint());
  if (hasSwappedData(removal) && target !== app)
    throw new DevclusterError('conflict', 'VOLUMES_DIFFER', `A restore into ${app} is unfinished`, {
      hint: `${restoreCommand(app, id)} finishes it. Then remove ${app}, and run this command again.`,
    });
  if (missingCount > 0)
    context.progress.warn(`${missingCount} of the volumes of ${app} aren't in the trash; only the others are restored`);
  const current = await readCurrent(destination, target);
  const holders = current ? findHolders(target, trash.nodes, current) : [];
  const definition = current?.definition ?? storedDefinition(removal, target);
  const declaredNames = declaredVolumes(definition).flatMap(({ name, isOnRootDisk }) => (isOnRootDisk ? name : []));
  const lostName = entries
    .map(({ volume }) => parseVolume(volume)?.name ?? '')
    .find((name) => !declaredNames.includes(name));
  // Marathon chooses which stopped instances it starts, so all of them have to run.
  const counts = entries.map(({ restore }) => restore?.instances ?? 0);
  const instances = Math.max(instancesIn(removal), current?.instances ?? 0, holders.length, ...counts);
  const fits = lostName === undefined || findNewVolumeName(removal, definition) !== undefined;
  if (fits) {
    const volumes = listReplacedVolumes(removal, holders, findNewVolumeName(removal, definition));
    await confirmEvictions(run, { trashes: trash.nodes, volumes, restored: removal });
  }
  // A failure may leave a new app on empty volumes. The mark then says that its real data is this removal.
  const mark = fits && target === app && holders.length === 0 ? { startedAt: 0, instances } : undefined;
  await updateEntries(run, ({ restore }) => ({ keptUntil: Date.now() + keptForHintMs, restore: restore ?? mark }));
  if (!fits)
    throw new DevclusterError('conflict', 'VOLUMES_DIFFER', `${target} has no persistent volume '${lostName}'`, {
      hint: adaptCommands`\`devcluster remove ${target}\` moves its present data to the trash; then ${restoreCommand(app, id, target)} restores the earlier definition too. The trash keeps that for at least a day.`,
    });
  return { app, id, removedAt, target, volumes: new Set(entries.map((entry) => entry.id)).size, instances };
}

/** Adds the swap to the journal, once each entry is on the node of its volume and the app has stopped. */
async function prepareSwap(run: RestoreRun, { instances }: JournalRemoval, stopWriters: StopWriters): Promise<void> {
  const { context, destination, trash, removal, target } = run;
  const { current, holders } = await runStep(context.progress, `find volumes for ${target}`, () =>
    awaitVolumes(run, removal, target),
  );
  const { definition } = current;
  const earlierVolumes = listVolumesOf(target, trash.nodes);
  const isNew = (node: string, volume: string) =>
    findNode(trash.nodes, node).state === 'ready' && !earlierVolumes.includes(volume);
  const assigned =
    assignVolumes(removal.entries, holders, findNewVolumeName(removal, definition)) ?? throwChangedError(target);
  const volumes = [...assigned].map(([entry, { node, volume }]) => ({
    app: target,
    node,
    volume,
    entry,
    isPlaceholder: isNew(node, volume),
  }));
  await moveEntries(run, volumes);
  const labels = isPod(definition) ? undefined : await findRestoredLabels(run);
  // The present data goes to the trash, from where the user may want it back whole. New volumes have no such data.
  const hasData = (holder: VolumeHolder) => holder.volumes.some(({ id }) => !isNew(holder.node, id));
  const stopped = await stopWriters([{ id: target, definition, holders: holders.filter(hasData) }]);
  const nodes = await readTrashes(destination.cluster, context.signal);
  for (const { node, entry, volume } of volumes) {
    const agent = findNode(nodes, node);
    if (!agent.volumes.includes(volume) || !agent.entries.some(({ id }) => id === entry)) throwChangedError(target);
  }
  const replacedAt = replacementTime(removal, trash.removals, Date.now(), target);
  const apps = stopped.apps.map((app) => ({ ...app, instances }));
  run.journal.write({ ...stopped, apps, swap: { replacedAt, volumes, labels: { [target]: labels } } });
}

/** Moves each entry to the node of its volume, and deletes its other copies, which would be outdated once the app runs. */
async function moveEntries(
  { context, trash, removal, target }: RestoreRun,
  volumes: readonly JournalVolume[],
): Promise<void> {
  const { signal, progress } = context;
  const strays = removal.entries.flatMap(({ node: from, ...entry }) => {
    const to = volumes.find((each) => each.entry === entry.id)!.node;
    return from === to ? [] : { entry, from, to };
  });
  if (strays.length === 0) return;
  const nodeNames = [...new Set(strays.map(({ to }) => to))].join(', ');
  const arrived = new Set(removal.entries.map(({ id, node }) => `${id} ${node}`));
  await runStep(progress, `move the data to ${nodeNames}`, async () => {
    for (const { entry, from, to } of strays) {
      const source = findNode(trash.nodes, from);
      if (!arrived.has(`${entry.id} ${to}`)) await copyEntry(source, findNode(trash.nodes, to), entry, signal);
      arrived.add(`${entry.id} ${to}`);
      await removeEntry(source, entry.id, signal);
    }
  });
  const addressHint = isIdInGroup(target, catalogGroup)
    ? adaptCommands('`devcluster env` prints its URL')
    : adaptCommands('`devcluster apps` shows it');
  if (target === removal.app)
    progress.warn(`the data of ${target} has moved to ${nodeNames}, so its address changes; ${addressHint}`);
}

/** A catalog entry has labels with its data's description and password, so it takes over those of the restored data. */
async function findRestoredLabels({ context, destination, removal, target }: RestoreRun) {
  const [definition] = removal.entries.flatMap((entry) => (entry.definition as AppInfo | undefined) ?? []);
  const environment = { runtime: destination.cluster.plan.runtime, env: context.env };
  if (definition?.labels?.[catalogLabels.entry] === undefined) return undefined;
  const app = await destination.marathon.app(target);
  const saved = readRemovedDataInfo(definition, environment.runtime) ?? describeEarlierData(app, environment.runtime);
  if (!saved) return undefined;
  const { labels, warnings } = await adoptRestoredData(app, saved, environment);
  for (const warning of warnings) context.progress.warn(warning);
  return labels;
}
