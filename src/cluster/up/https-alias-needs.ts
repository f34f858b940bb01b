// Rejects `https://` aliases that a cluster can't serve, since its apps might then call the real hosts.
import { defaultHttpsPort, formatHttpsOrigin, listHttpsAliases } from '#protocols/devcluster/aliases';
import { type Component, portsOf } from '#protocols/devcluster/components';
import { balancerPorts } from '#protocols/marathon-lb/addresses';
import { DevclusterError } from '#support/errors';
import { formatRuntimeOption } from '#support/wording';
import type { ClusterConfig } from '../../config/types.ts';
import { componentsIn, runsUpstream } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';

interface Obstacle {
  cause: string;
  hint: string;
}

export function describeLocalProcesses(): Obstacle {
  return {
    cause: 'the tasks would be local processes',
    hint: `Create the cluster with ${formatRuntimeOption('docker')}.`,
  };
}

/** @throws DevclusterError ALIAS_UNSUPPORTED if there are such aliases */
export function assertNoHttpsAliases({ network }: Pick<ClusterConfig, 'network'>, obstacle: Obstacle): void {
  const [alias] = listHttpsAliases(network.aliases);
  if (alias) throw createAliasError(formatHttpsOrigin(alias), obstacle);
}

/** @throws DevclusterError ALIAS_UNSUPPORTED */
export function assertHttpsAliasesCanBeServed({ config, plan }: { config: ClusterConfig; plan: ClusterPlan }): void {
  for (const alias of listHttpsAliases(config.network.aliases)) {
    const obstacle = findMissingServer(plan) ?? findPortOwner(config, plan, alias.httpsPort);
    if (obstacle) throw createAliasError(formatHttpsOrigin(alias), obstacle);
  }
}

function createAliasError(origin: string, { cause, hint }: Obstacle): DevclusterError {
  const message = `The alias ${origin} can't be served, since ${cause}`;
  return new DevclusterError('usage', 'ALIAS_UNSUPPORTED', message, {
    hint: `${hint} Or remove the alias, and give the app the stand-in's address in \`patches\`.`,
  });
}

function findMissingServer(plan: ClusterPlan): Obstacle | undefined {
  if (plan.runtime !== 'docker') return describeLocalProcesses();
  const needed: Component[] = ['mesos-dns', 'mesos-agent', 'console'];
  const missing = needed.find((component) => !componentsIn(plan).includes(component));
  if (missing) return { cause: `${missing} is left out`, hint: `Add ${missing} to the cluster's components.` };
  const upstream = needed.find((component) => runsUpstream(plan, component));
  if (!upstream) return undefined;
  return { cause: `the cluster has the upstream ${upstream}`, hint: 'Create the cluster with `engine: embedded`.' };
}

/** The aliases are served at the nodes' addresses. Only port 443 is shared, with the load balancer. */
function findPortOwner(
  { network, loadBalancer }: ClusterConfig,
  plan: ClusterPlan,
  port: number,
): Obstacle | undefined {
  if (network.fixedPorts?.includes(port))
    return { cause: `\`network.fixedPorts\` gives port ${port} to apps`, hint: 'Move that app to another host port.' };
  const server = componentsIn(plan)
    .flatMap(portsOf)
    .find((name) => plan.nodes.some(({ allocation }) => allocation.ports[name] === port));
  if (server) return { cause: `${server} has port ${port}`, hint: `Move it with \`ports.${server}\`.` };
  const isOfBalancer = loadBalancer && port !== defaultHttpsPort && Object.values<number>(balancerPorts).includes(port);
  return isOfBalancer ? { cause: `the load balancer has port ${port}`, hint: 'Use another port.' } : undefined;
}
