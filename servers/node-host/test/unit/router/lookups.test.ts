import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import dnsPacket, { type Answer } from 'dns-packet';
import { expect, it, onTestFinished } from 'vitest';
import { parseAllowedHosts } from '#protocols/devcluster/allowed-hosts';
import { formatIPv4 } from '#support/net/ipv4';
import { openJournal } from '../../../src/router/journal.ts';
import { createLookups } from '../../../src/router/lookups.ts';
import { listEntriesInForce } from '../../../src/router/policy.ts';
import type { Opening } from '../../../src/router/rules.ts';

const placeholder = expect.stringMatching(/^240\./);
const noJournal = { earlier: [], record: () => {} };

function encodeReply(name: string, answers: Answer[]): Buffer {
  return dnsPacket.encode({ type: 'response', id: 7, questions: [{ type: 'A', name }], answers });
}

/** Looks a name up that is a CNAME of a host with these addresses. */
async function lookUp(allowed: string[], name: string, ...addresses: string[]) {
  const opened: string[] = [];
  const entries = listEntriesInForce({ allowed, subnet: '10.9.0.0/24' }, ['172.17.0.1']);
  const lookups = createLookups(
    entries,
    async ({ addresses: { first, last }, port = 'all' }) => {
      opened.push(`${formatIPv4(first)}-${formatIPv4(last)}:${port}`);
    },
    noJournal,
  );
  const records = addresses.map((data): Answer => ({ type: 'A', name: 'cdn.example.net', data }));
  const reply = encodeReply(name, [{ type: 'CNAME', name, data: 'cdn.example.net' }, ...records]);
  const { answers = [] } = dnsPacket.decode(await lookups.filterReply(reply));
  const given = answers.flatMap((answer) => (answer.type === 'A' ? answer.data : []));
  return { given, opened, names: given.map(lookups.nameAddress) };
}

it('opens each address of a listed name, at the listed ports', async () => {
  expect(await lookUp(['api.example.org:443', '*.org:80'], 'API.example.org', '192.0.2.1', '192.0.2.2')).toEqual({
    given: ['192.0.2.1', '192.0.2.2'],
    opened: ['192.0.2.1-192.0.2.1:443', '192.0.2.2-192.0.2.2:443', '192.0.2.1-192.0.2.1:80', '192.0.2.2-192.0.2.2:80'],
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
    expect(await createLookups([], () => Promise.reject(), noJournal).filterReply(reply)).toBe(reply);
  },
);

it("opens an earlier router's addresses whose names are still listed, until the machine boots again", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'devcluster-journal-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const startRouter = async (allowed: string[], bootId: string) => {
    const opened: string[] = [];
    const open = async ({ addresses, port }: Opening) => void opened.push(`${formatIPv4(addresses.first)}:${port}`);
    const lookups = createLookups(parseAllowedHosts(allowed), open, openJournal(join(folder, 'journal'), bootId));
    await lookups.restoreEarlier();
    return { lookups, opened };
  };
  const { lookups } = await startRouter(['*.org'], 'first');
  for (const [name, data] of Object.entries({ 'a.org': '192.0.2.1', 'b.org': '192.0.2.2', 'c.net': '192.0.2.3' }))
    await lookups.filterReply(encodeReply(name, [{ type: 'A', name, data }]));

  const narrower = await startRouter(['a.*:443', '*.net'], 'first');
  expect(narrower.opened).toEqual(['192.0.2.1:443']);
  expect(narrower.lookups.nameAddress('192.0.2.2')).toBe('b.org');
  expect((await startRouter(['*:1'], 'first')).opened).toEqual(['192.0.2.1:1', '192.0.2.2:1']);
  expect((await startRouter(['*:1'], 'second')).opened).toEqual([]);
});
