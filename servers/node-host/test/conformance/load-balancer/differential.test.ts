/** @module-tag extended */
/** Sends the same bytes through the load balancer, HAProxy and an app's address at the console, and compares both ends. */
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { skippedWithout } from '#test/support/skipped';
import { cleanUp, startConsole, startMarathon } from '../console/harness.ts';
import { plain, type Row, rows, virtualHost } from './exchanges.ts';
import { startHaproxy } from './haproxy.ts';
import { appWith, serve, startBalancer, taskAt } from './harness.ts';
import { createScriptedApp, type Message, playScripts, type Split, type Stage } from './wire.ts';

const lacksHaproxy = skippedWithout('haproxy', 'the comparison with HAProxy');
const manual = ['apps/load-balancer.md', '../servers/node-host/README.md']
  .map((page) => readFileSync(new URL(`../../../../../docs/${page}`, import.meta.url), 'utf8'))
  .join(' ')
  .replace(/\s+/g, ' ');
const ports = { balancer: 0, console: 0, haproxy: 0 };
let appPorts: { web: number; api: number };
let stage: Stage;

beforeAll(async () => {
  const web = await serve(createScriptedApp('web', () => stage));
  const api = await serve(createScriptedApp('api', () => stage));
  const balancer = await startBalancer();
  await balancer.setApps(
    appWith('/web', balancer.free[0]!, { HAPROXY_0_VHOST: virtualHost }, [taskAt(web)]),
    appWith('/api', balancer.free[1]!, { HAPROXY_0_VHOST: virtualHost, HAPROXY_0_PATH: '/api' }, [taskAt(api)]),
  );
  ports.balancer = balancer.ports.http;
  const marathon = await startMarathon(() => ({ status: 200, body: { app: { id: '/web', tasks: [taskAt(web)] } } }));
  ports.console = (await startConsole({ marathon: [marathon.url] })).appsPort;
  appPorts = { web, api };
});
afterAll(cleanUp);

/** Plays the batches, and then a plain request, which shows whether the connection is still usable. */
async function play(proxy: keyof typeof ports, batches: Row[][], split: Split = (text) => [text]) {
  const all = [...batches, [plain]];
  stage = { scripts: all.flat(), split, received: [] };
  const client = await playScripts(ports[proxy], all, split);
  const ownPort = `x-forwarded-port: ${ports[proxy]}`;
  const requests = stage.received.map((request) => ({
    ...request,
    headers: request.headers.map((line) => (line === ownPort ? 'x-forwarded-port: own' : line)),
  }));
  // A GET is repeated if a reused connection brings no valid response.
  const app = [...new Map(requests.map((request) => [JSON.stringify(request), request])).values()];
  return { client, app };
}

function summarize(responses: (Message | 'closed')[]): string {
  const words = responses.flatMap((response) =>
    response === 'closed'
      ? response
      : [response.firstLine.split(' ')[1], response.body.slice(0, 20) + (response.isTruncated ? '…' : '')],
  );
  return words.filter(Boolean).join(' ');
}

const table = Object.entries(rows);

describe('the load balancer', () => {
  it.each(table)('handles %s', async (_, row) => {
    const { client, app } = await play('balancer', [[row]]);
    expect(summarize(client)).toBe(
      row.expected.endsWith('closed') ? row.expected : `${row.expected} ${plain.expected}`,
    );
    expect(app[0]?.app ?? 'none').toBe(row.app ?? 'web');
  });
});

describe("an app's address at the console", () => {
  it.each(table)('handles %s as the load balancer does', async (_, row) => {
    const observe = async (proxy: keyof typeof ports) => {
      const { client, app } = await play(proxy, [[row]]);
      return { client, app: app.map(({ firstLine, body, trailers }) => ({ firstLine, body, trailers })) };
    };
    expect(await observe('console')).toEqual(await observe('balancer'));
  });
});

describe.skipIf(lacksHaproxy)('HAProxy', { tags: ['slow'] }, () => {
  beforeAll(async () => {
    ports.haproxy = await startHaproxy(virtualHost, appPorts);
  });

  const equalRows = table.filter(([, { difference }]) => !difference);

  it.each(equalRows)('handles %s as the load balancer does', async (_, row) => {
    expect(await play('balancer', [[row]])).toEqual(await play('haproxy', [[row]]));
  });

  // After a refusal, HAProxy takes the next request for the missing body, and the client would wait for its timeout.
  const differingRows = table.filter(([, { difference, early }]) => difference && early !== 'response');

  it.each(differingRows)('differs for %s', async (_, row) => {
    expect(await play('balancer', [[row]])).not.toEqual(await play('haproxy', [[row]]));
  });

  it('handles sequences on one connection, split at random bytes, as the load balancer does', async () => {
    const names = (isLast: boolean) =>
      equalRows.flatMap(([name, { expected }]) => (expected.endsWith('closed') === isLast ? name : []));
    const steps = fc.record({ name: fc.constantFrom(...names(false)), isPipelined: fc.boolean() });
    const sequences = fc.record({
      steps: fc.array(steps, { minLength: 2, maxLength: 8 }),
      last: fc.constantFrom('a GET', ...names(true)),
      cuts: fc.array(fc.noBias(fc.nat(1_000_000)), { maxLength: 12, size: 'max' }),
    });
    const property = fc.property(sequences, async ({ steps, last, cuts }) => {
      const batches: Row[][] = [];
      for (const { name, isPipelined } of steps) {
        const previous = batches.at(-1);
        if (isPipelined && previous && !previous.at(-1)?.afterInterim) previous.push(rows[name]!);
        else batches.push([rows[name]!]);
      }
      batches.push([rows[last]!]);
      const split: Split = (text) => {
        const places = [...new Set([0, ...cuts.map((cut) => cut % (text.length || 1))])].sort((a, b) => a - b);
        return places.map((from, i) => text.slice(from, places[i + 1]));
      };
      // HAProxy gets whole messages, one at a time, since its results otherwise depend on timing. It can lose the 400 for a
      // request that it rejects halfway, and the body of a response if another request is pipelined behind it.
      const expected = await play(
        'haproxy',
        batches.flat().map((row) => [row]),
      );
      expect(await play('balancer', batches, split)).toEqual(expected);
    });
    await fc.assert(property, { numRuns: 100 });
  });
});

it('the manual names each difference from HAProxy', () => {
  for (const [, { difference }] of table) if (difference) expect(manual).toContain(difference);
});
