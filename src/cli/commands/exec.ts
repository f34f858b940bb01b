import { normalizeId } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { Sandbox } from '../../clients/mesos.ts';
import { warnOfDaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import { findNode, partOf } from '../../cluster/nodes/parts.ts';
import { publishedAddress } from '../../components/context.ts';
import { explainApp } from '../../features/app-state/observe.ts';
import { createClusterDestination } from '../../features/targets/destination.ts';
import { assertAppExists, findTask, liveTasks } from '../../features/tasks/app-tasks.ts';
import { describeGroup, fetchIdIndex } from '../../features/tasks/find-workload.ts';
import { workloadKinds } from '../../features/tasks/resolve-id.ts';
import type { NodePlan } from '../../topology/types.ts';
import { type CliCluster, openCluster } from '../cluster/open-cluster.ts';
import { withIdHint } from '../cluster/unknown-node.ts';
import type { Context } from '../commands.ts';

/** `exec NODE|app:ID|task:ID -- COMMAND…`: exits with the command's exit code. */
export async function run(context: Context<'exec'>): Promise<number> {
  const cluster = await openCluster(context);
  await warnOfDaemonMismatch(cluster.context, cluster.record);
  const { runtime, plan } = cluster;
  const part = partOf(context.arguments.part) ?? '';
  const command = context.arguments.command;
  if (part.startsWith('app:') || part.startsWith('task:')) {
    const id = part.startsWith('app:')
      ? await pickRunningTask(context, cluster, normalizeId(part.slice(4)))
      : await findTask(cluster.mesos, part.slice(5));
    const sandbox = await cluster.mesos.sandbox(id);
    return runtime.exec(plan, findNodeOfSandbox(cluster, sandbox), command, { id, sandbox: sandbox.directory });
  }
  const [name = '', ...rest] = part.split('/');
  const node = await withIdHint({ text: part, plan, kinds: workloadKinds }, () => findNode(plan, name));
  if (rest.length > 0)
    throw new DevclusterError('usage', 'USAGE', `A command runs on a node or in a task, not in '${part}'`, {
      hint: adaptCommands`Use \`devcluster exec ${name} -- …\` or \`devcluster exec /my-app -- …\`.`,
    });
  return runtime.exec(plan, node, command);
}

/** Returns the id of a running task of the app or pod. Of several, it picks the first by host name. */
async function pickRunningTask(context: Context<'exec'>, cluster: CliCluster, id: string): Promise<string> {
  const { marathon } = cluster;
  const tasks = (await liveTasks(marathon)).filter(({ appId }) => appId === id);
  if (tasks.length === 0) await assertAppExists(marathon, id, workloadKinds);
  const runningTasks = tasks.filter(({ state }) => state === 'TASK_RUNNING').sort((a, b) => (a.host < b.host ? -1 : 1));
  const [first, ...others] = runningTasks;
  if (!first) {
    const index = await fetchIdIndex(marathon);
    if (index.get(id) === 'group') {
      const { message, hint } = describeGroup(id, index);
      throw new DevclusterError('notFound', 'NO_RUNNING_TASK', message, { hint });
    }
    const reason = await explainApp(createClusterDestination(context, cluster), id);
    throw new DevclusterError('notFound', 'NO_RUNNING_TASK', `${id} has no running task`, {
      hint: reason === undefined ? adaptCommands`See \`devcluster logs ${id}\`.` : `Why: ${reason}`,
    });
  }
  if (others.length > 0) context.progress.detail(`in ${first.id} on ${first.host}, one of ${runningTasks.length}`);
  return first.id;
}

function findNodeOfSandbox({ plan }: CliCluster, { agentUrl, taskId }: Sandbox): NodePlan {
  const node = plan.nodes.find(({ allocation }) => publishedAddress(allocation, 'mesos-agent') === agentUrl);
  if (node) return node;
  throw new DevclusterError('notFound', 'NO_SUCH_NODE', `No node of '${plan.name}' runs the task '${taskId}'`);
}
