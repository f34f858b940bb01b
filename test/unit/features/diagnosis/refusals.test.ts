// What incidents and diagnoses make of the connections that an isolated cluster has refused.
import { describe, expect, it } from 'vitest';
import type { RefusedConnection } from '#protocols/devcluster/refused-connections';
import { formatRefusalHint } from '../../../../src/features/diagnosis/refusal-text.ts';
import { collectIncidents } from '../../../../src/features/incidents/collect.ts';
import { createApp, createTask, formatDiagnosisOf, startedAt, taskId } from '../failing-apps.ts';
import { createFakeEvidence } from '../fake-evidence.ts';

const deployed = { versionInfo: { lastConfigChangeAt: new Date(startedAt).toISOString() } };
const createIdleApp = (id: string, fields: object = {}) => createApp({ id, tasks: [], ...deployed, ...fields });
const taskOf = (app: string, fields: object = {}) => ({ id: `${app}.1`, app, isJob: false, startedAt, ...fields });

function refuse(tasks: RefusedConnection['tasks'], fields: object = {}): RefusedConnection {
  const times = { firstAt: startedAt + 10, lastAt: startedAt + 10 };
  return { host: 'db.test', port: 5432, protocol: 'tcp', source: 'node-1', tasks, ...times, ...fields };
}

describe('an incident', () => {
  const [web, api] = [taskOf('/web'), taskOf('/api')];

  function collect(
    connections: RefusedConnection[],
    { web = {}, api = {}, isSelected = (_app: string): boolean => true } = {},
  ) {
    const marathon = {
      workloads: async () => [createIdleApp('/web', web), createIdleApp('/api', api)] as never,
      activity: async () => ({ entries: [], partial: false }),
    };
    const sources = { refusedConnections: async () => connections, secrets: async () => ['S3cr3t-Token'] };
    return collectIncidents({ marathon, evidence: createFakeEvidence(sources) }, { since: startedAt, isSelected });
  }
  const listOwners = async (...args: Parameters<typeof collect>) => (await collect(...args)).map(({ app }) => app);

  it('names the app, the host and the port once, with the hint', async () => {
    expect(await collect([refuse([web]), refuse([taskOf('/web', { id: 'web.2' })])])).toMatchObject([
      {
        app: '/web',
        kind: 'refused',
        sentence: "its connection to `db.test:5432` was refused, since `network.allowed` doesn't list it",
        observations: [{ remedy: formatRefusalHint([]) }],
      },
    ]);
  });

  it('names the node if several apps share its network', async () => {
    expect(await listOwners([refuse([web, api])])).toEqual(['node-1']);
  });

  it('names the one app of a node whose definition has the host', async () => {
    const env = { env: { URL: 'postgres://DB.test/shop' } };
    expect(await listOwners([refuse([web, api])], { api: env })).toEqual(['/api']);
    expect(await listOwners([refuse([web, api])], { api: env, web: env })).toEqual(['node-1']);
  });

  it("doesn't blame an app that only has a web page on the host", async () => {
    const env = { env: { DOCS: 'https://db.test/docs' } };
    expect(await listOwners([refuse([web, api])], { api: env })).toEqual(['node-1']);
    expect(await listOwners([refuse([web, api], { port: 443 })], { api: env })).toEqual(['/api']);
  });

  it("doesn't blame an app for what a job may have done", async () => {
    const connections = [refuse([web, { id: 'job.1', isJob: true, startedAt }])];
    expect(await listOwners(connections, { web: { cmd: 'psql -h db.test' } })).toEqual(['node-1']);
  });

  it('names the app that was also refused while it ran alone', async () => {
    expect(await listOwners([refuse([web, api]), refuse([api])])).toEqual(['/api']);
  });

  it('of a node is only selected with an app that may have caused it', async () => {
    const select = (id: string) => listOwners([refuse([web, api])], { isSelected: (app) => app === id });
    expect([await select('/api'), await select('/other')]).toEqual([['node-1'], []]);
  });

  it('goes away once its app is redeployed or removed', async () => {
    const ofOldTask = refuse([taskOf('/web', { startedAt: startedAt - 1 })]);
    expect(await collect([ofOldTask, refuse([taskOf('/removed'), api])])).toEqual([]);
  });

  it('has no secret', async () => {
    const incidents = await collect([refuse([web], { host: 's3cr3t-token.hooks.test' })]);
    expect(incidents).toMatchObject([{ host: '(secret).hooks.test' }]);
    expect(JSON.stringify(incidents)).not.toContain('s3cr3t');
  });
});

describe('a diagnosis', () => {
  const [own, neighbour] = [taskOf('/web', { id: taskId }), taskOf('/api')];

  function diagnose(connections: RefusedConnection[], message = 'Command exited with status 1') {
    const lastTaskFailure = { taskId, message, state: 'TASK_FAILED', version: '2', timestamp: '2' };
    const app = createApp({ tasks: [createTask({ state: 'TASK_FAILED' })], tasksRunning: 0, lastTaskFailure });
    return formatDiagnosisOf(app, {}, { refusedConnections: async () => connections, peers: [createIdleApp('/api')] });
  }

  it("names the app's refused connection, with the hint", async () => {
    expect(await diagnose([refuse([own])])).toContain(
      `Its connection to \`db.test:5432\` was refused, since \`network.allowed\` doesn't list it.\n  Fix: ${formatRefusalHint([])}`,
    );
  });

  it("names the node for a refusal in the task's shared network", async () => {
    expect(await diagnose([refuse([own, neighbour])])).toContain('While it ran, a connection from node-1 to `db.test');
  });

  it('leaves out a refusal that also happens without the task', async () => {
    expect(await diagnose([refuse([own, neighbour]), refuse([neighbour])])).not.toContain('db.test');
  });

  it("doesn't advise to correct a `fetch` that was refused", async () => {
    const message = "Failed to launch container: Failed to fetch all URIs for container 'a': connect ECONNREFUSED";
    expect(await diagnose([], message)).toContain('Correct the URI');
    expect(await diagnose([refuse([own])], message)).not.toContain('Correct the URI');
  });
});
