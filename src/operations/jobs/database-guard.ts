// Keeps a job with an app's variables, such as a migration, away from databases outside this machine.
import { hostname, networkInterfaces } from 'node:os';
import { listTextsFromShell } from '../../apps/definitions/masked-values.ts';
import { runJob } from '../../apps/job.ts';
import { findDatabaseHosts } from '../../apps/jobs/database-hosts.ts';
import { explainReach, isLocalHost, type NameResolution, parseResolverFiles } from '../../apps/jobs/host-reach.ts';
import { servicesOf } from '../../plan/services.ts';
import { definitionVariables } from '../../protocols/marathon/task-environment.ts';
import { DevclusterError, ifFound } from '../../support/errors.ts';
import { nameSettings } from '../../support/wording.ts';
import type { OperationContext } from '../context.ts';
import { type ClusterDestination, requireMesos } from '../destination.ts';
import { openSecretStore } from '../secrets.ts';
import type { AppJob } from './app-job.ts';

/** A text that the job can read. The host in a secret one isn't printed. */
interface JobText {
  name: string;
  value: string;
  isSecret?: boolean;
}

const probeTimeoutMs = 30_000;

/** Lists a sentence for each database outside the cluster and this machine that the job names and could reach. */
export async function findOutsideDatabases(
  context: OperationContext,
  destination: ClusterDestination,
  job: AppJob,
): Promise<string[]> {
  const { plan, record } = destination.cluster;
  const localHosts = new Set([
    hostname().toLowerCase(),
    ...Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address)),
    ...plan.nodes.flatMap(({ name, allocation }) => [name, allocation.address]),
  ]);
  const uses = (await listTexts(context, destination, job))
    .flatMap((text) => findDatabaseHosts(text.name, text.value).map((host) => ({ ...text, host })))
    .filter(({ host }) => !isLocalHost(host, record.config, localHosts));
  if (uses.length === 0) return [];
  const resolution = await readNameResolution(context, destination, job);
  return uses.flatMap(({ name, host, isSecret }) => {
    const reason = explainReach(host, record.config, localHosts, resolution);
    return reason ? `${name} names ${isSecret ? 'a secret host' : host}, ${reason}` : [];
  });
}

/** @param consent says how to run the job all the same, where that is possible */
export function createOutsideDatabaseError(app: string, sentences: readonly string[], consent = ''): DevclusterError {
  const message = `A job of ${app} isn't run, since it could change a database outside this machine:`;
  return new DevclusterError('conflict', 'OUTSIDE_DATABASE', [message, ...sentences].join('\n  '), {
    hint: `In ${nameSettings()}, point it at a database of the cluster with \`patches\`. If the job doesn't need that host, add it to \`network.blocked\` and update the cluster.${consent}`,
    details: { app },
  });
}

async function listTexts(
  context: OperationContext,
  { name: cluster }: ClusterDestination,
  job: AppJob,
): Promise<JobText[]> {
  const { app } = job;
  const store = openSecretStore(context, cluster);
  const readSecret = async (name: string, source = '') => ({
    name,
    value: `${(await ifFound(store.read(source))) ?? ''}`,
    isSecret: true,
  });
  const shellTexts = listTextsFromShell(app);
  const toText = (name: string, value = '') => ({
    name,
    value,
    isSecret: shellTexts.some((text) => value.includes(text)),
  });
  const variables = new Map(
    [...definitionVariables(app.env, app.secrets), ...job.env].map((each) => [each.name, each]),
  );
  const secretFiles = (app.container?.volumes ?? []).filter((volume) => 'secret' in volume);
  return Promise.all([
    ...[...variables.values()].map(({ name, value, secret }) =>
      secret ? readSecret(name, secret.reference?.name) : toText(name, value),
    ),
    ...secretFiles.map(({ containerPath, secret }) => readSecret(containerPath, app.secrets[secret]?.source)),
    ...listParameters(job, 'env', 'e').map((value) => toText(value.replace(/=.*/s, ''), value.replace(/^.*?=/, ''))),
    toText('The command', job.command.join(' ')),
  ]);
}

function listParameters({ app }: AppJob, ...keys: string[]): string[] {
  return (app.container?.docker?.parameters ?? []).filter(({ key }) => keys.includes(key)).map(({ value }) => value);
}

async function readNameResolution(
  context: OperationContext,
  destination: ClusterDestination,
  job: AppJob,
): Promise<NameResolution> {
  const { nodes, runtime } = destination.cluster.plan;
  const engine = nodes.flatMap(servicesOf).find(({ component }) => component === 'mesos-dns')?.engine;
  if (runtime === 'process') {
    const { firstNameserver, hosts } = parseResolverFiles(await readResolverFiles(context, destination, job));
    const isNode = nodes.some(({ allocation: { address, ports } }) => address === firstNameserver && ports.dns === 53);
    return { nameserver: isNode ? engine : undefined, hosts };
  }
  const entries = listParameters(job, 'add-host').map(
    (value) => value.toLowerCase().split(/[:=](.*)/, 2) as [string, string],
  );
  const mountsResolver = /\/etc\/(resolv\.conf|hosts)\b/.test(JSON.stringify(job.app.container ?? {}));
  const hasOwnResolver = mountsResolver || listParameters(job, 'dns').length > 0;
  return { nameserver: hasOwnResolver ? undefined : engine, hosts: new Map(entries) };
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
