// Lists the addresses and ports at which a cluster's catalog entries listen.

import { usesHostNetwork } from '#protocols/marathon/definition/normalize';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import type { AppInfo } from '#protocols/marathon/types';
import { isInSubnet } from '#support/net/ipv4';
import type { ClusterConfig } from '../../../../config/types.ts';
import type { EntryPorts } from '../../../../runtime/entry-forwarder.ts';
import { offersPort, publishedTaskHost, taskHost } from '../../../../topology/task-address.ts';
import type { ClusterPlan } from '../../../../topology/types.ts';
import { catalogLabels, hostOf, installedEntries } from '../../../catalog/installed.ts';
import { catalogGroup } from '../../../definitions/own-groups.ts';
import { findAddresses } from '../../../preflight/find-addresses.ts';
import { findDefaultPort } from './connections.ts';

export interface Endpoint {
  address: string;
  port: number;
}

export interface ListeningEntry {
  /** The id under which the entry is installed, such as /catalog/postgres. */
  id: string;
  /** The entry's name in the catalog. */
  kind: string;
  endpoints: readonly Endpoint[];
  /** The host and port for the cluster's own tasks, without the login of the entry's URL. */
  inCluster?: { host: string; port: number | undefined } | undefined;
}

/** Lists the entries that have a running task. @param apps the cluster's apps with their tasks */
export function listRunningEntries(
  plan: ClusterPlan,
  apps: readonly AppInfo[],
  localPorts: EntryPorts,
): ListeningEntry[] {
  const addressing = { domain: plan.domain, taskHost: (host: string) => taskHost(plan, host) };
  return installedEntries(apps, addressing).flatMap(({ id, entry, urls }) => {
    const entryApps = apps.filter((app) => app.id === id || app.id.startsWith(`${id}/`));
    const endpoints = entryApps.flatMap((app) => [
      ...listEndpoints(plan, app),
      ...listLocalEndpoints(localPorts, app.id),
    ]);
    if (entry === undefined || endpoints.length === 0) return [];
    const inCluster = findAddresses(urls?.inCluster ?? '').find(({ host }) => host.endsWith(`.${plan.domain}`));
    return { id, kind: entry, endpoints, inCluster };
  });
}

/** Lists the stable ports of an entry or of one of its apps. By default, it lists those of all entries. */
export function listLocalEndpoints(localPorts: EntryPorts, root = catalogGroup): Endpoint[] {
  return Object.entries(localPorts).flatMap(([id, port]) =>
    isIdInGroup(id, root) ? { address: '127.0.0.1', port } : [],
  );
}

function listEndpoints(plan: ClusterPlan, app: AppInfo): Endpoint[] {
  const urlPorts = findAddresses(app.labels[catalogLabels.url] ?? '').flatMap(
    ({ host, port }) => (host === hostOf(app.id, plan.domain) && port) || [],
  );
  const containerPorts = (app.container?.portMappings ?? []).map(({ containerPort }) => containerPort);
  // If the app declares its URL's port, Mesos has assigned another one on the node.
  const nodePorts = urlPorts.filter((port) => !app.portDefinitions?.some((declared) => declared.port === port));
  const combine = (addresses: readonly string[], ports: readonly number[]) =>
    addresses.flatMap((address) => ports.map((port) => ({ address, port })));
  return (app.tasks ?? [])
    .filter(({ state }) => state === 'TASK_RUNNING')
    .flatMap(({ host, ports, ipAddresses = [] }) => {
      const containerAddresses = ipAddresses.map(({ ipAddress }) => ipAddress);
      return [
        ...combine([host, taskHost(plan, host)], ports),
        ...(usesHostNetwork(app) ? combine([host], nodePorts) : combine(containerAddresses, containerPorts)),
      ];
    });
}

/** Lists where the configured entries probably listen, for a cluster that doesn't respond. */
export function guessEntries(
  { nodes }: ClusterPlan,
  catalog: ClusterConfig['catalog'],
  localPorts: EntryPorts,
): ListeningEntry[] {
  return catalog.flatMap((item) => {
    const { entry, options } = typeof item === 'string' ? { entry: item, options: undefined } : item;
    const port = Number(options?.port) || findDefaultPort(entry);
    if (!port || !/^[\w-]+$/.test(entry)) return [];
    const endpoints = nodes.map(({ allocation: { address } }) => ({ address, port }));
    const id = `${catalogGroup}/${entry}`;
    return { id, kind: entry, endpoints: [...endpoints, ...listLocalEndpoints(localPorts, id)] };
  });
}

/** Tells from a cluster's record alone whether one of its tasks could listen at an endpoint. */
export function canListenAt({ nodes }: ClusterPlan, subnet: string | undefined, { address, port }: Endpoint): boolean {
  const isOnNode = nodes.some(
    (node) =>
      node.allocation.address === address ||
      (subnet !== undefined && publishedTaskHost(node.allocation) === address && offersPort(node, port)),
  );
  return isOnNode || (subnet !== undefined && isInSubnet(address, subnet));
}

export function findEntryAt(
  entries: readonly ListeningEntry[],
  targets: readonly Endpoint[],
): ListeningEntry | undefined {
  return entries.find(({ endpoints }) => includesAny(endpoints, targets));
}

export function includesAny(endpoints: readonly Endpoint[], targets: readonly Endpoint[]): boolean {
  return endpoints.some((own) => targets.some(({ address, port }) => address === own.address && port === own.port));
}
