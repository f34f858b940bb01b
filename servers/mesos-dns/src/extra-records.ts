import { listAliases } from '#protocols/devcluster/aliases';
import { type ExtraNames, parseAliasTarget } from '#protocols/devcluster/extra-names';
import { mangleDomain, mangleRfc1123 } from '#protocols/dns/labels';
import { hostnameOf, toSafePath } from '#protocols/marathon/definition/path-id';
import { dcosDomain } from '#protocols/marathon/vips';
import { selectBalancerAddresses } from '#protocols/marathon-lb/addresses';
import { splitAddress } from '#support/net/server-address';
import type { MesosDnsConfig } from './config.ts';
import { listTaskNames, listVipNames, listZooKeeperNames, type NameEntry } from './dcos-names.ts';
import type { Records } from './generator.ts';
import { instanceLabel } from './labels.ts';
import { preferHealthy, type RunningTask } from './running-tasks.ts';

interface Sources {
  names: ExtraNames;
  tasks: readonly RunningTask[];
  /** The domain of Mesos-DNS. */
  domain: string;
  /** The addresses of devcluster's load balancer; undefined if the cluster has none. */
  balancer: readonly string[] | undefined;
  /** The address of the node whose console serves the `https://` aliases. */
  httpsAddress: string;
}

/** The apps that devcluster's load balancer stands in for, unless they run. */
const balancerIds = ['/marathon-lb', '/marathon-lb-internal'];

/** Adds the load balancer's names, DC/OS' names and the aliases to the records of Mesos-DNS. */
export function addExtraRecords(records: Records, sources: Sources): void {
  for (const entry of [...listBalancerNames(sources), ...listDcosNames(records, sources)]) addAddresses(records, entry);
  // All aliases are resolved before the first is added, so that their order doesn't matter.
  const aliases = listAliases(sources.names.aliases).map(({ host, httpsPort, target }) => ({
    name: host,
    ...(httpsPort ? { addresses: [sources.httpsAddress], services: [] } : resolveAlias(target, records, sources)),
  }));
  for (const { name, addresses, services } of aliases) {
    for (const type of ['A', 'AAAA', 'SRV'] as const) records[type].delete(`${name}.`);
    addAddresses(records, [name, addresses]);
    if (services.length > 0) records.SRV.set(`${name}.`, new Set(services));
  }
}

/**
 * Chooses the addresses for the load balancer's names. Every agent's node has a load balancer, but it doesn't listen on
 * ports that the node's tasks use.
 */
export function findBalancerAddresses(
  tasks: readonly RunningTask[],
  records: Records,
  config: Pick<MesosDnsConfig, 'Listener' | 'Domain'>,
): string[] {
  const agents = getAddresses(records, `slave.${config.Domain}`).map((address) => ({
    address,
    ports: tasks.filter(({ agentIp }) => agentIp === address).flatMap(listHostPorts),
  }));
  return selectBalancerAddresses(config.Listener, agents);
}

/**
 * Only control nodes have a console. The own node is preferred, since it can't be lost while the querying task runs.
 * @param masters as `ip:port`, with the leader first
 */
export function selectHttpsAddress(ownAddress: string, masters: readonly string[]): string {
  const addresses = masters.map((master) => splitAddress(master).host);
  return addresses.includes(ownAddress) ? ownAddress : (addresses[0] ?? ownAddress);
}

/** Unlike a task's resources, its discovery info also has the ports of a pod. */
function listHostPorts({ discovery }: RunningTask): number[] {
  const ports = discovery?.ports ?? [];
  return ports.filter(({ labels }) => labels['network-scope'] !== 'container').map(({ number }) => number);
}

function listBalancerNames({ names, tasks, domain, balancer = [] }: Sources): NameEntry[] {
  const dcosZones = ['agentip', 'autoip', 'containerip'].map((kind) => `${kind}.dcos.${dcosDomain}`);
  const zones = [domain, `slave.${domain}`, ...(names.dcos ? dcosZones : [])];
  return balancerIds
    .filter((id) => !tasks.some((task) => belongsTo(task, id)))
    .flatMap((id) => zones.map((zone): NameEntry => [`${hostnameOf(id)}.marathon.${zone}`, balancer]));
}

function listDcosNames(records: Records, { names, tasks, domain, balancer }: Sources): NameEntry[] {
  if (!names.dcos) return [];
  return [
    ...listZooKeeperNames(names.dcos.zookeepers),
    ...['leader', 'master'].map(
      (name): NameEntry => [`${name}.dcos.${dcosDomain}`, getAddresses(records, `${name}.${domain}`)],
    ),
    ...tasks.flatMap(listTaskNames),
    ...listVipNames(tasks, balancer),
  ];
}

/** The addresses of an alias, and its SRV records as `target:port`. */
function resolveAlias(
  text: string,
  records: Records,
  { tasks, domain, balancer = [] }: Sources,
): { addresses: readonly string[]; services: readonly string[] } {
  const target = parseAliasTarget(text, domain);
  if ('name' in target)
    return { addresses: getAddresses(records, target.name), services: [...(records.SRV.get(`${target.name}.`) ?? [])] };
  const targetTasks = target.ids
    .map((id) => tasks.filter((task) => belongsTo(task, id)))
    .find(({ length }) => length > 0);
  // Nothing runs for the alias. If it names marathon-lb, devcluster's own balancer stands in.
  if (!targetTasks)
    return { addresses: target.ids.some((id) => balancerIds.includes(id)) ? balancer : [], services: [] };
  const selectedTasks = preferHealthy(targetTasks);
  return {
    addresses: selectedTasks.map(({ taskIp }) => taskIp),
    services: selectedTasks.flatMap((task) => toService(task, domain)),
  };
}

/** Whether Marathon has started the task for this app or pod. The name alone is the same for `/a/b` and `/b.a`. */
function belongsTo(task: RunningTask, id: string): boolean {
  return task.id.startsWith(`${toSafePath(id)}.`) && task.discovery?.name === hostnameOf(id);
}

/** Builds a task's SRV value, `target:port`. As in Consul, it has the agent and the task's first host port. */
function toService(task: RunningTask, domain: string): string[] {
  const [port] = listHostPorts(task);
  if (port === undefined) return [];
  const name = instanceLabel(mangleRfc1123(task.discovery?.name ?? ''), task);
  return [`${name}.${mangleDomain(task.framework, mangleRfc1123)}.slave.${domain}.:${port}`];
}

function getAddresses(records: Records, name: string): string[] {
  return [...(records.A.get(`${name}.`) ?? [])];
}

function addAddresses({ A }: Records, [name, addresses]: NameEntry): void {
  if (addresses.length === 0) return;
  const nameAddresses = A.getOrInsert(`${name}.`, new Set());
  for (const address of addresses) nameAddresses.add(address);
}
