// Finds the apps that an app needs: its `dependencies`, and the apps whose addresses it names. Everything here is pure.
import type { ClusterConfig } from '../../config/types.ts';
import { mangleRfc1123 } from '../../protocols/dns-labels.ts';
import { parseAliasTarget } from '../../protocols/extra-names.ts';
import { hostnameOf, isIdInGroup } from '../../protocols/marathon/definition/path-id.ts';
import { groupByEach } from '../../support/values/group-by.ts';
import { type Json, mapStrings } from '../../support/values/map-strings.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { listDependencies } from '../definitions/deployment-order.ts';
import { listAddresses } from './addresses.ts';
import type { Address } from './find-addresses.ts';
import { balancerId, listVips, servicesOf } from './internal/routing.ts';
import type { ParsedDefinition } from './types.ts';
import { parseDefinitions } from './workloads.ts';

/** An app or pod that another one needs. */
export interface Need {
  id: string;
  /** The field of the other one that has its address, such as `env.API_URL`. It is absent for a dependency. */
  field?: string;
}

type Network = Pick<ClusterConfig['network'], 'domain' | 'aliases'>;

/** Returns a function that lists which of the files' apps and pods one of them needs directly. */
export function createNeedFinder(files: readonly Definitions[], network: Network): (id: string) => Need[] {
  // Of two definitions with one id, the later one is deployed.
  const filesById = new Map(files.flatMap((file) => allApps(file).map(({ id }) => [id, file] as const)));
  const ids = [...filesById.keys()];
  const { workloads } = parseDefinitions(files);
  const findOwners = createOwnerFinder(ids, workloads, network);
  return (id) => {
    const roots = listDependencies(filesById.get(id)!, id);
    const dependencies = ids.filter((each) => roots.some((root) => isIdInGroup(each, root)));
    const addresses = workloads
      .filter((workload) => workload.id === id)
      .map(omitServiceLabels)
      .flatMap(listAddresses);
    return [
      ...dependencies.map((each) => ({ id: each })),
      ...addresses.flatMap((address) => findOwners(address).map((owner) => ({ id: owner, field: address.field }))),
    ].filter((need) => need.id !== id);
  };
}

/** Returns a function that lists the apps and pods that an address leads to. */
function createOwnerFinder(
  ids: readonly string[],
  workloads: readonly ParsedDefinition[],
  { domain, aliases = {} }: Network,
): (address: Address) => string[] {
  const idsByHost = groupByEach(ids, (id) => listHostNames(id, domain));
  const aliasTargets = new Map(Object.entries(aliases).map(([name, target]) => [name.toLowerCase(), target]));
  const balancerHosts = ['/marathon-lb-internal', balancerId].flatMap((id) => listHostNames(id, domain));
  const vips = listVips(workloads);
  const services = workloads.flatMap(servicesOf);
  const resolveAlias = (host: string): string[] => {
    const target = aliasTargets.get(host);
    if (target === undefined) return [host];
    const parsed = parseAliasTarget(target, domain);
    return 'ids' in parsed ? parsed.ids.map((id) => `${hostnameOf(id)}.marathon.${domain}`) : [parsed.name];
  };
  return ({ host, port }) => {
    const hosts = resolveAlias(host);
    const isBalancer = hosts.some((each) => balancerHosts.includes(each));
    const routed = services.filter((each) => each.virtualHosts.includes(host) || (isBalancer && each.port === port));
    return [
      ...hosts.flatMap((each) => idsByHost.get(each) ?? []),
      ...vips.filter((vip) => hosts.includes(vip.host)).flatMap(({ backends }) => backends.map(({ owner }) => owner)),
      ...routed.map(({ appId }) => appId),
    ];
  };
}

/** Lists the names that Mesos-DNS and DC/OS give to the tasks of an app. */
function listHostNames(id: string, domain: string): string[] {
  const dcosZones = ['autoip', 'agentip', 'containerip'].map((kind) => `${kind}.dcos.thisdcos.directory`);
  return [...new Set([hostnameOf(id), mangleRfc1123(hostnameOf(id))])].flatMap((name) =>
    [domain, `slave.${domain}`, ...dcosZones].map((zone) => `${name}.marathon.${zone}`),
  );
}

/** Matches the beginning of an SRV record's name, such as `_http._web.shop._tcp.`, and captures the name of the tasks. */
const serviceLabels = /(?<![\w.-])(?:_[a-z0-9-]+\.)?_([a-z0-9.-]+)\._(?:tcp|udp)\./gi;

/** Turns the names of SRV records into the host names of the same tasks. */
function omitServiceLabels(workload: ParsedDefinition): ParsedDefinition {
  const spec = mapStrings(workload.spec as unknown as Json, (text) => text.replace(serviceLabels, '$1.'));
  return { ...workload, spec: spec as unknown as ParsedDefinition['spec'] };
}
