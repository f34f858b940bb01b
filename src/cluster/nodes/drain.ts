// Ends the tasks of a node before the node stops, so that those with a volume get their time to write. The other tasks
// get SIGTERM at the same moment, since a database may wait for its clients.

import { parseTaskId } from '../../protocols/console-activity.ts';
import { describeForcedKill, isCatalogTask, nodeStopGraceMs } from '../../protocols/graceful-stops.ts';
import { fromSafePath } from '../../protocols/marathon/definition/path-id.ts';
import { parseJournal } from '../../protocols/mesos/agent-records.ts';
import { type ListedVolume, type VolumeList, volumesPath } from '../../protocols/volumes.ts';
import type { TaskStop, TaskStopResult } from '../../runtime/task-stops.ts';
import type { Runtime } from '../../runtime/types.ts';
import { settlesWithin } from '../../support/async/deadline.ts';
import { withResolvers } from '../../support/async/promises.ts';
import { createTimeoutSignal } from '../../support/async/timeout-signal.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError, messageOf, valueOr } from '../../support/errors.ts';
import { httpJson } from '../../support/http/client.ts';
import { fallBackTo } from '../../support/ignored-errors.ts';
import type { Progress } from '../../support/logging/progress.ts';
import { parseDuration } from '../../support/processes/server-flags.ts';
import { runSteps, type StepDefinition } from '../../support/steps/run-steps.ts';
import { groupBy } from '../../support/values/group-by.ts';
import { hasService, servicesOf } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';
import { fetchFromAgent } from '../data/agent-requests.ts';
import { type ListedTask, planDockerTaskStops, planTaskStops } from './stop-times.ts';

/** What it takes to stop the nodes of a cluster. */
export interface NodeStopRun {
  runtime: Runtime;
  plan: ClusterPlan;
  progress: Progress;
  /** Whether tasks with a volume get their time. Tests do without, since a test runner's hook may have only 10 s. */
  drains: boolean;
}

/** If an embedded agent doesn't list its volumes within this time, its journal is read instead. */
const agentTimeoutMs = 1_000;
/** A node host that doesn't respond for this long is ignored. */
export const hostTimeoutMs = 10_000;
/** Tasks that end within this time get no line of their own. */
const quietMs = 500;

const hasVolume = ({ volumeIds }: TaskStop): boolean => volumeIds.length > 0;

/**
 * Whether a task may be using a volume on the node. If that can't be found out, the result is true.
 * @param options.orMayHang also selects a running container whose agent doesn't respond
 */
export async function needsDrain(run: NodeStopRun, node: NodePlan, { orMayHang = false } = {}): Promise<boolean> {
  if (!run.drains || !hasService(node, 'mesos-agent')) return false;
  if (hasService(node, 'mesos-agent', 'mesos')) return true;
  const isInDocker = run.runtime.kind === 'docker';
  // Copying the journal out of a container is slow, so a working agent is asked first.
  const volumes = isInDocker ? await fetchVolumes(run, node, agentTimeoutMs) : undefined;
  if (volumes) return volumes.length > 0;
  return readTaskStops(run, node).then(
    (tasks) => tasks !== undefined && ((orMayHang && isInDocker) || tasks.some(hasVolume)),
    () => true,
  );
}

/** @returns undefined if the node doesn't tell in time */
export async function fetchVolumes(
  run: NodeStopRun,
  node: NodePlan,
  timeoutMs: number,
): Promise<ListedVolume[] | undefined> {
  return (await fetchFromAgent<VolumeList>(run, node, { path: volumesPath }, createTimeoutSignal(timeoutMs)))?.volumes;
}

/**
 * Stops a node's agent and tasks. A failure only causes a warning, so that a broken node can still be stopped.
 * Ctrl-C doesn't end the wait, since a second SIGTERM or a restarted agent would cut a task's last writes short.
 * @returns `isHung` if the tasks have ended, and the node host still hasn't responded
 * @throws DevclusterError missing if Docker is gone
 */
export async function drainNode(
  run: NodeStopRun,
  node: NodePlan,
  { keepsContainers = false } = {},
): Promise<{ isHung: boolean }> {
  const { runtime, plan } = run;
  if (!hasService(node, 'mesos-agent', 'embedded')) {
    await drainUpstreamAgent(run, node).catch((error: unknown) => warnOfFailedDrain(run, node, error));
    return { isHung: false };
  }
  // The agent would report the end of its tasks as failures. If it is down or hangs, its tasks still need their time.
  const agentStopped = runtime.resume(plan, node).then(() => runtime.stopService(plan, node, 'mesos-agent'));
  await settlesWithin(agentStopped, hostTimeoutMs);
  try {
    await stopTasksAndReport(run, node, (await readTaskStops(run, node)) ?? [], keepsContainers);
    return { isHung: !(await settlesWithin(agentStopped, 0)) };
  } catch (error) {
    warnOfFailedDrain(run, node, error);
    return { isHung: false };
  }
}

function warnOfFailedDrain({ progress }: NodeStopRun, node: NodePlan, error: unknown): void {
  if (error instanceof DevclusterError && error.code === 'NO_DOCKER') throw error;
  progress.warn(`The tasks of ${node.name} may be killed before they have written their data: ${messageOf(error)}`);
}

