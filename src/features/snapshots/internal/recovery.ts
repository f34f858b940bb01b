/**
 * Ends a `snapshot save` or `restore` according to its journal. The same steps follow a success, a failure and Ctrl-C,
 * and a later command runs them after a kill. Each step can be repeated.
 */
import { discardStagedData, swapStagedData } from '../../../cluster/data/volumes.ts';
import { type Journal, type JournalSwap, removePartialSnapshot } from '../../../cluster/state/snapshot-journal.ts';
import { statePaths } from '../../../runtime/paths.ts';
import { adaptCommands } from '../../../support/command-lines.ts';
import { messageOf, withOutcome } from '../../../support/errors.ts';
import { withAppLock } from '../../targets/app-lock.ts';
import { assertNoneUnavailable, findNode } from '../../volumes/nodes.ts';
import { fetchNodes, type Session, withoutInterrupts } from '../session.ts';
import { describeRestored, listRestoredApps, listUndoLines } from '../undo.ts';
import { findStoppedApps, type StoppedApp, startApps, waitUntilRunning } from './stop-and-start-apps.ts';

export interface Finished {
  journal: Journal;
  /** The apps that were still stopped. After a restore, they have the snapshot's data. */
  apps: string[];
  /** Those of them that are starting. */
  started: string[];
}

/**
 * Runs the steps of a command, which may extend its journal, and finishes that journal whatever happens to them.
 * @param apps no other command adds, removes or restores these meanwhile
 */
export function runWithJournal(
  session: Session,
  journal: Journal,
  apps: readonly string[],
  steps: () => Promise<void>,
): Promise<Finished> {
  const { context, destination, options } = session;
  const [id, ...otherIds] = apps;
  if (id !== undefined) {
    const lock = { id, command: `snapshot ${journal.command}`, timeoutSeconds: options.timeoutSeconds };
    return withAppLock(context, destination, lock, () => runWithJournal(session, journal, otherIds, steps));
  }
  const running = runAndFinish(session, journal, steps);
  context.pendingCleanups?.add(running);
  return running.finally(() => context.pendingCleanups?.delete(running));
}

async function runAndFinish(session: Session, first: Journal, steps: () => Promise<void>): Promise<Finished> {
  const failure = await Promise.resolve()
    .then(() => session.journal.write(first))
    .then(steps)
    .then(
      () => undefined,
      (error: unknown) => ({ error }),
    );
  const journal = session.journal.read() ?? first;
  const finished = await finishJournal(session, journal).catch((error: unknown) => {
    if (failure) session.context.progress.warn(messageOf(error));
    throw withOutcome(failure ? failure.error : error, describeUnfinished(journal));
  });
  // From here on Ctrl-C ends the command at once, and the message stays true until the command ends.
  if (journal.swap) session.context.interruptMessages?.add(describeRestored(listRestoredApps(finished)));
  if (!failure) return finished;
  const started = finished.started.length > 0 ? `, and Marathon starts ${finished.started.join(', ')} again` : '';
  const outcome = journal.command === 'save' ? 'Nothing was saved' : 'No data was changed';
  throw journal.apps.length > 0 ? withOutcome(failure.error, `${outcome}${started}.`) : failure.error;
}

/** Finishes what an interrupted command has left, if anything. The caller holds the cluster's lock. */
export async function finishEarlierCommand(session: Session): Promise<Finished | undefined> {
  const { context } = session;
  const journal = session.journal.read();
  if (!journal) return undefined;
  const finished = await finishJournal(session, journal).catch((error: unknown) => {
    throw withOutcome(error, describeUnfinished(journal));
  });
  if (finished.apps.length === 0) return finished;
  const outcome = journal.swap ? "now has the snapshot's data" : 'keeps its data';
  context.progress.note(`A \`snapshot ${journal.command}\` was interrupted; ${finished.apps.join(', ')} ${outcome}.`);
  for (const line of listUndoLines(listRestoredApps(finished))) context.progress.note(line);
  // The command that follows may be the one that repairs an app.
  await waitUntilRunning(session, finished.started).catch((error: unknown) => {
    context.signal.throwIfAborted();
    context.progress.warn(messageOf(error));
  });
  return finished;
}

async function finishJournal(interruptible: Session, journal: Journal): Promise<Finished> {
  const session = withoutInterrupts(interruptible);
  const { swap } = journal;
  // Deleting comes first, since Marathon can't store a change on a full disk.
  removePartialSnapshot(statePaths(session.context.env), session.destination.name);
  const stoppedForSwap = swap && (await findStoppedApps(session, journal));
  if (stoppedForSwap) await swapVolumes(session, swap, stoppedForSwap);
  const uncleanNodes = await discardOnStagingNodes(session, journal);
  const stopped = stoppedForSwap ?? (await findStoppedApps(session, journal));
  const started = await startApps(session, stopped);
  closeJournal(session, uncleanNodes);
  return { journal, apps: stopped.map(({ app }) => app.id), started };
}

/** @returns the nodes that may still have staged data */
async function discardOnStagingNodes(session: Session, { stagingNodes = [] }: Journal): Promise<string[]> {
  if (stagingNodes.length === 0) return [];
  return discardStagedData((await fetchNodes(session)).filter(({ node }) => stagingNodes.includes(node)));
}

/** Staged data is as large as the snapshot, so the journal remembers the nodes that couldn't delete theirs. */
function closeJournal({ context, journal }: Session, uncleanNodes: string[]): void {
  if (uncleanNodes.length > 0) {
    journal.write({ command: 'restore', apps: [], stagingNodes: uncleanNodes });
    context.progress.warn(
      adaptCommands`Unpacked data may be left on ${uncleanNodes.join(', ')}. \`devcluster start\` deletes it.`,
    );
  } else journal.remove();
}

/** If a swap fails, all apps stay stopped, so that none runs with a part of the data. */
async function swapVolumes(session: Session, { volumes, replacedAt }: JournalSwap, stopped: readonly StoppedApp[]) {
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
}

function describeUnfinished({ apps, swap }: Pick<Journal, 'apps' | 'swap'>): string {
  if (apps.length === 0) return adaptCommands('No data is lost. `devcluster start` deletes the temporary files.');
  const purpose = swap ? 'finishes the restore' : `starts ${apps.length > 1 ? 'them' : 'it'} again`;
  return adaptCommands`No data is lost, but ${apps.map(({ id }) => id).join(', ')} may be stopped until \`devcluster start\` ${purpose}.`;
}
