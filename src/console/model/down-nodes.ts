// Mesos reports the tasks of a dead node as unreachable only after a timeout. The console sees sooner that a node is
// down, so these functions show its tasks as Mesos will report them.

import type { ConsoleNode, ConsoleService } from '#protocols/devcluster/console';
import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo, Task } from '#protocols/marathon/types';
import { type FindTaskNode, type TaskNode, usesResources } from '../../features/diagnosis/lost-nodes.ts';

/**
 * Decides whether a node is down. The state of a node that is a container is unknown, so it is down if none of its
 * services responds.
 */
export function toNodeState({ name, address, state, services }: ConsoleNode): TaskNode {
  return { name, address, down: state === undefined ? isUnresponsive({ services }) : state !== 'running' };
}

/** Adds whose tasks can't report, because their agent is down, or the masters lack a quorum. */
export function listNodeStates(nodes: readonly ConsoleNode[]): TaskNode[] {
  const listServices = (node: ConsoleNode, name: string) => node.services.filter(({ component }) => component === name);
  const isDown = ({ state }: ConsoleService) => state === 'down';
  const masters = nodes.flatMap((node) => listServices(node, 'mesos-master'));
  const lacksQuorum = masters.length > 0 && 2 * masters.filter(isDown).length >= masters.length;
  return nodes.map((node) => ({
    ...toNodeState(node),
    isSilent: lacksQuorum || listServices(node, 'mesos-agent').some(isDown),
  }));
}

/** Whether a node may run tasks that Marathon doesn't know of. Those of a node that has ended have ended with it. */
export function mayHideTasks({ state, services }: ConsoleNode): boolean {
  if (state === 'failed' || state === 'stopped') return false;
  const isAgentDown = services.some((each) => each.component === 'mesos-agent' && each.state === 'down');
  return isAgentDown || state === 'paused' || state === 'partitioned';
}

export function isUnresponsive({ services }: Pick<ConsoleNode, 'services'>): boolean {
  return services.length > 0 && services.every(({ state }) => state === 'down');
}

/** @param agentNames the names of nodes, which may share an address, by the ids of their agents */
export function createNodeFinder(nodes: readonly TaskNode[], agentNames: ReadonlyMap<string, string>): FindTaskNode {
  return (host, agentId = '') => {
    const atHost = nodes.filter(({ name, address }) => address === host || name === host);
    const node =
      nodes.find(({ name }) => name === agentNames.get(agentId)) ?? (atHost.length === 1 ? atHost[0] : undefined);
    // If nodes share an address, a task of an unknown agent may be on any of them.
    const mayBeSilent = !node && atHost.some(({ isSilent }) => isSilent);
    return mayBeSilent ? { name: host!, address: host!, down: false, isSilent: true } : node;
  };
}

const unreachable = 'TASK_UNREACHABLE';

/** An app with the tasks of nodes that are down as Mesos will report them; none of these counts as healthy. */
export function markLostTasks(app: AppInfo, findNode: FindTaskNode): AppInfo {
  const isLost = (task: Task) =>
    task.state === unreachable || (usesResources(task) && findNode(task.host, task.slaveId)?.down === true);
  if (!app.tasks?.some(isLost)) return app;
  const tasks = app.tasks.map((task) =>
    isLost(task) ? { ...task, state: unreachable, healthCheckResults: [] } : task,
  );
  const running = tasks.filter(({ state }) => state === 'TASK_RUNNING');
  const isHealthy = ({ healthCheckResults: results }: Task) =>
    results.length > 0 && results.every(({ alive }) => alive);
  return { ...app, tasks, tasksRunning: running.length, tasksHealthy: running.filter(isHealthy).length };
}

/** A pod with the containers of nodes that are down as Mesos will report them. */
export function markLostContainers(pod: PodStatus, findNode: FindTaskNode): PodStatus {
  const isLost = ({ agentHostname, agentId }: PodStatus['instances'][number]) => findNode(agentHostname, agentId)?.down;
  if (!pod.instances.some(isLost)) return pod;
  const instances = pod.instances.map((instance) => {
    if (!isLost(instance)) return instance;
    return { ...instance, containers: instance.containers.map((each) => ({ ...each, status: unreachable })) };
  });
  return { ...pod, instances };
}
