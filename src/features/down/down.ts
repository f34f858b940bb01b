// The rule of `down`: it removes what `up` can make again. Only --delete-data removes the rest.
//
// A cluster with data is kept whole, with its definitions and passwords, since volumes alone are of no use to its apps.

import { withOutcome } from '#support/errors';
import { isTerminated } from '#support/processes/aborting-signal';
import type { ClusterContext } from '../../cluster/context.ts';
import type { DaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import { down } from '../../cluster/down.ts';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import { awaitOnInterrupt, type OperationContext } from '../context.ts';
import { type FoundData, findData, hasData, type ReadSecretSources } from './find-data.ts';
import { openHandover } from './handover.ts';
import { stopUndrainedApps } from './stop-upstream-apps.ts';

export interface DownRequest {
  name: string;
  /** What --keep-data or --delete-data has asked for. Without either, the cluster is kept if it has data. */
  data: 'keep' | 'delete' | undefined;
  /** Whether -c has named the cluster. With --delete-data, that deletes a cluster whose owner is unknown. */
  isNamed: boolean;
  /** Whether to wait for another command that is changing the cluster. */
  wait: boolean;
  readSecretSources?: ReadSecretSources | undefined;
}

export interface Removal {
  name: string;
  /** Whether there was a cluster, and not only kept data. */
  removed: boolean;
  /** Whether only the data of an earlier `down` was left. */
  wasKept?: boolean;
  /** Whether the cluster stays in place for the next `up`. */
  isKept: boolean;
  /** What a plain `down` has kept. Secrets may also wait for a cluster that doesn't exist. */
  keptData?: FoundData | undefined;
  /** Whether --delete-data has deleted secrets that were waiting for the next `up`. */
  deletesWaitingSecrets?: boolean;
  /** Is set if another Docker daemon has, or may have, parts of the cluster. */
  leftBehind?: DaemonMismatch;
  /** Whether Docker's cluster of this name was left alone, since it may be somebody else's. */
  isLeftToOtherOwner?: boolean;
  /** Whether Docker may still have the cluster, since it was unavailable. */
  isUnconfirmed?: boolean;
}

export async function runDown(
  context: OperationContext,
  clusters: ClusterContext,
  request: DownRequest,
): Promise<Removal> {
  const { name, data, wait } = request;
  const removal: Removal = { name, removed: false, isKept: false };
  const removing = down(clusters, name, {
    keepData: data === 'keep',
    isNamed: request.isNamed && data === 'delete',
    wait,
    async prepareRemoval(record) {
      Object.assign(
        removal,
        { wasKept: record?.phase === 'kept' },
        await decideOnData(context, clusters, request, record),
      );
      if (removal.isKept) await stopUndrainedApps(context, clusters, record);
      // From here on, Ctrl-C lets the tasks finish writing, and the removal end.
      const { signal } = context;
      if (data !== 'delete' && signal.aborted && !isTerminated(signal))
        throw withOutcome(signal.reason, 'Nothing was removed.');
      return { keepData: removal.isKept };
    },
    onLeftBehind: (mismatch) => Object.assign(removal, { leftBehind: mismatch }),
    onLeftToOtherOwner: () => Object.assign(removal, { isLeftToOtherOwner: true }),
    onDockerSkipped: () => Object.assign(removal, { isUnconfirmed: true }),
  });
  return Object.assign(removal, { removed: await awaitOnInterrupt(context, removing) });
}

/** The caller holds the cluster's lock. A temporary cluster has no data worth keeping. */
async function decideOnData(
  context: OperationContext,
  clusters: ClusterContext,
  request: DownRequest,
  record: ClusterRecord | undefined,
): Promise<Pick<Removal, 'isKept' | 'keptData' | 'deletesWaitingSecrets'>> {
  if (request.data === 'keep' || record?.owner) return { isKept: request.data === 'keep' };
  const handover = openHandover(context.env, request.name);
  const waitingSecrets = (await handover.secrets.list()).map(({ name }) => name);
  if (request.data === 'delete') {
    await handover.remove();
    return { isKept: false, deletesWaitingSecrets: waitingSecrets.length > 0 };
  }
  const found = await findData(clusters, request, record);
  const kept = { ...found, secrets: [...new Set([...found.secrets, ...waitingSecrets])] };
  return { isKept: hasData(found), keptData: hasData(kept) ? kept : undefined };
}