async function stopTasksAndReport(
  { runtime, plan, progress }: NodeStopRun,
  node: NodePlan,
  tasks: readonly TaskStop[],
  keepsContainers: boolean,
): Promise<void> {
  if (tasks.length === 0 || !runtime.taskStopper) return;
  const volumeTasks = tasks.filter(hasVolume);
  const pending = new Map(volumeTasks.map((task) => [task.id, { ...task, end: withResolvers<boolean>() }]));
  const warnings = new Set<string>();
  const onEnded = ({ id, wasKilled }: TaskStopResult) => {
    const task = pending.get(id);
    pending.delete(id);
    task?.end.resolve(wasKilled);
    if (!task || !wasKilled) return;
    const warning = describeForcedKill(findWorkload(id), node.name, task.graceMs);
    if (!warnings.has(warning)) progress.warn(warning);
    warnings.add(warning);
  };
  const request = { workDir: readAgentFlag(node, 'work_dir'), tasks, keepsContainers, onEnded };
  const allEnded = runtime.taskStopper.stopTasks(plan, node, request);
  if (!(await settlesWithin(allEnded, quietMs))) {
    const workloads = groupBy([...pending.values()], ({ id }) => findWorkload(id).id);
    const steps = [...workloads].map(
      ([id, ownTasks]): StepDefinition => ({
        title: `Stopping ${id} on ${node.name}`,
        async run(step) {
          step.update(`it has up to ${Math.max(...ownTasks.map(({ graceMs }) => graceMs)) / 1000} s to write its data`);
          const kills = await Promise.all(ownTasks.map(({ end }) => Promise.race([end.promise, allEnded])));
          if (kills.includes(true)) step.setFailure('(killed)');
        },
      }),
    );
    await runSteps(progress, steps, { concurrency: steps.length });
  }
  await allEnded;
}

/** Finds a task's app or pod. The task of another framework keeps its own id. */
function findWorkload(taskId: string): { id: string; isPod: boolean } {
  const parsed = parseTaskId(taskId);
  return { id: parsed?.app ?? taskId, isPod: parsed !== undefined && parsed.executor !== taskId };
}

/** @returns undefined if no task can be running */
async function readTaskStops({ runtime, plan }: NodeStopRun, node: NodePlan): Promise<TaskStop[] | undefined> {
  const journal = await runtime.taskStopper?.readJournal(plan, node, readAgentFlag(node, 'work_dir'));
  if (journal === undefined) return undefined;
  return planTaskStops(parseJournal(journal).records, readDockerStopMs(node));
}

function readDockerStopMs(node: NodePlan): number {
  return valueOr(() => parseDuration(readAgentFlag(node, 'docker_stop_timeout')), 0);
}

/** @returns an empty text for a flag that isn't set */
function readAgentFlag(node: NodePlan, name: string): string {
  const agent = servicesOf(node).find(({ component }) => component === 'mesos-agent');
  const prefix = `--${name}=`;
  const argument = agent?.args.findLast((each) => each.startsWith(prefix));
  return argument?.slice(prefix.length) ?? agent?.env[`MESOS_${name.toUpperCase()}`] ?? '';
}

/** Only Docker tasks can get their time, since the others end with the agent's container. */
async function drainUpstreamAgent(run: NodeStopRun, node: NodePlan): Promise<void> {
  const unit = node.units.find(({ services }) => services.some(({ component }) => component === 'mesos-agent'));
  if (!unit) return;
  const [volumes = [], listedTasks] = await Promise.all([
    fetchVolumes(run, node, hostTimeoutMs),
    fetchUpstreamTasks(node).catch(fallBackTo([])),
  ]);
  const tasks = planDockerTaskStops(listedTasks, readDockerStopMs(node));
  const drainedIds = tasks.flatMap(({ volumeIds }) => volumeIds);
  warnOfShortStops(
    run,
    node,
    volumes.filter(({ id }) => !drainedIds.includes(id)),
  );
  if (drainedIds.length === 0) return;
  // The agent would report the end of its tasks as failures.
  await run.runtime.stop(run.plan, node, unit);
  await stopTasksAndReport(run, node, tasks, false);
}

async function fetchUpstreamTasks(node: NodePlan): Promise<ListedTask[]> {
  const { host, port } = node.allocation.published['mesos-agent'];
  const call = { method: 'POST', json: { type: 'GET_TASKS' }, timeoutMs: hostTimeoutMs };
  const { json } = await httpJson<{ get_tasks?: { launched_tasks?: ListedTask[] } }>(
    `http://${host}:${port}/api/v1`,
    call,
  );
  return json?.get_tasks?.launched_tasks ?? [];
}

/** The runtime gives catalog entries their time on any agent. */
function warnOfShortStops(run: NodeStopRun, node: NodePlan, volumes: readonly ListedVolume[]): void {
  // Marathon begins the ids of both tasks and volumes with the app's id.
  const apps = volumes
    .filter(({ id, isInUse }) => isInUse && !isCatalogTask(id))
    .map(({ id }) => fromSafePath(id.split('#')[0]!));
  for (const app of new Set(apps))
    run.progress.warn(
      adaptCommands`${app} gets at most ${nodeStopGraceMs / 1000} s to write its data, since ${node.name} has an upstream agent. To give it more, run \`devcluster stop ${app}\` before its node stops.`,
    );
}
