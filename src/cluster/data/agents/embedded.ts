// An embedded agent has its own trash, and a journal that names its tasks even while the agent is down.
// The command ends a node's tasks itself, so that no limit of Docker or of the node host cuts their time short. That
// also works if the agent is cut off, or is of the release that `up` is replacing.

import { parseJournal } from '#protocols/mesos/agent-records';
import { settlesWithin } from '#support/async/deadline';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import type { TaskStop } from '../../../runtime/task-stops.ts';
import { openAgentDisk } from './disk.ts';
import { connectToRoutes, fetchVolumes } from './routes.ts';
import { hasVolume, hostTimeoutMs, readDockerStopMs, stopTasksAndReport } from './stop-tasks.ts';
import { planTaskStops } from './stop-times.ts';
import type { Agent, AgentNode, DrainOptions } from './types.ts';

/** If the agent doesn't list its volumes within this time, its journal is read instead. */
const agentTimeoutMs = 1_000;

export function createEmbeddedAgent(agent: AgentNode): Agent {
  return {
    ...connectToRoutes(agent),
    keepsDestroyedVolumes: true,
    drainsAllTasks: true,
    pollIntervalMs: 40,
    // The agent itself moves a destroyed volume to its trash.
    cloneVolume: async () => {},
    needsDrain: (options) => needsDrain(agent, options),
    drain: (options) => drain(agent, options),
    openDisk: () => openAgentDisk(agent, { hasJournal: true }),
  };
}

async function needsDrain(agent: AgentNode, { orMayHang = false } = {}): Promise<boolean> {
  const isInDocker = agent.runtime.kind === 'docker';
  if (isInDocker) {
    // Copying the journal out of a container is slow, so a working agent is asked first.
    const volumes = await fetchVolumes({ ...agent, signal: createTimeoutSignal(agentTimeoutMs) });
    if (volumes.isKnown) return volumes.items.length > 0;
  }
  return readTaskStops(agent).then(
    (tasks) => tasks !== undefined && ((orMayHang && isInDocker) || tasks.some(hasVolume)),
    () => true,
  );
}

async function drain(agent: AgentNode, options: DrainOptions): Promise<{ isHung: boolean }> {
  const { runtime, plan, node } = agent;
  // The agent would report the end of its tasks as failures. If it is down or hangs, its tasks still need their time.
  const agentStopped = runtime.resume(plan, node).then(() => runtime.stopService(plan, node, 'mesos-agent'));
  await settlesWithin(agentStopped, hostTimeoutMs);
  await stopTasksAndReport(agent, (await readTaskStops(agent)) ?? [], options);
  return { isHung: !(await settlesWithin(agentStopped, 0)) };
}

/** @returns undefined if no task can be running */
async function readTaskStops({ runtime, plan, node }: AgentNode): Promise<TaskStop[] | undefined> {
  const journal = await runtime.taskStopper.readJournal(plan, node, node.agentDir);
  if (journal === undefined) return undefined;
  return planTaskStops(parseJournal(journal).records, readDockerStopMs(node));
}
