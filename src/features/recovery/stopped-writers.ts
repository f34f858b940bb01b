/**
 * Stops the apps that write to volumes, and makes sure that none stays stopped and no temporary data is left.
 * `finishJournal` does what the journal says after the work, a failure or Ctrl-C, and a later command runs it after a
 * kill. Each step can be repeated.
 */

import { adaptCommands } from '#support/command-lines';
import { messageOf, valueOr, withOutcome } from '#support/errors';
import {
  type Journal,
  type JournalSwap,
  nameCommand,
  removePartialSnapshot,
} from '../../cluster/state/snapshot-journal.ts';
import { statePaths } from '../../runtime/paths.ts';
import { awaitOnInterrupt } from '../context.ts';
import { withAppLock } from '../targets/app-lock.ts';
import type { StoppingApp } from '../volumes/grace-periods.ts';
import { discardOnStagingNodes, swapEntries, swapVolumes } from './internal/swap.ts';
import { restoreCommand } from './restore-command.ts';
import { type Session, withoutInterrupts } from './session.ts';
import { findStoppedApps, type StoppedApp, startApps, stopApps, waitUntilRunning } from './stop-and-start-apps.ts';
import { describeRestored, listRestoredApps, listUndoLines } from './undo.ts';
import { startWithLogins, waitForUpdatedApps } from './update-logins.ts';

export interface Finished {
  journal: Journal;
  /** The apps that were still stopped. After a restore, they have the restored data. */
  apps: string[];
  /** Those of them that are starting. */
  started: string[];
  /** The other apps, which restart with the password that an entry has adopted. */
  updated: string[];
}

/** Stops the apps, and returns the journal with them. A caller that holds an app's lock itself names that app here. */
export type StopWriters = (apps?: readonly StoppingApp[]) => Promise<Journal>;

/**
 * Lets `work` use the apps' volumes, and then starts the apps again. Until `work` has added a swap to the journal, a
 * failure, Ctrl-C or a kill undoes everything. After that, the swap is completed.
 * @param work calls `stopWriters` once it has done what it can while the apps still run
 */
export function withStoppedWriters<T>(
  session: Session,
  first: Journal,
  apps: readonly StoppingApp[],
  work: (stopWriters: StopWriters) => Promise<T>,
): Promise<{ result: T; finished: Finished }> {
  const readJournal = () => session.journal.read() ?? first;
  const ids = apps.map(({ id }) => id);
  return withLockedApps(session, first.command, ids, async () => {
    const result = await runUndoably(session, first, () =>
      work((writers = apps) => stopApps(session, readJournal(), writers)),
    );
    const finished = await runToEnd(session, readJournal());
    setInterruptMessage(session, finished);
    return { result, finished };
  });
}

/** Keeps other commands from adding, removing or restoring the apps during `work`. Ctrl-C waits for its end. */
function withLockedApps<T>(
  session: Session,
  command: Journal['command'],
  apps: readonly string[],
  work: () => Promise<T>,
): Promise<T> {
  const { context, destination, options } = session;
  const [id, ...otherIds] = apps;
  if (id !== undefined) {
    const lock = { id, command: `snapshot ${command}`, timeoutSeconds: options.timeoutSeconds };
    return withAppLock(context, destination, lock, () => withLockedApps(session, command, otherIds, work));
  }
  return awaitOnInterrupt(context, work());
}

/** Writes the journal and runs steps that may extend it. If they fail or are interrupted, their effects are undone. */
export async function runUndoably<T>(session: Session, first: Journal, steps: () => Promise<T>): Promise<T> {
  try {
    session.journal.write(first);
    return await steps();
  } catch (failure) {
    const journal = valueOr(session.journal.read, undefined) ?? first;
    const finished = await finishJournal(withoutInterrupts(session), journal).catch((error: unknown) => {
      session.context.progress.warn(messageOf(error));
      throw withOutcome(failure, describeUnfinished(journal));
    });
    setInterruptMessage(session, finished);
    const started = finished.started.length > 0 ? `, and Marathon starts ${finished.started.join(', ')} again` : '';
    const outcome = journal.command === 'save' ? 'Nothing was saved' : 'No data was changed';
    throw journal.apps.length > 0 ? withOutcome(failure, `${outcome}${started}.`) : failure;
  }
}

