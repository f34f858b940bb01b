// Decides whether the argument of `stop`, `start` or `restart` names a part of the cluster or apps. The code for apps is
// only loaded if it does the latter.
import { fetchDeployedDefinitions } from '../../clients/workloads.ts';
import { createClusterClients } from '../../cluster/access/clients.ts';
import { isComponent } from '../../cluster/nodes/parts.ts';
import { isPlanned } from '../../cluster/state/record.ts';
import { findIntendedId, listIdsWithGroups } from '../../features/tasks/find-workload.ts';
import type { ClusterPlan } from '../../plan/types.ts';
import { components } from '../../protocols/components.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { amendError, DevclusterError } from '../../support/errors.ts';
import { fallBackTo } from '../../support/ignored-errors.ts';
import { findClosestWord } from '../../support/text/closest-word.ts';
import { readRecordIfIntact, resolveClusterName } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { toAbsoluteAppId } from '../table/app-commands.ts';
import type { LifecycleCommand } from './app-lifecycle.ts';

/** A mistyped node's name must not wait long for a Marathon that hangs. */
const lookupTimeoutMs = 5000;

/**
 * Runs the command on apps if its argument is an id, and otherwise calls `runOnNodes`. As in `logs`, an id needs its
 * first slash only if a node or a component has that name.
 */
export async function runOnAppsOrNodes(
  context: Context<'start'>,
  command: LifecycleCommand,
  runOnNodes: () => Promise<void>,
): Promise<void> {
  const text = context.arguments.part;
  if (!text || isComponent(text)) return runOnNodes();
  const id = toAbsoluteAppId(text);
  const runOnApps = async () => (await import('./app-lifecycle.ts')).runAppLifecycle(context, command, id);
  if (text.startsWith('/')) return runOnApps();
  const record = await readRecordIfIntact(context, await resolveClusterName(context));
  if (!isPlanned(record) || record.phase === 'kept') return runOnNodes();
  const { plan } = record;
  if (plan.nodes.some(({ name }) => name === text.split('/')[0])) return runOnNodes();
  const ids = await fetchIds(plan).catch(fallBackTo(undefined));
  if (ids?.includes(id)) return runOnApps();
  return runOnNodes().catch((error: unknown) => {
    if (!(error instanceof DevclusterError) || error.code !== 'NO_SUCH_NODE') throw error;
    throw amendError(error, { hint: chooseHint(text, plan, ids, error.hint) });
  });
}

async function fetchIds(plan: ClusterPlan): Promise<string[]> {
  if (plan.endpoints.marathon.length === 0) return [];
  const deployed = await fetchDeployedDefinitions(createClusterClients(plan, lookupTimeoutMs).marathon);
  return listIdsWithGroups([...deployed.keys()]);
}

/** @param ids undefined if Marathon doesn't respond */
function chooseHint(text: string, plan: ClusterPlan, ids: readonly string[] | undefined, nodeHint = ''): string {
  const names = [...plan.nodes.map(({ name }) => name), ...components];
  if (findClosestWord(text, names)) return nodeHint;
  if (!ids)
    return adaptCommands`Apps can't be looked up, since Marathon doesn't respond. If you mean one, run \`devcluster start\` first.`;
  const suggestion = findIntendedId(toAbsoluteAppId(text), ids);
  return suggestion ? `Did you mean ${suggestion}?` : nodeHint;
}
