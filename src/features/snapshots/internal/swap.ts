// Swaps the data that a restore has staged into the volumes, and deletes what is left of it.

import { discardStagedData, swapStagedData } from '../../../cluster/data/volumes.ts';
import type { Journal, JournalSwap } from '../../../cluster/state/snapshot-journal.ts';
import { assertNoneUnavailable, findNode } from '../../volumes/nodes.ts';
import { fetchNodes, type Session } from '../session.ts';
import { findStoppedApps, type StoppedApp } from './stop-and-start-apps.ts';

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

/** @returns the nodes that may still have staged data */
export async function discardOnStagingNodes(session: Session, { stagingNodes = [] }: Journal): Promise<string[]> {
  if (stagingNodes.length === 0) return [];
  return discardStagedData((await fetchNodes(session)).filter(({ node }) => stagingNodes.includes(node)));
}
