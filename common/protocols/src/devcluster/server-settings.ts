import type { OwnVolumeSettings } from '../docker/own-volume-settings.ts';
import type { Budgets } from './budgets.ts';
import type { ExtraNames } from './extra-names.ts';

/**
 * The settings that only the embedded servers have. They are environment variables, because the upstream programs would
 * reject them as flags.
 */
export interface ServerSettings {
  /**
   * How long a newly elected master waits for the last leader's agents before it marks them unreachable. Upstream waits
   * for `agent_reregister_timeout`, which can't be less than ten minutes. A dead node's apps aren't rescheduled during
   * that wait, so development timing shortens it. It is a variable because upstream would refuse a smaller flag.
   */
  agentReturnMs: number;
  /** Whether agents and Marathon send extra probes to a task that hasn't passed its check yet; see probe-schedule.ts. */
  extraProbes: boolean | undefined;
  /** The origins of the web pages that may read masters and agents by JSONP. Upstream allows every page. */
  jsonpPages: readonly string[];
  /** The URL of the node's console, to which browsers are sent. */
  consolePage: string;
  /** Maps a service's `host:port` in the cluster to the one on the host machine, where the two differ. */
  published: Readonly<Record<string, string>>;
  /** How tasks that run as processes resolve the cluster's names: by nameservers on port 53, or else by a hosts file. */
  nameservers: readonly string[];
  hostsFile: string;
  /** With nameservers: the hosts file to use while the machine has no resolv.conf. */
  fallbackHosts: string;
  /** DC/OS' names and the aliases, for Mesos-DNS. */
  extraNames: ExtraNames;
  /** The path of `nodeFiles.aliases`, for Mesos-DNS, the load balancer and the console. */
  aliasesFile: string;
  /** The patterns of `network.blocked`, for Mesos-DNS and agents. */
  blockedNames: readonly string[];
  /** Splits the resolvers of Mesos-DNS into those of the host machine and those of Docker, which know different names. */
  resolverGroups: { first: readonly string[]; second: readonly string[] };
  /** In Docker, the gateway of the cluster's network. The host machine's queries reach Mesos-DNS from there. */
  gateway: string;
  /** In Docker, the cluster's network, such as `10.210.0.0/24`. Marathon recognises nodes and tasks by it. */
  subnet: string;
  /** The URL of the router in the cluster's network. It is only set in an isolated cluster. */
  routerUrl: string;
  /** The networks of `network.dockerNetworks`, which stand in for overlay networks. */
  overlayNetworks: readonly string[];
  /**
   * The cluster and node that an agent's tasks belong to. Outside of a cluster, tasks run on the Docker engine's own
   * host.
   */
  cluster: string;
  node: string;
  /** The node's network, and the only one of BRIDGE tasks. */
  network: string;
  /**
   * The container that owns the node's network namespace. The agent and tasks on the HOST network share that namespace.
   */
  nodeContainer: string;
  /** Maps the node's folders to their Docker volumes, if tasks mount subpaths of those volumes instead of the folders' paths. */
  subpathVolumes: Readonly<Record<string, string>>;
  /** Is set in a test's or a worktree's cluster, whose tasks get its own Docker volumes in place of named ones. */
  ownVolumes: OwnVolumeSettings;
  /** The host ports that Marathon gives only to apps that name them. Upstream may give them to any app. */
  fixedPorts: readonly number[] | undefined;
  /** Whether Marathon names a Docker task's secrets in a label, as upstream agents need it; see task-secrets.ts. */
  labelsSecrets: boolean | undefined;
  /** Whether Marathon refuses the requests that the upstream one refuses. */
  isStrict: boolean | undefined;
  /** The agent's disk budgets. Those that are left out have their defaults. */
  budgets: Partial<Budgets>;
}

const splitWords = (text: string) => text.split(' ');

/** Each setting's variable, and how to read it. */
const variables: { readonly [S in keyof ServerSettings]: readonly [string, (text: string) => ServerSettings[S]] } = {
  agentReturnMs: ['DEVCLUSTER_AGENT_RETURN_MS', Number],
  // Stored plans have this variable, so it keeps its name.
  extraProbes: ['DEVCLUSTER_EARLY_HEALTH_CHECKS', (text) => text === 'true'],
  jsonpPages: ['DEVCLUSTER_JSONP_PAGES', splitWords],
  consolePage: ['DEVCLUSTER_CONSOLE_PAGE', String],
  published: ['DEVCLUSTER_PUBLISHED', JSON.parse],
  nameservers: ['DEVCLUSTER_NAMESERVERS', splitWords],
  hostsFile: ['DEVCLUSTER_HOSTS_FILE', String],
  fallbackHosts: ['DEVCLUSTER_FALLBACK_HOSTS', String],
  extraNames: ['DEVCLUSTER_EXTRA_NAMES', JSON.parse],
  aliasesFile: ['DEVCLUSTER_ALIASES_FILE', String],
  blockedNames: ['DEVCLUSTER_BLOCKED_NAMES', splitWords],
  resolverGroups: ['DEVCLUSTER_RESOLVER_GROUPS', JSON.parse],
  gateway: ['DEVCLUSTER_GATEWAY', String],
  subnet: ['DEVCLUSTER_TASK_SUBNET', String],
  routerUrl: ['DEVCLUSTER_ROUTER_URL', String],
  overlayNetworks: ['DEVCLUSTER_OVERLAY_NETWORKS', splitWords],
  cluster: ['DEVCLUSTER_CLUSTER', String],
  node: ['DEVCLUSTER_NODE', String],
  network: ['DEVCLUSTER_NETWORK', String],
  nodeContainer: ['DEVCLUSTER_NODE_CONTAINER', String],
  subpathVolumes: ['DEVCLUSTER_SUBPATH_VOLUMES', JSON.parse],
  ownVolumes: ['DEVCLUSTER_OWN_VOLUMES', JSON.parse],
  fixedPorts: ['DEVCLUSTER_FIXED_PORTS', (text) => splitWords(text).map(Number)],
  labelsSecrets: ['DEVCLUSTER_LABELS_SECRETS', (text) => text === 'true'],
  isStrict: ['DEVCLUSTER_STRICT_MARATHON', (text) => text === 'true'],
  budgets: ['DEVCLUSTER_AGENT_BUDGETS', JSON.parse],
};
const names = Object.keys(variables) as (keyof ServerSettings)[];

function formatSetting(value: unknown): string {
  if (Array.isArray(value)) return value.join(' ');
  return typeof value === 'object' ? JSON.stringify(value) : String(value);
}

export function encodeServerSettings(settings: Partial<ServerSettings>): Record<string, string> {
  return Object.fromEntries(
    names.flatMap((name) => {
      const value = settings[name];
      return value === undefined ? [] : [[variables[name][0], formatSetting(value)]];
    }),
  );
}

export function readServerSettings(env: Readonly<Record<string, string>>): Partial<ServerSettings> {
  return Object.fromEntries(
    names.flatMap((name) => {
      const [variable, read] = variables[name];
      return env[variable] ? [[name, read(env[variable])]] : [];
    }),
  );
}
