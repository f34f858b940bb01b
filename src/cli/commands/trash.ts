import { catalogGroup } from '../../features/catalog/installed.ts';
import { warnOfDueJobs } from '../../features/jobs/prepare-record.ts';
import { finishSnapshotOfApp } from '../../features/snapshots/interrupted.ts';
import { type ClusterDestination, createClusterDestination, withTimeout } from '../../features/targets/destination.ts';
import {
  type ClusterTrash,
  deleteRemovals,
  readTrash,
  removalsIn,
  unreachableNodes,
} from '../../features/trash/content.ts';
import { restoreCommand } from '../../features/trash/loss.ts';
import { defaultRemoval, hasData, type Removal } from '../../features/trash/removals.ts';
import { restoreApp } from '../../features/trash/restore.ts';
import { runsUpstream } from '../../plan/services.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import { formatByteSize } from '../../support/text/byte-size.ts';
import { formatEngineOption } from '../../support/wording.ts';
import { openCluster } from '../cluster/open-cluster.ts';
import { announceCluster } from '../cluster/wrong-cluster.ts';
import type { Context } from '../commands.ts';
import { readDeployOptions } from '../deploying/change-apps.ts';
import { toAbsoluteAppId } from '../table/app-commands.ts';
import { formatTable } from '../terminal/table.ts';

/** `trash [list|restore|empty] [APP]`: manages the persistent volumes that nodes keep after their app was removed. */
export async function run(context: Context<'trash'>): Promise<void> {
  const { action = 'list', app } = context.arguments;
  const group = toAbsoluteAppId(app ?? '/');
  // An empty argument usually comes from an unset shell variable, and must not select all apps.
  if (app === '')
    throw new DevclusterError('usage', 'USAGE', "'' is not an app", {
      hint: adaptCommands('`devcluster trash` lists them.'),
    });
  if (action === 'restore' && group === '/')
    throw new DevclusterError('usage', 'USAGE', 'Name the app to restore', {
      hint: adaptCommands('`devcluster trash` lists them.'),
    });
  const destination = withTimeout(
    createClusterDestination(context, await openCluster(context)),
    context.options.timeout,
  );
  if (action !== 'list') await announceCluster(context);
  if (action === 'restore') return restore(context, destination, group);
  const { marathon, cluster } = destination;
  const trash = await readTrash({ plan: cluster.plan, marathon }, group, context.signal);
  warnOfNodes(context, trash);
  if (!trash.isSettled) context.progress.warn("some data of removed apps hasn't reached the trash yet");
  return action === 'list' ? list(context, destination, trash, group) : empty(context, trash, group);
}

function warnOfNodes({ progress }: Context<'trash'>, { nodes }: ClusterTrash): void {
  const reasons = {
    unreachable: 'the agent is unreachable, so some data may not be considered',
    upstream: 'upstream agents have no trash',
    older: adaptCommands('an older devcluster runs there, which has no trash; `devcluster up` upgrades it'),
  };
  for (const [state, reason] of Object.entries(reasons)) {
    const names = nodes.filter((node) => node.state === state).map(({ node }) => node);
    if (names.length > 0) progress.warn(`${names.join(', ')}: ${reason}`);
  }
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
  const rows = removals.map(({ id, app, reason, removedAt, bytes, nodes, state }) => [
    id,
    app,
    removedAt.replace(/\.\d+Z$/, 'Z'),
    formatByteSize(bytes),
    nodes.join(','),
    [reason === 'replaced' ? 'replaced by a restore' : '', states[state]].filter(Boolean).join('; '),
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

async function empty(context: Context<'trash'>, trash: ClusterTrash, group: string): Promise<void> {
  const { id } = context.options;
  const all = removalsIn(trash, group);
  const selected = all.filter((each) => (id === undefined ? !each.isUnfinished : each.id === id));
  await deleteRemovals(trash, selected, context.signal);
  for (const kept of id === undefined ? all.filter(({ isUnfinished }) => isUnfinished) : [])
    context.progress.warn(
      adaptCommands`The data of ${kept.app} is kept, since its restore is unfinished. ${restoreCommand(kept.app, kept.id)} finishes it; \`devcluster trash empty --id ${kept.id}\` deletes it.`,
    );
  const deleted = selected.filter(hasData).map(toDocument);
  const apps = [...new Set(deleted.map(({ app }) => app))].join(', ');
  const size = formatByteSize(deleted.reduce((sum, { bytes }) => sum + bytes, 0));
  const text = deleted.length > 0 ? `Deleted from the trash: ${apps} (${size}).` : 'Nothing was deleted.';
  context.output.result({ deleted, unreachable: unreachableNodes(trash) }, text);
}

async function restore(context: Context<'trash'>, destination: ClusterDestination, app: string): Promise<void> {
  if (runsUpstream(destination.cluster.plan, 'mesos-agent'))
    throw new DevclusterError('notFound', 'NOT_IN_TRASH', `${app} can't be restored: upstream agents have no trash`, {
      hint: `They delete an app's volumes when it is removed. A cluster with ${formatEngineOption('embedded')} has a trash.`,
    });
  const { id } = context.options;
  const choose = (trash: ClusterTrash) => {
    warnOfNodes(context, trash);
    const appRemovals = trash.removals.filter((each) => each.app === app && hasData(each));
    const removal = id === undefined ? defaultRemoval(trash.removals, app) : appRemovals.find((each) => each.id === id);
    if (removal) return removal;
    const unqueriedNodes = trash.nodes.filter(({ state }) => state === 'older' || state === 'unreachable');
    if (appRemovals.length === 0 && unqueriedNodes.length > 0)
      throw new DevclusterError(
        'notFound',
        'NOT_IN_TRASH',
        `No data of ${app} was found, but not all nodes could be asked`,
        {
          hint: adaptCommands('Run `devcluster up`, then this command again.'),
        },
      );
    const message =
      id === undefined && appRemovals.length > 0
        ? `${app} has been restored since its last removal`
        : `The trash has no data of ${app}${id === undefined ? '' : ` with the id ${id}`}`;
    throw new DevclusterError('notFound', 'NOT_IN_TRASH', message, { hint: notInTrashHint(trash.removals, app) });
  };
  await finishSnapshotOfApp(context, destination.cluster, app);
  const restored = await restoreApp(
    context,
    destination,
    { app, choose },
    await readDeployOptions(context, destination),
  );
  await warnOfDueJobs(context, destination);
  const instances = restored.instances > 1 ? `, in ${restored.instances} instances` : '';
  context.output.result(restored, `restored: ${app} runs with its data${instances}`);
}

export function notInTrashHint(removals: readonly Removal[], app: string): string {
  const has = (id: string) => removals.some((each) => each.app === id && hasData(each));
  const newest = removals.find((each) => each.app === app && hasData(each));
  if (newest)
    return adaptCommands`\`devcluster trash\` lists what it has; choose with --id. The newest is ${restoreCommand(app, newest.id)}.`;
  const entry = `${catalogGroup}${app}`;
  return has(entry) ? `Did you mean ${restoreCommand(entry)}?` : adaptCommands('`devcluster trash` lists what it has.');
}
