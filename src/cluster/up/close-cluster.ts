// The step of `up` that closes an existing cluster to other users, as far as a new one would be closed. Docker can
// neither take published ports from a container nor give it a gate's rights, so all containers are replaced.
import { runStep } from '#support/steps/run-steps';
import { mayHaveOpenLocalNodes } from '../../compatibility/node-programs.ts';
import { canIdentifyPeers } from '../../runtime/process/access.ts';
import { needsGate } from '../../topology/services.ts';
import type { ClusterContext } from '../context.ts';
import { removeKeepingData } from '../nodes/stop-nodes.ts';
import type { ClusterRecord } from '../state/record.ts';
import { measureStop, type UpRun } from './run.ts';

/**
 * Removes the containers and the network if they are open. Later steps create them again, at the same addresses.
 * @returns the record, whose allocation has the port forwarder if this Docker allows one
 */
export async function closeToOtherUsers(run: UpRun): Promise<ClusterRecord> {
  const { context, previous, record } = run;
  const { allocation, gate } = record;
  if (!allocation) return record;
  const gainsForwarder = await canGainForwarder(context, record);
  const gainsGate = gate && allocation.forwarded && previous?.plan?.nodes.some(needsGate);
  // Local nodes check their users as soon as they run this build.
  const gainsLocalCheck = previous && mayHaveOpenLocalNodes(previous) && canIdentifyPeers();
  if ((gainsForwarder || gainsGate || gainsLocalCheck) && !record.config.network.share)
    context.progress.note(
      `The cluster '${record.name}' will reject other users of this machine, unless you set \`network.share: true\``,
    );
  if (previous && (gainsForwarder || gainsGate)) {
    const remove = () => measureStop(run, () => removeKeepingData(context, previous));
    await runStep(context.progress, 'Stopping the apps, to restart the cluster with a check of its users', remove);
  }
  return gainsForwarder ? { ...record, allocation: { ...allocation, forwarded: true } } : record;
}

/** Whether Docker publishes the cluster's ports to all users, although the port forwarder could open them. */
export async function canGainForwarder(context: ClusterContext, record: ClusterRecord): Promise<boolean> {
  const { name, allocation, config } = record;
  if (!allocation || allocation.forwarded) return false;
  const runtime = await context.runtime(record.runtime);
  return (await runtime.docker?.canForwardPorts({ name, image: allocation.image }, config.timeouts.up)) ?? false;
}
