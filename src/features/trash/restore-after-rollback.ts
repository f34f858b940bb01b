import { retry } from '#support/async/retry';
import { amendError, type DevclusterError, messageOf } from '#support/errors';
import { readTrashes } from '../../cluster/data/trash.ts';
import type { OperationContext } from '../context.ts';
import { restoreCommand } from '../recovery/restore-command.ts';
import type { ClusterDestination, Destination } from '../targets/destination.ts';
import { listRemovals } from './content.ts';
import { describeLoss, isRestorable } from './loss.ts';
import type { VolumeLoss } from './notices.ts';
import { restoreRemoval } from './restore.ts';

/**
 * Restores the data of the apps that a deployment removed before it was rolled back.
 * @returns the deployment's error, with a line about each app's data
 */
export async function withDataRestored(
  context: OperationContext,
  destination: Destination,
  error: DevclusterError,
  { losses, timeoutSeconds }: { losses: readonly VolumeLoss[]; timeoutSeconds: number },
): Promise<DevclusterError> {
  const { cluster } = destination;
  const outcomes: string[] = [];
  for (const loss of losses) {
    const { app, outcome } = loss;
    if (!cluster || !isRestorable(loss)) outcomes.push(`${app} has lost its data. ${describeLoss(loss)}`);
    else if (outcome === 'later')
      outcomes.push(`${app} lacks its data; once its node is back, run ${restoreCommand(app)}.`);
    else
      outcomes.push(
        await restoreLoss(context, { ...destination, cluster }, loss, timeoutSeconds).then(
          () => `The data of ${app} is restored.`,
          (failure: unknown) => {
            if (context.signal.aborted) throw failure;
            return `Restoring the data of ${app} failed (${messageOf(failure)}); run ${restoreCommand(app)}.`;
          },
        ),
      );
  }
  // The outcomes go into the message, because the hint is replaced if a full disk is the cause.
  return amendError(error, { message: [error.message, ...outcomes].join('\n') });
}

async function restoreLoss(
  context: OperationContext,
  destination: ClusterDestination,
  { app, volumes }: VolumeLoss,
  timeoutSeconds: number,
): Promise<void> {
  const { signal } = context;
  const findArrivedRemoval = async () => {
    const nodes = await readTrashes(destination.cluster, signal);
    const removal = listRemovals(nodes).find(({ entries }) => entries.some(({ volume }) => volumes.includes(volume)));
    if (removal && !nodes.some((node) => node.volumes.some((id) => volumes.includes(id)))) return removal;
    throw new Error("it hasn't arrived in the trash");
  };
  const { id } = await retry(findArrivedRemoval, { timeoutMs: timeoutSeconds * 1000, maxDelayMs: 200, signal });
  await restoreRemoval(context, destination, { app, id, target: app, allowsEmpty: true }, { timeoutSeconds });
}
