import { unblockOptionCode } from '#protocols/devcluster/blocked-names';
import { isExtraName } from '#protocols/devcluster/extra-names';
import type { ServerAddress } from '#support/net/server-address';
import { answerQuestion, isInZone, type Zone } from './answer.ts';
import { parseResolver } from './config.ts';
import { type DnsListener, type DnsListenerOptions, listenForDns } from './dns-listener.ts';
import type { DnsForwarder, DnsTransport } from './forward.ts';
import type { Lookup } from './lookup-history.ts';
import {
  type DnsQuery,
  encodeDnsResponse,
  encodeFailure,
  maxUdpBytes,
  rcodes,
  readQuery,
  readResponseCode,
  recordTypes,
} from './packet.ts';
import { getActiveResolvers } from './system-resolvers.ts';

export interface DnsServerOptions extends Omit<DnsListenerOptions, 'respond'> {
  /** The current zone, for a client with this address. */
  zone(client: string | undefined): Zone;
  forward: DnsForwarder;
  random: () => number;
}

/** @throws the system's error (EADDRINUSE, EACCES, …) */
export function startDnsServer(options: DnsServerOptions): Promise<DnsListener> {
  return listenForDns({
    ...options,
    respond: (message, transport, client) => respondToQuery(message, transport, options, client),
  });
}

/** Selects the resolvers for a name outside the cluster's domain. Without any, the query gets REFUSED. */
export function selectResolvers(name: string, zone: Zone): ServerAddress[] {
  const { config } = zone;
  if (!config.ExternalOn) return [];
  // Of the zones that contain the name, the most specific one counts.
  const forwardingZone = Object.keys(config.ZoneResolvers)
    .filter((candidate) => isInZone(name, candidate))
    .sort((a, b) => b.length - a.length)[0];
  const list = forwardingZone === undefined ? getActiveResolvers(zone) : config.ZoneResolvers[forwardingZone]!;
  return list.map(parseResolver).filter((resolver) => resolver !== undefined);
}

/** Returns the encoded response to a DNS message, or undefined if it gets none. Never rejects. */
export async function respondToQuery(
  message: Buffer,
  transport: DnsTransport,
  options: Pick<DnsServerOptions, 'zone' | 'forward' | 'random'>,
  client?: string,
): Promise<Buffer | undefined> {
  const query = readQuery(message);
  if (!query) return undefined;
  if (!('question' in query)) return encodeFailure(message, query.rcode);
  const zone = options.zone(client);
  const { config } = zone;
  // The client's maximum size (EDNS0) is ignored. Upstream looks for it in its own response, which never has it.
  const maxBytes = transport === 'udp' ? maxUdpBytes : 0xffff;
  const isOwnName = (name: string) => isInZone(name, config.Domain) || isExtraName(name, zone.extraNames);
  const { name } = query.question;
  const recordAndReturn = (response: Buffer, outcome = readOutcome(response)) => {
    if (client && outcome && isWorthRecording(query, transport, outcome)) zone.history?.record(name, client, outcome);
    return response;
  };
  if (isOwnName(name)) {
    const answer = answerQuestion(query.question, zone, options.random);
    return recordAndReturn(encodeDnsResponse(query, answer, maxBytes, config.SetTruncateBit));
  }
  if (!isFromFetcher(query) && zone.blocklist?.check(name, (each) => each !== config.Domain && isOwnName(each)))
    return recordAndReturn(encodeEmptyResponse(query, rcodes.nameError), 'blocked');
  const resolvers = selectResolvers(name, zone);
  if (resolvers.length === 0) return recordAndReturn(encodeEmptyResponse(query, rcodes.refused));
  const reply = await options.forward(message, resolvers, transport);
  return recordAndReturn(reply ?? encodeEmptyResponse(query, rcodes.serverFailure));
}

const isFromFetcher = ({ optionCodes }: DnsQuery) => optionCodes?.includes(unblockOptionCode) === true;

/** Reads a response's header. A response with neither an error nor an answer has no outcome. */
function readOutcome(response: Buffer): Lookup['outcome'] | undefined {
  const rcode = readResponseCode(response);
  const answerCount = response.readUInt16BE(6);
  if (rcode !== rcodes.ok) return 'failed';
  return answerCount > 0 ? 'resolved' : undefined;
}

/**
 * Only queries for IPv4 addresses count, since sound programs try other types in vain all the time. Failures over TCP
 * are those of devcluster's own probes: resolvers use TCP only for an answer that is too long for UDP.
 */
function isWorthRecording(query: DnsQuery, transport: DnsTransport, outcome: Lookup['outcome']): boolean {
  if (query.question.type !== recordTypes.A || isFromFetcher(query)) return false;
  return transport === 'udp' || outcome === 'resolved';
}

function encodeEmptyResponse(query: DnsQuery, rcode: number): Buffer {
  const response = {
    rcode,
    // Unless an NXDOMAIN is authoritative, Docker's resolver asks the container's next nameserver.
    authoritative: rcode === rcodes.nameError,
    recursionAvailable: false,
    answers: [],
    authorities: [],
    additionals: [],
  };
  return encodeDnsResponse(query, response, maxUdpBytes, false);
}