/** Finishes the journal despite Ctrl-C. If that fails, the journal stays, and the error says how to finish it. */
function runToEnd(session: Session, journal: Journal): Promise<Finished> {
  return finishJournal(withoutInterrupts(session), journal).catch((error: unknown) => {
    throw withOutcome(error, describeUnfinished(journal));
  });
}

/** After a swap, Ctrl-C ends the command at once. The message for that stays true until the command ends. */
function setInterruptMessage({ context }: Session, finished: Finished): void {
  if (finished.journal.swap) context.interruptMessages?.add(describeRestored(listRestoredApps(finished)));
}

/** Finishes what an interrupted command has left, if anything. The caller holds the cluster's lock. */
export async function finishEarlierCommand(session: Session): Promise<Finished | undefined> {
  const { context } = session;
  const journal = session.journal.read();
  if (!journal) return undefined;
  const finished = await runToEnd(session, journal);
  const { removal, swap } = journal;
  const outcome = swap ? `now has the ${removal ? 'restored' : "snapshot's"} data` : 'keeps its data';
  if (finished.apps.length > 0 && journal.command !== 'down')
    context.progress.note(`A \`${nameCommand(journal)}\` was interrupted; ${finished.apps.join(', ')} ${outcome}.`);
  if (removal && !swap)
    context.progress.warn(
      `An interrupted restore has left the data of ${removal.app} in the trash; ${restoreCommand(removal.app, removal.id, removal.target)} restores it.`,
    );
  for (const line of listUndoLines(listRestoredApps(finished))) context.progress.note(line);
  // The command that follows may be the one that repairs an app.
  await waitUntilRunning(session, finished.started).catch((error: unknown) => {
    context.signal.throwIfAborted();
    context.progress.warn(messageOf(error));
  });
  await waitForUpdatedApps(session, finished.updated);
  return finished;
}

/** Deletes temporary data and starts the stopped apps. A restore whose journal has a swap gets its data first. */
async function finishJournal(session: Session, journal: Journal): Promise<Finished> {
  // Deleting comes first, since Marathon can't store a change on a full disk.
  removePartialSnapshot(statePaths(session.context.env), session.destination.name);
  const swapIn = journal.removal ? swapEntries : swapVolumes;
  const stoppedForSwap = journal.swap && (await swapIn(session, journal, journal.swap));
  const uncleanNodes = await discardOnStagingNodes(session, journal);
  const stopped = stoppedForSwap ?? (await findStoppedApps(session, journal));
  const restarts = journal.swap
    ? await startWithLogins(session, stopped, selectRestoredLabels(session, journal.swap, stopped))
    : { started: await startApps(session, stopped), updated: [] };
  closeJournal(session, uncleanNodes);
  return { journal, apps: stopped.map(({ app }) => app.id), ...restarts };
}

/** An app that somebody has changed meanwhile only has the restored data if the trash had already given it up. */
function selectRestoredLabels(
  session: Session,
  swap: JournalSwap,
  stopped: readonly StoppedApp[],
): JournalSwap['labels'] {
  if (session.swappedJournal.read()?.swap?.replacedAt === swap.replacedAt) return swap.labels;
  return Object.fromEntries(stopped.map(({ app, labels }) => [app.id, labels]));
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

function describeUnfinished({ apps, swap }: Pick<Journal, 'apps' | 'swap'>): string {
  if (apps.length === 0) return adaptCommands('No data is lost. `devcluster start` deletes the temporary files.');
  const purpose = swap ? 'finishes the restore' : `starts ${apps.length > 1 ? 'them' : 'it'} again`;
  return adaptCommands`No data is lost, but ${apps.map(({ id }) => id).join(', ')} may be stopped until \`devcluster start\` ${purpose}.`;
}
