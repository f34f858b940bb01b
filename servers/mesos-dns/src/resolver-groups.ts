/**
 * Forwards to two groups of resolvers that know different names: the host machine's, and those of a Docker engine in a
 * virtual machine. Within one list, the first "no such name" is final. Here, a name resolves if either group knows it.
 */
import type { ServerSettings } from '#protocols/devcluster/server-settings';
import type { ServerAddress } from '#support/net/server-address';
import { parseResolver } from './config.ts';
import { createDnsForwarder, type DnsForwarder, type DnsForwarderOptions, type DnsTransport } from './forward.ts';
import { mayHaveRecords, rcodes, readResponseCode } from './packet.ts';

/** After this fraction of the timeout, the second group is queried too, and its answer is as good as the first's. */
const secondGroupFraction = 0.1;
/** After this fraction, one group's "no such name" or empty reply stands without the other's reply, so that the client still gets it. */
const lastReplyFraction = 0.6;

interface Group {
  query(message: Buffer, transport: DnsTransport): Promise<Buffer | undefined>;
  /** Is false while the group's last query has had no reply. Nobody waits for such a group, but it is still queried. */
  isResponsive: boolean;
}

/** Returns a forwarder that splits the list of both groups' resolvers. It treats any other list, such as a zone's, as usual. */
export function createGroupForwarder(
  options: DnsForwarderOptions,
  groups: ServerSettings['resolverGroups'],
): DnsForwarder {
  const forward = createDnsForwarder(options);
  const parse = (resolvers: readonly string[]) => resolvers.flatMap((resolver) => parseResolver(resolver) ?? []);
  const [first, second] = [createGroup(options, parse(groups.first)), createGroup(options, parse(groups.second))];
  const allResolvers = JSON.stringify(parse([...groups.first, ...groups.second]));
  return (message, resolvers, transport) =>
    JSON.stringify(resolvers) === allResolvers
      ? queryGroups(options, [first, second], (group) => group.query(message, transport))
      : forward(message, resolvers, transport);
}

/** Each group has its own forwarder, so that the queries to an unreachable group don't use up the other's sockets. */
function createGroup(options: DnsForwarderOptions, resolvers: readonly ServerAddress[]): Group {
  const forward = createDnsForwarder(options);
  const group: Group = {
    isResponsive: true,
    async query(message, transport) {
      const reply = await forward(message, resolvers, transport);
      group.isResponsive = reply !== undefined;
      return reply;
    },
  };
  return group;
}

/** Never rejects. @returns the first reply with records, or else the best one by `ranks` */
function queryGroups(
  { clock, timeoutMs }: DnsForwarderOptions,
  [first, second]: readonly [Group, Group],
  query: (group: Group) => Promise<Buffer | undefined>,
): Promise<Buffer | undefined> {
  const [untried, pending] = [new Set([first, second]), new Set([first, second])];
  let bestReply: Buffer | undefined;
  let isLate = false;
  return new Promise((resolve) => {
    const finishIfDecided = () => {
      const isWorthWaiting = !isLate && [...pending].some(({ isResponsive }) => isResponsive);
      const rank = rankReply(bestReply);
      if (pending.size > 0 && rank < ranks.records && (rank < ranks.noSuchName || isWorthWaiting)) return;
      untried.clear();
      for (const cancel of timers) cancel();
      resolve(bestReply);
    };
    const start = async (group: Group) => {
      if (!untried.delete(group)) return;
      const reply = await query(group);
      pending.delete(group);
      if (rankReply(reply) > rankReply(bestReply)) bestReply = reply;
      if (rankReply(bestReply) < ranks.records) void start(second);
      finishIfDecided();
    };
    const timers = [
      clock.after(timeoutMs * secondGroupFraction, () => void start(second)),
      clock.after(timeoutMs * lastReplyFraction, () => {
        isLate = true;
        finishIfDecided();
      }),
    ];
    void start(first);
    if (!first.isResponsive) void start(second);
  });
}

/** Signed zones may report an unknown name as a success without records, so such a reply doesn't end the search. */
const ranks = { none: 0, failure: 1, noSuchName: 2, empty: 3, records: 4 } as const;

function rankReply(reply: Buffer | undefined): number {
  if (!reply) return ranks.none;
  const code = readResponseCode(reply);
  if (code === rcodes.ok) return mayHaveRecords(reply) ? ranks.records : ranks.empty;
  return code === rcodes.nameError ? ranks.noSuchName : ranks.failure;
}
