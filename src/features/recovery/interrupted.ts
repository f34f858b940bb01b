// How other commands deal with a save or a restore that is running, or was killed. Nearly always there is none,
// so the code for that is only loaded if the cluster has a journal.

import { adaptCommands } from '#support/command-lines';
import { valueOr } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { OpenCluster } from '../../cluster/context.ts';
import { findClusterLockHolder } from '../../cluster/state/lock.ts';
import { isStillStopped, nameCommand, openJournal } from '../../cluster/state/snapshot-journal.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';

/** A warning must not delay a command for long if Marathon is down. */
const warningTimeoutMs = 1000;

/** Waits for a running save or restore, and finishes a killed one, so that no app starts with a part of its data. */
export async function finishInterruptedCommand(context: OperationContext, cluster: OpenCluster): Promise<void> {
  const { name, config } = cluster.record;
  if (!openJournal(statePaths(context.env), name).read()) return;
  const [{ createClusterDestination }, { withLockedSession }, { finishEarlierCommand }] = await Promise.all([
    import('../targets/destination.ts'),
    import('./session.ts'),
    import('./stopped-writers.ts'),
  ]);
  const lock = { command: 'finishing an interrupted command', options: { timeoutSeconds: config.timeouts.deployment } };
  await withLockedSession(context, createClusterDestination(context, cluster), lock, finishEarlierCommand);
}

/** Does the same before a change of one app, but only if the save or restore has stopped that app. */
export async function finishCommandThatStopped(
  context: OperationContext,
  cluster: OpenCluster,
  id: string,
): Promise<void> {
  const journal = openJournal(statePaths(context.env), cluster.record.name).read();
  if (journal?.apps?.some((app) => app.id === id)) await finishInterruptedCommand(context, cluster);
}

/** Names the repair, if a save or a restore has left stopped apps or temporary files. It never throws. */
export async function warnOfInterruptedCommand(
  context: OperationContext,
  record: OpenCluster['record'],
): Promise<void> {
  const journal = valueOr(openJournal(statePaths(context.env), record.name).read, undefined);
  if (!journal?.apps || (await findClusterLockHolder(statePaths(context.env), record.name)) !== undefined) return;
  const [{ createClusterClients }, { fetchWorkloads }, { toScalableApp }] = await Promise.all([
    import('../../cluster/access/clients.ts'),
    import('../../clients/workloads.ts'),
    import('./inventory.ts'),
  ]);
  const workloads = await fetchWorkloads(createClusterClients(record.plan, warningTimeoutMs).marathon).catch(
    fallBackTo([]),
  );
  const current = new Map(workloads.map((workload) => [workload.id, toScalableApp(workload)]));
  const ids = journal.apps.flatMap((app) =>
    isStillStopped(app, current.get(app.id)) && (app.instances > 0 || journal.swap) ? app.id : [],
  );
  const state = ids.length > 0 ? `has left ${ids.join(', ')} stopped` : "hasn't cleaned up";
  context.progress.warn(
    adaptCommands`An interrupted \`${nameCommand(journal)}\` ${state}. \`devcluster start\` repairs that.`,
  );
}
