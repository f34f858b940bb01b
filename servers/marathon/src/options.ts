import { hostname as systemHostname } from 'node:os';
import { readServerSettings, type ServerSettings } from '#protocols/devcluster/server-settings';
import { parseZkUrl, type ZkUrl } from '#protocols/mesos/leader';
import { messageOf } from '#support/errors';
import { FlagError, type FlagValues, parseFlags } from '#support/processes/server-flags';
import { ownUserName } from '#support/processes/user';
import {
  converted,
  enabled,
  integer,
  integerOr,
  list,
  type MarathonOption,
  type OptionValues,
  oneOf,
  text,
  textOr,
  withInfoName,
} from './option-kinds.ts';

/**
 * The options in `marathon_config` of GET /v2/info, in its order. Numbers are milliseconds unless the name says
 * otherwise.
 */
const marathonConfig = {
  corsOrigins: list('access_control_allow_origin'),
  checkpoint: enabled('checkpoint'),
  declineOfferMs: integerOr('decline_offer_duration', 120_000),
  defaultNetworkName: text('default_network_name'),
  envVarsPrefix: text('env_vars_prefix'),
  executor: textOr('executor', '//cmd'),
  failoverTimeoutSeconds: integerOr('failover_timeout', 604_800),
  features: withInfoName('features', converted(list('enable_features'), parseFeatures)),
  frameworkName: textOr('framework_name', 'marathon'),
  ha: enabled('ha'),
  hostname: converted(text('hostname'), (name) => name ?? systemHostname()),
  launchTokens: withInfoName('launch_token', integerOr(['launch_tokens', 'launch_token'], 100)),
  launchTokenRefreshMs: integerOr('launch_token_refresh_interval', 30_000),
  leaderProxyConnectMs: withInfoName(
    'leader_proxy_connection_timeout_ms',
    integerOr('leader_proxy_connection_timeout', 5000),
  ),
  leaderProxyReadMs: withInfoName('leader_proxy_read_timeout_ms', integerOr('leader_proxy_read_timeout', 10_000)),
  localPortMax: integerOr('local_port_max', 20_000),
  localPortMin: integerOr('local_port_min', 10_000),
  master: converted(text('master'), (master) => {
    if (master === undefined) throw new FlagError("Required option 'master' not found");
    return master;
  }),
  maxInstancesPerOffer: integerOr(['max_instances_per_offer', 'max_tasks_per_offer'], 5),
  mesosBridgeName: textOr('mesos_bridge_name', 'mesos-bridge'),
  mesosHeartbeatFailureThreshold: integerOr('mesos_heartbeat_failure_threshold', 5),
  mesosHeartbeatMs: integerOr('mesos_heartbeat_interval', 15_000),
  mesosLeaderUiUrl: text('mesos_leader_ui_url'),
  mesosRole: textOr('mesos_role', '*'),
  mesosUser: converted(text('mesos_user'), (user) => user ?? ownUserName()),
  newGroupEnforceRole: oneOf('new_group_enforce_role', 'off', 'top'),
  minReviveOffersMs: integerOr('min_revive_offers_interval', 5000),
  offerMatchingMs: integerOr('offer_matching_timeout', 3000),
  onElectedPrepareMs: integerOr('on_elected_prepare_timeout', 180_000),
  reconciliationInitialMs: integerOr('reconciliation_initial_delay', 15_000),
  reconciliationMs: integerOr('reconciliation_interval', 600_000),
  scaleAppsInitialMs: integerOr('scale_apps_initial_delay', 15_000),
  scaleAppsMs: integerOr('scale_apps_interval', 300_000),
  storeCache: enabled('store_cache'),
  taskLaunchConfirmMs: integerOr('task_launch_confirm_timeout', 300_000),
  taskLaunchMs: integerOr('task_launch_timeout', 300_000),
  taskLostExpungeInitialMs: integerOr('task_lost_expunge_initial_delay', 300_000),
  taskLostExpungeMs: integerOr('task_lost_expunge_interval', 30_000),
  taskReservationMs: integerOr('task_reservation_timeout', 20_000),
  webuiUrl: text('webui_url'),
  maintenanceMode: enabled('maintenance_mode'),
};

