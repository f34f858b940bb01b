// What the setting `network.allowed` means for a cluster. In Docker, a missing key is an empty list, and `all` opens the
// cluster. Local processes have the user's own network.
import { parseAllowedHost } from '#protocols/devcluster/allowed-hosts';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { Variables } from '#support/processes/variables';
import type { ClusterConfig, RawConfig, RuntimeKind } from './types.ts';

type WithNetwork = { network: Pick<ClusterConfig['network'], 'allowed'> };

/** The fields of a cluster's record that say why it is open. */
interface OpenRecord {
  runtime: RuntimeKind;
  config: Pick<ClusterConfig, 'runtime'> & WithNetwork;
  plan?: { router?: unknown } | undefined;
  overrides?: Pick<RawConfig, 'runtime'> | undefined;
  isOpenedByVariable?: boolean | undefined;
}

/** @returns the list of an isolated cluster, or undefined if its tasks may reach everything */
export function readAllowedHosts({ network: { allowed } }: WithNetwork): readonly string[] | undefined {
  return allowed === 'all' ? undefined : allowed;
}

export function isIsolated(config: WithNetwork): boolean {
  return readAllowedHosts(config) !== undefined;
}

export function withAllowedHosts<Config extends WithNetwork>(
  config: Config,
  allowed: readonly string[] | 'all',
): Config {
  return { ...config, network: { ...config.network, allowed } };
}

/** Returns the configuration as a cluster in Docker gets it, for which a missing key is an empty list. */
export function withDefaultIsolation<Config extends WithNetwork>(config: Config): Config {
  return withAllowedHosts(config, config.network.allowed ?? []);
}

/** Whether DEVCLUSTER_ALLOWED opens the cluster. @throws DevclusterError usage for another value than `all` */
export function isOpenedByVariable({ DEVCLUSTER_ALLOWED: value }: Variables): boolean {
  if (!value || value === 'all') return value === 'all';
  throw new DevclusterError('usage', 'CONFIG_INVALID', "DEVCLUSTER_ALLOWED: must be 'all'", {
    hint: 'List single hosts under `network.allowed` in devcluster.yml.',
  });
}

/**
 * Compares a file's `network.allowed` with a cluster's. The order, the case and duplicates of entries don't matter.
 * @param configured the value as it is written, which is null for an empty key
 * @param inForce undefined for a cluster that isn't isolated
 * @returns what the file changes, as the rest of a sentence, or undefined if nothing differs
 */
export function describeIsolationDifference(
  configured: unknown,
  inForce: readonly string[] | undefined,
): string | undefined {
  if (configured === undefined) return undefined;
  if (!inForce) return configured === 'all' ? undefined : 'isolates the cluster';
  if (configured === 'all') return 'opens the cluster';
  const entries = configured ?? [];
  // An invalid entry isn't quoted, since it may be a URL with a password.
  if (!Array.isArray(entries) || !entries.every((entry) => typeof entry === 'string' && parseAllowedHost(entry)))
    return 'has an invalid list';
  const changes = Object.entries({ adds: listMissing(entries, inForce), removes: listMissing(inForce, entries) })
    .filter(([, changed]) => changed.length > 0)
    .map(([verb, changed]) => `${verb} ${formatEntries(changed)}`);
  return changes.join(', and ') || undefined;
}

/** Lists the entries that the other list lacks. */
function listMissing(entries: readonly string[], others: readonly string[]): string[] {
  const known = new Set(others.map((entry) => entry.toLowerCase()));
  return [...new Set(entries.map((entry) => entry.toLowerCase()))].filter((entry) => !known.has(entry));
}

/**
 * Creates the error of anything that can't enforce the list.
 * @param cause a clause @param remedy the beginning of a sentence
 */
export function createIsolationError(cause: string, remedy: string): DevclusterError {
  return new DevclusterError('missing', 'CANNOT_ISOLATE', `The cluster can't be isolated: ${cause}`, {
    hint: `${remedy}. Or set \`network.allowed: all\` in devcluster.yml, or DEVCLUSTER_ALLOWED=all for CI alone, and apps reach everything that this machine reaches, including production.`,
  });
}

/** A sentence names at most this many entries. */
const maxNamedEntries = 5;

export const unisolatedNote = 'Not isolated: local processes reach everything that this machine reaches.';

/** @returns undefined for a cluster that is isolated, or that has no nodes yet */
export function describeOpenCluster(record: OpenRecord): string | undefined {
  const { runtime, config, plan, isOpenedByVariable } = record;
  if (!plan || plan.router) return undefined;
  if (runtime === 'process') {
    if (config.runtime !== 'process') return `${unisolatedNote} \`runtime: auto\` has chosen them.`;
    const origin = record.overrides?.runtime === 'process' ? ', as an option or a variable of `up` has set it' : '';
    return `${unisolatedNote} The runtime is \`process\`${origin}.`;
  }
  const setting =
    config.network.allowed === 'all'
      ? '`network.allowed` is `all`'
      : adaptCommands("`devcluster up` hasn't isolated the cluster yet");
  return `Not isolated: apps reach everything that this machine reaches, since ${isOpenedByVariable ? 'DEVCLUSTER_ALLOWED was `all` for the last `up`' : setting}.`;
}

/** Says in a sentence what the apps of an isolated cluster reach. */
export function describeIsolation(allowed: readonly string[]): string {
  if (allowed.length === 0) return 'Isolated: apps reach no outside host.';
  return `Isolated: outside the cluster, apps reach only ${formatEntries(allowed)}.`;
}

function formatEntries(entries: readonly string[]): string {
  const rest = entries.length > maxNamedEntries ? ` and ${entries.length - maxNamedEntries} more` : '';
  return `${entries.slice(0, maxNamedEntries).join(', ')}${rest}`;
}
