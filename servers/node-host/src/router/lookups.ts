// Applies the router's policy to the replies of nameservers.
import dnsPacket from 'dns-packet';
import { valueOr } from '#support/errors';
import type { Firewall } from './firewall.ts';

/** A task soon asks again, and so gets the real address once its name has been listed. */
const changedAnswerTtlSeconds = 1;

/** Returns the reply that the task gets, once the addresses in it are open. @throws if they can't be opened */
export async function filterReply(firewall: Pick<Firewall, 'admitLookup'>, reply: Buffer): Promise<Buffer> {
  const packet = valueOr(() => dnsPacket.decode(reply), undefined);
  const name = packet?.questions?.[0]?.name;
  const resolved = packet?.answers?.flatMap((answer) => (answer.type === 'A' ? answer.data : [])) ?? [];
  // Such a reply opens nothing. Failures pass unchanged, since a resolver then tries its next search domain.
  if (name === undefined || resolved.length === 0) return reply;
  const addresses = await firewall.admitLookup(name.toLowerCase(), resolved);
  if (resolved.every((address) => addresses.includes(address))) return reply;
  const answers = addresses.map((data) => ({ type: 'A' as const, name, ttl: changedAnswerTtlSeconds, data }));
  return dnsPacket.encode({ ...packet, answers, authorities: [], additionals: [] });
}
