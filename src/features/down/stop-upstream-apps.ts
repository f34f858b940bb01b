// An upstream agent's stop would cut its tasks without a container short, so Marathon stops their apps first. The
// journal has their numbers of instances, from which the next `up` starts them again.

import { messageOf } from '#support/errors';
import { createClusterClients } from '../../cluster/access/clients.ts';
import { type ClusterContext, connectToCluster, type OpenCluster } from '../../cluster/context.ts';
import { listAgents } from '../../cluster/data/agents/choose.ts';
import { type ClusterRecord, isPlanned } from '../../cluster/state/record.ts';
import type { Journal } from '../../cluster/state/snapshot-journal.ts';
import type { OperationContext } from '../context.ts';

/** The timeout is short, since the nodes can also stop without Marathon. */
const marathonTimeoutMs = 5000;

/** A failure only causes a warning, so that a broken cluster can still be removed. The caller holds the cluster's lock. */
export async function stopUndrainedApps(
  context: OperationContext,
  clusters: ClusterContext,
  record: ClusterRecord | undefined,
): Promise<void> {
  if (!isPlanned(record) || record.owner || record.phase !== 'up' || context.signal.aborted) return;
  const runtime = await clusters.runtime(record.runtime);
  if (listAgents({ plan: record.plan, runtime }).every(({ drainsAllTasks }) => drainsAllTasks)) return;
  try {
    const cluster = await connectToCluster(clusters, record);
    if (await isMarathonResponding(cluster)) await stopAppsWithVolumes(context, cluster);
  } catch (error) {
    if (!context.signal.aborted) context.progress.warn(`The apps stop with their nodes: ${messageOf(error)}`);
  }
}

function isMarathonResponding({ record }: OpenCluster): Promise<boolean> {
  const { marathon } = createClusterClients(record.plan, marathonTimeoutMs);
  return marathon.deployments().then(
    () => true,
    () => false,
  );
}

async function stopAppsWithVolumes(context: OperationContext, cluster: OpenCluster): Promise<void> {
  const [{ createClusterDestination }, { createSession, fetchInventory }, { stopApps }, { runUndoably }] =
    await Promise.all([
      import('../targets/destination.ts'),
      import('../recovery/session.ts'),
      import('../recovery/stop-and-start-apps.ts'),
      import('../recovery/stopped-writers.ts'),
    ]);
  const timeoutSeconds = cluster.record.config.timeouts.deployment;
  const session = createSession(context, createClusterDestination(context, cluster), { timeoutSeconds });
  // An interrupted command has stopped its apps already, and the next `up` needs its journal.
  const earlier = session.journal.read();
  if (earlier?.apps.length) return;
  const apps = (await fetchInventory(session)).apps.filter(({ definition }) => definition.container?.type !== 'DOCKER');
  const journal: Journal = { ...earlier, command: 'down', apps: [] };
  if (apps.length > 0) await runUndoably(session, journal, () => stopApps(session, journal, apps));
}