/** The options in `zookeeper_config`. */
const zookeeperConfig = {
  zk: converted(textOr('zk', 'zk://localhost:2181/marathon'), readZkUrl),
  zkCompression: enabled('zk_compression'),
  zkCompressionThreshold: integerOr('zk_compression_threshold', 64 * 1024),
  zkConnectionMs: integerOr('zk_connection_timeout', 10_000),
  zkMaxNodeSize: integerOr('zk_max_node_size', 1024 * 1000),
  zkMaxVersions: converted(integerOr('zk_max_versions', 50), (versions) => Math.max(1, versions)),
  zkSessionMs: integerOr('zk_session_timeout', 10_000),
  zkTimeoutMs: integerOr('zk_timeout', 10_000),
};

const httpsPort = integerOr('https_port', 8443);
const httpConfig = {
  httpPort: converted(integerOr('http_port', 8080), (port) => {
    if (port < 0 || port > 65535) throw new FlagError(`http_port must be a port number, not ${port}`);
    return port;
  }),
  httpsPort,
};

/** The options that GET /v2/info doesn't list. */
const unlistedOptions = {
  httpAddress: textOr('http_address', '0.0.0.0'),
  https: {
    names: ['https_address', 'ssl_keystore_path', 'ssl_keystore_password'],
    read: readHttpsOptions,
  },
  httpCredentials: converted(text('http_credentials'), parseCredentials),
  httpMaxConcurrentRequests: integer('http_max_concurrent_requests'),
  eventStreamMaxOutstanding: integerOr('http_event_stream_max_outstanding_messages', 1024),
  drainingMs: converted(integerOr('draining_seconds', 0), (seconds) => seconds * 1000),
  principal: text('mesos_authentication_principal'),
  killChunkSize: integerOr('kill_chunk_size', 100),
  killRetryMs: integerOr('kill_retry_timeout', 30_000),
  gpuSchedulingBehavior: oneOf('gpu_scheduling_behavior', 'restricted', 'unrestricted'),
  defaultAcceptedResourceRoles: oneOf(
    ['default_accepted_resource_roles', 'accepted_resource_roles_default_behavior'],
    'any',
    'reserved',
    'unreserved',
  ),
  maxRunningDeployments: integerOr('max_running_deployments', 100),
  metricsPrefix: textOr('metrics_name_prefix', 'marathon'),
  prometheus: enabled('metrics_prometheus'),
};

/** These options are accepted so that existing start scripts work, but have no effect. */
const ignoredOptions = {
  values: `http_realm mesos_authentication_secret_file leader_proxy_max_open_connections internal_store_backend
    logging_level plugin_dir plugin_conf backup_location deprecated_features
    metrics_histogram_reservoir_significant_digits`.split(/\s+/),
  switches:
    `disable_http http_compression mesos_authentication revive_offers_for_new_apps metrics_datadog metrics_statsd
    metrics_histogram_reservoir_reset_periodically storage_cache`.split(/\s+/),
};

const optionTable = { ...marathonConfig, ...zookeeperConfig, ...httpConfig, ...unlistedOptions };

export type MarathonOptions = Readonly<OptionValues<typeof optionTable>> &
  Partial<Pick<ServerSettings, 'fixedPorts' | 'labelsSecrets' | 'isStrict' | 'extraProbes'>> & {
    subnet?: string | undefined;
  };

const rows: readonly MarathonOption<unknown>[] = Object.values(optionTable);
const optionKinds: Readonly<Record<string, 'value' | 'switch'>> = Object.fromEntries([
  ...[...ignoredOptions.values, ...rows.flatMap(({ names }) => names)].map((name) => [name, 'value']),
  ...[...ignoredOptions.switches, ...rows.flatMap(({ switches = [] }) => switches)].map((name) => [name, 'switch']),
]);

