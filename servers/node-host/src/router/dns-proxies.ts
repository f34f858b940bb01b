// Stands in for the nameservers to which Mesos-DNS forwards, so that the router sees each outside name before a task does.
// The proxies are at the router's own address, since a NAT rule of Docker's machine could take a query to the
// nameserver's.
import { listenForDns } from '#mesos-dns/dns-listener';
import { createDnsForwarder, type DnsTransport } from '#mesos-dns/forward';
import { readQuery } from '#mesos-dns/packet';
import { locateDnsProxy } from '#protocols/devcluster/router';
import type { Scope } from '#support/async/scope';
import type { Logger } from '#support/logging/logger';
import { createNetwork } from '#support/net/network';
import type { ServerAddress } from '#support/net/server-address';
import { systemClock } from '#support/time/clock';
import type { Firewall } from './firewall.ts';
import { filterReply } from './lookups.ts';

/** This is the default of Mesos-DNS, which asks the next nameserver by itself. */
const timeoutMs = 5000;

/** @returns a function that sets the nameservers, and resolves once each has a proxy */
export function createDnsProxies(
  address: string,
  firewall: Firewall,
  { scope, log }: { scope: Scope; log: Logger },
): (nameservers: readonly ServerAddress[]) => Promise<void> {
  const network = createNetwork();
  scope.defer(() => network.close());
  let current: readonly ServerAddress[] = [];
  let proxyCount = 0;
  // Each nameserver has its own forwarder, so that the queries to an unreachable one don't use up the others' sockets.
  const startProxy = async (index: number) => {
    const forward = createDnsForwarder({ network, clock: systemClock, log, timeoutMs, signal: scope.signal });
    const respond = async (message: Buffer, transport: DnsTransport) => {
      const reply = readQuery(message) && (await forward(message, current.slice(index, index + 1), transport));
      return reply && filterReply(firewall, reply).catch((error) => void log.warn("a name can't be opened", { error }));
    };
    const listener = await listenForDns({ host: address, port: locateDnsProxy(index), respond, network, log });
    scope.defer(() => listener.close());
  };
  return async (nameservers) => {
    current = nameservers;
    while (proxyCount < nameservers.length) await startProxy(proxyCount++);
  };
}
