// `devcluster dns`: queries the cluster's Mesos-DNS, and explains why a name wasn't resolved.

import type { RecordType } from 'dns-packet';
import { findAlias } from '#protocols/devcluster/aliases';
import { findBlockingPattern } from '#protocols/devcluster/blocked-names';
import { isDcosName, isExtraName } from '#protocols/devcluster/extra-names';
import { placeholderSubnet } from '#protocols/devcluster/router';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import { type DnsReply, queryDns } from '#protocols/dns/query';
import { raceStaggered } from '#support/async/stagger';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { parseAddressRange, rangeContains } from '#support/net/ipv4';
import { splitAddress } from '#support/net/server-address';
import { nameSettings, nameStatusCommand } from '#support/wording';
import { createNotInClusterError } from '../../clients/http.ts';
import { groupResolvers, mapNameservers } from '../../components/mesos-dns.ts';
import { findProxiedNameserver } from '../../components/router.ts';
import { servicesOf } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { PlannedRecord } from '../state/record.ts';
import { mayLackUdp } from './udp-check.ts';

type Cluster = Pick<PlannedRecord, 'plan' | 'allocation'>;

/** This is long enough for Mesos-DNS to get past two unresponsive nameservers. */
const forwardedTimeoutMs = 4800;

/**
 * Looks a name up at the first Mesos-DNS that responds.
 * @throws DevclusterError DNS_NO_ANSWER, which says whether Mesos-DNS or a nameserver behind it is unresponsive
 */
export async function lookUpName(cluster: Cluster, name: string, type: RecordType): Promise<DnsReply> {
  const { plan } = cluster;
  if (plan.endpoints.dns.length === 0) throw createNotInClusterError('Mesos-DNS');
  if (isForwarded(plan, name)) return lookUpForwardedName(cluster, name, type);
  const query = (address: string, signal: AbortSignal) => queryDns(splitAddress(address), { name, type }, { signal });
  return raceStaggered(plan.endpoints.dns, query).catch(({ errors }: AggregateError) => Promise.reject(errors.at(-1)));
}

/** Queries for one of the cluster's own names before and after show whether Mesos-DNS itself works. */
async function lookUpForwardedName(cluster: Cluster, name: string, type: RecordType): Promise<DnsReply> {
  const { plan } = cluster;
  // Mesos-DNS forwards a question by the transport that it came by, and some nameservers serve only UDP.
  const forwardedQueryOptions = { transport: mayLackUdp(plan) ? 'tcp' : 'udp', timeoutMs: forwardedTimeoutMs } as const;
  let failure: unknown;
  for (const address of plan.endpoints.dns) {
    const server = splitAddress(address);
    const queryOwnName = () => queryDns(server, { name: `leader.${readForwardingSettings(plan).domain}`, type: 'A' });
    try {
      await queryOwnName();
      const reply = await queryDns(server, { name, type }, forwardedQueryOptions).catch(() => undefined);
      if (reply) return reply;
      await queryOwnName();
    } catch (error) {
      const message = `No DNS answer for ${name} ${type}: Mesos-DNS at ${address} doesn't answer`;
      const hint = `See ${nameStatusCommand()}.`;
      failure = new DevclusterError('timeout', 'DNS_NO_ANSWER', message, { hint, cause: error });
      continue;
    }
    const { upstream, hint } = describeUpstream(cluster, name);
    const message = `No DNS answer for ${name} ${type}: Mesos-DNS works, but got no answer from ${upstream}`;
    throw new DevclusterError('timeout', 'DNS_NO_ANSWER', message, { hint });
  }
  throw failure;
}

/** Whether the router of an isolated cluster has replaced a name's addresses, since it refuses connections to them. */
export function hasPlaceholder(
  { router }: Pick<ClusterPlan, 'router'>,
  { answers }: Pick<DnsReply, 'answers'>,
): boolean {
  const placeholders = parseAddressRange(placeholderSubnet)!;
  return router !== undefined && answers.some((each) => each.type === 'A' && rangeContains(placeholders, each.data));
}

