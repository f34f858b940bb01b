import { type Component, components } from '#protocols/devcluster/components';
import type { ClusterPlan, NodePlan, ServicePlan, UnitPlan } from './types.ts';

/** The node that a unit belongs to. */
export function nodeOf({ nodes }: ClusterPlan, unit: UnitPlan): NodePlan {
  return nodes.find(({ name }) => name === unit.node)!;
}

/** The unit that runs a service of the node. */
export function unitOf({ units }: NodePlan, service: ServicePlan): UnitPlan {
  return units.find(({ services }) => services.includes(service))!;
}

export function servicesOf({ units }: Pick<NodePlan, 'units'>): ServicePlan[] {
  return units.flatMap(({ services }) => services);
}

/** Without `engine`, a service of any engine counts. */
export function hasService(node: NodePlan, component: Component, engine?: ServicePlan['engine']): boolean {
  return servicesOf(node).some((service) => service.component === component && (!engine || service.engine === engine));
}

/** Whether a cluster runs a component's upstream program, which has none of the routes below `/devcluster`. */
export function runsUpstream({ nodes }: Pick<ClusterPlan, 'nodes'>, component: Component): boolean {
  return nodes.some((node) => hasService(node, component, 'mesos'));
}

/** Whether a node's upstream agent has a sidecar. */
export function hasSidecar({ units }: Pick<NodePlan, 'units'>): boolean {
  return units.some(({ sidecar }) => sidecar !== undefined);
}

/** Whether the agent's folder lies within its node's data, as it does unless the user has set `work_dir`. */
export function isAgentInNodeData({ agentDir, allocation }: NodePlan): boolean {
  return `${agentDir}/`.startsWith(`${allocation.dataDir}/`);
}

/** Whether `work_dir` has moved an upstream agent's folder. Such an agent has no sidecar, and its disk can't be read. */
export function hasMovedUpstreamAgent(node: NodePlan): boolean {
  return hasService(node, 'mesos-agent', 'mesos') && !isAgentInNodeData(node);
}

export function gateOf({ units }: Pick<NodePlan, 'units'>): UnitPlan['gate'] {
  return units.find(({ gate }) => gate)?.gate;
}

/** Whether the node has upstream programs, which can't check who connects, and no gate in front of them. */
export function needsGate(node: NodePlan): boolean {
  return !gateOf(node) && servicesOf(node).some(({ engine }) => engine === 'mesos');
}

/** The components that a cluster has. */
export function componentsIn({ nodes }: Pick<ClusterPlan, 'nodes'>): Component[] {
  return components.filter((component) => nodes.some((node) => hasService(node, component)));
}
