// Ends the tasks of a node that is about to stop, and shows those that take a while to write their data.

import { parseTaskId } from '#protocols/devcluster/console-activity';
import { describeForcedKill } from '#protocols/devcluster/graceful-stops';
import { readMesosFlag } from '#protocols/mesos/read-flag';
import { settlesWithin } from '#support/async/deadline';
import { valueOr } from '#support/errors';
import { parseDuration } from '#support/processes/server-flags';
import { runSteps, type StepDefinition } from '#support/steps/run-steps';
import type { TaskStop, TaskStopResult } from '../../../runtime/task-stops.ts';
import { servicesOf } from '../../../topology/services.ts';
import type { NodePlan } from '../../../topology/types.ts';
import type { AgentNode, DrainOptions } from './types.ts';

/** A node host that doesn't respond for this long is ignored. */
export const hostTimeoutMs = 10_000;
/** Tasks that end within this time get no line of their own. */
const quietMs = 500;

export const hasVolume = ({ volumeIds }: TaskStop): boolean => volumeIds.length > 0;

export async function stopTasksAndReport(
  { runtime, plan, node }: AgentNode,
  tasks: readonly TaskStop[],
  { progress, keepsContainers = false }: DrainOptions,
): Promise<void> {
  if (tasks.length === 0) return;
  const volumeTasks = tasks.filter(hasVolume);
  const pending = new Map(volumeTasks.map((task) => [task.id, { ...task, end: Promise.withResolvers<boolean>() }]));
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
  const request = { workDir: node.agentDir, tasks, keepsContainers, onEnded };
  const allEnded = runtime.taskStopper.stopTasks(plan, node, request);
  if (!(await settlesWithin(allEnded, quietMs))) {
    const workloads = Map.groupBy([...pending.values()], ({ id }) => findWorkload(id).id);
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

export function readDockerStopMs(node: NodePlan): number {
  const agent = servicesOf(node).find(({ component }) => component === 'mesos-agent');
  return valueOr(() => parseDuration((agent && readMesosFlag(agent, 'docker_stop_timeout')) ?? ''), 0);
}
