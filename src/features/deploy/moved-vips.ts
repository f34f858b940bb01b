/** A VIP that resolves to its tasks moves when they are replaced, whereas on DC/OS its address outlives them. */

import { findAlias } from '#protocols/devcluster/aliases';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import type { PodDefinition } from '#protocols/marathon/pods';
import type { AppDefinition } from '#protocols/marathon/types';
import { dcosDomain, listLabelledPorts, planVips } from '#protocols/marathon/vips';
import { graceMs, withDeadline } from '#support/async/deadline';
import { adaptCommands } from '#support/command-lines';
import { fallBackTo } from '#support/ignored-errors';
import { selectClosestAddress } from '#support/net/closest-address';
import { chooseWording } from '#support/wording';
import { fetchAppsAndPods } from '../../clients/workloads.ts';
import type { ClusterConfig } from '../../config/types.ts';
import type { OperationContext } from '../context.ts';
import type { Destination } from '../targets/destination.ts';

type Snapshot = Awaited<ReturnType<typeof fetchSnapshot>>;

/** Records where the tasks run. @returns a function for after the deployments, which warns and never throws */
export async function watchVips({ progress, signal }: OperationContext, { marathon, cluster }: Destination) {
  const config = cluster?.record.config;
  const before = config?.platform === 'dcos' && (await fetchSnapshot(marathon).catch(fallBackTo(undefined)));
  return async (): Promise<void> => {
    if (!before || signal.aborted) return;
    const texts = fetchSnapshot(marathon).then((after) => describeMovedVips(before, after, config));
    for (const text of await withDeadline(texts, performance.now() + graceMs, Error).catch(fallBackTo([])))
      progress.warn(text);
  };
}

/** Fetches the definitions of all apps and pods, and their started tasks or instances. */
async function fetchSnapshot(marathon: Destination['marathon']) {
  const { apps, pods } = await fetchAppsAndPods(marathon);
  const appTasks = apps.flatMap(({ id: owner, tasks = [] }) =>
    tasks.map((task) => ({ ...task, owner, ips: task.ipAddresses?.map(({ ipAddress }) => ipAddress) })),
  );
  const podTasks = pods.flatMap(({ id: owner, instances }) =>
    instances.map(({ id, agentHostname: host = '', networks, statusSince: stagedAt }) => {
      return { id, owner, host, ips: networks.flatMap(({ addresses }) => addresses), stagedAt, startedAt: stagedAt };
    }),
  );
  const definitions = [...apps, ...pods.map(({ spec }) => spec)] as (AppDefinition | PodDefinition)[];
  return { definitions, tasks: [...appTasks, ...podTasks].filter(({ startedAt }) => startedAt) };
}

function describeMovedVips(before: Snapshot, after: Snapshot, config: ClusterConfig): string[] {
  const all = planVips(before.definitions.flatMap(listLabelledPorts), { hasBalancer: config.loadBalancer === true });
  return [...Map.groupBy(all, ({ host }) => host)].flatMap(([name, vips]) => {
    if (!name.endsWith(dcosDomain) || vips.some(({ route }) => route.via === 'balancer')) return [];
    const owners = vips.flatMap(({ backends }) => backends.map(({ owner }) => owner));
    const isAtAgent = vips.some(({ route }) => route.via === 'dns' && route.address === 'agent');
    const toAddress = ({ host, ips }: Snapshot['tasks'][0]) => selectClosestAddress(isAtAgent ? [] : ips, host) ?? host;
    const [old = [], tasks = []] = [before, after].map((at) => at.tasks.filter(({ owner }) => owners.includes(owner)));
    const lost = [...new Set(old.map(toAddress))].filter((address) => !tasks.map(toAddress).includes(address));
    const newTasks = tasks.filter((task) => !old.some(({ id }) => id === task.id));
    // A task that was launched after all new ones had started, as with `dependencies`, has their addresses.
    const earlier = after.tasks.filter(({ stagedAt = '' }) => newTasks.some(({ startedAt }) => stagedAt < startedAt!));
    const others = after.definitions.filter(({ id }) => !owners.includes(id));
    const callers = others.filter((definition) => usesVip(definition, name, owners, config));
    // If no definition names the VIP, a file in any image may.
    const candidates = (callers.length > 0 ? callers : others).map(({ id }) => id);
    const affected = candidates.filter((id) => earlier.some(({ owner }) => owner === id));
    if (lost.length === 0 || affected.length === 0) return [];
    return formatWarning(name, lost, callers.length > 0 ? affected : undefined);
  });
}

/** Whether an app or pod names the VIP or an alias of it, or depends on one of its owners. */
function usesVip(definition: Snapshot['definitions'][0], vip: string, owners: string[], { network }: ClusterConfig) {
  const text = JSON.stringify(definition).toLowerCase();
  const hosts: string[] = text.replace(/\\./g, ' ').match(/\w(?:[\w.-]*\w)?/g) ?? [];
  if (hosts.some((host) => host === vip.toLowerCase() || findAlias(network.aliases, host)?.target === vip)) return true;
  const dependencies = 'dependencies' in definition ? definition.dependencies : [];
  return dependencies.some((id) => owners.some((owner) => isIdInGroup(owner, id)));
}

/** The warning lists the lost addresses, so `--watch` doesn't drop a later warning as a repetition. */
function formatWarning(vip: string, lostAddresses: string[], callers: string[] | undefined): string {
  const commands = (callers ?? ['APP']).map((id) => adaptCommands`devcluster restart-app ${id}`);
  const remedy = chooseWording({ cli: `: \`${commands.join(' && ')}\``, library: '.' });
  return `${callers?.join(', ') ?? 'other apps'} may still call ${lostAddresses.join(', ')}, which the VIP ${vip} has left with its old tasks. Restart an app that resolves names only once, as nginx does${remedy}`;
}
