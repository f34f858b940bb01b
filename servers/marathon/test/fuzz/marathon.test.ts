/** Marathon's API: any body is either accepted or refused, and what was accepted still exists after a restart. */
import { readdirSync, readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect } from 'vitest';
import type { AppInfo } from '#protocols/marathon/types';
import { fuzz } from '#test/fuzz/fuzz';
import { jsonOf } from '#test/fuzz/json';
import { startAll, startMarathon } from '../conformance/harness.ts';

let all: Awaited<ReturnType<typeof startAll>>;
beforeAll(async () => {
  all = await startAll();
});
afterAll(() => all.close());

const folder = new URL('../../../../test/fixtures/marathon/valid/', import.meta.url);
const definitions = readdirSync(folder).map((name) => {
  const { app } = JSON.parse(readFileSync(new URL(name, folder), 'utf8')) as { app: { id: string } };
  return { ...app, instances: 1 };
});
const app = fc.constantFrom(...definitions);
const request = fc.oneof(
  jsonOf(app).map((body) => ({ method: 'POST', path: '/v2/apps', body })),
  fc.tuple(app, jsonOf(app)).map(([{ id }, body]) => ({ method: 'PUT', path: `/v2/apps/${id}`, body })),
  jsonOf(fc.array(app, { maxLength: 3 })).map((body) => ({ method: 'PUT', path: '/v2/apps', body })),
  jsonOf(fc.record({ id: fc.constantFrom('/', '/g', '/g/h', 'x'), apps: fc.array(app, { maxLength: 2 }) })).map(
    (body) => ({ method: 'PUT', path: '/v2/groups', body }),
  ),
  app.map(({ id }) => ({ method: 'DELETE', path: `/v2/apps/${id}`, body: '' })),
);

/** Its definitions, without what changes by itself. */
async function definitionsNow(): Promise<unknown[]> {
  const { status, json } = await all.marathon.call<{ apps: AppInfo[] }>('GET', '/v2/apps');
  expect(status).toBe(200);
  return json.apps.map(
    ({ tasksStaged: _s, tasksRunning: _r, tasksHealthy: _h, tasksUnhealthy: _u, deployments: _d, ...kept }) => kept,
  );
}

fuzz('marathon', 'a definition is taken or refused, and the next leader has the same ones', {
  values: fc.array(request, { minLength: 1, maxLength: 4 }),
  runs: 25,
  async check(requests) {
    for (const { method, path, body } of requests) {
      const reply = await fetch(`${all.marathon.url}${path}?force=true`, {
        method,
        headers: { 'Content-Type': 'application/json' },
        ...(body === '' ? {} : { body }),
      });
      expect(reply.status, `${method} ${path} ${body}\n${await reply.text()}`).toBeLessThan(500);
    }
    for (const path of ['/v2/groups', '/v2/tasks', '/v2/queue', '/v2/deployments'])
      expect((await all.marathon.call('GET', path)).status, path).toBe(200);
    await definitionsNow();
  },
  async checkFinalState() {
    await all.marathon.call('POST', '/v2/apps', { id: '/witness', cmd: 'sleep 1', instances: 0 });
    const before = await definitionsNow();
    expect(before.length).toBeGreaterThan(1);
    await all.marathon.stop();
    all.marathon = await startMarathon(all.zk, all.master);
    await all.marathon.service.ready;
    expect(await definitionsNow()).toEqual(before);
  },
});
