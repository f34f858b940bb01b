import type { Budgets } from './budgets.ts';
import type { ExtraNames } from './extra-names.ts';

/**
 * The settings that only devcluster's own servers have. The real programs would refuse them as flags, so they are
 * variables.
 */
export interface ServerSettings {
  /**
   * How long a newly elected master waits for the last leader's agents before it calls them unreachable. The real one
   * waits for `agent_reregister_timeout`, which can't be less than ten minutes.
   */
  agentReturnMs: number;
  /** Whether an agent probes a new task before the default delay of its health check has passed. */
  earlyHealthChecks: boolean;
  /** Origins of the web pages that may read masters and agents by JSONP. The real ones answer every page. */
  jsonpPages: readonly string[];
  /** The URL of the node's console, to which browsers are sent. */
  consolePage: string;
  /** The laptop's `host:port` for services that have other addresses in their cluster, by these. */
  published: Readonly<Record<string, string>>;
  /** How tasks that run as processes resolve the cluster's names: by nameservers on port 53, or else by a hosts file. */
  nameservers: readonly string[];
  hostsFile: string;
  /** With nameservers: the hosts file to use while the machine has no resolv.conf. */
  fallbackHosts: string;
  /** DC/OS' names and the aliases, for Mesos-DNS. */
  extraNames: ExtraNames;
  /** The cluster and node that an agent's tasks belong to; outside of a cluster, they run on the engine's own host. */
  cluster: string;
  node: string;
  /** The node's network, and the only one of BRIDGE tasks. */
  network: string;
  /** The container whose network namespace is the node's, and which has this agent and HOST tasks in it. */
  nodeContainer: string;
  /** The host ports that Marathon gives only to apps that name them. Upstream may give them to any app. */
  fixedPorts: readonly number[] | undefined;
  /** Those of an agent's budgets that differ from the defaults. */
  budgets: Partial<Budgets>;
}

const words = (text: string) => text.split(' ');

/** Each setting's variable, and how to read it. */
const variables: { readonly [S in keyof ServerSettings]: readonly [string, (text: string) => ServerSettings[S]] } = {
  agentReturnMs: ['DEVCLUSTER_AGENT_RETURN_MS', Number],
  earlyHealthChecks: ['DEVCLUSTER_EARLY_HEALTH_CHECKS', (text) => text === 'true'],
  jsonpPages: ['DEVCLUSTER_JSONP_PAGES', words],
  consolePage: ['DEVCLUSTER_CONSOLE_PAGE', String],
  published: ['DEVCLUSTER_PUBLISHED', JSON.parse],
  nameservers: ['DEVCLUSTER_NAMESERVERS', words],
  hostsFile: ['DEVCLUSTER_HOSTS_FILE', String],
  fallbackHosts: ['DEVCLUSTER_FALLBACK_HOSTS', String],
  extraNames: ['DEVCLUSTER_EXTRA_NAMES', JSON.parse],
  cluster: ['DEVCLUSTER_CLUSTER', String],
  node: ['DEVCLUSTER_NODE', String],
  network: ['DEVCLUSTER_NETWORK', String],
  nodeContainer: ['DEVCLUSTER_NODE_CONTAINER', String],
  fixedPorts: ['DEVCLUSTER_FIXED_PORTS', (text) => words(text).map(Number)],
  budgets: ['DEVCLUSTER_AGENT_BUDGETS', JSON.parse],
};
const names = Object.keys(variables) as (keyof ServerSettings)[];

export function toVariables(settings: Partial<ServerSettings>): Record<string, string> {
  return Object.fromEntries(
    names.flatMap((name) => {
      const value = settings[name];
      if (value === undefined) return [];
      const text = Array.isArray(value) ? value.join(' ') : typeof value === 'object' ? JSON.stringify(value) : value;
      return [[variables[name][0], String(text)]];
    }),
  );
}

export function readSettings(env: Readonly<Record<string, string>>): Partial<ServerSettings> {
  return Object.fromEntries(
    names.flatMap((name) => {
      const [variable, read] = variables[name];
      return env[variable] ? [[name, read(env[variable])]] : [];
    }),
  );
}
