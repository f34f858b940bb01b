// Words what `down` has removed, and what it has kept.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { DaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import type { Removal } from '../../features/down/down.ts';
import type { DataKind, FoundData } from '../../features/down/find-data.ts';

const dataNames: Record<DataKind, string> = {
  volumes: 'its volumes',
  trash: 'its trash',
  mounts: 'its host folders and Docker volumes',
  unknown: 'its data',
};

/** @param deletesData whether --delete-data is given */
export function describeRemoval(removal: Removal, deletesData: boolean): string {
  const { name, removed, wasKept, isKept, keptData, leftBehind } = removal;
  if (leftBehind) return describePartialRemoval(leftBehind, isKept);
  const sentences = [describeOutcome(removal, deletesData)];
  if (keptData) sentences.push(`Kept for the next \`up\`: ${listData(keptData)}.`);
  else if (isKept && (removed || wasKept)) sentences.push('Its data is kept for the next `up`.');
  else if (deletesData && removed && !removal.isUnconfirmed) sentences.push('Its data is deleted.');
  if (removal.deletesWaitingSecrets) sentences.push(`The secrets that were kept for '${name}' are deleted.`);
  return sentences.join(' ');
}

function describeOutcome({ name, removed, wasKept, isKept, isUnconfirmed }: Removal, deletesData: boolean): string {
  if (isUnconfirmed) return `The cluster '${name}' is removed, except for anything that Docker has of it.`;
  if (removed) return `The cluster '${name}' is removed.`;
  if (!wasKept) return `There was no cluster '${name}'.`;
  if (isKept) return `The cluster '${name}' was down already.`;
  return deletesData
    ? `The kept data of '${name}' is deleted.`
    : `The kept cluster '${name}' had no data, and is removed.`;
}

function listData({ kinds, secrets }: FoundData): string {
  const secretNames = secrets.length > 0 ? [`the secret${secrets.length > 1 ? 's' : ''} ${secrets.join(', ')}`] : [];
  return [...kinds.map((kind) => dataNames[kind]), ...secretNames].join(', ');
}

function describePartialRemoval({ cluster, recorded }: DaemonMismatch, keepsData: boolean): string {
  return [
    `The cluster '${cluster}' is removed only from the current Docker daemon.`,
    keepsData ? 'Its data is kept for the next `up`.' : 'Its record is gone.',
    `To remove what ${recorded.address} has of it:`,
    `  ${recorded.switchCommand}`,
    adaptCommands`  devcluster down${keepsData ? ' --keep-data' : ' --delete-data'} -c ${cluster}`,
  ].join('\n');
}

/** @param option selects the clusters in the advised commands, if that is --all */
export function createDataKeptError(names: readonly string[], option: string): DevclusterError {
  const clusters = names.map((name) => `'${name}'`).join(', ');
  return new DevclusterError(
    'conflict',
    'DATA_KEPT',
    `The data of ${clusters} is kept, since --yes doesn't delete it`,
    {
      hint: [
        'Say what you mean in place of --yes:',
        adaptCommands`  devcluster down${option} --delete-data   # the next \`up\` starts empty`,
        adaptCommands`  devcluster down${option} --keep-data     # the next \`up\` has the data`,
      ].join('\n'),
    },
  );
}
