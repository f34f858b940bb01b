import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { createClusterContext } from '../../src/cluster/context.ts';
import type { PlannedRecord } from '../../src/cluster/state/record.ts';
import { addEntry } from '../../src/features/deploy/add-entry.ts';
import { createClusterDestination } from '../../src/features/targets/destination.ts';
import { deadlineMs } from '../support/deadline.ts';
import { skipped } from '../support/skipped.ts';
import { it } from './fixture.ts';
import { createHealthChecks } from './health-checks.ts';
import { follow, postgres } from './lost-data.ts';
import type { Workspace } from './workspace.ts';

const none = skipped(postgres !== undefined, "the catalog's passwords", 'no postgresql');

/** The app is only healthy if it logs in. */
function writeProject({ folder }: Workspace, url = '{{catalog.postgres.url}}', settings: object = {}): void {
  const healthChecks = createHealthChecks(`${postgres}/psql -w "$URL" -c 'select 1'`);
  const app = { id: '/web', cpus: 0.1, mem: 32, cmd: 'exec sleep 100000', env: { URL: url }, healthChecks };
  const config = { runtime: 'process', nodes: 1, samples: false, catalog: ['postgres'], apps: ['web.json'] };
  writeFileSync(join(folder, 'web.json'), JSON.stringify(app));
  writeFileSync(join(folder, 'devcluster.yml'), JSON.stringify({ ...config, ...settings }));
}

const succeed = <T>(workspace: Workspace, ...args: string[]) => workspace.run(...args, '--json').json<T>();

async function query(workspace: Workspace, sql: string): Promise<string> {
  const { POSTGRES_URL = '' } = await succeed<Record<string, string>>(workspace, 'env');
  return execFileSync(`${postgres}/psql`, ['-w', POSTGRES_URL, '-Atc', sql], { encoding: 'utf8' }).trim();
}

/** Reads the rows with the URL that the app has, and requires that a deployment would change nothing. */
async function readAsApp(workspace: Workspace): Promise<string> {
  expect(await succeed(workspace, 'diff')).toMatchObject({ changed: false });
  const command = `${postgres}/psql -w "$URL" -Atc 'select * from notes'`;
  const { stdout, stderr } = await workspace.spawn('exec', '/web', '--', 'sh', '-c', command);
  return (stdout || stderr).trim();
}

describe.skipIf(none)("a catalog entry's password", () => {
  it('follows the data into a new cluster and through the trash', async ({ workspace }) => {
    writeProject(workspace, 'postgres://postgres:devcluster@postgres.catalog.marathon.mesos:5432/app');
    expect(await workspace.run('up')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('{{catalog.postgres.'),
    });
    writeProject(workspace);
    await succeed(workspace, 'up');
    await query(workspace, "create table notes as select 'first'");
    await succeed(workspace, 'snapshot', 'save', 'first');
    await succeed(workspace, 'down', '--delete-data');

    await succeed(workspace, 'up');
    await query(workspace, "create table notes as select 'second'");
    const restored = await workspace.run('snapshot', 'restore', 'first');
    expect(await readAsApp(workspace)).toBe('first');
    await follow(workspace, restored, /^trash restore /);
    expect(await readAsApp(workspace)).toBe('second');
  });

  it("is checked in a secret that has the entry's IP address", { tags: ['release'] }, async ({ workspace }) => {
    writeProject(workspace);
    await succeed(workspace, 'up');
    const url = new URL((await succeed<{ POSTGRES_URL: string }>(workspace, 'env')).POSTGRES_URL);
    url.password = 'mistyped';
    writeFileSync(join(workspace.folder, 'url.txt'), `${url}\n`);
    writeProject(workspace, '{{secret.db}}', { secrets: { db: { file: 'url.txt' } } });
    const { code, stderr } = await workspace.run('deploy');
    expect(stderr).toContain("env.URL (the secret 'db') has a wrong password for /catalog/postgres");
    expect(stderr).not.toContain('mistyped');
    expect(code).toBe(2);
  });

  it("opens a file's data by the restore's advice if it has shell characters", { tags: ['release'] }, async ({
    workspace,
  }) => {
    const password = `it's $a "b"`;
    writeProject(workspace, undefined, { catalog: [{ entry: 'postgres', options: { password } }] });
    await succeed(workspace, 'up');
    await query(workspace, "create table notes as select 'first'");
    await succeed(workspace, 'snapshot', 'save', '--file', 'seed.tar');
    await succeed(workspace, 'down', '--delete-data');

    writeProject(workspace);
    await succeed(workspace, 'up');
    const { stderr } = await workspace.run('snapshot', 'restore', '--file', 'seed.tar');
    expect(stderr).toContain('catalog add postgres --name postgres --set password=…');
    await succeed(workspace, 'catalog', 'add', 'postgres', '--name', 'postgres', '--set', `password=${password}`);
    expect(await readAsApp(workspace)).toBe('first');
  });

  it('is the same for commands that add the entry at once', { tags: ['release'] }, async ({
    workspace,
    cluster: _,
  }) => {
    const add = () => workspace.spawn('catalog', 'add', 'postgres', '--json').json<{ urls: object }>();
    const [first, second] = await Promise.all([add(), add()]);
    expect(first.urls).toEqual(second.urls);
    expect(await query(workspace, 'select 1')).toBe('1');
  });

  it('stays that of a restore which overtakes an addition', { tags: ['release'] }, async ({
    workspace,
    cluster: _,
  }) => {
    await succeed(workspace, 'catalog', 'add', 'postgres');
    await succeed(workspace, 'catalog', 'remove', 'postgres', '--yes');
    await succeed(workspace, 'catalog', 'add', 'postgres');
    const { signal } = new AbortController();
    const context = { env: workspace.environment, cwd: workspace.folder, progress: noProgress, signal };
    const clusters = createClusterContext(context);
    const record = (await clusters.records.read(workspace.cluster)) as PlannedRecord;
    const cluster = { record, plan: record.plan, runtime: await clusters.runtime('process') };
    await addEntry(context, createClusterDestination(context, cluster), 'postgres', {
      timeoutSeconds: deadlineMs / 1000,
      // This is called once the entry is prepared, and before it is locked.
      confirm: () => succeed(workspace, 'trash', 'restore', '/catalog/postgres'),
    });
    expect(await query(workspace, 'select 1')).toBe('1');
  });

  it('outlives a rollback, kept data, a removal, and `down` with a trash', { tags: ['release'] }, async ({
    workspace,
  }) => {
    writeProject(workspace);
    await succeed(workspace, 'up');
    await query(workspace, "create table notes as select 'first'");
    await succeed(workspace, 'catalog', 'remove', 'postgres', '--yes');
    await succeed(workspace, 'catalog', 'add', 'postgres');
    expect(await readAsApp(workspace)).toContain('"notes" does not exist');
    await succeed(workspace, 'down');
    await succeed(workspace, 'up');
    await succeed(workspace, 'trash', 'restore', '/catalog/postgres');
    expect(await readAsApp(workspace)).toBe('first');
    await succeed(workspace, 'snapshot', 'save', 'first');
    await succeed(workspace, 'down', '--delete-data');

    await succeed(workspace, 'up');
    await succeed(workspace, 'update', '/web', '--set', 'env.UNDONE=yes');
    await succeed(workspace, 'snapshot', 'restore', 'first');
    await succeed(workspace, 'rollback', '/catalog/postgres');
    await succeed(workspace, 'rollback', '/web');
    expect(await readAsApp(workspace)).toBe('first');
    await succeed(workspace, 'down');
    await succeed(workspace, 'up');
    expect(await readAsApp(workspace)).toBe('first');
  });
});
