// Prints what `down` has removed, and the way back to the data that it has saved.

import type { DaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import type { Rescue, SavedRescue } from '../../features/snapshots/before-down.ts';
import { keptRuns, listSavedSnapshots } from '../../features/snapshots/down-snapshots.ts';
import { keptDays } from '../../features/snapshots/expiry.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { formatShellLine } from '../../support/processes/shell-quoting.ts';
import { formatByteSize } from '../../support/text/byte-size.ts';
import type { CommandContext } from '../table/spec.ts';

interface Removal {
  name: string;
  removed: boolean;
  /** Whether only the data of an earlier `down --keep-data` was left. */
  wasKept: boolean;
  keepsData: boolean;
  /** Whether another checkout uses the cluster. */
  isShared: boolean;
  /** The outcome of saving a lasting snapshot. */
  rescue?: Rescue | undefined;
  /** The name of an expiring snapshot, which changes only the JSON. */
  undoSnapshot?: string | undefined;
  /** Is set if another Docker daemon has, or may have, parts of the cluster. */
  leftBehind?: DaemonMismatch | undefined;
  /** Whether Docker may still have the cluster, since it was unavailable. */
  isUnconfirmed?: boolean;
}

export function printRemoval({ output, progress }: CommandContext, removal: Removal): void {
  const { name, removed, isShared, rescue } = removal;
  const text = describeRemoval({ ...removal, keepsData: removal.keepsData || rescue?.kind === 'kept' });
  if (rescue?.kind === 'saved') {
    const { snapshot, trashSnapshots } = rescue;
    const lines = isShared
      ? [text, ...describeSharedCopy(rescue)]
      : [removal.leftBehind ? text : `The cluster '${name}' is removed.`, ...describeUndo(rescue)];
    output.result({ name, removed, snapshot, trashSnapshots }, lines.join('\n'));
  } else if (rescue?.kind === 'kept') {
    const purpose = isShared ? ` for the other checkout that uses '${name}'` : '';
    progress.warn(`No snapshot could be saved${purpose}. ${rescue.reason}.`);
    output.result(
      { name, removed, dataKept: true },
      adaptCommands`${text}\n\`devcluster down -c ${name}\` deletes it.`,
    );
  } else output.result({ name, removed, undoSnapshot: removal.undoSnapshot }, text);
}

/** @param option selects the cluster in the advised commands, if the command line doesn't */
export function describeInterruptedRemoval(name: string, saved: SavedRescue, option = ''): string {
  return [`The removal of '${name}' had already begun.`, ...describeUndo(saved, option)].join('\n');
}

/** Reports on stderr what became of an expiring snapshot. */
export function reportExpiringUndo({ progress, cwd }: CommandContext, name: string, rescue: Rescue, option = ''): void {
  if (rescue.kind === 'abandoned') progress.warn(`No snapshot of '${name}' was saved. ${rescue.reason}.`);
  if (rescue.kind !== 'saved') return;
  const { bytes, gaps, reason, trashSnapshots, folder = cwd } = rescue;
  if (gaps.length > 0) progress.warn(`The snapshot of '${name}' lacks ${gaps.join(', and ')}. ${reason}.`);
  const lines = [
    `The data of '${name}' was saved first (${formatByteSize(bytes)}), without secrets and definitions.`,
    `That snapshot is kept for up to ${keptDays} days, or until the cluster has ${keptRuns} newer ones.`,
    ...describeTrashCopies(trashSnapshots, ` --all${option}`),
    ...describeRestore(rescue, option, folder === cwd ? undefined : folder),
  ];
  progress.note(lines.join('\n'));
}

function describeSharedCopy({ snapshot, trashSnapshots }: SavedRescue): string[] {
  return [
    'A copy of the data is saved, since another checkout uses the cluster.',
    ...(snapshot
      ? [adaptCommands`After \`devcluster up\`, \`devcluster snapshot restore ${snapshot}\` brings it back.`]
      : []),
    ...describeTrashCopies(trashSnapshots),
  ];
}

/** Each command has a line of its own, so that a narrow terminal doesn't break it. */
function describeUndo(saved: SavedRescue, option = ''): string[] {
  const { trashSnapshots, bytes, gaps } = saved;
  return [
    `${gaps.length > 0 ? 'A part of its' : 'Its'} data is saved (${formatByteSize(bytes)}), without secrets and definitions.`,
    ...(gaps.length > 0 ? [`Deleted without a copy: ${gaps.join(', and ')}.`] : []),
    ...describeTrashCopies(trashSnapshots, option),
    "If you don't need it:",
    ...listSavedSnapshots(saved).map((name) => adaptCommands`  devcluster snapshot remove ${name}${option}`),
    ...describeRestore(saved, option),
  ];
}

function describeRestore(saved: SavedRescue, option: string, folder?: string): string[] {
  return [
    'To bring it back:',
    ...(folder ? [`  ${formatShellLine(['cd', folder])}`] : []),
    adaptCommands`  devcluster up${option}   # then deploy any apps that are missing`,
    adaptCommands`  devcluster snapshot restore ${listSavedSnapshots(saved)[0]}${option}`,
  ];
}

function describeTrashCopies(names: readonly string[], option = ''): string[] {
  if (names.length === 0) return [];
  return [adaptCommands`Its trash is in ${names.join(', ')}; \`devcluster snapshot list${option}\` shows their apps.`];
}

interface Removals {
  /** All clusters, including those of which only kept data was left. */
  names: readonly string[];
  removed: readonly string[];
  leftBehind: readonly DaemonMismatch[];
  /** The clusters that Docker may still have, since it was unavailable. */
  unconfirmed?: readonly string[];
  keepsData: boolean;
}

export function describeRemovals({ names, removed, leftBehind, unconfirmed = [], keepsData }: Removals): string {
  const isComplete = (name: string) =>
    !unconfirmed.includes(name) && !leftBehind.some(({ cluster }) => cluster === name);
  const partial = leftBehind.map((mismatch) => describePartialRemoval(mismatch, keepsData));
  partial.push(...unconfirmed.map(describeUnconfirmedRemoval));
  if (partial.length > 0 && !names.some(isComplete)) return partial.join('\n');
  return [describeCompleteRemovals(names.filter(isComplete), removed.filter(isComplete), keepsData), ...partial].join(
    '\n',
  );
}

function describeCompleteRemovals(names: readonly string[], removed: readonly string[], keepsData: boolean): string {
  const outcome = keepsData ? 'kept for the next `up`' : 'deleted';
  if (removed.length > 0)
    return `Removed ${removed.join(', ')}. ${removed.length === 1 ? 'Its' : 'Their'} data is ${outcome}.`;
  const hadData = names.length > 0 && !keepsData;
  return `There was no cluster.${hadData ? ` The kept data of ${names.join(', ')} is deleted.` : ''}`;
}

function describePartialRemoval({ cluster, recorded }: DaemonMismatch, keepsData: boolean): string {
  return [
    `The cluster '${cluster}' is removed only from the current Docker daemon.`,
    keepsData ? 'Its data is kept for the next `up`.' : 'Its record and secrets are gone.',
    `To remove what ${recorded.address} has of it:`,
    `  ${recorded.switchCommand}`,
    adaptCommands`  devcluster down${keepsData ? ' --keep-data' : ''} -c ${cluster}`,
  ].join('\n');
}

function describeUnconfirmedRemoval(name: string): string {
  return `The cluster '${name}' is removed, except for anything that Docker has of it.`;
}

function describeRemoval({ name, removed, wasKept, keepsData, leftBehind, isUnconfirmed }: Removal): string {
  if (isUnconfirmed) return describeUnconfirmedRemoval(name);
  if (leftBehind) return describePartialRemoval(leftBehind, keepsData);
  if (!removed && !wasKept) return `There was no cluster '${name}'.`;
  if (keepsData) return `The cluster '${name}' is removed. Its data is kept for the next \`up\`.`;
  return removed ? `The cluster '${name}' is removed. Its data is deleted.` : `The kept data of '${name}' is removed.`;
}