/** Why an alias or a name outside the cluster's domain wasn't resolved; undefined if there is nothing to add. */
export function explainLookupFailure(cluster: Cluster, name: string, rcode: string): string | undefined {
  const { plan, allocation } = cluster;
  const explanation = rcode === 'NOERROR' ? undefined : explainExtraName(plan, name.toLowerCase());
  if (explanation) return explanation;
  const pattern = isForwarded(plan, name) && findBlockingPattern(name, readForwardingSettings(plan).blockedNames);
  const listNote = plan.router ? ' To be reached, it must also be in `network.allowed`.' : '';
  if (pattern) return `${name} is blocked by \`${pattern}\` in \`network.blocked\`.${listNote}`;
  if (!['SERVFAIL', 'REFUSED'].includes(rcode) || !isForwarded(plan, name)) return undefined;
  if (!readForwardingSettings(plan).enabled)
    return allocation.resolvers?.length === 0
      ? adaptCommands(
          'Mesos-DNS forwards no names: at the last `up`, this machine had no nameserver that containers can use (IPv4, not loopback). Run `devcluster up` when it has one, or set network.resolvers.',
        )
      : 'Mesos-DNS forwards no names: externalOn is false in its flags.';
  const { upstream, hint } = describeUpstream(cluster, name);
  return `Mesos-DNS works, but got no usable answer from ${upstream}. ${hint}`;
}

/** Explains a failed lookup of a name that only the embedded Mesos-DNS serves: an alias, or a name of DC/OS. */
function explainExtraName(plan: ClusterPlan, name: string): string | undefined {
  const { dcos, aliases } = readForwardingSettings(plan).extraNames ?? {};
  const alias = findAlias(aliases, name);
  if (alias)
    return adaptCommands`${name} is an alias of ${alias.target}, which has no running task. See \`devcluster apps\`.`;
  if (!dcos && isDcosName(name))
    return `DC/OS' names need \`platform: dcos\` in ${nameSettings()}, and the embedded Mesos-DNS.`;
  return undefined;
}

/** Names the nameservers to which Mesos-DNS forwards this name, with a hint for when they fail. */
function describeUpstream(cluster: Cluster, name: string): { upstream: string; hint: string } {
  const { upstream, hint } = describeNameservers(cluster, name);
  if (!cluster.plan.router) return { upstream, hint };
  return { upstream, hint: `Look-ups pass the cluster's router, so see ${nameStatusCommand()} first. ${hint}` };
}

function describeNameservers({ plan, allocation }: Cluster, name: string): { upstream: string; hint: string } {
  const { resolvers, zones } = readForwardingSettings(plan);
  const [, zoneServers] = Object.entries(zones).find(([zone]) => isInZone(name, zone)) ?? [];
  const servers = zoneServers ?? resolvers;
  if (servers.length === 0)
    return {
      upstream: 'the nameservers in /etc/resolv.conf',
      hint: "Check this machine's network, and that the file lists any.",
    };
  const upstream = servers.join(', ');
  if (upstream === allocation.dockerHostResolvers?.join(', '))
    return {
      upstream: `Docker's nameserver ${upstream}`,
      hint: adaptCommands("If Docker's network settings have changed, run `devcluster stop` and `devcluster up`."),
    };
  // The allocation has the nameservers that the last `up` has found; any others come from devcluster.yml.
  const { first, second } = groupResolvers(allocation);
  const usesMachineNameservers = !zoneServers && upstream === [...first, ...second].join(', ');
  return usesMachineNameservers
    ? {
        upstream,
        hint: adaptCommands(
          "Check this machine's network. If it has changed, `devcluster up` takes its new nameservers.",
        ),
      }
    : { upstream, hint: `Check this machine's network, and the resolvers in ${nameSettings()}.` };
}

/** Reads the settings from the planned `config.json` of Mesos-DNS, whose keys may have any case. */
function readForwardingSettings(plan: ClusterPlan) {
  const service = plan.nodes.flatMap(servicesOf).find(({ component }) => component === 'mesos-dns');
  const planned = JSON.parse(service?.files[0]?.content ?? '{}');
  const entries = Object.entries(mapNameservers(planned, (address) => findProxiedNameserver(plan.router, address)));
  const settings: {
    domain?: string;
    externalon?: boolean;
    resolvers?: string[];
    zoneresolvers?: Record<string, string[]>;
  } = Object.fromEntries(entries.map(([key, value]) => [key.toLowerCase(), value]));
  return {
    domain: settings.domain ?? plan.domain,
    enabled: settings.externalon !== false,
    resolvers: settings.resolvers ?? ['8.8.8.8'],
    zones: settings.zoneresolvers ?? {},
    extraNames: readServerSettings(service?.env ?? {}).extraNames,
    blockedNames: readServerSettings(service?.env ?? {}).blockedNames ?? [],
  };
}

/** Whether Mesos-DNS passes the name on to another nameserver, instead of resolving it itself. */
export function isForwarded(plan: ClusterPlan, name: string): boolean {
  const { domain, extraNames } = readForwardingSettings(plan);
  return !isInZone(name, domain) && !isExtraName(name, extraNames);
}

function isInZone(name: string, zone: string): boolean {
  return `.${name}`.toLowerCase().endsWith(`.${zone.replace(/\.$/, '')}`.toLowerCase());
}
