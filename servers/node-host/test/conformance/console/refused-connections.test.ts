import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { refusedConnectionsPath } from '#protocols/devcluster/refused-connections';
import { createScope } from '#support/async/scope';
import { httpJson } from '#support/http/client';
import { noLogger } from '#support/logging/logger';
import { freePorts } from '#test/support/free-ports';
import { createRefusalLog } from '../../../src/router/refusals.ts';
import { cleanUp, cleanUps, startConsole, startMarathon, startService } from './harness.ts';

afterEach(cleanUp);

/** Starts the list of a router that has refused a connection of `/web`, beside a master that doesn't lead. */
async function startRouter(host: string): Promise<string> {
  const id = 'web.instance-552a30b5-0848-11f2-8007-5fa8b65b8c62._app.1';
  const tasks = [{ id, slave_id: 'S1', statuses: [{ state: 'TASK_RUNNING', timestamp: 1 }] }];
  const slaves = [{ id: 'S1', pid: 'slave(1)@10.0.0.11:5051' }];
  const state = { slaves, frameworks: [{ tasks, completed_tasks: [] }], completed_frameworks: [] };
  const masters = await Promise.all([307, 200].map((status) => startService(() => ({ status, body: state }))));
  const [port = 0] = await freePorts(1);
  const scope = createScope();
  cleanUps.push(() => scope.close());
  const nodes = [{ name: 'node-1', address: '10.0.0.11' }];
  const spec = {
    allowed: [],
    nameservers: [],
    address: '127.0.0.1',
    nodes,
    masters: masters.map(({ address }) => `http://${address}`),
  };
  const refusals = createRefusalLog(spec, { scope, log: noLogger, port });
  await refusals.listen();
  refusals.record({ client: '10.0.0.11', host, port: 443, protocol: 'tcp' });
  return `http://127.0.0.1:${port}`;
}

it("relays the router's refusals with their tasks", async () => {
  const { url } = await startConsole({}, { routerUrl: await startRouter('db.test') });
  const { json } = await httpJson(url + refusedConnectionsPath);
  expect(json).toMatchObject([{ host: 'db.test', port: 443, source: 'node-1', tasks: [{ app: '/web' }] }]);
});

it('masks a stored secret in a refused host before the page gets it', async () => {
  const secretsDir = mkdtempSync(join(tmpdir(), 'console-secrets-'));
  cleanUps.push(() => rmSync(secretsDir, { recursive: true }));
  writeFileSync(join(secretsDir, 'TOKEN'), 'S3cr3t-Token\n');
  const settings = { secretsDir, marathon: [(await startMarathon()).url] };
  const { url } = await startConsole(settings, { routerUrl: await startRouter('s3cr3t-token.hooks.test') });
  const { json } = await httpJson(`${url}/api/incident-facts`);
  expect(json).toMatchObject({ refusals: [{ host: '(secret).hooks.test' }] });
});
