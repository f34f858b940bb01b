import { normalizeId } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, valueOr } from '#support/errors';
import { formatByteSize } from '#support/text/byte-size';
import { type JournalRemoval, openJournal } from '../../cluster/state/snapshot-journal.ts';
import { openEntryPorts } from '../../features/catalog/local-ports.ts';
import { warnOfDueJobs } from '../../features/jobs/prepare-record.ts';
import { restoreCommand } from '../../features/recovery/restore-command.ts';
import { type ClusterDestination, createClusterDestination, withTimeout } from '../../features/targets/destination.ts';
import {
  type ClusterTrash,
  deleteRemovals,
  readTrash,
  removalsIn,
  unreachableNodes,
  warnOfNodes,
} from '../../features/trash/content.ts';
import { workDirReason } from '../../features/trash/loss.ts';
import { hasData, isPlaceholder, type Removal } from '../../features/trash/removals.ts';
import { restoreRemoval } from '../../features/trash/restore.ts';
import { statePaths } from '../../runtime/paths.ts';
import { hasMovedUpstreamAgent, hasSidecar, runsUpstream } from '../../topology/services.ts';
import { openCluster } from '../cluster/open-cluster.ts';
import { announceCluster } from '../cluster/owner.ts';
import type { Context } from '../commands.ts';
import { readDeployOptions } from '../deploying/change-apps.ts';
import { formatTable } from '../terminal/table.ts';
import { confirm } from '../terminal/user-input.ts';

/** `trash [list|restore|empty] [APP]`: manages the persistent volumes that nodes keep after their app was removed. */
export async function run(context: Context<'trash'>): Promise<void> {
  const { action = 'list', app } = context.arguments;
  const group = normalizeId(app ?? '/');
  // An empty argument usually comes from an unset shell variable, and must not select all apps.
  if (app === '')
    throw new DevclusterError('usage', 'USAGE', "'' is not an app", {
      hint: adaptCommands('`devcluster trash` lists them.'),
    });
  if (action === 'restore' && group === '/')
    throw new DevclusterError('usage', 'USAGE', 'Name the app to restore', {
      hint: adaptCommands('`devcluster trash` lists them.'),
    });
  if (context.options.as !== undefined && (action !== 'restore' || normalizeId(context.options.as) === '/'))
    throw new DevclusterError('usage', 'USAGE', '--as names the app or pod that a restore gives the data to', {
      hint: `For example: ${restoreCommand('/shop/files', undefined, '/shop/media')}.`,
    });
  const destination = withTimeout(
    createClusterDestination(context, await openCluster(context)),
    context.options.timeout,
  );
  if (action !== 'list') await announceCluster(context);
  if (action === 'restore') return restore(context, destination, group);
  const { marathon, cluster } = destination;
  const trash = await readTrash({ cluster, marathon }, group, context.signal);
  warnOfNodes(context, cluster, trash);
  // Until its swaps begin, only the journal knows of a restore with --as.
  const restoring = valueOr(openJournal(statePaths(context.env), destination.name).read, undefined)?.removal;
  for (const removal of trash.removals) removal.isUnfinished ||= isRestoredBy(restoring, removal);
  if (!trash.isSettled) context.progress.warn("some data of removed apps hasn't reached the trash yet");
  return action === 'list' ? list(context, destination, trash, group) : empty(context, trash, group, restoring);
}

/** The swaps of a restore with --as hand the removal over to the other app, which changes its id. */
function isRestoredBy(restore: JournalRemoval | undefined, { app, removedAt }: Removal): restore is JournalRemoval {
  return restore?.removedAt === removedAt && [restore.app, restore.target].includes(app);
}

function stateOf({ isUnfinished, missing }: Removal): 'restoring' | 'incomplete' | 'complete' {
  if (isUnfinished) return 'restoring';
  return missing > 0 ? 'incomplete' : 'complete';
}

function toDocument(removal: Removal) {
  const { id, app, reason, removedAt, bytes, entries } = removal;
  const nodes = [...new Set(entries.map(({ node }) => node))].sort();
  const state = stateOf(removal);
  return { id, app, reason, removedAt: new Date(removedAt).toISOString(), bytes, nodes, state } as const;
}

