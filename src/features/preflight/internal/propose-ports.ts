/** Chooses how many task ports nodes offer, so that every instance finds the host ports that Marathon assigns. */
import { nodeDefaults } from '../../../config/settings.ts';
import type { NodeConfig } from '../../../config/types.ts';
import { createFinding } from '../findings.ts';
import type { Finding, ParsedDefinition } from '../types.ts';
import { appOf, podContainersOf } from '../workloads.ts';

/** The schema of devcluster.yml allows no more for a node. */
const maxTaskPorts = 1000;

/**
 * Gives each node room for all ports, and for one more instance during upgrades, unless the ports are sure to suffice.
 * @returns the apps that need more ports, and a finding if even the largest nodes have too few
 */
export function chooseTaskPorts(
  workloads: readonly ParsedDefinition[],
  nodes: readonly NodeConfig[],
): { nodes: readonly NodeConfig[]; apps: string[]; findings: Finding[] } {
  const users = workloads.filter((workload) => countAssignedPorts(workload) > 0);
  const total = users.reduce((sum, workload) => sum + countAssignedPorts(workload) * workload.spec.instances, 0);
  const largest = users.reduce((most, workload) => Math.max(most, countAssignedPorts(workload)), 0);
  const portsOf = ({ taskPorts = nodeDefaults.ports }: NodeConfig) => taskPorts;
  // A constraint may leave an app a single node.
  const isConfined = users.some(({ spec }) => spec.constraints.some(([, operator]) => operator !== 'UNIQUE'));
  const capacity = (isConfined ? nodes.slice(0, 1) : nodes).reduce((sum, node) => sum + portsOf(node) - largest, 0);
  const last = users.at(-1);
  if (!last || total <= capacity) return { nodes, apps: [], findings: [] };
  const taskPorts = Math.min(maxTaskPorts, Math.ceil((total + largest) / 100) * 100);
  const problem = `the apps need ${total} host ports, but ${nodes.length} nodes offer at most ${nodes.length * taskPorts}`;
  const remedy = 'Add `nodes` in devcluster.yml, or lower `instances` with a patch.';
  const finding = createFinding(last, { kind: 'port', field: 'instances', problem, remedy });
  const isEnlarged = nodes.some((node) => portsOf(node) < taskPorts);
  return {
    nodes: nodes.map((node) => (portsOf(node) < taskPorts ? { ...node, taskPorts } : node)),
    apps: isEnlarged ? users.map(({ id }) => id) : [],
    findings: total > nodes.length * taskPorts ? [finding] : [],
  };
}

function countAssignedPorts(workload: ParsedDefinition): number {
  const app = appOf(workload);
  const mappings = [
    ...(app?.container?.portMappings ?? []),
    ...podContainersOf(workload).flatMap(({ endpoints = [] }) => endpoints),
  ];
  const definitions = (app?.portDefinitions ?? []).filter(({ port }) => port === 0 || !app?.requirePorts);
  return definitions.length + mappings.filter(({ hostPort }) => hostPort === 0).length;
}
