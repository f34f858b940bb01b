// Keeps a job of `prepare` from starting beside one whose command was killed.
// That job goes on, since a half-finished migration is worse than a late one. The agents are queried too, because the
// master forgets a task at its framework's teardown, while the process may still be stopping.

import { poll } from '#support/async/poll';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { StepHandle } from '#support/steps/run-steps';
import { describeNextAttempt, nameStatusCommand } from '#support/wording';
import { requestAnyInstance } from '../../../clients/http.ts';
import type { MesosClient } from '../../../clients/mesos.ts';
import { publishedAddress } from '../../../components/context.ts';
import { servicesOf } from '../../../topology/services.ts';
import type { ClusterPlan } from '../../../topology/types.ts';
import type { OperationContext } from '../../context.ts';
import { type ClusterDestination, requireMesos } from '../../targets/destination.ts';
import { type AgentState, findPrepareTasks, type PrepareTasks } from './prepare-tasks.ts';

const pollIntervalMs = 500;
const agentTimeoutMs = 5000;
/** The wait for a killed job is far longer than the agents' grace period between SIGTERM and SIGKILL. */
const killSeconds = 30;

/**
 * Waits until no earlier job of the app's `prepare` runs, and kills one that takes longer than `commandSeconds`. The
 * caller holds the app's lock, so no command waits for such a job any more.
 * @throws DevclusterError deployment / PREPARE_FAILED if the job outlives its kill
 */
export async function waitForOrphanedJobs(
  { progress, signal }: OperationContext,
  destination: ClusterDestination,
  { id, step, commandSeconds }: { id: string; step: StepHandle; commandSeconds: number },
): Promise<void> {
  const mesos = await requireMesos(destination, '');
  const fetchTasks = () => fetchPrepareTasks(mesos, destination.cluster.plan, id, signal);
  let tasks = await fetchTasks();
  const waitForEnd = async (seconds: number) => {
    const timing = { timeoutMs: seconds * 1000, intervalMs: pollIntervalMs, signal };
    tasks = await poll(fetchTasks, { initial: tasks, until: ({ running }) => running.length === 0, ...timing });
  };
  const nameTasks = () => tasks.running.map((task) => task.id).join(', ');
  if (tasks.running.length > 0) {
    progress.note(
      `${id}: waits up to ${commandSeconds} s for the \`prepare\` job of an interrupted command (${nameTasks()})`,
    );
    step.update('waits for an earlier job');
    await waitForEnd(commandSeconds);
  }
  if (tasks.running.length > 0)
    progress.warn(`${id}: the earlier job is killed after ${commandSeconds} s (timeouts.command)`);
  // The master would also keep the framework of an ended job until its failover timeout.
  for (const frameworkId of tasks.frameworkIds) await mesos.teardown(frameworkId);
  await waitForEnd(killSeconds);
  if (tasks.running.length === 0) return;
  const message = `\`prepare\` of ${id} can't start, because its earlier job still runs (${nameTasks()})`;
  throw new DevclusterError('deployment', 'PREPARE_FAILED', message, {
    hint: `${id} stays as it was. The job's node may be cut off from the master: see ${nameStatusCommand()}, and ${describeNextAttempt('deploy again')}.`,
    details: { app: id },
  });
}

/** The agents come from the plan, since the master doesn't list one that is cut off from it. */
async function fetchPrepareTasks(
  mesos: MesosClient,
  { nodes }: ClusterPlan,
  app: string,
  signal: AbortSignal,
): Promise<PrepareTasks> {
  const agentUrls = nodes
    .filter((node) => servicesOf(node).some(({ component }) => component === 'mesos-agent'))
    .map(({ allocation }) => publishedAddress(allocation, 'mesos-agent'));
  const master = await mesos.state();
  const agents = await Promise.all(agentUrls.map((url) => fetchAgentState(url, signal)));
  signal.throwIfAborted();
  return findPrepareTasks(app, master, agents);
}

/** The state of an agent that is down is empty. */
async function fetchAgentState(url: string, signal: AbortSignal): Promise<AgentState> {
  return requestAnyInstance('The agent', { urls: [url], timeoutMs: agentTimeoutMs }, '/state', { signal })
    .then(({ body }) => JSON.parse(body.toString('utf8')) as AgentState)
    .catch(fallBackTo({}));
}
