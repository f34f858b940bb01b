import { expect, it } from 'vitest';
import { refusedConnectionsPath } from '#protocols/devcluster/refused-connections';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import { formatRefusalHint } from '../../../../src/features/diagnosis/refusal-text.ts';
import { servicesOf } from '../../../../src/topology/services.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject, recordCluster, startCommand } from '../recorded-cluster.ts';

/** Runs `events` on a cluster whose router has refused one connection long ago, and those of two apps just now. */
async function startEvents(args: string[], isIsolated = true) {
  const refuse = (app: string, host: string, at: number) => {
    const tasks = [{ id: `${app}.${at}`, app, isJob: false, startedAt: 0 }];
    return { host, port: 443, protocol: 'tcp', source: 'node-1', tasks, firstAt: at, lastAt: at };
  };
  const paths: string[] = [];
  const url = await startStubServer((path) => {
    paths.push(path);
    const recent = ['/web', '/web', '/api'].map((app) => refuse(app, 'db.test', Date.now()));
    if (path === refusedConnectionsPath) return { json: [refuse('/web', 'old.test', 0), ...recent] };
    return { json: path.includes('/pods') ? [] : { entries: [], apps: [] } };
  });
  const project = await createProject();
  await recordCluster(project, url, ({ plan }) => {
    if (!isIsolated) return;
    Object.assign(plan, { router: {} });
    for (const { env } of plan.nodes.flatMap(servicesOf)) Object.assign(env, encodeServerSettings({ routerUrl: url }));
  });
  const { output, exitCode } = startCommand(project, 'events', ...args);
  const listEvents = () => output.stdout.split('\n').flatMap((line) => (line ? JSON.parse(line) : []));
  return { output, exitCode, listEvents, paths };
}

it('prints each refusal once among the live events', async () => {
  const { listEvents } = await startEvents(['--json']);
  const event = { eventType: 'refused_event', host: 'db.test', port: 443 };
  await expect.poll(listEvents).toMatchObject(['/web', '/api'].map((app) => ({ ...event, app })));
});

it("prints an app's refusals within --since, with the hint", async () => {
  const { output, exitCode } = await startEvents(['--since', '1h', '--app', '/api']);
  expect(await exitCode, output.stderr).toBe(0);
  expect(output.stdout.slice('00:00:00 '.length)).toBe(
    `refused /api: its connection to \`db.test:443\` was refused, since \`network.allowed\` doesn't list it. ${formatRefusalHint([{ host: 'db.test', port: 443, protocol: 'tcp' }])}\n`,
  );
});

it("doesn't ask a cluster that isn't isolated for refusals", async () => {
  const { exitCode, paths } = await startEvents(['--since', '1h'], false);
  await exitCode;
  expect(paths).not.toContain(refusedConnectionsPath);
});
