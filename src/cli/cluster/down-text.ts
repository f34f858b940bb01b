// Prints what `down` has removed, and the way back to the data that it has saved.

import { adaptCommands } from '#support/command-lines';
import { formatShellLine } from '#support/processes/shell-quoting';
import { formatByteSize } from '#support/text/byte-size';
import type { DaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import type { Removal, SavedRescue } from '../../features/down/down.ts';
import { listSavedSnapshots } from '../../features/snapshots/down-snapshots.ts';
import { keptDays } from '../../features/snapshots/expiry.ts';
import type { CommandContext } from '../table/spec.ts';

interface RemovalWording {
  /** Whether only the data of an earlier `down --keep-data` was left. */
  wasKept: boolean;
  keepsData: boolean;
  /** Whether another checkout uses the cluster. */
  isShared: boolean;
  /** Whether -c has named the cluster. */
  isNamed: boolean;
}

export function printRemoval({ output, progress }: CommandContext, removal: Removal & RemovalWording): void {
  const { name, removed, isShared, rescue } = removal;
  // Scripts rely on the sentence that the data is deleted, but it would mislead a person whose data is saved.
  const isBrief = rescue.kind === 'saved' && output.isTerminal && !removal.leftBehind;
  const text = isBrief ? `The cluster '${name}' is removed.` : describeRemoval(removal);
  if (rescue.kind === 'saved' && rescue.snapshotKind !== 'expiring') {
    const { snapshot, trashSnapshots } = rescue;
    const lines = [text, ...(isShared ? describeSharedCopy(rescue) : describeUndo(rescue))];
    output.result({ name, removed, snapshot, trashSnapshots }, lines.join('\n'));
  } else if (rescue.kind === 'kept') {
    const purpose = isShared ? ` for the other checkout that uses '${name}'` : '';
    progress.warn(`No snapshot could be saved${purpose}. ${rescue.reason}.`);
    const confirmed = removal.isNamed ? `-c ${name} --yes` : '--yes';
    output.result({ name, removed, dataKept: true }, describeKeptData(removal, isShared ? `-c ${name}` : confirmed));
  } else output.result({ name, removed, undoSnapshot: findUndoSnapshot(removal) }, text);
}

/** @param options those with which `down` deletes the data */
function describeKeptData(removal: Removal, options: string): string {
  const text = describeRemoval({ ...removal, removed: true, wasKept: false, keepsData: true });
  return adaptCommands`${text}\n\`devcluster down ${options}\` deletes it.`;
}

/** The name of an expiring snapshot, which stdout has only in JSON. */
export function findUndoSnapshot({ rescue }: Removal): string | undefined {
  return rescue.kind === 'saved' && rescue.snapshotKind === 'expiring' ? listSavedSnapshots(rescue)[0] : undefined;
}

/** @param option selects the cluster in the advised commands, if the command line doesn't */
export function describeInterruptedRemoval(name: string, saved: SavedRescue, option = ''): string {
  return [`The removal of '${name}' had already begun.`, ...describeUndo(saved, { option })].join('\n');
}

/** Reports an expiring snapshot on stderr. It speaks of a copy, since stdout may say that the data is deleted. */
export function reportExpiringUndo({ progress, cwd }: CommandContext, { name, rescue }: Removal, option = ''): void {
  if (rescue.kind !== 'saved' || rescue.snapshotKind !== 'expiring') return;
  const subject = `A copy of ${rescue.isPartial ? 'some of ' : ''}the data of '${name}'`;
  const folder = rescue.folder === cwd ? undefined : rescue.folder;
  progress.note(describeUndo(rescue, { subject, duration: ` for up to ${keptDays} days`, option, folder }).join('\n'));
}

function describeSharedCopy({ snapshot, trashSnapshots }: SavedRescue): string[] {
  const trashLine = adaptCommands`Its trash is in ${trashSnapshots.join(', ')}; \`devcluster snapshot list\` shows their apps.`;
  return [
    'A copy of the data is saved, since another checkout uses the cluster.',
    ...(snapshot
      ? [adaptCommands`After \`devcluster up\`, \`devcluster snapshot restore ${snapshot}\` brings it back.`]
      : []),
    ...(trashSnapshots.length > 0 ? [trashLine] : []),
  ];
}

interface UndoWording {
  subject?: string;
  duration?: string;
  option?: string;
  /** The project's folder, if the command runs elsewhere. */
  folder?: string | undefined;
}

/** Returns at most four lines. Each command has a line of its own, so that a narrow terminal doesn't break it. */
function describeUndo(saved: SavedRescue, wording: UndoWording = {}): string[] {
  const { subject = saved.isPartial ? 'A part of the data' : 'The data', duration = '', option = '', folder } = wording;
  const changeFolder = folder ? `${formatShellLine(['cd', folder])} && ` : '';
  const trashLine = adaptCommands`\`devcluster snapshot list --all${option}\` also shows the copies of its trash.`;
  return [
    `${subject} is saved (${formatByteSize(saved.bytes)})${duration}. To restore it:`,
    adaptCommands`  ${changeFolder}devcluster up${option}   # then deploy any apps that are missing`,
    adaptCommands`  devcluster snapshot restore ${listSavedSnapshots(saved)[0]}${option}`,
    ...(saved.trashSnapshots.length > 0 ? [trashLine] : []),
  ];
}

/** Describes the result of `down --all`. It includes the clusters of which only kept data was left. */
export function describeRemovals(
  removals: readonly Removal[],
  { keepsData, isTerminal }: { keepsData: boolean; isTerminal: boolean },
): string {
  const isComplete = ({ leftBehind, isUnconfirmed }: Removal) => !leftBehind && !isUnconfirmed;
  // Scripts rely on the sentence that the data is deleted, but it would mislead a person whose data is saved.
  const saved = removals.filter((each) => isTerminal && isComplete(each) && each.rescue.kind === 'saved');
  const plain = removals.filter((each) => isComplete(each) && each.rescue.kind !== 'kept' && !saved.includes(each));
  const otherLines = [
    ...(saved.length > 0 ? [`Removed ${joinNames(saved)}.`] : []),
    ...removals.flatMap((each) => {
      if (each.rescue.kind === 'kept') return describeKeptData(each, `-c ${each.name} --yes`);
      return isComplete(each) ? [] : describeRemoval({ ...each, wasKept: false, keepsData });
    }),
  ];
  const hasOthers = otherLines.length > 0;
  if (hasOthers && plain.length === 0) return otherLines.join('\n');
  return [describePlainRemovals(plain, { keepsData, isAlone: !hasOthers || !isTerminal }), ...otherLines].join('\n');
}

const joinNames = (removals: readonly Removal[]): string => removals.map(({ name }) => name).join(', ');

function describePlainRemovals(
  removals: readonly Removal[],
  { keepsData, isAlone }: { keepsData: boolean; isAlone: boolean },
): string {
  const removed = removals.filter((each) => each.removed);
  const outcome = keepsData ? 'kept for the next `up`' : 'deleted';
  if (removed.length > 0)
    return `Removed ${joinNames(removed)}. ${removed.length === 1 ? 'Its' : 'Their'} data is ${outcome}.`;
  if (removals.length === 0 || keepsData) return 'There was no cluster.';
  return `${isAlone ? 'There was no cluster. ' : ''}The kept data of ${joinNames(removals)} is deleted.`;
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

function describeRemoval(removal: Removal & Pick<RemovalWording, 'wasKept' | 'keepsData'>): string {
  const { name, removed, wasKept, keepsData, leftBehind, isUnconfirmed } = removal;
  if (isUnconfirmed) return describeUnconfirmedRemoval(name);
  if (leftBehind) return describePartialRemoval(leftBehind, keepsData);
  if (!removed && !wasKept) return `There was no cluster '${name}'.`;
  if (keepsData) return `The cluster '${name}' is removed. Its data is kept for the next \`up\`.`;
  return removed ? `The cluster '${name}' is removed. Its data is deleted.` : `The kept data of '${name}' is removed.`;
}
