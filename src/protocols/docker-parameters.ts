/**
 * Translates the `parameters` of a task's container, which are options of `docker run` without the dashes, into fields
 * of the Docker Engine API's request. The embedded agent applies them, and the preflight check lists their problems.
 */
import { type ContainerRequest, type HostConfig, RequestError } from './docker-request.ts';

interface Parameter {
  key: string;
  value: string;
}

/** A parameter that the embedded agent can't honour. */
interface ParameterProblem extends Parameter {
  /** A task with a rejected parameter never starts. A task with an ignored one runs without it. */
  effect: 'rejected' | 'ignored';
  /** A clause in lower case, without a full stop. */
  reason: string;
}

const reservedLabels = 'devcluster.';

/**
 * Lists the parameters that the embedded agent of a cluster in Docker rejects or ignores.
 * @param hasHostNetwork whether the definition asks for the host network; a `net` parameter overrides that
 */
export function findParameterProblems(parameters: readonly Parameter[], hasHostNetwork: boolean): ParameterProblem[] {
  const network = findNetworkParameter(parameters);
  const HostConfig = { NetworkMode: '', Binds: [], Mounts: [], Privileged: false };
  const isOnNodeNetwork = network === undefined ? hasHostNetwork : network === 'host';
  return applyParameters({ Image: '', Env: [], Labels: {}, HostConfig }, parameters, isOnNodeNetwork);
}

export function findNetworkParameter(parameters: readonly Parameter[]): string | undefined {
  return parameters.find(({ key }) => key === 'net' || key === 'network')?.value;
}

/**
 * Applies the parameters to the request, in order. Those that would take the container out of the agent's control
 * (name, removal, restart, ports) are rejected, and so are unknown ones, which an upstream agent would pass on.
 * @param isOnNodeNetwork whether a node's container stands in for the host network
 * @returns the parameters that weren't applied
 */
export function applyParameters(
  request: ContainerRequest,
  parameters: readonly Parameter[],
  isOnNodeNetwork: boolean,
): ParameterProblem[] {
  return parameters.flatMap(({ key: given, value }): ParameterProblem[] => {
    const key = given.replace(/^-+/, '');
    const problem = (isOnNodeNetwork && findNodeNetworkProblem(key, value)) || findProblem(key, value);
    if (problem) return [{ key, value, ...problem }];
    // All ports of a host network are open anyway, and Docker rejects the option for another container's network.
    if (isOnNodeNetwork && key === 'expose') return [];
    try {
      options[key]?.(request, value);
      return [];
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      return [{ key, value, effect: 'rejected', reason: error.message }];
    }
  });
}

type Problem = Pick<ParameterProblem, 'effect' | 'reason'>;

function findProblem(key: string, value: string): Problem | undefined {
  if (Object.hasOwn(refused, key)) return { effect: 'rejected', reason: refused[key]! };
  const skipped = withoutEffect.find(({ keys }) => keys.test(key));
  if (skipped) return { effect: 'ignored', reason: skipped.reason };
  if (!Object.hasOwn(options, key)) return { effect: 'rejected', reason: "this agent doesn't support it" };
  if (['label', 'l'].includes(key) && value.startsWith(reservedLabels))
    return { effect: 'rejected', reason: `labels that begin with '${reservedLabels}' are the agent's own` };
  return undefined;
}

function findNodeNetworkProblem(key: string, value: string): Problem | undefined {
  const cause = "the host network here is that of the node's container";
  if (['hostname', 'h', 'domainname'].includes(key))
    return { effect: 'ignored', reason: `${cause}, so the task has the node's name; use a bridge network` };
  if (key === 'add-host' && /[:=]host-gateway$/.test(value))
    return { effect: 'rejected', reason: `${cause}, where Docker doesn't resolve host-gateway; use a bridge network` };
  return undefined;
}

/** These parameters are ignored, because a task still does its work without them. */
const withoutEffect: readonly { keys: RegExp; reason: string }[] = [
  {
    keys: /^health-(cmd|interval|retries|start-interval|start-period|timeout)$/,
    reason: "Mesos doesn't read the results of Docker's health checks; use healthChecks",
  },
  { keys: /^platform$/, reason: "the engine's image is used; `docker pull --platform` fetches another one" },
  { keys: /^pull$/, reason: 'the agent pulls images itself; use forcePullImage' },
  {
    keys: /^(blkio-weight-device|device-(read|write)-(bps|iops)|cpu-rt-(period|runtime)|kernel-memory)$/,
    reason: "this limit depends on the production machine's disks or kernel",
  },
];

/** These parameters are rejected, each with its reason. */
const refused: Readonly<Record<string, string>> = {
  name: 'the agent identifies its containers by their names',
  rm: 'the agent needs the container after its end, and removes it after docker_remove_delay',
  restart: 'frameworks restart their tasks',
  cidfile: "the agent doesn't use the docker command, which would write it",
  'env-file': 'it would name a file of the agent; use the environment of the task',
  'label-file': 'it would name a file of the agent; use labels',
  publish: 'use the port mappings of the container, which its framework can see',
  p: 'use the port mappings of the container, which its framework can see',
  'publish-all': 'use the port mappings of the container, which its framework can see',
  P: 'use the port mappings of the container, which its framework can see',
};

