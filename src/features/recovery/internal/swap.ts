// Swaps the data of a restore into the volumes, from where it is staged or from the trash, and deletes what is left.

import { adaptCommands } from '#support/command-lines';
import { putEntry, readTrashes, removeMark, swapEntry } from '../../../cluster/data/trash.ts';
import { discardStagedData, swapStagedData } from '../../../cluster/data/volumes.ts';
import type { Journal, JournalApp, JournalSwap } from '../../../cluster/state/snapshot-journal.ts';
import { assertNoneUnavailable, findNode } from '../../volumes/nodes.ts';
import { restoreCommand } from '../restore-command.ts';
import { fetchNodes, type Session } from '../session.ts';
import { findStoppedApps, type StoppedApp } from '../stop-and-start-apps.ts';

/**
 * Moves the data of the journal's apps to the trash, and their staged data in. If a swap fails, all apps stay stopped,
 * so that none runs with a part of the data.
 * @returns the apps that are still stopped; one that somebody has changed meanwhile keeps its data
 */
export async function swapVolumes(session: Session, journal: Journal, swap: JournalSwap): Promise<StoppedApp[]> {
  const { volumes, replacedAt } = swap;
  const stopped = await findStoppedApps(session, journal);
  const nodes = await fetchNodes(session);
  const pending = volumes.filter((volume) => stopped.some(({ app }) => app.id === volume.app));
  const unavailable = pending.filter(({ node }) => findNode(nodes, node)?.state === 'unreachable');
  assertNoneUnavailable(
    unavailable.map(({ app }) => app),
    nodes,
  );
  for (const { app } of stopped) {
    const own = pending.filter((volume) => volume.app === app.id);
    const replaced = { removedAt: replacedAt, volumes: own.length, definition: app.definition };
    for (const { node, volume } of own) {
      const agent = nodes.find((each) => each.node === node);
      // A node may have left the cluster since the command was killed.
      if (agent?.volumes.some(({ id }) => id === volume)) await swapStagedData(agent, { volume, replaced });
    }
  }
  const stagedIds = nodes.flatMap((node) => node.volumes.flatMap(({ id, isStaged }) => (isStaged ? id : [])));
  const skipped = volumes.filter((each) => !pending.includes(each) && stagedIds.includes(each.volume));
  for (const app of new Set(skipped.map((each) => each.app)))
    session.context.progress.warn(
      `${app} was changed during an unfinished restore, so it may have only a part of the snapshot's data. Restore again.`,
    );
  return stopped;
}

/**
 * Does the same with the entries of one app's removal. An agent only swaps a marked entry, which it then never evicts.
 * A marked entry names its new volume, so that the removal stays together if the app is removed between two swaps.
 */
export async function swapEntries(session: Session, journal: Journal, swap: JournalSwap): Promise<StoppedApp[]> {
  const { context, destination, options } = session;
  const { signal } = context;
  const timeoutMs = options.timeoutSeconds * 1000;
  const stopped = await findStoppedApps(session, journal);
  const nodes = await readTrashes(destination.cluster, signal);
  if (swap.volumes.some(({ node }) => findNode(nodes, node)?.state === 'unreachable'))
    assertNoneUnavailable(
      stopped.map(({ app }) => app.id),
      nodes,
    );
  const moves = swap.volumes.flatMap((each) => {
    const agent = findNode(nodes, each.node);
    const entry = agent?.entries.find(({ id }) => id === each.entry);
    return entry ? { ...each, agent, entry } : [];
  });
  const pending = moves.filter(({ entry }) => entry.restore?.into === undefined);
  const [{ id: app, instances }] = journal.apps as [JournalApp];
  const restore = { startedAt: swap.replacedAt, instances };
  // The marks are completed even if no swap can follow, since a part of them would split the removal between two apps.
  for (const { agent, entry, volume } of pending)
    if (agent.state === 'ready' && entry.restore?.startedAt !== restore.startedAt)
      await putEntry(agent, { ...entry, volume, restore }, signal);
  const isSwapped = session.swappedJournal.read()?.swap?.replacedAt === swap.replacedAt;
  const isLost = !isSwapped && moves.length < swap.volumes.length;
  const [writer] = stopped;
  if (isLost || pending.some(({ agent, volume }) => !writer || !agent.volumes.includes(volume))) {
    const cause = isLost ? `Data for ${app} has left the trash` : `${app} was changed`;
    const advice =
      moves.length > 0
        ? `Run ${restoreCommand(app)}.`
        : adaptCommands`\`devcluster scale ${app} ${String(instances)}\` starts it as it is.`;
    context.progress.warn(
      `${cause} during an unfinished restore, so the app may have only a part of the data. ${advice}`,
    );
    return [];
  }
  const note = { removedAt: swap.replacedAt, volumes: swap.volumes.length, definition: writer?.app.definition };
  for (const { agent, entry, volume, isPlaceholder } of pending)
    await swapEntry(agent, entry.id, { volume, replaced: { ...note, isPlaceholder } }, timeoutMs, signal);
  if (!isSwapped) session.swappedJournal.write(journal);
  for (const { agent, entry } of moves) await removeMark(agent, entry.id, signal);
  return stopped;
}

/** @returns the nodes that may still have staged data */
export async function discardOnStagingNodes(session: Session, { stagingNodes = [] }: Journal): Promise<string[]> {
  if (stagingNodes.length === 0) return [];
  return discardStagedData((await fetchNodes(session)).filter(({ node }) => stagingNodes.includes(node)));
}
