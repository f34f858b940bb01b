// Words what `down` has removed, and the way back to the data that it has saved or kept.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf } from '#support/errors';
import { formatByteSize } from '#support/text/byte-size';
import type { DaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import type { Removal } from '../../features/down/down.ts';
import type { SavedData } from '../../features/snapshots/final-save.ts';

interface Wording {
  /** Whether another checkout uses the cluster. */
  isShared?: boolean;
  /** Selects the cluster in the advised commands, if the command line doesn't. */
  option?: string;
}

export function describeRemoval(removal: Removal, { isShared = false, option = '' }: Wording): string {
  const { name, saved, keptSecrets = [], isDataKept } = removal;
  const secrets = `${keptSecrets.length === 1 ? 'secret' : 'secrets'} ${keptSecrets.join(', ')}`;
  const careful = adaptCommands`Another checkout uses it, so only \`devcluster down -c ${name} --yes\` deletes its data without a copy.`;
  return [
    describeOutcome(removal),
    ...(isShared && (saved || isDataKept || keptSecrets.length > 0) ? [careful] : []),
    ...(keptSecrets.length > 0 ? [`The next \`up\` gets the ${secrets} again.`] : []),
    ...(removal.deletesKeptSecrets ? [`The secrets that were kept for '${name}' are deleted.`] : []),
    ...(saved ? describeWayBack(saved, option) : []),
  ].join('\n');
}

function describeOutcome({ name, removed, wasKept, isDataKept, saved, leftBehind, isUnconfirmed }: Removal): string {
  if (isUnconfirmed) return `The cluster '${name}' is removed, except for anything that Docker has of it.`;
  if (leftBehind) return describePartialRemoval(leftBehind, isDataKept);
  if (!removed && !wasKept) return `There was no cluster '${name}'.`;
  if (isDataKept) return `The cluster '${name}' is removed. Its data is kept for the next \`up\`.`;
  if (!removed) return `The kept data of '${name}' is removed.`;
  return `The cluster '${name}' is removed.${saved ? '' : ' Its data is deleted.'}`;
}

function describePartialRemoval({ cluster, recorded }: DaemonMismatch, keepsData: boolean): string {
  return [
    `The cluster '${cluster}' is removed only from the current Docker daemon.`,
    keepsData ? 'Its data is kept for the next `up`.' : 'Its record is gone.',
    `To remove what ${recorded.address} has of it:`,
    `  ${recorded.switchCommand}`,
    adaptCommands`  devcluster down${keepsData ? ' --keep-data' : ' --yes'} -c ${cluster}`,
  ].join('\n');
}

export function findFirstSnapshot({ snapshot, trashSnapshots }: SavedData): string {
  return snapshot ?? trashSnapshots[0]!;
}

/** Each command has a line of its own, so that a narrow terminal doesn't break it. */
export function describeWayBack(saved: SavedData, option: string): string[] {
  const trashLine = adaptCommands`\`devcluster snapshot list${option}\` also shows the copies of its trash.`;
  return [
    `The data is saved (${formatByteSize(saved.bytes)}). To restore it${option ? ", run this in the project's folder" : ''}:`,
    adaptCommands`  devcluster up${option}   # then deploy any apps that are missing`,
    adaptCommands`  devcluster snapshot restore ${findFirstSnapshot(saved)}${option}`,
    ...(saved.trashSnapshots.length > 0 ? [trashLine] : []),
  ];
}

export function createUnsavedError({ name, failure }: Removal, wording: Wording): DevclusterError {
  const { isShared, option = '' } = wording;
  const [reason] = messageOf(failure?.cause).split('\n');
  const message = `The data of '${name}' can't be saved, so it is kept for the next \`up\`.\n${reason}`;
  return new DevclusterError('missing', 'DATA_NOT_SAVED', message, {
    hint: [
      adaptCommands`Remove that cause, and run \`devcluster down${option}\` again. \`devcluster up${option}\` brings the cluster back.`,
      adaptCommands`\`devcluster down${isShared ? ` -c ${name}` : option} --yes\` deletes the data without a snapshot.`,
    ].join('\n'),
    details: { name },
    cause: failure?.cause,
  });
}