type Apply = (request: ContainerRequest, value: string) => void;

/** The names of the members of HostConfig that have the type T. */
type Key<T> = {
  [K in keyof HostConfig]-?: Exclude<HostConfig[K], undefined> extends T
    ? T extends Exclude<HostConfig[K], undefined>
      ? K
      : never
    : never;
}[keyof HostConfig];

const toList =
  (key: Key<string[]>): Apply =>
  ({ HostConfig }, value) => {
    HostConfig[key] = [...(HostConfig[key] ?? []), value];
  };
const toText =
  (key: Key<string>): Apply =>
  ({ HostConfig }, value) => {
    HostConfig[key] = value;
  };
const toNumber =
  (key: Key<number>): Apply =>
  ({ HostConfig }, value) => {
    HostConfig[key] = number(value);
  };
const toSize =
  (key: Key<number>): Apply =>
  ({ HostConfig }, value) => {
    HostConfig[key] = bytes(value);
  };
const toSwitch =
  (key: Key<boolean>): Apply =>
  ({ HostConfig }, value) => {
    HostConfig[key] = truth(value);
  };
const toMap =
  (key: Key<Record<string, string>>, separator = '='): Apply =>
  ({ HostConfig }, value) => {
    const [name, text] = cut(value, separator);
    HostConfig[key] = { ...HostConfig[key], [name]: text };
  };
/** This setter and the next one write members of the request itself, not of its HostConfig. */
const ownText =
  (key: 'Domainname' | 'Hostname' | 'StopSignal' | 'User' | 'WorkingDir'): Apply =>
  (request, value) => {
    request[key] = value;
  };
const ownSwitch =
  (key: 'OpenStdin' | 'Tty'): Apply =>
  (request, value) => {
    request[key] = truth(value);
  };
const env: Apply = (request, value) => {
  // A name without a value would mean one of the agent's own variables, which tasks never get.
  if (value.includes('=')) request.Env.push(value);
};
const label: Apply = (request, value) => {
  const [name, text] = cut(value, '=');
  request.Labels[name] = text;
};
const volume: Apply = (request, value) => {
  if (value.includes(':')) request.HostConfig.Binds.push(value);
  else request.Volumes = { ...request.Volumes, [value]: {} };
};
const ignored: Apply = () => {};
const alias: Apply = (request, value) => {
  const endpoint = endpointOf(request);
  endpoint.Aliases = [...(endpoint.Aliases ?? []), value];
};

