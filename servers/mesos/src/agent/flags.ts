import { resolve } from 'node:path';
import { defaultBudgets } from '#protocols/devcluster/budgets';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import { recoveryFlags, resourceFlags } from '#protocols/mesos/agent-recovery';
import {
  declareIgnoredFlags,
  flag,
  hidden,
  isOn,
  optionalFlag,
  parseJsonFlag,
  readMesosFlags,
} from '#protocols/mesos/flags';
import { parseZkUrl, type ZkUrl } from '#protocols/mesos/leader';
import { FlagError, parseDuration } from '#support/processes/server-flags';
import { parseContainerDns } from './docker/dns.ts';

/**
 * Together with Mesos' common flags, the tables in this file list every upstream flag that this agent accepts.
 * Durations are parsed to milliseconds. Source: src/slave/flags.cpp of Apache Mesos and a recorded /flags.
 */
const agentFlags = {
  /** The masters' election in ZooKeeper, or the `host:port` of a master. */
  master: optionalFlag('master', (text) => (text === '' ? undefined : readMaster(text.trim()))),
  workDir: optionalFlag('work_dir', (path) => path && resolve(path)),
  /** With 0, the system chooses a free port. */
  port: flag('port', '5051', numberInRange(0, 65535)),
  /** By default, the agent advertises the port that it listens on. */
  advertisePort: optionalFlag('advertise_port', numberInRange(1, 65535)),
  ...recoveryFlags,
  containerizers: flag('containerizers', 'mesos', readContainerizers),
  registrationBackoffMs: flag('registration_backoff_factor', '1secs', parseDuration),
  executorRegistrationTimeoutMs: flag('executor_registration_timeout', '1mins', parseDuration),
  executorReregistrationTimeoutMs: flag('executor_reregistration_timeout', '2secs', parseDuration),
  /** The text is kept too, for the environment variables of executors. */
  shutdownGrace: flag('executor_shutdown_grace_period', '5secs', (text) => ({ text, ms: parseDuration(text) })),
  executorEnvironment: optionalFlag('executor_environment_variables', readStrings),
  httpCommandExecutor: flag('http_command_executor', 'false', isOn),
  maxCompletedExecutors: flag('max_completed_executors_per_framework', '150', numberInRange(0, 1e6)),
  recoveryTimeout: flag('recovery_timeout', '15mins', String),
  switchUser: flag('switch_user', 'true', isOn),
  gcDelayMs: flag('gc_delay', '1weeks', parseDuration),
  gcDiskHeadroom: flag('gc_disk_headroom', '0.1', numberInRange(0, 1)),
  diskWatchIntervalMs: flag('disk_watch_interval', '1mins', parseDuration),
  fetcherCacheDir: flag('fetcher_cache_dir', '/tmp/mesos/fetch', resolve),
  fetcherStallTimeoutMs: flag('fetcher_stall_timeout', '1mins', parseDuration),
  frameworksHome: flag('frameworks_home', '', String),
  launcherDir: flag('launcher_dir', '/usr/libexec/mesos', String),
  secretsDir: hidden(optionalFlag('secrets_dir', String)),
};

/** These flags are only read if `containerizers` names Docker. */
const dockerFlags = {
  /** Path of the engine's unix socket. */
  socket: flag('docker_socket', '/var/run/docker.sock', parseSocketPath),
  /** If this port is set, the agent exposes the Docker engine's API there. */
  apiPort: optionalFlag('docker_api_port', numberInRange(1, 65535)),
  /** JSON with credentials for registries, or the path of a file with it. */
  config: optionalFlag('docker_config', String),
  removeDelayMs: flag('docker_remove_delay', '6hrs', parseDuration),
  stopTimeoutMs: flag('docker_stop_timeout', '0ns', parseDuration),
  killOrphans: flag('docker_kill_orphans', 'true', isOn),
  limitCpus: flag('cgroups_enable_cfs', 'false', isOn),
  dns: optionalFlag('default_container_dns', (text) => parseContainerDns(parseJsonFlag(text))),
  /** The path of the sandbox inside containers. */
  mappedSandbox: flag('sandbox_directory', '/mnt/mesos/sandbox', String),
};

const ignoredFlags = declareIgnoredFlags(`
  agent_features allowed_capabilities appc_simple_discovery_uri_prefix=http:// appc_store_dir=/tmp/mesos/store/appc
  authenticate_http_executors=false authenticate_http_readonly=false authenticate_http_readwrite=false
  authenticatee=crammd5 authentication_backoff_factor=1secs authentication_timeout_max=1mins
  authentication_timeout_min=5secs authorizer=local bounding_capabilities
  cgroups_cpu_enable_pids_and_tids_count=false cgroups_destroy_timeout=1mins cgroups_hierarchy=/sys/fs/cgroup
  cgroups_limit_swap=false cgroups_net_cls_primary_handle cgroups_net_cls_secondary_handles cgroups_root=mesos
  container_disk_watch_interval=15secs container_logger default_container_info default_shm_size
  disallow_sharing_agent_ipc_namespace=false disallow_sharing_agent_pid_namespace=false disk_profile_adaptor
  docker=docker docker_ignore_runtime=false docker_mesos_image docker_registry=https://registry-1.docker.io
  docker_store_dir=/tmp/mesos/store/docker docker_volume_checkpoint_dir=/var/run/mesos/isolators/docker/volume
  docker_volume_chown=false domain_socket_location dvdcli effective_capabilities enforce_container_disk_quota=false
  ephemeral_ports_per_container executor_reregistration_retry_interval fetcher_cache_size=2GB
  gc_non_executor_container_sandboxes=false hadoop_home host_path_volume_force_creation http_authenticators
  http_executor_domain_sockets=false http_heartbeat_interval=30secs image_gc_config image_providers
  image_provisioner_backend isolation=posix/cpu,posix/mem launcher=posix nested_container_quota
  network_cni_config_dir network_cni_metrics=true network_cni_plugins_dir network_cni_root_dir_persist=false
  oversubscribed_resources_interval=15secs perf_duration=10secs perf_events perf_interval=1mins qos_controller
  qos_correction_interval_min=0ns recover=reconnect resource_estimator resource_provider_config_dir
  revocable_cpu_low_priority=true runtime_dir=/var/run/mesos secret_resolver strict=true
  systemd_enable_support=false systemd_runtime_directory=/run/systemd/system volume_gid_range
  xfs_kill_containers=false xfs_project_range`);

