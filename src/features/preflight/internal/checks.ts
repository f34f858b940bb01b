// The preflight check finds what keeps production definitions from working on the local cluster, before they are
// deployed. Each check is a pure function whose findings become warnings. To add one, list it in `runPreflight`.
// The checks reject nothing, since an agent may join later, and an outside address may be intended.

import { createTaskNetwork } from '../../../config/host-access.ts';
import { checkAddresses } from '../addresses.ts';
import { checkOverlappingUpgrade } from '../overlapping-upgrades.ts';
import { checkPlaceholders } from '../placeholders.ts';
import {
  checkDockerParameters,
  checkLogDriver,
  checkPrerequisites,
  checkResolverParameters,
  checkUriSchemes,
} from '../prerequisites.ts';
import { checkStallingDefinition } from '../stalling-upgrades.ts';
import type { Finding, LocalCluster, ParsedDefinition, Prerequisites } from '../types.ts';
import { checkUpstreamDns } from '../upstream-dns.ts';
import { checkConfinedPorts, checkConstraints, checkPatterns } from './constraints.ts';
import { checkHealthCheckPorts } from './health-check-ports.ts';
import { checkHostPorts } from './host-ports.ts';
import { checkNodeJsCommands } from './node-js.ts';
import { type AgentNode, isOverridden, listAgentNodes } from './nodes.ts';
import { checkOtherClusterUrls } from './other-clusters.ts';
import { checkClusterSize, checkDisks, checkNodeSize } from './resources.ts';
import { checkRoles } from './roles.ts';
import { balancerId, checkBalancerLabels, checkVips, listVips } from './routing.ts';
import { checkServicePorts, listYieldedPorts } from './service-ports.ts';
import { checkSharedHosts } from './shared-hosts.ts';
import { checkUnexpandedVariables } from './unexpanded-variables.ts';

export interface PreflightInput {
  workloads: readonly ParsedDefinition[];
  cluster: LocalCluster;
  /** What the definitions need and the machine lacks. */
  missing: Prerequisites;
  /** The cluster's other apps, to which addresses may lead, and whose ports may be in the way. */
  peers: readonly ParsedDefinition[];
}

/** Finds everything that keeps definitions from working on the local cluster as they do in production. */
export function runPreflight({ workloads, cluster, missing, peers }: PreflightInput): Finding[] {
  const all = [...peers, ...workloads];
  const activeWorkloads = workloads.filter(({ spec }) => spec.instances > 0);
  const vips = listVips(all);
  const hasEmbeddedAgents = usesEmbedded(cluster, 'mesos-agent');
  const nodeAddresses = (cluster.plan?.nodes ?? []).map(({ allocation }) => allocation.address);
  const network = createTaskNetwork(cluster.config, cluster.plan);
  return [
    ...workloads.flatMap(checkPlaceholders),
    ...activeWorkloads.flatMap(checkUnexpandedVariables),
    ...workloads.flatMap((workload) => checkRoles(workload, cluster)),
    ...workloads.flatMap(checkPatterns),
    ...checkPlacement(activeWorkloads, cluster),
    ...activeWorkloads.flatMap((workload) => checkPrerequisites(workload, missing)),
    ...(hasEmbeddedAgents
      ? [...activeWorkloads.flatMap(checkDockerParameters), ...activeWorkloads.flatMap(checkUriSchemes)]
      : []),
    // The user's own image of the agent may have Node.js.
    ...(hasEmbeddedAgents || cluster.config.components['mesos-agent'].image
      ? []
      : activeWorkloads.flatMap((workload) => checkNodeJsCommands(workload))),
    ...activeWorkloads.flatMap(checkLogDriver),
    ...activeWorkloads.flatMap(checkHealthCheckPorts),
    ...activeWorkloads.flatMap((workload) => checkResolverParameters(workload, nodeAddresses, network)),
    ...checkBalancer(workloads, all, cluster),
    ...checkVips(workloads, vips, cluster),
    ...(usesEmbedded(cluster, 'mesos-dns')
      ? []
      : workloads.flatMap((each) => checkUpstreamDns(each, all, cluster.config))),
    ...checkAddresses(activeWorkloads, all, vips, cluster, usesEmbedded(cluster, 'mesos-dns')),
    ...activeWorkloads.flatMap((workload) => checkOtherClusterUrls(workload, all, cluster)),
    ...workloads.flatMap(checkStallingDefinition),
    ...workloads.flatMap(checkOverlappingUpgrade),
  ];
}

function checkBalancer(
  workloads: readonly ParsedDefinition[],
  all: readonly ParsedDefinition[],
  cluster: LocalCluster,
): Finding[] {
  // If the user deploys marathon-lb as an app, that app reads all labels itself.
  if (all.some(({ id }) => id === balancerId)) return [];
  const fixedPorts = new Set(all.flatMap(listYieldedPorts).map(({ port }) => port));
  return [
    ...workloads.flatMap((workload) => checkBalancerLabels(workload, cluster, fixedPorts)),
    ...(cluster.config.loadBalancer ? [...checkServicePorts(workloads, all), ...checkSharedHosts(workloads, all)] : []),
  ];
}

/** Whether the component is devcluster's own server. The engine `mesos` stands for the upstream program. */
function usesEmbedded({ config, plan }: LocalCluster, component: 'mesos-agent' | 'mesos-dns'): boolean {
  const services = (plan?.nodes ?? []).flatMap(({ units }) => units.flatMap((unit) => unit.services));
  const plannedEngine = services.find((each) => each.component === component)?.engine;
  return (plannedEngine ?? config.components[component].engine ?? config.engine) !== 'mesos';
}

/** Finds the apps for whose instances Marathon will never find nodes. */
function checkPlacement(workloads: readonly ParsedDefinition[], cluster: LocalCluster): Finding[] {
  const nodes = listAgentNodes(cluster);
  const knowsFields = !isOverridden(cluster.config, 'mesos-agent', 'attributes', 'hostname', 'domain');
  const knowsResources = !isOverridden(cluster.config, 'mesos-agent', 'resources');
  const findings: Finding[] = [];
  const eligible = new Map<ParsedDefinition, readonly AgentNode[]>();
  const fittingWorkloads = workloads.filter((workload) => {
    const constraints = knowsFields ? checkConstraints(workload, nodes) : { findings: [], eligible: nodes };
    const shortages = knowsResources ? [...checkNodeSize(workload, constraints.eligible), ...checkDisks(workload)] : [];
    if (constraints.findings.length === 0) eligible.set(workload, constraints.eligible);
    findings.push(...constraints.findings, ...shortages);
    return shortages.length === 0;
  });
  findings.push(...checkConfinedPorts(eligible, nodes.length));
  if (!knowsResources) return findings;
  return [...findings, ...checkClusterSize(fittingWorkloads, nodes), ...checkHostPorts(workloads, cluster, nodes)];
}