const options: Readonly<Record<string, Apply>> = {
  'add-host': toList('ExtraHosts'),
  'blkio-weight': toNumber('BlkioWeight'),
  'cap-add': toList('CapAdd'),
  'cap-drop': toList('CapDrop'),
  'cgroup-parent': toText('CgroupParent'),
  cgroupns: toText('CgroupnsMode'),
  'cpu-period': toNumber('CpuPeriod'),
  'cpu-quota': toNumber('CpuQuota'),
  'cpu-shares': toNumber('CpuShares'),
  c: toNumber('CpuShares'),
  cpus: ({ HostConfig }, value) => {
    HostConfig.NanoCpus = Math.round(number(value) * 1e9);
    // The engine accepts only one of the two.
    delete HostConfig.CpuQuota;
  },
  'cpuset-cpus': toText('CpusetCpus'),
  'cpuset-mems': toText('CpusetMems'),
  detach: ignored,
  d: ignored,
  'disable-content-trust': ignored,
  device: ({ HostConfig }, value) => {
    const [host = '', second = host, third] = value.split(':');
    const onlyRights = third === undefined && /^[rwm]+$/.test(second);
    HostConfig.Devices = [
      ...(HostConfig.Devices ?? []),
      {
        PathOnHost: host,
        PathInContainer: onlyRights ? host : second,
        CgroupPermissions: onlyRights ? second : (third ?? 'rwm'),
      },
    ];
  },
  'device-cgroup-rule': toList('DeviceCgroupRules'),
  dns: toList('Dns'),
  'dns-opt': toList('DnsOptions'),
  'dns-option': toList('DnsOptions'),
  'dns-search': toList('DnsSearch'),
  domainname: ownText('Domainname'),
  entrypoint: (request, value) => {
    // As with `docker run`, the image's command is dropped with its entrypoint.
    request.Entrypoint = value === '' ? [''] : [value];
  },
  env,
  e: env,
  expose: (request, value) => {
    request.ExposedPorts = { ...request.ExposedPorts, [value.includes('/') ? value : `${value}/tcp`]: {} };
  },
  'group-add': toList('GroupAdd'),
  hostname: ownText('Hostname'),
  h: ownText('Hostname'),
  init: toSwitch('Init'),
  interactive: ownSwitch('OpenStdin'),
  i: ownSwitch('OpenStdin'),
  ip: (request, value) => {
    const endpoint = endpointOf(request);
    endpoint.IPAMConfig = { IPv4Address: value };
  },
  ipc: toText('IpcMode'),
  isolation: toText('Isolation'),
  label,
  l: label,
  link: toList('Links'),
  'log-driver': ({ HostConfig }, value) => {
    HostConfig.LogConfig = { ...HostConfig.LogConfig, Type: value };
  },
  'log-opt': ({ HostConfig }, value) => {
    const [name, text] = cut(value, '=');
    HostConfig.LogConfig = {
      // The engine only accepts options with a named driver; this is its usual default.
      Type: HostConfig.LogConfig?.Type ?? 'json-file',
      Config: { ...HostConfig.LogConfig?.Config, [name]: text },
    };
  },
  'mac-address': (request, value) => {
    // Before API 1.44, Docker reads only the request's field. From 1.52 on, it reads only the endpoint's.
    request.MacAddress = value;
    endpointOf(request).MacAddress = value;
  },
  memory: toSize('Memory'),
  m: toSize('Memory'),
  'memory-reservation': toSize('MemoryReservation'),
  'memory-swap': toSize('MemorySwap'),
  'memory-swappiness': toNumber('MemorySwappiness'),
  mount: ({ HostConfig }, value) => {
    const entries = value.split(',').map((part) => cut(part, '='));
    const get = (...names: string[]) => entries.find(([name]) => names.includes(name))?.[1];
    const type = get('type') ?? 'volume';
    const target = get('target', 'dst', 'destination');
    if ((type !== 'bind' && type !== 'volume' && type !== 'tmpfs') || !target)
      throw new RequestError("a mount has a type of 'bind', 'volume' or 'tmpfs' and a target");
    const source = get('source', 'src');
    const readOnly = get('readonly', 'ro');
    HostConfig.Mounts.push({
      Type: type,
      ...(source === undefined ? {} : { Source: source }),
      Target: target,
      ReadOnly: readOnly !== undefined && truth(readOnly),
    });
  },
  // The caller has already applied the network, since other settings depend on it.
  net: ignored,
  network: ignored,
  'net-alias': alias,
  'network-alias': alias,
  'no-healthcheck': (request, value) => {
    if (truth(value)) request.Healthcheck = { Test: ['NONE'] };
  },
  'oom-kill-disable': toSwitch('OomKillDisable'),
  'oom-score-adj': toNumber('OomScoreAdj'),
  pid: toText('PidMode'),
  'pids-limit': toNumber('PidsLimit'),
  privileged: toSwitch('Privileged'),
  quiet: ignored,
  'read-only': toSwitch('ReadonlyRootfs'),
  runtime: toText('Runtime'),
  'security-opt': toList('SecurityOpt'),
  'shm-size': toSize('ShmSize'),
  'sig-proxy': ignored,
  'stop-signal': ownText('StopSignal'),
  'stop-timeout': (request, value) => {
    request.StopTimeout = number(value);
  },
  'storage-opt': toMap('StorageOpt'),
  sysctl: toMap('Sysctls'),
  tmpfs: toMap('Tmpfs', ':'),
  tty: ownSwitch('Tty'),
  t: ownSwitch('Tty'),
  ulimit: ({ HostConfig }, value) => {
    const [name, limits] = cut(value, '=');
    const [soft = '', hard = soft] = limits.split(':');
    HostConfig.Ulimits = [...(HostConfig.Ulimits ?? []), { Name: name, Soft: number(soft), Hard: number(hard) }];
  },
  user: ownText('User'),
  u: ownText('User'),
  userns: toText('UsernsMode'),
  uts: toText('UTSMode'),
  volume,
  v: volume,
  'volume-driver': toText('VolumeDriver'),
  'volumes-from': toList('VolumesFrom'),
  workdir: ownText('WorkingDir'),
  w: ownText('WorkingDir'),
};

/** The container's settings in its network, which the engine's API keys by the network's name. */
function endpointOf(request: ContainerRequest) {
  const mode = request.HostConfig.NetworkMode;
  const endpoints = (request.NetworkingConfig ??= { EndpointsConfig: {} }).EndpointsConfig;
  return (endpoints[mode] ??= {});
}

function cut(text: string, separator: string): [string, string] {
  const at = text.indexOf(separator);
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + separator.length)];
}

function number(text: string): number {
  const value = Number(text);
  if (text.trim() === '' || !Number.isFinite(value)) throw new RequestError(`'${text}' is not a number`);
  return value;
}

function truth(text: string): boolean {
  if (['', '1', 't', 'true'].includes(text.toLowerCase())) return true;
  if (['0', 'f', 'false'].includes(text.toLowerCase())) return false;
  throw new RequestError(`'${text}' is neither 'true' nor 'false'`);
}

/** Parses a size such as `-1`, `1048576`, `64m` or `1.5GB` into bytes. */
function bytes(text: string): number {
  const match = /^(-1|\d+(?:\.\d+)?)\s*([bkmgt]?)(?:i?b)?$/i.exec(text.trim());
  if (!match) throw new RequestError(`'${text}' is not a size such as '64m'`);
  const factor = 1024 ** ['', 'k', 'm', 'g', 't'].indexOf(match[2]!.toLowerCase().replace('b', ''));
  return Math.floor(Number(match[1]) * factor);
}
