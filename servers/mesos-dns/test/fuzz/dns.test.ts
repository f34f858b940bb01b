/** DNS messages: answered, or passed over in silence; an answer is a message that others can read. */
import { readFileSync } from 'node:fs';
import dnsPacket from 'dns-packet';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { damaged } from '#test/fuzz/damage';
import { fuzz } from '#test/fuzz/fuzz';
import { jsonOf } from '#test/fuzz/json';
import type { Zone } from '../../src/answer.ts';
import { parseDnsConfig } from '../../src/config.ts';
import { respondToQuery } from '../../src/dns-server.ts';
import { generateRecords } from '../../src/generator.ts';
import { parseMasterState } from '../../src/state.ts';
import { createStreamSplitter } from '../../src/stream.ts';

const golden = (name: string) =>
  readFileSync(new URL(`../../../../test/fixtures/golden/mesos-dns/${name}`, import.meta.url), 'utf8');
const config = parseDnsConfig(golden('v1-config.json'), '/config.json');
const sources = { masters: config.Masters, resolve: () => [], interfaces: () => ['172.31.77.11'] };
const zone: Zone = {
  config,
  records: generateRecords(parseMasterState(golden('master-state.json'))!, config, sources),
  serial: 1,
};
const options = { zone: () => zone, forward: async () => undefined, random: () => 0.5 };

const name = fc.constantFrom(
  'api.web.mesos',
  '_http._api._tcp.web.mesos',
  'mesos',
  '.',
  'x.example.com',
  'a'.repeat(63),
);
const question = fc.record({
  name,
  type: fc.constantFrom('A', 'AAAA', 'SRV', 'SOA', 'NS', 'ANY', 'TXT', 'AXFR'),
}) as fc.Arbitrary<dnsPacket.Question>;
const query = fc
  .record({ id: fc.nat(0xffff), flags: fc.nat(0xffff), questions: fc.array(question, { maxLength: 2 }) })
  .map((fields) => dnsPacket.encode({ type: 'query', ...fields }));

fuzz('dns', 'any message is answered with a whole one, or not at all', {
  values: fc.record({
    message: damaged(query),
    transport: fc.constantFrom('udp' as const, 'tcp' as const),
    cut: fc.nat(99),
  }),
  runs: 800,
  async check({ message, transport, cut }) {
    const answer = await respondToQuery(message, transport, options);
    if (answer && answer.length > 12) dnsPacket.decode(answer);
    if (answer) expect(answer.subarray(0, 2)).toEqual(message.subarray(0, 2));
    const split = createStreamSplitter(() => {});
    split(message.subarray(0, cut));
    split(message.subarray(cut));
  },
});

fuzz('dns', 'any state of a master makes records that can be served', {
  values: jsonOf(fc.constant(JSON.parse(golden('master-state.json')))),
  runs: 40,
  async check(text) {
    const state = parseMasterState(text);
    if (!state) return;
    const served = { ...options, zone: () => ({ ...zone, records: generateRecords(state, config, sources) }) };
    for (const type of ['A', 'SRV', 'ANY'] as const)
      for (const asked of ['api.web.mesos', 'leader.mesos', '_http._api._tcp.web.mesos'])
        await respondToQuery(
          dnsPacket.encode({ type: 'query', questions: [{ name: asked, type }] as never }),
          'udp',
          served,
        );
  },
});
