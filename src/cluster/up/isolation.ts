// The steps of `up` that begin or end a cluster's isolation. Docker can't change the gateway of an existing network, so
// both replace the network, and with it all containers.
import { adaptCommands } from '#support/command-lines';
import type { DevclusterError } from '#support/errors';
import { adviseRecreation } from '#support/recreation-advice';
import { runStep } from '#support/steps/run-steps';
import {
  createIsolationError,
  describeIsolationDifference,
  isIsolated,
  readAllowedHosts,
} from '../../config/isolation.ts';
import type { ClusterContext } from '../context.ts';
import { loadDockerFeatures } from '../docker-features.ts';
import { removeKeepingData } from '../nodes/stop-nodes.ts';
import { type ClusterRecord, isPlanned } from '../state/record.ts';
import { measureStop, type UpRun } from './run.ts';

/** Removes the containers and the network if the cluster's isolation begins or ends. Later steps create them again. */
export async function removeOutdatedNetwork(run: UpRun): Promise<void> {
  const { context, previous, record } = run;
  const isDesired = isIsolated(record.config);
  if (!previous || (!isDesired && !isIsolated(previous.config))) return;
  const runtime = await context.runtime(previous.runtime);
  const [isPlannedSo, isNetworkSo] = [
    previous.plan?.router !== undefined,
    await runtime.docker?.hasIsolatedNetwork(record.name),
  ];
  if (isPlannedSo === isDesired && (isNetworkSo ?? isDesired) === isDesired) return;
  if (isDesired) {
    await assertCanIsolate(context, record, previous);
    // The list is stored first, so that the cluster can't start without it after an interruption.
    const network = { ...previous.config.network, allowed: record.config.network.allowed };
    await context.records.write({
      ...previous,
      config: { ...previous.config, network },
      isOpenedByVariable: undefined,
    });
  }
  const title = `Stopping the apps, to ${isDesired ? 'isolate' : 'open'} the cluster with its data`;
  const remove = () => measureStop(run, () => removeKeepingData(context, previous));
  await runStep(context.progress, isPlanned(previous) ? title : undefined, remove);
}

/**
 * Tries Docker before the record of kept data gets a list. A new cluster needs no trial, since a failure removes it.
 * @throws DevclusterError CANNOT_ISOLATE
 */
export async function assertDataCanBeIsolated(
  context: ClusterContext,
  record: ClusterRecord,
  kept: ClusterRecord | undefined,
): Promise<void> {
  if (record.hasData && isIsolated(record.config) && !kept?.plan?.router) await assertCanIsolate(context, record, kept);
}

async function assertCanIsolate(
  context: ClusterContext,
  { name, config }: ClusterRecord,
  stored: ClusterRecord | undefined,
): Promise<void> {
  const options = { existing: { name, image: stored?.allocation?.image }, timeoutSeconds: config.timeouts.up };
  await (await loadDockerFeatures(context)).assertCanIsolate(config.network, options);
  context.signal.throwIfAborted();
}

/** Says how the list of an isolated cluster changes. */
export function describeListChange({ previous, record }: UpRun): string | undefined {
  const [allowed, inForce] = [readAllowedHosts(record.config), previous?.plan?.router?.allowed];
  const difference = allowed && inForce && describeIsolationDifference(allowed, inForce);
  return difference && `The new network.allowed ${difference}`;
}

/**
 * A cluster that has a list but no router in its plan was last changed by an interrupted `up`.
 * @throws DevclusterError CANNOT_ISOLATE
 */
export function assertRouterIsPlanned({ name, config, plan }: ClusterRecord): void {
  if (!isIsolated(config) || plan?.router) return;
  throw createIsolationError(`'${name}' has no router yet`, adaptCommands('Run `devcluster up`'));
}

/** Docker can't use the data of local processes, so `up` doesn't move such a cluster by itself. */
export function createProcessClusterError(name: string): DevclusterError {
  return createIsolationError(
    `the tasks of '${name}' are local processes, which share this machine's network`,
    `Only a cluster in Docker can be isolated. To move this one there, ${adviseRecreation().replace(/\.$/, '')}`,
  );
}
