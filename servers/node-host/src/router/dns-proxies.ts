// Stands in for the nameservers to which Mesos-DNS forwards, so that the router sees each outside name before a task does.
import { listenForDns } from '#mesos-dns/dns-listener';
import { createDnsForwarder, type DnsTransport } from '#mesos-dns/forward';
import { readQuery } from '#mesos-dns/packet';
import type { RouterSpec } from '#protocols/devcluster/router';
import type { Scope } from '#support/async/scope';
import type { Logger } from '#support/logging/logger';
import { createNetwork } from '#support/net/network';
import type { ServerAddress } from '#support/net/server-address';
import { systemClock } from '#support/time/clock';
import type { Lookups } from './lookups.ts';
import { locateDnsProxy } from './rules.ts';

/** This is the default of Mesos-DNS, which asks the next nameserver by itself. */
const timeoutMs = 5000;

export async function startDnsProxies(
  { address, nameservers }: Pick<RouterSpec, 'address' | 'nameservers'>,
  lookups: Lookups,
  { scope, log }: { scope: Scope; log: Logger },
): Promise<void> {
  const network = createNetwork();
  scope.defer(() => network.close());
  // Each nameserver has its own forwarder, so that the queries to an unreachable one don't use up the others' sockets.
  const createResponder = (nameserver: ServerAddress) => {
    const forward = createDnsForwarder({ network, clock: systemClock, log, timeoutMs, signal: scope.signal });
    return async (message: Buffer, transport: DnsTransport) => {
      const reply = readQuery(message) && (await forward(message, [nameserver], transport));
      return reply && lookups.filterReply(reply).catch((error) => void log.warn("a name can't be opened", { error }));
    };
  };
  for (const [index, respond] of nameservers.map(createResponder).entries()) {
    const listener = await listenForDns({ host: address, port: locateDnsProxy(index), respond, network, log });
    scope.defer(() => listener.close());
  }
}
