import dnsPacket, { type Answer } from 'dns-packet';
import { expect, it } from 'vitest';
import { formatIPv4 } from '#support/net/ipv4';
import { createFirewall } from '../../../src/router/firewall.ts';
import { filterReply } from '../../../src/router/lookups.ts';
import { listEntriesInForce, listOpenings } from '../../../src/router/policy.ts';
import { maxResolutions, replacedAddressLifetimeMs } from '../../../src/router/resolutions.ts';

const placeholder = expect.stringMatching(/^240\./);
const listEntries = (allowed: string[]) => listEntriesInForce({ allowed, subnet: '10.9.0.0/24' }, ['172.17.0.1']);

async function startFirewall(allowed: string[], now?: () => number) {
  const firewall = createFirewall(async () => {}, [], now);
  await firewall.applyList(listEntries(allowed));
  return firewall;
}

function encodeReply(name: string, answers: Answer[]): Buffer {
  return dnsPacket.encode({ type: 'response', id: 7, questions: [{ type: 'A', name }], answers });
}

/** Looks a name up that is a CNAME of a host with these addresses. */
async function lookUp(allowed: string[], name: string, ...addresses: string[]) {
  const firewall = await startFirewall(allowed);
  const records = addresses.map((data): Answer => ({ type: 'A', name: 'cdn.example.net', data }));
  const reply = encodeReply(name, [{ type: 'CNAME', name, data: 'cdn.example.net' }, ...records]);
  const { answers = [] } = dnsPacket.decode(await filterReply(firewall, reply));
  const given = answers.flatMap((answer) => (answer.type === 'A' ? answer.data : []));
  const entries = listEntries(allowed).map((entry) => ({ ...entry, mark: 1 }));
  const opened = firewall
    .listResolutions()
    .flatMap((resolution) => listOpenings(entries, resolution))
    .map(({ addresses: { first, last }, port = 'all' }) => `${formatIPv4(first)}-${formatIPv4(last)}:${port}`);
  return { given, opened, names: given.map(firewall.nameAddress) };
}

it('opens each address of a listed name, at the listed ports', async () => {
  expect(await lookUp(['api.example.org:443', '*.org:80'], 'API.example.org', '192.0.2.1', '192.0.2.2')).toEqual({
    given: ['192.0.2.1', '192.0.2.2'],
    opened: ['192.0.2.1-192.0.2.1:443', '192.0.2.1-192.0.2.1:80', '192.0.2.2-192.0.2.2:443', '192.0.2.2-192.0.2.2:80'],
    names: ['api.example.org', 'api.example.org'],
  });
});

it.each([[[]], [['example.org']], [['*.api.example.org']], [['cdn.example.net']], [['192.0.2.2/31']]])(
  'gives a placeholder, and opens nothing, for a name that %j lacks',
  async (allowed) => {
    const expected = { given: [placeholder], opened: [], names: ['api.example.org'] };
    expect(await lookUp(allowed, 'api.example.org', '192.0.2.1')).toEqual(expected);
  },
);

it('opens nothing for a name that looks like a listed address', async () => {
  expect(await lookUp(['10.4.0.0/16', '*'], '10.4.0.1', '192.0.2.1')).toMatchObject({
    given: [placeholder],
    opened: [],
  });
});

it.each(['10.4.255.255', '10.9.0.11', '127.0.0.1', '172.17.0.1'])(
  'keeps the address %s of an unlisted name, since tasks reach it anyway',
  async (address) => {
    const result = await lookUp(['10.4.0.0/16'], 'db.example.org', '10.5.0.0', address);
    expect(result).toMatchObject({ given: [address], opened: [] });
  },
);

it('gives each name a placeholder of its own, which outlasts the router', async () => {
  const place = async (name: string) => (await lookUp([], name, '192.0.2.1')).given;
  expect(await place('a.example.org')).toEqual(await place('a.example.org'));
  expect(await place('a.example.org')).not.toEqual(await place('b.example.org'));
});

it.each([encodeReply('api.example.org', []), Buffer.from('not a reply at all')])(
  'passes a reply without addresses on unchanged',
  async (reply) => {
    expect(await filterReply({ admitLookup: () => Promise.reject() }, reply)).toBe(reply);
  },
);

it("doesn't open a placeholder once its name is listed", () => {
  expect(listOpenings([{ pattern: 'a.org', mark: 1 }], { name: 'a.org', address: '240.1.2.3' })).toEqual([]);
});

it('lets an address expire only after its name has got others', async () => {
  let now = 0;
  const firewall = await startFirewall(['*.org'], () => now);
  await firewall.admitLookup('db.org', ['192.0.2.1']);
  for (const address of ['192.0.2.2', '192.0.2.3']) await firewall.admitLookup('store.org', [address]);
  const listAddressesAt = async (time: number) => {
    now = time;
    await firewall.closeExpired();
    return firewall.listResolutions().map(({ address }) => address);
  };
  expect(await listAddressesAt(replacedAddressLifetimeMs - 1)).toEqual(['192.0.2.1', '192.0.2.2', '192.0.2.3']);
  expect(await listAddressesAt(replacedAddressLifetimeMs)).toEqual(['192.0.2.1', '192.0.2.3']);
});

it("stays bounded, and keeps a quiet name's address, while another name gets new ones all the time", async () => {
  const firewall = await startFirewall(['*.org']);
  await firewall.admitLookup('db.org', ['192.0.2.1']);
  for (let i = 0; i < 80; i++)
    await firewall.admitLookup(
      'store.org',
      Array.from({ length: 100 }, (_, j) => `198.18.${i}.${j}`),
    );
  expect(firewall.listResolutions().length).toBeLessThan(3 * maxResolutions);
  expect(firewall.nameAddress('192.0.2.1')).toBe('db.org');
});
