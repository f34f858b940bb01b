// Keeps a job with an app's variables, such as a migration, away from databases outside this machine.
//
// The guard never asks this machine's resolver, whose reply needn't be the job's. It asks the cluster only if
// `network.allowed` lists addresses. `--yes` doesn't overrule the guard for `prepare`, because it is too common in
// scripts. An `allow` list belongs to one reviewed command, so `job run --app` doesn't use it.
import { fallBackTo } from '#support/ignored-errors';
import { hasPlaceholder, lookUpName } from '../../cluster/dns/look-up.ts';
import { createTaskNetwork, decideHostAccess, isolationRemedy, type TaskNetwork } from '../../config/host-access.ts';
import { servicesOf } from '../../topology/services.ts';
import type { OperationContext } from '../context.ts';
import { type ClusterDestination, requireMesos } from '../targets/destination.ts';
import type { AppJob } from './app-job.ts';
import {
  createOutsideDatabaseError,
  describeAllowing,
  describeGuessedDatabases,
  describeOutsideDatabase,
  type OutsideDatabase,
} from './internal/database-refusal.ts';
import { type DatabaseUse, listDatabaseUses, listGuessedUses } from './internal/database-uses.ts';
import { parseResolverFiles } from './internal/resolver-files.ts';
import { listHostEntries, listJobTexts, listParameters } from './internal/workload-texts.ts';
import { runJob } from './job.ts';

const probeTimeoutMs = 30_000;

/**
 * Rejects a job that could change a database outside this machine.
 * @param allow the setting of the job's item of `prepare`
 * @param consent says how to run the job all the same; by default, it shows what to add to `allow`
 * @throws DevclusterError conflict
 */
export async function assertNoOutsideDatabase(
  context: OperationContext,
  destination: ClusterDestination,
  job: AppJob,
  allow: readonly string[] = [],
  consent?: string,
): Promise<void> {
  const { id } = job.app;
  const databases = await findOutsideDatabases(context, destination, job, allow);
  if (databases.length > 0)
    throw createOutsideDatabaseError(id, databases, consent ?? describeAllowing(id, databases, allow));
}

/** Warns of each database outside this machine that a job could change. @returns whether there is one */
export async function warnOfOutsideDatabases(
  context: OperationContext,
  destination: ClusterDestination,
  job: AppJob,
): Promise<boolean> {
  const databases = await findOutsideDatabases(context, destination, job, []);
  for (const database of databases) context.progress.warn(describeOutsideDatabase(database));
  if (databases.some(({ access }) => access === 'open')) context.progress.note(isolationRemedy);
  return databases.length > 0;
}

/** Lists the databases outside the cluster and this machine that the job names and could reach, and warns of guesses. */
async function findOutsideDatabases(
  context: OperationContext,
  destination: ClusterDestination,
  job: AppJob,
  allow: readonly string[],
): Promise<OutsideDatabase[]> {
  const { plan, record } = destination.cluster;
  const usualNetwork = createTaskNetwork(record.config, plan);
  const texts = await listJobTexts(context, destination.name, job);
  // A warning isn't worth a job that probes the resolver, so it assumes the usual one.
  const guesses = selectReachable(listGuessedUses(texts, allow), usualNetwork);
  if (guesses.length > 0) context.progress.warn(describeGuessedDatabases(job.app.id, guesses));
  const uses = listDatabaseUses(texts, allow).filter(
    ({ host }) => decideHostAccess({ ...usualNetwork, nameserver: undefined }, host) !== 'local',
  );
  if (uses.length === 0) return [];
  const { asksMesosDns, hosts } = await inspectResolver(context, destination, job);
  const dns = plan.nodes.flatMap(servicesOf).find(({ component }) => component === 'mesos-dns');
  const network = { ...usualNetwork, nameserver: asksMesosDns ? dns?.engine : undefined, hosts };
  const databases = selectReachable(uses, network);
  const refusals = await Promise.all(databases.map((each) => getsPlaceholder(destination, each, network)));
  return databases.filter((_, i) => !refusals[i]);
}

export function selectReachable(uses: readonly DatabaseUse[], network: TaskNetwork): OutsideDatabase[] {
  return uses.flatMap((use) => {
    const access = decideHostAccess(network, use.host);
    if (access === 'local' || access === 'refused') return [];
    const isUsuallyLocal =
      decideHostAccess({ ...network, nameserver: 'embedded', hosts: new Map() }, use.host) === 'local';
    return { ...use, access, isUsuallyLocal };
  });
}

/** If the list has addresses, only a placeholder proves that an unlisted name doesn't resolve to one of them. */
async function getsPlaceholder(
  { cluster: { plan, record } }: ClusterDestination,
  { host, access }: OutsideDatabase,
  { nameserver }: TaskNetwork,
): Promise<boolean> {
  // A job may get another reply from its own nameserver, or for a short name from its search domains.
  if (access !== 'by-address' || !nameserver || !host.includes('.')) return false;
  const reply = await lookUpName(record, host, 'A').catch(fallBackTo(undefined));
  return reply !== undefined && hasPlaceholder(plan, reply);
}

async function inspectResolver(
  context: OperationContext,
  destination: ClusterDestination,
  job: AppJob,
): Promise<{ asksMesosDns: boolean; hosts: TaskNetwork['hosts'] }> {
  const { nodes, runtime } = destination.cluster.plan;
  if (runtime === 'process') {
    const { firstNameserver, hosts } = parseResolverFiles(await readResolverFiles(context, destination, job));
    const isNode = nodes.some(({ allocation: { address, ports } }) => address === firstNameserver && ports.dns === 53);
    return { asksMesosDns: isNode, hosts };
  }
  const mountsResolver = /\/etc\/(resolv\.conf|hosts)\b/.test(JSON.stringify(job.app.container ?? {}));
  const hasOwnResolver = mountsResolver || listParameters(job.app, 'dns').length > 0;
  return { asksMesosDns: !hasOwnResolver, hosts: listHostEntries(job.app) };
}

/** Local processes only get the cluster's resolver where the system allows namespaces, so a job looks at its files. */
async function readResolverFiles(
  { signal }: OperationContext,
  destination: ClusterDestination,
  job: AppJob,
): Promise<string> {
  let text = '';
  const probe = {
    ...job,
    app: { ...job.app, fetch: [] },
    command: ['/bin/cat', '/etc/resolv.conf', '/etc/hosts'],
    input: undefined,
  };
  await runJob(await requireMesos(destination, ''), probe, {
    signal,
    placementTimeoutMs: probeTimeoutMs,
    onWaiting() {},
    onOutput(data, stream) {
      if (stream === 'stdout') text += data;
    },
  });
  return text;
}
