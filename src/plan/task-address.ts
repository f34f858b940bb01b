import { parseRanges } from '../protocols/mesos/ranges.ts';
import { servicesOf } from './services.ts';
import type { ClusterPlan, NodePlan, NodeSite, PortRange } from './types.ts';

/** The host at which the laptop reaches task ports of a node in Docker; no two nodes have the same port numbers. */
export function tasksAt({ published }: NodeSite): string {
  const { host } = published['mesos-agent'];
  return host.startsWith('127.') ? '127.0.0.1' : host;
}

/** The host at which the laptop reaches the ports of tasks, given their host in the cluster. */
export function taskHost({ runtime, nodes }: Pick<ClusterPlan, 'runtime' | 'nodes'>, host: string): string {
  const node = runtime === 'docker' && nodes.find(({ site }) => site.address === host);
  return node ? tasksAt(node.site) : host;
}

/**
 * The node of a task. Where all nodes share an address, its ports tell, since no two nodes offer the same ones.
 * @param host as Marathon names it
 */
export function nodeOfTask(
  { nodes }: Pick<ClusterPlan, 'nodes'>,
  host: string,
  [port = 0]: readonly number[],
): NodePlan | undefined {
  const there = nodes.filter(({ site }) => site.address === host);
  return there.length > 1 ? there.find((node) => offersPort(node, port)) : there[0];
}

/** Whether a port is in the node's own range, or among the others that its agent is configured with. */
export function offersPort(node: NodePlan, port: number): boolean {
  const holds = ({ begin, end }: PortRange) => begin <= port && port <= end;
  if (holds(node.site.taskPorts)) return true;
  const agent = servicesOf(node).find(({ component }) => component === 'mesos-agent');
  const resources = agent?.args.find((arg) => arg.startsWith('--resources=')) ?? agent?.env.MESOS_RESOURCES ?? '';
  const [, ranges = ''] = /\bports(?:\([^)]*\))?:\s*(\[[^\]]*\])/.exec(resources) ?? [];
  return parseRanges(ranges)?.some(holds) ?? false;
}
