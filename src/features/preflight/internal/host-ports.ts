import { portsOf, standardPorts } from '#protocols/devcluster/components';
import { usesHostNetwork } from '#protocols/marathon/definition/normalize';
import { listLabelledPorts } from '#protocols/marathon/vips';
import { balancerPorts } from '#protocols/marathon-lb/addresses';
import { listBalancerServices } from '#protocols/marathon-lb/services';
import { adaptCommands } from '#support/command-lines';
import { listEnabledComponents } from '../../../config/enabled-components.ts';
import type { ClusterConfig } from '../../../config/types.ts';
import { createFinding, describeFix, manualEditRemedy, patch, setting } from '../findings.ts';
import type { Finding, LocalCluster, ParsedDefinition } from '../types.ts';
import { appOf } from '../workloads.ts';
import { type FixedPort, limitInstances, listFixedPorts } from './demand.ts';
import type { AgentNode } from './nodes.ts';

/** Finds fixed host ports that nodes don't offer, that a service of the cluster has, or that too many instances need. */
export function checkHostPorts(
  workloads: readonly ParsedDefinition[],
  cluster: LocalCluster,
  nodes: readonly AgentNode[],
): Finding[] {
  const claims = listClaims(workloads);
  const configuredPorts = new Set(cluster.config.network.fixedPorts);
  const isOffered = (port: number) =>
    configuredPorts.has(port) ||
    nodes.some(({ taskPorts }) => taskPorts && taskPorts.begin <= port && port <= taskPorts.end);
  const unofferedClaims = claims.filter(({ port }) => !isOffered(port));
  const allPorts = [...new Set([...configuredPorts, ...unofferedClaims.map(({ port }) => port)])].sort((a, b) => a - b);
  const remedy = describeFix(setting(['network', 'fixedPorts'], allPorts), '');
  const unofferedFindings = unofferedClaims.map(({ workload, port, field }) => {
    const fix = setting(['network', 'fixedPorts'], [port]);
    const problem = `no node offers the host port ${port}`;
    return createFinding(workload, { kind: 'port', field, problem, fix, remedy, blocks: 'placement' });
  });
  const undeclared = workloads.flatMap(listUndeclaredPorts);
  const balancerFindings = cluster.config.loadBalancer ? undeclared.flatMap(checkBalancerYields) : [];
  const takenFindings = [...claims, ...undeclared].flatMap(({ workload, ...claim }) =>
    checkPortIsFree(workload, claim, cluster),
  );
  const nodeCount = nodes.filter((node) => node.hasFixedPorts).length;
  const routedPorts = cluster.config.loadBalancer ? workloads.flatMap(listBalancerPorts) : [];
  return [
    ...unofferedFindings,
    ...takenFindings,
    ...balancerFindings,
    ...shareNodes(claims, nodeCount, new Set(routedPorts)),
  ];
}

type Claim = FixedPort & { workload: ParsedDefinition };

function listClaims(workloads: readonly ParsedDefinition[]): Claim[] {
  return workloads.flatMap((workload) => listFixedPorts(workload).map((fixed) => ({ ...fixed, workload })));
}

/** Finds apps that fit, but whose next version would wait forever because no node has their port left. */
export function checkUpgrades(workloads: readonly ParsedDefinition[], nodeCount: number): Finding[] {
  const claimsOnEveryNode = [...Map.groupBy(listClaims(workloads), ({ port }) => port).values()].filter(
    (rivals) => countInstances(rivals) === nodeCount,
  );
  return claimsOnEveryNode.flat().flatMap(({ workload, port, field }) => {
    const { instances, ...strategy } = limitInstances(workload, workload.spec.instances).set ?? {};
    if (instances === 0 || Object.keys(strategy).length === 0) return [];
    const problem = `no node has port ${port} left for a new version, so an upgrade has to stop an instance first`;
    return [createFinding(workload, { kind: 'port', field, problem, fix: patch({ set: strategy }) })];
  });
}

const countInstances = (claims: readonly Claim[]) =>
  claims.reduce((sum, { workload }) => sum + workload.spec.instances, 0);

/** The ports on which only the load balancer can serve an app's virtual hosts. */
function listBalancerPorts(workload: ParsedDefinition): number[] {
  const app = appOf(workload);
  if (!app || !listBalancerServices(app).some(({ virtualHosts }) => virtualHosts.length > 0)) return [];
  const own = listFixedPorts(workload).map(({ port }) => port);
  return [balancerPorts.http, balancerPorts.https].filter((port) => !own.includes(port));
}

/**
 * Lists where an app on the host network listens without having asked Mesos: at a health check's `port`, and at a service
 * port that its command repeats.
 */
