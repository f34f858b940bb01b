// Applies the router's policy to the replies of nameservers, and remembers which name each address was given for.
import dnsPacket from 'dns-packet';
import type { AllowedHost } from '#protocols/devcluster/allowed-hosts';
import { valueOr } from '#support/errors';
import type { Journal } from './journal.ts';
import { decideLookup } from './policy.ts';
import type { Opening } from './rules.ts';

export interface Lookups {
  /** Returns the reply that the task gets, once the addresses in it are open. @throws if they can't be opened */
  filterReply(reply: Buffer): Promise<Buffer>;
  /** Opens the addresses that earlier routers have given out, as far as their names are still listed. */
  restoreEarlier(): Promise<void>;
  /** Returns the name for which an address was last given, or else the address. */
  nameAddress(address: string): string;
}

/** A task soon asks again, and so gets the real address once its name has been listed. */
const changedAnswerTtlSeconds = 1;
/** Beyond this number of addresses, the name of the oldest is forgotten. */
const maxNamedAddresses = 10_000;

export function createLookups(
  entries: readonly AllowedHost[],
  open: (opening: Opening) => Promise<void>,
  journal: Journal,
): Lookups {
  const namesByAddress = new Map<string, string>();
  const rememberName = (address: string, name: string) => {
    namesByAddress.delete(address);
    namesByAddress.set(address, name);
    if (namesByAddress.size > maxNamedAddresses) namesByAddress.delete(namesByAddress.keys().next().value!);
  };
  return {
    async filterReply(reply) {
      const packet = valueOr(() => dnsPacket.decode(reply), undefined);
      const queriedName = packet?.questions?.[0]?.name;
      const resolved = packet?.answers?.flatMap((answer) => (answer.type === 'A' ? answer.data : [])) ?? [];
      // Such a reply opens nothing. Failures pass unchanged, since a resolver then tries its next search domain.
      if (queriedName === undefined || resolved.length === 0) return reply;
      const name = queriedName.toLowerCase();
      const { addresses, openings } = decideLookup(entries, name, resolved);
      for (const address of addresses) rememberName(address, name);
      if (openings.length > 0) for (const address of addresses) journal.record({ name, address });
      await Promise.all(openings.map(open));
      if (resolved.every((address) => addresses.includes(address))) return reply;
      const ttl = changedAnswerTtlSeconds;
      const answers = addresses.map((data) => ({ type: 'A' as const, name: queriedName, ttl, data }));
      return dnsPacket.encode({ ...packet, answers, authorities: [], additionals: [] });
    },
    async restoreEarlier() {
      for (const { name, address } of journal.earlier) rememberName(address, name);
      const openings = journal.earlier.flatMap(({ name, address }) => decideLookup(entries, name, [address]).openings);
      await Promise.all(openings.map(open));
    },
    nameAddress: (address) => namesByAddress.get(address) ?? address,
  };
}
