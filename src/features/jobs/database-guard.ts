// Keeps a job with an app's variables, such as a migration, away from databases outside this machine.
import { hostname, networkInterfaces } from 'node:os';
import { fallBackTo } from '#support/ignored-errors';
import { findBlockingGap } from '../../cluster/dns/blocking-gap.ts';
import { hasPlaceholder, lookUpName } from '../../cluster/dns/look-up.ts';
import { isolationRemedy } from '../../config/host-access.ts';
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
import { listDatabaseUses, listGuessedUses } from './internal/database-uses.ts';
import {
  canBlockHost,
  decideJobAccess,
  explainReach,
  isLocalHost,
  type NameResolution,
  parseResolverFiles,
} from './internal/host-reach.ts';
import { listHostEntries, listJobTexts, listParameters } from './internal/workload-texts.ts';
import { runJob } from './job.ts';

const probeTimeoutMs = 30_000;
/** A warning isn't worth a job that probes the resolver, so it assumes the usual one. */
const usualResolution: NameResolution = { nameserver: 'embedded', hosts: new Map() };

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
  const localHosts = new Set([
    hostname().toLowerCase(),
    ...Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address)),
    ...plan.nodes.flatMap(({ name, allocation }) => [name, allocation.address]),
  ]);
  const texts = await listJobTexts(context, destination.name, job);
  const allowed = plan.router?.allowed;
  const guesses = listGuessedUses(texts, allow)
    .filter(({ host }) => explainReach(host, record.config, localHosts, usualResolution))
    .filter(({ host }) => decideJobAccess(host, allowed, usualResolution) !== 'refused');
  if (guesses.length > 0) context.progress.warn(describeGuessedDatabases(job.app.id, guesses));
  const uses = listDatabaseUses(texts, allow).filter(({ host }) => !isLocalHost(host, record.config, localHosts));
  if (uses.length === 0) return [];
  const resolution = await readNameResolution(context, destination, job);
  const databases = uses.flatMap((use) => {
    const reason = explainReach(use.host, record.config, localHosts, resolution);
    const access = decideJobAccess(use.host, allowed, resolution);
    return reason ? { ...use, reason, access, isBlockable: canBlockHost(use.host, resolution) } : [];
  });
  const refusals = await Promise.all(databases.map((each) => isRefusedByRouter(destination, each, resolution)));
  return databases.filter((_, i) => !refusals[i]);
}

/** If the list has addresses, only a placeholder proves that an unlisted name doesn't resolve to one of them. */
async function isRefusedByRouter(
  { cluster: { plan, record } }: ClusterDestination,
  { host, access }: OutsideDatabase,
  { nameserver }: NameResolution,
): Promise<boolean> {
  // A job may get another reply from its own nameserver, or for a short name from its search domains.
  if (access !== 'by-address' || !nameserver || !host.includes('.')) return access === 'refused';
  const reply = await lookUpName(record, host, 'A').catch(fallBackTo(undefined));
  return reply !== undefined && hasPlaceholder(plan, reply);
}

async function readNameResolution(
  context: OperationContext,
  destination: ClusterDestination,
  job: AppJob,
): Promise<NameResolution> {
  const { asksMesosDns, hosts } = await inspectResolver(context, destination, job);
  const gap = await findBlockingGap(destination.cluster.plan, asksMesosDns);
  if (!gap) return { nameserver: 'embedded', hosts };
  return { nameserver: asksMesosDns && gap.cause === 'upstream-dns' ? 'mesos' : undefined, hosts };
}

async function inspectResolver(
  context: OperationContext,
  destination: ClusterDestination,
  job: AppJob,
): Promise<{ asksMesosDns: boolean; hosts: NameResolution['hosts'] }> {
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