function listUndeclaredPorts(workload: ParsedDefinition): Omit<Claim, 'release'>[] {
  const app = appOf(workload);
  if (!app || !usesHostNetwork(app)) return [];
  const numbers = [app.cmd, ...app.args]
    .join(' ')
    .match(/(?<![\w.-]|[a-z]:)\d+\b/gi)
    ?.map(Number);
  const portsInCommand = app.requirePorts
    ? []
    : (app.portDefinitions ?? []).filter(({ port }) => numbers?.includes(port));
  return [
    ...app.healthChecks.map(({ port = 0 }, i) => ({ workload, port, field: `healthChecks[${i}].port` })),
    ...portsInCommand.map(({ port }) => ({ workload, port, field: app.cmd ? 'cmd' : 'args' })),
  ].filter(({ port }) => port > 0);
}

/** The load balancer leaves its own ports only to tasks that have asked Mesos for them. */
function checkBalancerYields({ workload, port, field }: Omit<Claim, 'release'>): Finding[] {
  const isBalancerPort = Object.values<number>(balancerPorts).includes(port);
  if (!isBalancerPort || listFixedPorts(workload).some((fixed) => fixed.port === port)) return [];
  const isDeclared = appOf(workload)?.portDefinitions?.some((each) => each.port === port);
  const problem = `the load balancer listens on port ${port} unless an app requires it in portDefinitions`;
  const solution = isDeclared
    ? { fix: patch({ set: { requirePorts: true } }) }
    : { remedy: `Add {"port": ${port}} to \`portDefinitions\`, and set \`requirePorts\` to true. ${manualEditRemedy}` };
  return [createFinding(workload, { kind: 'port', field, problem, ...solution })];
}

/** Reports a port on which one of the cluster's own services listens. */
export function checkPortIsFree(
  workload: ParsedDefinition,
  { port, field, release }: Pick<FixedPort, 'port' | 'field'> & Partial<FixedPort>,
  { config, plan }: LocalCluster,
): Finding[] {
  const numbers = plan?.nodes[0]?.allocation.ports ?? { ...standardPorts, ...config.ports };
  const name = listEnabledComponents(config)
    .flatMap(portsOf)
    .find((each) => numbers[each] === port);
  if (name === undefined) return [];
  const details = { kind: 'port', field, problem: `the cluster's ${name} listens on port ${port}` } as const;
  // Resolvers expect DNS at its standard port.
  if (name === 'dns') {
    const solution = release
      ? { fix: patch(release) }
      : { remedy: `Use a port other than ${port}. ${manualEditRemedy}` };
    return [createFinding(workload, { ...details, ...solution })];
  }
  const move = setting(['ports', name], standardPorts[name] + 10_000);
  const keepFree = setting(['network', 'fixedPorts'], [port]);
  const remedy = adaptCommands`Add \`ports: {${name}: ${standardPorts[name] + 10_000}}\` to devcluster.yml (merge it if \`ports\` exists), and ${port} to \`network.fixedPorts\`. Then run \`devcluster down --keep-data\` and \`devcluster up\`.`;
  return [move, keepFree].map((fix) => createFinding(workload, { ...details, fix, remedy }));
}

/** A container may have Marathon's port as its own, but its program can't have it on the host machine under `intercept`. */
export function suggestMovingMarathon(workloads: readonly ParsedDefinition[], { ports }: ClusterConfig): Finding[] {
  const port = standardPorts.marathon;
  if (ports.marathon !== undefined) return [];
  return workloads
    .filter(({ spec }) => listLabelledPorts(spec).some(({ taskPort }) => taskPort === port))
    .map((workload) =>
      createFinding(workload, {
        kind: 'port',
        field: 'containerPort',
        problem: `the cluster's marathon listens on port ${port}`,
        fix: setting(['ports', 'marathon'], port + 10_000),
        isExample: true,
        purpose: `to free ${port} on this machine for \`intercept\``,
      }),
    );
}

/**
 * Finds fixed ports that more instances need than there are nodes, and proposes how to divide the nodes. Every app with
 * the port gets one node, and so does the load balancer if it needs the port. The remaining nodes go to the first apps.
 */
function shareNodes(claims: readonly Claim[], nodeCount: number, routedPorts: ReadonlySet<number>): Finding[] {
  const reported = new Set<ParsedDefinition>();
  return [...Map.groupBy(claims, ({ port }) => port)].flatMap(([port, rivals]) => {
    const total = countInstances(rivals);
    const others = routedPorts.has(port) ? ' and the load balancer' : '';
    const blocks = total > nodeCount && ({ blocks: 'placement' } as const);
    const problem = `${total} instances${others} need the host port ${port}, but the cluster has it only ${nodeCount} times`;
    let spareNodes = Math.max(0, nodeCount - rivals.length - Number(routedPorts.has(port)));
    return rivals.flatMap(({ workload, field, release }, i) => {
      const share = i < nodeCount ? Math.min(workload.spec.instances, 1 + spareNodes) : 0;
      spareNodes -= Math.max(0, share - 1);
      if (share === workload.spec.instances || (share > 0 && reported.has(workload))) return [];
      reported.add(workload);
      const fix = patch(share === 0 ? release : limitInstances(workload, share));
      return [createFinding(workload, { kind: 'port', field, problem, fix, ...blocks })];
    });
  });
}