const ignoredSecrets = declareIgnoredFlags('credential executor_secret_key http_credentials jwt_secret_key', {
  hidden: true,
});

export type AgentFlags = ReturnType<typeof parseAgentFlags>;
export type DockerFlags = NonNullable<AgentFlags['docker']>;

/**
 * Parses arguments and MESOS_* variables; arguments have precedence.
 * @throws FlagError naming the flag
 */
export function parseAgentFlags(argv: readonly string[], env: Readonly<Record<string, string>>) {
  const tables = [agentFlags, resourceFlags('*'), dockerFlags, ignoredFlags, ignoredSecrets];
  const { given, read, common, formatAll } = readMesosFlags(argv, env, tables);
  const { master, workDir, defaultRole, containerizers, shutdownGrace, ...flags } = read(agentFlags);
  if (!master) throw createMissingFlagError('master', 'it is zk://host:port,…/path or host:port');
  if (!workDir) throw createMissingFlagError('work_dir', 'sandboxes and checkpoints are kept there');
  const docker = containerizers.includes('docker') ? read(dockerFlags) : undefined;
  return {
    ...common,
    ...flags,
    ...read(resourceFlags(defaultRole)),
    master,
    workDir,
    defaultRole,
    advertiseIp: common.advertiseIp ?? common.ip,
    attributes: flags.attributes ?? [],
    executorShutdownGraceMs: shutdownGrace.ms,
    executorShutdownGrace: shutdownGrace.text,
    // Upstream, all agents of a machine share the default folder. Embedded agents must not share a cache.
    fetcherCacheDir: given.fetcher_cache_dir ? flags.fetcherCacheDir : resolve(workDir, 'fetch'),
    extraProbes: readServerSettings(env).extraProbes ?? false,
    budgets: { ...defaultBudgets, ...readServerSettings(env).budgets },
    /** Whether tasks without a Docker image can run, as processes. */
    runsProcesses: containerizers.includes('mesos'),
    /** Without these flags, tasks with an image can't run. */
    docker: docker && {
      ...docker,
      dns: docker.dns ?? [],
      /**
       * The default time between the stop signal and SIGKILL. Upstream replaced `docker_stop_timeout` by
       * `executor_shutdown_grace_period`, and the larger value counts.
       */
      graceMs: Math.max(docker.stopTimeoutMs, shutdownGrace.ms),
      /** How long a launch waits for an engine that is down. */
      launchTimeoutMs: flags.executorRegistrationTimeoutMs,
    },
    /** Warnings about the flags, for the log. */
    warnings: [
      ...(given.docker_mesos_image === undefined
        ? []
        : ['docker_mesos_image is ignored: executors of Docker tasks are part of the agent, not containers']),
      ...(given.docker_api_port === undefined || docker
        ? []
        : ['docker_api_port is ignored: this agent uses no Docker engine']),
    ],
    /** The flags as text, as /flags shows them. */
    formatted: formatAll(),
  };
}

function createMissingFlagError(name: string, why: string): FlagError {
  return new FlagError(`Flag '${name}' is required, but it was not provided: ${why}`);
}

function numberInRange(min: number, max: number) {
  return (text: string): number => {
    const value = Number(text);
    if (value >= min && value <= max) return value;
    throw new FlagError(`'${text}' is not a number from ${min} to ${max}`);
  };
}

function readContainerizers(text: string): string[] {
  const names = text.split(',').map((name) => name.trim());
  const unknown = names.find((name) => name !== 'docker' && name !== 'mesos');
  if (unknown !== undefined) throw new FlagError(`Unknown or unsupported containerizer: '${unknown}'`);
  return names;
}

/** @throws FlagError */
function parseSocketPath(text: string): string {
  const path = text.replace(/^unix:\/\//, '');
  if (!path.startsWith('/')) throw new FlagError(`'${text}' is not the absolute path of a unix socket`);
  return path;
}

function readStrings(text: string): Record<string, string> {
  const value = parseJsonFlag<unknown>(text);
  if (typeof value !== 'object' || value === null || Object.values(value).some((entry) => typeof entry !== 'string'))
    throw new FlagError('expected a JSON object of strings');
  return value as Record<string, string>;
}

function readMaster(text: string): ZkUrl | string {
  if (text.startsWith('zk://')) return parseZkUrl(text);
  const address = /^(?:master@)?((?:\[[^\]]+\]|[^:/@\s]+)(?::\d{1,5})?)$/.exec(text)?.[1];
  if (address === undefined) throw new FlagError(`'${text}' is neither zk://… nor host:port`);
  return address;
}
