import { join, resolve } from 'node:path';
import type { MarathonInfo } from '#protocols/marathon/types';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf } from '#support/errors';
import { readCertificates } from '#support/secrets/certificates';
import { hideUriCredentials } from '#support/secrets/uri-credentials';
import type { ServiceEndpoint } from '../../clients/http.ts';
import { createMarathonClient, type MarathonClient, withoutOwnRoutes } from '../../clients/marathon.ts';
import { createMesosClient, type MesosClient } from '../../clients/mesos.ts';
import { createSharedTimeout, type SharedTimeout, withSharedTimeout } from '../../clients/timeout.ts';
import { createClusterClients } from '../../cluster/access/clients.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import { createSecretStore, storedValues } from '../../cluster/data/secret-store.ts';
import { statePaths } from '../../runtime/paths.ts';
import { runsUpstream } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { ProjectApp } from '../app-index/names.ts';
import type { OperationContext } from '../context.ts';
import type { LocalSettings } from '../definitions/local-settings.ts';
import { listShellValues } from '../definitions/variables.ts';
import type { SecretSources } from '../secrets/configured.ts';
import { type FailedVersions, openFailedVersions } from './failed-versions.ts';
import { withMaskedMessages } from './internal/masked-messages.ts';
import { createObserver } from './internal/observer.ts';
import { type OwnDeployments, trackOwnDeployments } from './own-deployments.ts';
import { isClusterStrict } from './strictness.ts';
import type { AppTarget, NamedTarget } from './targets.ts';

/** The Marathon that an operation acts on: that of the user's own cluster, or a target, which is any other Marathon. */
export interface Destination {
  /** The name for messages. */
  name: string;
  url: string;
  marathon: MarathonClient;
  /** Returns the client of Marathon's Mesos, for sandboxes, or undefined if Marathon doesn't report its address. */
  mesos(): Promise<MesosClient | undefined>;
  ownDeployments: OwnDeployments;
  /** Undefined for the embedded Marathon, whose activity log knows which versions have failed. */
  failedVersions?: FailedVersions;
  /** The apps and pods whose healthy tasks may stop, as far as the user has been warned. */
  appsAtRisk?: Set<string>;
  /** The ids of the instances that this command has seen waiting for their launch, by their apps. */
  scheduledIds?: Map<string, Set<string>>;
  /** Undefined for a target. */
  cluster?: OpenCluster & { plan: ClusterPlan };
  /** Returns the sources from which secrets are reread before a check. If it is undefined, the store is up to date. */
  secretSources?: (() => Promise<SecretSources>) | undefined;
  /** Lists the values of the cluster's stored secrets, which diagnoses must not quote. */
  listSecretValues?: () => Promise<readonly string[]>;
  /** Lists the apps of the cluster's project, deployed or not. A target has no project. */
  listProjectApps?: () => Promise<readonly ProjectApp[]>;
  /** Reads the configuration's patches, builds and variables as they are now. A target never has any. */
  readLocalSettings?: () => Promise<LocalSettings>;
  /** Reads whether strict mode is on; see strictness.ts. */
  isStrict?: () => Promise<boolean>;
  /** Limits the requests that prepare a deployment, see `withTimeout`. */
  timeout?: SharedTimeout;
}

export type ClusterDestination = Destination & Required<Pick<Destination, 'cluster'>>;

/** Creates the destination for an existing cluster. */
export function createClusterDestination(
  { env }: Pick<OperationContext, 'env'>,
  { record, runtime }: OpenCluster,
  secretSources?: Destination['secretSources'],
): ClusterDestination {
  const { name, plan } = record;
  const { marathon, mesos } = createClusterClients(plan);
  const { folder } = statePaths(env).cluster(name);
  return {
    name,
    url: plan.endpoints.marathon[0] ?? '',
    marathon: createObserver(withMaskedMessages(marathon, listShellValues(record.config.variables, env))),
    mesos: async () => mesos,
    ownDeployments: trackOwnDeployments(join(folder, 'deployments'), false),
    ...(runsUpstream(plan, 'marathon') && { failedVersions: openFailedVersions(join(folder, 'failed-versions')) }),
    appsAtRisk: new Set(),
    scheduledIds: new Map(),
    cluster: { plan, record, runtime },
    secretSources,
    listSecretValues: () => storedValues(createSecretStore(statePaths(env).cluster(name).secretsDir)),
    listProjectApps: async () => (await import('../app-index/list.ts')).listProjectApps(env, name),
    isStrict: async () => isClusterStrict(record),
  };
}

/** Makes the requests before a deployment count towards its timeout. */
export function withTimeout<D extends Destination>(destination: D, seconds: number | undefined): D {
  if (seconds === undefined) return destination;
  const timeout = createSharedTimeout(seconds * 1000);
  const marathon = withSharedTimeout(destination.marathon, timeout);
  return { ...destination, marathon, mesos: () => timeout.within(destination.mesos), timeout };
}

/** @throws DevclusterError missing / NO_MESOS */
export async function requireMesos(destination: Destination, hint: string): Promise<MesosClient> {
  const mesos = await destination.mesos();
  if (mesos) return mesos;
  throw new DevclusterError('missing', 'NO_MESOS', `${destination.name} doesn't say where its Mesos is`, { hint });
}

/**
 * Builds the connection settings for a target.
 * @throws DevclusterError for certificates that can't be read
 */
export async function targetEndpoint(context: OperationContext, target: AppTarget): Promise<ServiceEndpoint> {
  const { url, credentials, caFile, proxy } = target;
  const proxyHint = proxy
    ? `It is reached through the proxy ${hideUriCredentials(proxy)}.`
    : adaptCommands`http_proxy and https_proxy are ignored; \`devcluster target add NAME ${url} --proxy URL\` sets a proxy.`;
  return {
    urls: [url],
    hint: adaptCommands`Is ${url} right, and can this machine reach it (VPN, certificate)? \`devcluster target list\` shows what is set. ${proxyHint}`,
    proxy,
    credentials,
    ca: caFile && (await readTargetCertificates(resolve(context.cwd, caFile))),
  };
}

export async function openTarget(context: OperationContext, target: NamedTarget): Promise<Destination> {
  const { name, url } = target;
  const endpoint = await targetEndpoint(context, target);
  const marathon = createObserver(withoutOwnRoutes(createMarathonClient(endpoint)));
  return {
    name,
    url,
    marathon,
    mesos: async () => {
      const mesosUrl = readMesosUrl(await marathon.info());
      return mesosUrl ? createMesosClient({ ...endpoint, urls: [mesosUrl] }) : undefined;
    },
    ownDeployments: trackOwnDeployments(join(statePaths(context.env).root, '.deployments'), true),
    failedVersions: openFailedVersions(join(statePaths(context.env).root, '.failed-versions')),
    appsAtRisk: new Set(),
    scheduledIds: new Map(),
  };
}

function readMesosUrl(info: MarathonInfo): string | undefined {
  const { mesos_leader_ui_url: url } = info.marathon_config as { mesos_leader_ui_url?: unknown };
  return typeof url === 'string' && /^https?:\/\//.test(url) ? url.replace(/\/+$/, '') : undefined;
}

async function readTargetCertificates(file: string): Promise<string> {
  return readCertificates(file).catch((error: unknown) => {
    throw new DevclusterError('usage', 'FILE_NOT_READABLE', `Can't read the certificates: ${messageOf(error)}`, {
      cause: error,
      hint: adaptCommands('Set the file again with `devcluster target add … --ca FILE`.'),
    });
  });
}