/**
 * Parses `--name value`, `--name=value`, switches and MARATHON_* variables. An option that is given both as an argument
 * and as a variable is an error.
 * @throws FlagError
 */
export function parseOptions(argv: readonly string[], env: Readonly<Record<string, string>>): MarathonOptions {
  const given = parseFlags(argv, env, { prefix: 'MARATHON_', known: optionKinds, duplicates: 'refuse' });
  if (given.disable_http === true)
    throw new FlagError('disable_http is not supported: the instances of this Marathon reach each other over HTTP');
  const options = Object.fromEntries(
    Object.entries(optionTable).map(([key, option]) => [key, option.read(given)]),
  ) as MarathonOptions;
  const { localPortMin, localPortMax } = options;
  if (localPortMin >= localPortMax)
    throw new FlagError(`local_port_min (${localPortMin}) must be lower than local_port_max (${localPortMax})`);
  const { fixedPorts, labelsSecrets, isStrict, extraProbes, subnet } = readServerSettings(env);
  return { ...options, fixedPorts, labelsSecrets, isStrict, extraProbes, subnet };
}

/** The `marathon_config`, `zookeeper_config` and `http_config` of GET /v2/info. */
export function describeOptions(options: MarathonOptions, leaderUiUrl: string | null) {
  const formatSection = (section: Partial<typeof optionTable>): Record<string, unknown> =>
    Object.fromEntries(
      Object.entries(section).map(([key, { names, infoName = names[0] }]: [string, MarathonOption<unknown>]) => [
        infoName,
        options[key as keyof MarathonOptions] ?? null,
      ]),
    );
  const { zk, corsOrigins, features, master, mesosLeaderUiUrl, newGroupEnforceRole } = options;
  return {
    marathon_config: {
      ...formatSection(marathonConfig),
      access_control_allow_origin: corsOrigins.length > 0 ? corsOrigins : null,
      features: [...features],
      new_group_enforce_role: newGroupEnforceRole === 'top' ? 'Top' : 'Off',
      master: master.replace(/^zk:\/\/[^/@]+@/, `zk://${hiddenCredentials}`),
      mesos_leader_ui_url: mesosLeaderUiUrl ?? leaderUiUrl,
    },
    zookeeper_config: {
      ...formatSection(zookeeperConfig),
      zk: `zk://${zk.auth.length > 0 ? hiddenCredentials : ''}${zk.servers}${zk.path}`,
    },
    http_config: formatSection(httpConfig),
  };
}

const hiddenCredentials = 'xxxxxxxx:xxxxxxxx@';

function readZkUrl(text: string): ZkUrl {
  try {
    const url = parseZkUrl(text);
    if (url.path === '/') throw new RangeError(`'zk://${url.servers}' has no path: expected zk://host:port,.../path`);
    return url;
  } catch (error) {
    throw new FlagError(messageOf(error));
  }
}

/** Returns undefined, which turns HTTPS off, unless a keystore is given. */
function readHttpsOptions(given: FlagValues) {
  const keystore = text('ssl_keystore_path').read(given);
  if (keystore === undefined) return undefined;
  return {
    address: text('https_address', 'http_address').read(given) ?? '0.0.0.0',
    port: httpsPort.read(given),
    keystore,
    password: text('ssl_keystore_password').read(given),
  };
}

function parseFeatures(names: readonly string[]): ReadonlySet<string> {
  const available = ['vips', 'task_killing', 'external_volumes', 'secrets', 'gpu_resources'];
  const unknown = names.filter((name) => !available.includes(name));
  if (unknown.length > 0)
    throw new FlagError(
      `Unknown features specified: ${unknown.join(', ')}. Available features are: ${available.join(', ')}`,
    );
  return new Set(names);
}

function parseCredentials(text: string | undefined): { user: string; password: string } | undefined {
  if (text === undefined) return undefined;
  const colon = text.indexOf(':');
  if (colon <= 0) throw new FlagError("http_credentials must have the form 'username:password'");
  return { user: text.slice(0, colon), password: text.slice(colon + 1) };
}
