import { expect, it } from 'vitest';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import { formatRefusalHint } from '../../../../src/features/diagnosis/refusal-text.ts';
import { fetchRefusalHint } from '../../../../src/features/jobs/refusal-hint.ts';
import { startStubServer } from '../../../support/stub-server.ts';

const job = { id: 'job.1', isJob: true, startedAt: 0 };
const neighbour = { id: 'web.1', app: '/web', isJob: false, startedAt: 0 };

/** @param tasksByHost the tasks that may have opened the refused connection to each host */
async function fetchHint(tasksByHost: Record<string, object[]>, command = ['migrate']) {
  const json = Object.entries(tasksByHost).map(([host, tasks]) => ({ host, port: 80, source: 'node-1', tasks }));
  const url = await startStubServer(() => ({ json }));
  const services = [{ component: 'console', url, env: encodeServerSettings({ routerUrl: url }) }];
  const cluster = { plan: { nodes: [{ units: [{ services }] }] } };
  const destination = { cluster, marathon: { workloads: async () => [] } } as never;
  return fetchRefusalHint(destination, { command, env: [], cpus: 1, mem: 32 }, job.id);
}

it("names a job's own refusals, with the hint", async () => {
  expect(await fetchHint({ 'db.test': [job], 'mail.test': [neighbour] })).toBe(
    `Its connection to \`db.test:80\` was refused, since \`network.allowed\` doesn't list it.\n${formatRefusalHint([])}`,
  );
});

it('prefers the hosts that the job mentions in a shared network', async () => {
  const hint = await fetchHint({ 'db.test': [job, neighbour], 'mail.test': [job, neighbour] }, ['psql', 'db.test']);
  expect(hint).toMatch(/^While it ran, a connection from node-1 to `db.test:80`/);
  expect(hint).not.toContain('mail.test');
});