function list({ output }: Context<'trash'>, { cluster }: ClusterDestination, trash: ClusterTrash, group: string): void {
  const removals = removalsIn(trash, group).filter(hasData).map(toDocument);
  const states = { restoring: 'its restore is unfinished', incomplete: 'some volumes are missing', complete: '' };
  const placeholderIds = trash.removals.filter(isPlaceholder).map(({ id }) => id);
  const describeReplaced = (id: string) =>
    placeholderIds.includes(id) ? 'a new volume that a restore created and replaced' : 'replaced by a restore';
  const rows = removals.map(({ id, app, reason, removedAt, bytes, nodes, state }) => [
    id,
    app,
    removedAt.replace(/\.\d+Z$/, 'Z'),
    formatByteSize(bytes),
    nodes.join(','),
    [reason === 'replaced' ? describeReplaced(id) : '', states[state]].filter(Boolean).join('; '),
  ]);
  const { trash: megabytes, trashDays } = cluster.record.config.budgets;
  const lines = [
    formatTable([['ID', 'APP', 'REMOVED', 'SIZE', 'NODES', ''].map(output.style.bold), ...rows], output.style),
    '',
    `Kept for ${trashDays} days, up to ${megabytes} MB on each node. ${restoreCommand('APP')} restores the newest.`,
    ...(removals.some(({ reason }) => reason === 'replaced') ? ['Data that a restore has replaced needs --id.'] : []),
  ];
  const coversWholeTrash = group === '/' && trash.nodes.every(({ state }) => state === 'ready');
  const emptyText = coversWholeTrash ? 'The trash is empty.' : 'Nothing was found in the trash.';
  output.result({ removals, unreachable: unreachableNodes(trash) }, rows.length > 0 ? lines.join('\n') : emptyText);
}

async function empty(
  context: Context<'trash'>,
  trash: ClusterTrash,
  group: string,
  restoring: JournalRemoval | undefined,
): Promise<void> {
  const { id } = context.options;
  const all = removalsIn(trash, group);
  const selected = all.filter((each) => (id === undefined ? !each.isUnfinished : each.id === id));
  await deleteRemovals(trash, selected, context.signal);
  for (const kept of id === undefined ? all.filter(({ isUnfinished }) => isUnfinished) : []) {
    const restore = isRestoredBy(restoring, kept) ? restoring : { ...kept, target: kept.app };
    context.progress.warn(
      adaptCommands`The data of ${kept.app} is kept, since its restore is unfinished. ${restoreCommand(restore.app, restore.id, restore.target)} finishes it; \`devcluster trash empty --id ${kept.id}\` deletes it.`,
    );
  }
  const deleted = selected.filter(hasData).map(toDocument);
  const apps = [...new Set(deleted.map(({ app }) => app))].join(', ');
  const size = formatByteSize(deleted.reduce((sum, { bytes }) => sum + bytes, 0));
  const text = deleted.length > 0 ? `Deleted from the trash: ${apps} (${size}).` : 'Nothing was deleted.';
  context.output.result({ deleted, unreachable: unreachableNodes(trash) }, text);
}

async function restore(context: Context<'trash'>, destination: ClusterDestination, app: string): Promise<void> {
  const { plan } = destination.cluster;
  if (plan.nodes.some(hasMovedUpstreamAgent))
    throw new DevclusterError('notFound', 'NOT_IN_TRASH', `${app} can't be restored: ${workDirReason}`, {
      hint: 'Leave work_dir out of a new cluster, which then keeps the data of apps that you remove.',
    });
  if (runsUpstream(plan, 'mesos-agent') && !plan.nodes.some(hasSidecar))
    throw new DevclusterError('notFound', 'NOT_IN_TRASH', `${app} can't be restored: these agents have no trash`, {
      hint: adaptCommands('`devcluster up` upgrades the nodes, which then keep the data of apps that you remove.'),
    });
  const target = normalizeId(context.options.as ?? app);
  const options = await readDeployOptions(context, destination);
  const { id, volumes, instances } = await restoreRemoval(
    context,
    destination,
    { app, id: context.options.id, target },
    { ...options, confirm: (...args) => confirm(context, ...args) },
  );
  await openEntryPorts(context, destination.cluster.record);
  await warnOfDueJobs(context, destination);
  const count = instances > 1 ? `, in ${instances} instances` : '';
  context.output.result(
    { app: target, id, volumes, instances },
    `restored: ${target} runs with ${target === app ? 'its data' : `the data of ${app}`}${count}`,
  );
}
