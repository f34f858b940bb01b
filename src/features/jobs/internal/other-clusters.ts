// Finds out whether containers lead to the catalog entries of the user's other clusters. Each step only runs if the one
// before leaves a doubt, so a project whose addresses are its own never waits for another cluster.

import { untilAborted } from '#support/async/promises';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { readTextIfExists } from '#support/files/file-io';
import { isOpenPipe } from '#support/files/text-file';
import { fallBackTo, publishIgnoredError } from '#support/ignored-errors';
import { createClusterClients } from '../../../cluster/access/clients.ts';
import { type ClusterRecord, createRecordStore, isPlanned, type PlannedRecord } from '../../../cluster/state/record.ts';
import { loadConfig } from '../../../config/load.ts';
import { readEntryPorts } from '../../../runtime/entry-forwarder.ts';
import { statePaths } from '../../../runtime/paths.ts';
import type { OperationContext } from '../../context.ts';
import type { ParsedDefinition } from '../../preflight/types.ts';
import type { ClusterDestination } from '../../targets/destination.ts';
import type { JobText } from './database-uses.ts';
import { listConnections } from './other-clusters/connections.ts';
import {
  canListenAt,
  findEntryAt,
  guessEntries,
  includesAny,
  listLocalEndpoints,
  listRunningEntries,
} from './other-clusters/entry-endpoints.ts';
import {
  type ForeignEntryUse,
  matchForeignEntries,
  type OtherCluster,
  type ResolvedConnection,
} from './other-clusters/foreign-entries.ts';
import { resolveHost } from './other-clusters/resolve-host.ts';
import { parseResolverFiles } from './resolver-files.ts';
import { listHostEntries } from './workload-texts.ts';

interface Container {
  id: string;
  workload: ParsedDefinition['spec'];
  texts: readonly JobText[];
}

/** A cluster whose Marathon takes longer counts as unresponsive. */
const timeoutMs = 2_000;

export async function findForeignEntries(
  context: OperationContext,
  destination: ClusterDestination,
  containers: readonly Container[],
): Promise<ForeignEntryUse[]> {
  const { plan, record } = destination.cluster;
  const others = await readOtherRecords(context, record.name);
  if (others.length === 0) return [];
  const paths = statePaths(context.env);
  const mayReach = (other: PlannedRecord, { targets }: ResolvedConnection) =>
    targets.some((target) => canListenAt(other.plan, other.allocation.subnet, target)) ||
    includesAny(listLocalEndpoints(readEntryPorts(paths, other.name)), targets);
  const connections = await resolveConnections(destination, containers);
  const suspects = connections.filter((each) => others.some((other) => mayReach(other, each)));
  if (suspects.length === 0) return [];
  const ownEntries = listRunningEntries(
    plan,
    await destination.marathon.appsWithTasks(),
    readEntryPorts(paths, record.name),
  );
  const unexplained = suspects.filter(({ targets }) => !findEntryAt(ownEntries, targets));
  const candidates = others.filter((other) => unexplained.some((each) => mayReach(other, each)));
  const clusters = await Promise.all(candidates.map((other) => queryCluster(context, record, other)));
  return matchForeignEntries(unexplained, ownEntries, clusters);
}

/** A cluster whose record can't be read is left to the commands that act on it. */
async function readOtherRecords({ env }: OperationContext, ownName: string): Promise<PlannedRecord[]> {
  const store = createRecordStore(env);
  const names = (await store.names()).filter((name) => name !== ownName);
  const records = await Promise.all(names.map((name) => store.read(name).catch(fallBackTo(undefined))));
  return records
    .filter(isPlanned)
    .filter(({ phase, plan }) => phase !== 'stopped' && phase !== 'kept' && plan.endpoints.marathon.length > 0);
}

async function resolveConnections(
  { cluster: { plan, record } }: ClusterDestination,
  containers: readonly Container[],
): Promise<ResolvedConnection[]> {
  const isProcess = plan.runtime === 'process';
  const hostsFile = isProcess ? await readTextIfExists('/etc/hosts').catch(fallBackTo('')) : '';
  const machineHosts = parseResolverFiles(hostsFile ?? '').hosts;
  return containers.flatMap(({ id, workload, texts }) => {
    const network = { plan, config: record.config, hosts: isProcess ? machineHosts : listHostEntries(workload) };
    return listConnections(texts, (host) => resolveHost(host, network) !== undefined).map((connection) => {
      const address = resolveHost(connection.host, network)!;
      return { ...connection, app: id, targets: connection.ports.map((port) => ({ address, port })) };
    });
  });
}

async function queryCluster(
  context: OperationContext,
  own: ClusterRecord,
  other: PlannedRecord,
): Promise<OtherCluster> {
  const { name, plan, config } = other;
  const isSibling = (await findProjectName(context, own)) === (await findProjectName(context, other));
  const localPorts = readEntryPorts(statePaths(context.env), name);
  const timeout = createTimeoutSignal(timeoutMs);
  try {
    const apps = await untilAborted(createClusterClients(plan, timeoutMs).marathon.appsWithTasks(), timeout);
    return { name, isSibling, isResponsive: true, entries: listRunningEntries(plan, apps, localPorts) };
  } catch (error) {
    // The entries of a paused cluster go on running, whereas one that refuses connections is gone, as after a reboot.
    publishIgnoredError(error);
    return {
      name,
      isSibling,
      isResponsive: false,
      entries: timeout.aborted ? guessEntries(plan, config.catalog, localPorts) : [],
    };
  }
}

/**
 * A temporary cluster has a generated name. It counts as one of a project's clusters, unless its configuration file has
 * `worktrees: shared`.
 */
async function findProjectName(
  { cwd }: OperationContext,
  { name, worktreeOf, owner, configFile }: ClusterRecord,
): Promise<string> {
  if (!owner || !configFile || isOpenPipe(configFile)) return worktreeOf ?? name;
  const loaded = await loadConfig({ cwd, env: {}, file: configFile }).catch(fallBackTo(undefined));
  if (!loaded || loaded.config.worktrees === 'shared') return name;
  return loaded.scope.worktreeCluster?.worktreeOf ?? loaded.config.name;
}
