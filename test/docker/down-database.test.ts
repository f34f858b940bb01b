// PostgreSQL's rows and its app's login survive `down`, on the embedded servers and on the upstream programs' stand-ins.
import type { ChildProcess } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runWithPause } from '../integration/snapshot-fault-run.ts';
import { listRunningTasks, volumeApp } from '../integration/volume-apps.ts';
import { eventually } from '../support/eventually.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { toImageSettings } from './given-images.ts';
import { makePostgresImage, postgresVersion, standInVersion } from './guide-images.ts';
import { buildTestImages } from './images/build.ts';
import { testImages } from './images/definitions.ts';
import { engineAnswers, testEngine } from './test-engine.ts';

const title = 'PostgreSQL after `down`';
const none = skipped(postgresVersion !== undefined && (await engineAnswers()), title, 'no Docker or postgresql');

/** The stand-in for PostgreSQL's image has no `sleep`, so the app waits for a terminal that nobody writes to. */
const client = {
  id: '/web',
  cpus: 0.1,
  mem: 64,
  cmd: 'read line < /dev/ptmx',
  env: { URL: '{{catalog.postgres.url}}', PASSWORD: '{{catalog.postgres.password}}' },
  taskKillGracePeriodSeconds: 1,
  container: { type: 'DOCKER', docker: { image: `postgres:${standInVersion}` } },
  networks: [{ mode: 'container/bridge' }],
};

/** The stand-in trusts every client until these statements have run. */
const requirePassword = [
  "alter role postgres password '$PASSWORD'",
  "copy (select 'host all all all password') to '$(psql \"$URL\" -Atc 'show hba_file')'",
  'select pg_reload_conf()',
];

/** This app has no image, and writes to its volume only when it is stopped. */
const writer = volumeApp('/data/writer', {
  cmd: "trap 'echo stopped >>data/rows; exit' TERM; sleep 3600 & wait",
  healthChecks: [],
  taskKillGracePeriodSeconds: 60,
});

let workspace: DockerWorkspace;

const runInApp = (id: string, script: string) => workspace.spawn('exec', id, '--', 'sh', '-c', script);

async function query(sql: string): Promise<string> {
  const { code, stdout, stderr } = await runInApp(client.id, `psql -w "$URL" -Atc "${sql}"`);
  expect(code, stderr).toBe(0);
  return stdout.trim();
}

/** Gives the tests of a suite a cluster, which each of them leaves running. */
function useCluster(engine: 'embedded' | 'mesos', apps: object[], settings: object = {}): void {
  beforeAll(async () => {
    await makePostgresImage(testEngine);
    workspace = await createDockerWorkspace({ DEVCLUSTER_ENGINE: engine });
    const catalog = [{ entry: 'postgres', options: { version: standInVersion } }];
    const config = { ...settings, nodes: [{ ports: 4 }], samples: false, catalog, apps: ['apps.json'] };
    writeFileSync(join(workspace.folder, 'apps.json'), JSON.stringify(apps));
    writeFileSync(join(workspace.folder, 'devcluster.yml'), JSON.stringify(config));
    await workspace.spawn('up', '--json').json();
    await query(['create table notes (text text)', ...requirePassword].join('; '));
    const logInWrongly = async () => (await runInApp(client.id, 'psql -w "$URL?password=wrong" -c ""')).stderr;
    await eventually(async () => expect(await logInWrongly()).toContain('password authentication failed'));
  });
  afterAll(() => workspace?.close());
}

/** Writes a row, calls `remove`, and expects that the app reads the row after `up`. @returns the stderr of that `up` */
async function expectRowAfter(remove: () => Promise<unknown>): Promise<string> {
  const note = crypto.randomUUID();
  await query(`insert into notes values ('${note}')`);
  await remove();
  const { code, stderr } = await workspace.spawn('up');
  expect(code, stderr).toBe(0);
  await expect.poll(() => query('select text from notes')).toContain(note);
  return stderr;
}

/** Runs `down`, and expects that only volumes are left in Docker. @returns its stderr */
async function removeCluster(): Promise<string> {
  const { code, stdout, stderr } = await workspace.spawn('down');
  expect([code, stdout], stderr).toEqual([0, expect.stringContaining('Kept for the next `up`: its volumes.')]);
  const filters = { label: [`devcluster.cluster=${workspace.cluster}`] };
  const docker = new Docker();
  expect([await docker.listContainers({ all: true, filters }), await docker.listNetworks({ filters })]).toEqual([
    [],
    [],
  ]);
  return stderr;
}

const killDownAt = (step: string) =>
  runWithPause({ workspace }, ['down'], { step, onPause: (command: ChildProcess) => command.kill('SIGKILL') });

describe.skipIf(none)(`${title} on the embedded servers`, () => {
  useCluster('embedded', [client]);

  it("has its rows and accepts its app's login", async () => {
    await expectRowAfter(removeCluster);
  });

  it('has its rows after kill -9 of `down` while it removes containers', async () => {
    await expectRowAfter(() => killDownAt('remove container 1'));
  });

  it.for(['exec 1', 'stop container 1', 'remove network 1', 'record 1'])(
    'has its rows after kill -9 of `down` at %s',
    { tags: ['release'] },
    async (step) => {
      await expectRowAfter(() => killDownAt(step));
    },
  );

  it('has its rows after a second `down` has finished a killed one', { tags: ['release'] }, async () => {
    await expectRowAfter(() => killDownAt('remove container 1').then(removeCluster));
  });
});

describe.skipIf(none)(`${title} on the upstream programs`, () => {
  const standIns = { 'mesos-master': testImages.mesos, 'mesos-agent': testImages.mesos, marathon: testImages.marathon };
  beforeAll(async () => void (await buildTestImages(new Docker(), [testImages.mesos, testImages.marathon])));
  useCluster('mesos', [client, writer], toImageSettings(standIns, {}));

  const expectRunningWriter = () =>
    expect.poll(async () => (await listRunningTasks(workspace))[writer.id]).toHaveLength(1);

  it('has its rows, and an app without an image is stopped by Marathon and runs again', async () => {
    await runInApp(writer.id, ': >data/rows');
    const upOutput = await expectRowAfter(async () => {
      const downOutput = await removeCluster();
      expect(downOutput).toContain(`stop ${writer.id}`);
      expect(downOutput).not.toContain('warning');
    });
    expect(upOutput).not.toMatch(/interrupted/i);
    await expectRunningWriter();
    expect((await runInApp(writer.id, 'cat data/rows')).stdout).toBe('stopped\n');
  });

  it.for(['stop 1', 'journal 3', 'remove container 1'])(
    'has its rows, and the stopped app runs again, after kill -9 of `down` at %s',
    { tags: ['release'] },
    async (step) => {
      await expectRowAfter(() => killDownAt(step));
      await expectRunningWriter();
    },
  );
});
