// Proposes the entries of `network.allowed` without which the definitions' `fetch` would be refused.
import { parseAllowedHost } from '#protocols/devcluster/allowed-hosts';
import { isDcosName } from '#protocols/devcluster/extra-names';
import { valueOr } from '#support/errors';
import { createTaskNetwork, decideHostAccess, type TaskNetwork } from '../../../config/host-access.ts';
import { readAllowedHosts, withAllowedHosts } from '../../../config/isolation.ts';
import type { ClusterConfig } from '../../../config/types.ts';
import { createFinding, setting } from '../../preflight/findings.ts';
import { listDownloads } from '../../preflight/prerequisites.ts';
import type { Finding, ParsedDefinition } from '../../preflight/types.ts';
import { hiddenValue } from './service-needs.ts';

/** The other schemes, such as s3 and hdfs, don't name the hosts that deliver the file. */
const defaultPorts: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443, 'ftp:': 21, 'ftps:': 990 };

/** Matches a wildcard, the placeholder `__NAME__`, and the word that replaces a value from the shell. */
const unknownHost = new RegExp(`\\*|__\\w+__|${hiddenValue}`);

/**
 * Returns a finding for each URI that an isolated cluster would refuse. Its fix is the entry. If the host isn't known,
 * it has no fix. No finding repeats a URI, which may have a password.
 */
export function checkFetchHosts(workloads: readonly ParsedDefinition[], config: ClusterConfig): Finding[] {
  const network = createTaskNetwork(config);
  if (!network.allowed) return [];
  return workloads.flatMap((workload) =>
    listDownloads(workload).flatMap(({ uri, list: field }) => {
      const server = parseServer(uri);
      if (server && isReached(server, network)) return [];
      const entry = server && formatEntry(server);
      if (!entry) {
        const problem = "a URI's host isn't a full name or an IPv4 address, so its download may be refused";
        const remedy = 'Add the real host and its port to `network.allowed`.';
        return [createFinding(workload, { kind: 'uri', field, problem, remedy })];
      }
      const fix = setting(['network', 'allowed'], [entry]);
      const details = { field, host: server.host, problem: `it fetches from ${entry}`, fix, purpose: 'to fetch files' };
      return [createFinding(workload, { kind: 'address', ...details })];
    }),
  );
}

/** Returns the configuration with the entries that these findings add to its list. */
export function addAllowedHosts(config: ClusterConfig, findings: readonly Finding[]): ClusterConfig {
  const allowed = readAllowedHosts(config);
  return allowed ? withAllowedHosts(config, [...allowed, ...listAddedHosts(findings)]) : config;
}

export function listAddedHosts(findings: readonly Finding[]): string[] {
  return findings.flatMap(({ fix }) =>
    fix?.type === 'setting' && fix.path[1] === 'allowed' ? (fix.value as string[]) : [],
  );
}

/** Selects the findings with an entry, except for the hosts to which the proposal gives an alias. */
export function selectNeededEntries(findings: readonly Finding[], solved: readonly Finding[]): Finding[] {
  const aliases = solved.flatMap(({ fix }) =>
    fix?.type === 'setting' && fix.path[1] === 'aliases' ? fix.path[2] : [],
  );
  return findings.filter(({ fix, host }) => fix && !aliases.includes(host));
}

interface Server {
  host: string;
  port: number;
}

function parseServer(uri: string): Server | undefined {
  const url = valueOr(() => new URL(uri), undefined);
  const defaultPort = url && defaultPorts[url.protocol];
  // If an empty variable has replaced the host, `URL` takes the path for it.
  if (!url || !defaultPort || /^\w+:\/{3}/.test(uri)) return undefined;
  return { host: url.hostname.toLowerCase().replace(/\.$/, ''), port: Number(url.port || defaultPort) };
}

/** A name of DC/OS needs `platform: dcos` instead of an entry. */
function isReached({ host, port }: Server, network: TaskNetwork): boolean {
  return isDcosName(host) || ['local', 'listed'].includes(decideHostAccess(network, host, port));
}

/** A short name gets no entry, since the router only sees it with a search domain. */
function formatEntry({ host, port }: Server): string | undefined {
  const entry = `${host}:${port}`;
  return host.includes('.') && !unknownHost.test(host) && parseAllowedHost(entry) ? entry : undefined;
}
