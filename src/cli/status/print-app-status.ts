// `status APP`: finds the app or pod, fetches what is known about it, and prints that.

import { isIdInGroup, normalizeId } from '#protocols/marathon/definition/path-id';
import { definitionOf } from '#protocols/marathon/workload';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { fetchDeployedDefinitions } from '../../clients/workloads.ts';
import { inspectCluster } from '../../cluster/status.ts';
import { listTextsFromShell } from '../../features/definitions/masked-values.ts';
import type { ClusterDestination } from '../../features/targets/destination.ts';
import { assertAppExists } from '../../features/tasks/app-tasks.ts';
import { workloadKinds } from '../../features/tasks/resolve-id.ts';
import { type AppVersion, appHistory } from '../../features/versions/history.ts';
import { readAliases } from '../../features/versions/stored-aliases.ts';
import { listAppVolumes } from '../../features/volumes/app-volumes.ts';
import { measureAppVolumes } from '../../features/volumes/usage.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { warnOfOutdatedApps } from '../cluster/outdated-apps.ts';
import { isNodeOrService } from '../cluster/resolve-part.ts';
import type { CommandContext } from '../table/spec.ts';
import { fetchAppRows } from './app-rows.ts';
import { formatAppStatus } from './app-screen.ts';
import { type AppStatus, type AppStatusDocument, findAgentProblem, summarizeAppStatus } from './app-status.ts';
import { noteLiveApps } from './live-apps.ts';

/** @throws DevclusterError usage */
export function assertNotWatching({ options }: CommandContext<{ watch?: boolean }>, app: string): void {
  if (!options.watch) return;
  throw new DevclusterError('usage', 'USAGE', '`status --watch` is for the whole cluster, and takes no app', {
    hint: adaptCommands`\`devcluster logs ${app} -f\` follows the output and the incidents of ${app}.`,
  });
}

/** @throws DevclusterError notFound; usage for a group, a node or a service */
export async function printAppStatus(
  context: CommandContext,
  destination: ClusterDestination,
  text: string,
): Promise<AppStatusDocument> {
  assertIsNoNode(text, destination.cluster.plan);
  const status = await fetchAppStatus(context, destination, normalizeId(text));
  const { output, renderer } = context;
  output.result(status.document, formatAppStatus(status, output.style, renderer.stdout.rows));
  await warnOfOutdatedApps(context, destination.cluster, (id) => id === normalizeId(text));
  await noteLiveApps(context, destination.cluster.plan, normalizeId(text));
  return status.document;
}

function assertIsNoNode(text: string, plan: ClusterPlan): void {
  if (!isNodeOrService(text, plan)) return;
  throw new DevclusterError('usage', 'USAGE', `${text} is a node or a service, but \`status\` takes an app or pod`, {
    hint: adaptCommands`\`devcluster status\` shows all nodes and services, and \`devcluster logs ${text}\` this one's log. For an app of that name, write /${text}.`,
  });
}

async function fetchAppStatus(
  context: CommandContext,
  destination: ClusterDestination,
  id: string,
): Promise<AppStatus> {
  const { plan, record, runtime } = destination.cluster;
  const query = { withTasks: true, isSelected: (each: string) => each === id };
  const [{ rows, incidentSearch }, cluster, version] = await Promise.all([
    fetchAppRows(context.progress, destination, query),
    inspectCluster(record, runtime),
    fetchCurrentVersion(context, destination, id).catch(fallBackTo(undefined)),
  ]);
  const row = rows[0] ?? (await rejectId(destination, id));
  const findNodeOf = (taskId: string) => row.document.tasks.find((task) => task.id === taskId)?.node;
  const listed = listAppVolumes(row.state.workload, ({ tasks }) =>
    tasks.map((task) => findNodeOf(task.id)).find(Boolean),
  );
  const nodes = cluster.nodes.filter((node) => !findAgentProblem(node)).map(({ name }) => name);
  const volumes = await measureAppVolumes({ plan, runtime }, listed, { nodes, signal: context.signal });
  const secrets = listTextsFromShell(definitionOf(row.state.workload));
  return summarizeAppStatus({ row, incidentSearch, cluster, version, volumes, secrets });
}

async function fetchCurrentVersion(
  context: CommandContext,
  destination: ClusterDestination,
  id: string,
): Promise<AppVersion | undefined> {
  const aliases = (await readAliases(context, destination))[id];
  const findAmongNewest = async (count: number) =>
    (await appHistory(destination.marathon, id, count, aliases)).find(({ current }) => current);
  // After a deployment has been rolled back, the current version may not be the newest.
  return (await findAmongNewest(1)) ?? findAmongNewest(Infinity);
}

/** Explains why no app or pod has the id: either nothing has it, or a group. */
async function rejectId({ marathon }: ClusterDestination, id: string): Promise<never> {
  if (id !== '/') await assertAppExists(marathon, id, workloadKinds);
  const deployedIds = [...(await fetchDeployedDefinitions(marathon)).keys()];
  const member = deployedIds.sort().find((each) => isIdInGroup(each, id)) ?? 'APP';
  throw new DevclusterError('usage', 'USAGE', `${id} is a group, but \`status\` takes one app or pod`, {
    hint: adaptCommands`\`devcluster apps\` lists the state of each app, and \`devcluster status ${member}\` describes one.`,
  });
}
