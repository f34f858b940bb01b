import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, onTestFinished } from 'vitest';
import { releases } from '../support/released.ts';
import { skipped } from '../support/skipped.ts';
import { it } from './fixture.ts';
import { follow } from './lost-data.ts';
import {
  dataVolume,
  deploy,
  fillVolumes,
  listAgentFolders,
  listRunningTasks,
  listVolumeFolders,
  plainApp,
  readVolumes,
  volumeApp,
  volumePod,
} from './volume-apps.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

type Listed = { snapshots: { name: string; automatic?: boolean; problem?: string }[] };

const listNames = async (workspace: Workspace) =>
  (await workspace.run('snapshot', 'list', '--json').json<Listed>()).snapshots.map(({ name }) => name);

async function errorCodeOf(workspace: Workspace, ...args: string[]): Promise<string | undefined> {
  return JSON.parse((await workspace.run(...args, '--json')).stdout).error?.code;
}

describe('snapshot', () => {
  it('restores the volumes of apps and pods, leaves other apps running, and can be undone', async ({
    workspace,
    cluster: _,
  }) => {
    await deploy(workspace, volumeApp('/data/db', { instances: 2 }), volumePod('/data/pair'), plainApp('/web'));
    const { '/web': webTasks } = await listRunningTasks(workspace);
    const saved = fillVolumes(workspace, 'saved');
    expect(await workspace.run('snapshot', 'save', 'v1.0_a', '--json').json()).toMatchObject({
      apps: ['/data/db', '/data/pair'],
    });
    const newer = fillVolumes(workspace, 'newer');
    writeFileSync(join(listVolumeFolders(workspace)[0]!, 'added'), '');

    const restored = await workspace.run('snapshot', 'restore', 'v1.0_a');
    expect([restored.code, readVolumes(workspace)]).toEqual([0, saved]);
    expect(readdirSync(listVolumeFolders(workspace)[0]!)).toEqual(['rows']);
    const tasks = await listRunningTasks(workspace);
    expect([tasks['/data/db']?.length, tasks['/data/pair']?.length, tasks['/web']]).toEqual([2, 1, webTasks]);

    await follow(workspace, restored, /^trash restore \/data\/db /);
    await follow(workspace, restored, /^trash restore \/data\/pair /);
    expect(readVolumes(workspace).sort()).toEqual(newer);
  });

  it('lets apps and pods write their data before it copies it, also if their shell ends first', async ({
    workspace,
    cluster: _,
  }) => {
    // The subshell outlives the task's own shell, which SIGTERM ends at once.
    const writeOnStop = (folder: string) =>
      `(trap 'sleep 0.5; echo whole > ${folder}/rows; exit' TERM; : > up; sleep 100000 & wait); true`;
    const check = { protocol: 'COMMAND', command: { value: 'test -e up' }, intervalSeconds: 1 };
    const pod = volumePod('/data/pair');
    const container = {
      ...pod.containers[0],
      exec: { command: { shell: writeOnStop('a') } },
      healthCheck: { exec: { command: { shell: 'test -e up' } } },
      lifecycle: { killGracePeriodSeconds: 0.1 },
    };
    const app = volumeApp('/data/db', { cmd: writeOnStop('data'), healthChecks: [check] });
    await deploy(workspace, app, { ...pod, containers: [container] });
    const saved = await workspace.run('snapshot', 'save', 'slow');
    expect([saved.code, saved.stderr]).toEqual([0, expect.not.stringContaining('killed')]);
    expect(readVolumes(workspace).filter(Boolean)).toEqual(['whole\n', 'whole\n']);

    // The second `trash restore` brings back what the app wrote when the first one stopped it.
    const { apps } = await workspace
      .run('snapshot', 'restore', 'slow', '--json')
      .json<{ apps: { trashId: string }[] }>();
    fillVolumes(workspace, 'half');
    await workspace.run('trash', 'restore', '/data/db', '--id', apps[0]!.trashId, '--json').json();
    const { removals } = await workspace
      .run('trash', 'list', '/data/db', '--json')
      .json<{ removals: { id: string }[] }>();
    await workspace.run('scale', '/data/db', '0', '--json').json();
    await workspace.run('trash', 'restore', '/data/db', '--id', removals[0]!.id, '--json').json();
    expect(readVolumes(workspace)).toContain('whole\n');

    // `stop` gives the pod as much time as a snapshot does.
    fillVolumes(workspace, 'half');
    await workspace.run('stop', '/data/pair', '--json').json();
    expect(readVolumes(workspace)).toContain('whole\n');
  });

  it('starts the instances that ran, and gives `rollback` no version with 0 instances', async ({
    workspace,
    cluster: _,
  }) => {
    await deploy(workspace, volumeApp('/data/db', { instances: 2, env: { VERSION: 'one' } }), volumeApp('/data/idle'));
    await workspace.run('scale', '/data/idle', '0', '--json').json();
    fillVolumes(workspace, 'rows');
    await deploy(workspace, volumeApp('/data/db', { killSelection: 'OLDEST_FIRST', env: { VERSION: 'two' } }));
    const readOwnRows = async () => (await workspace.spawn('exec', '/data/db', '--', 'cat', 'data/rows')).stdout;
    const before = await readOwnRows();
    await workspace.run('snapshot', 'save', '--json').json();
    expect([await readOwnRows(), (await listRunningTasks(workspace))['/data/idle']]).toEqual([before, []]);
    await workspace.run('rollback', '/data/db', '--json').json();
    expect((await workspace.spawn('exec', '/data/db', '--', 'printenv', 'VERSION')).stdout).toBe('one\n');
  });

  it('gives an app that was saved with 0 instances the data that it last ran with', async ({
    workspace,
    cluster: _,
  }) => {
    const scale = (count: number) => workspace.run('scale', '/data/db', String(count), '--json').json();
    const readOwnRows = async () => (await workspace.spawn('exec', '/data/db', '--', 'cat', 'data/rows')).stdout;
    await deploy(workspace, volumeApp('/data/db', { killSelection: 'OLDEST_FIRST' }));
    await scale(2);
    await scale(1);
    fillVolumes(workspace, 'saved');
    const rows = await readOwnRows();
    await scale(0);
    await workspace.run('snapshot', 'save', 'idle', '--json').json();
    await scale(1);
    fillVolumes(workspace, 'newer');
    await workspace.run('snapshot', 'restore', 'idle', '--json').json();
    expect(await readOwnRows()).toBe(rows);
  });

  it('keeps snapshots private, across `down`, until they are replaced or removed', async ({ workspace, cluster }) => {
    expect(await errorCodeOf(workspace, 'snapshot', 'save')).toBe('NOTHING_TO_SAVE');
    await deploy(workspace, volumeApp('/data/db'));
    fillVolumes(workspace, 'first');
    const { file } = await workspace.run('snapshot', 'save', 'seed', '--json').json<{ file: string }>();
    expect([file, dirname(file)].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o700]);
    const second = fillVolumes(workspace, 'second');
    expect(await errorCodeOf(workspace, 'snapshot', 'save', 'seed')).toBe('SNAPSHOT_EXISTS');
    expect(await errorCodeOf(workspace, 'snapshot', 'save', '../seed')).toBe('BAD_SNAPSHOT_NAME');
    await workspace.run('snapshot', 'save', 'seed', '--force', '--json').json();

    expect((await workspace.run('down', '--delete-data')).stderr).toContain(
      `Earlier snapshots of '${cluster.name}' are kept`,
    );
    expect(await workspace.run('list', '--json').json()).toEqual([]);
    expect(await listNames(workspace)).toEqual(['seed']);
    expect((await workspace.run('completion', '--names', 'snapshots')).stdout).toBe('seed\n');
    await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
    expect(await errorCodeOf(workspace, 'snapshot', 'restore', 'seed')).toBe('NOTHING_TO_RESTORE');
    await deploy(workspace, volumeApp('/data/db'));
    await workspace.run('snapshot', 'restore', 'seed', '--json').json();
    expect(readVolumes(workspace)).toEqual(second);

    await workspace.run('down', '--delete-data', '--json').json();
    await workspace.run('snapshot', 'remove', 'seed', '--json').json();
    expect(await errorCodeOf(workspace, 'snapshot', 'remove', 'seed')).toBe('NO_SUCH_SNAPSHOT');
    expect(readdirSync(workspace.stateHome)).toEqual([]);
  });

  it("names what it doesn't cover or restore, and makes `prepare` due", async ({ workspace }) => {
    const log = join(workspace.folder, 'prepared');
    const config = { nodes: 1, samples: false, prepare: [{ app: '/web', run: `echo ran >> ${log}` }] };
    writeFileSync(join(workspace.folder, 'devcluster.yml'), JSON.stringify(config));
    await workspace.run('up', '--json').json();
    const uploads = join(workspace.stateHome, 'uploads');
    mkdirSync(uploads);
    const volumes = [dataVolume, { containerPath: 'uploads', hostPath: uploads, mode: 'RW' }];
    await deploy(
      workspace,
      volumeApp('/data/db', { container: { type: 'MESOS', volumes } }),
      volumeApp('/data/gone'),
      plainApp('/web'),
    );
    const saved = await workspace.run('snapshot', 'save', 'seed');
    expect(saved.stderr).toContain(`doesn't cover the host path ${uploads} of /data/db`);
    await workspace.run('remove', '/data/gone', '--json').json();
    await deploy(workspace, volumeApp('/data/new'), plainApp('/web'));
    expect(await workspace.run('snapshot', 'restore', 'seed', '--json').json()).toMatchObject({
      apps: [{ id: '/data/db' }],
      notDeployed: ['/data/gone'],
      notInSnapshot: ['/data/new'],
      uncovered: [{ app: '/data/db', kind: 'hostPath', source: uploads }],
    });
    expect(readFileSync(log, 'utf8')).toBe('ran\n');
    await deploy(workspace, plainApp('/web'));
    expect(readFileSync(log, 'utf8')).toBe('ran\nran\n');
  });
});

const canSetAttributes =
  process.getuid?.() === 0 && spawnSync('python3', ['-c', 'from os import setxattr']).status === 0;

it.skipIf(skipped(canSetAttributes, 'a snapshot of another user', 'needs root and Python'))(
  "a user who isn't root gets back a read-only file that has an extended attribute",
  async () => {
    const workspace = await createWorkspace({ uid: 65534 });
    onTestFinished(() => workspace.close());
    await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
    await deploy(workspace, volumeApp('/data/db'));
    const saved = fillVolumes(workspace, 'saved');
    const file = join(listVolumeFolders(workspace)[0]!, 'rows');
    execFileSync('python3', ['-c', 'import os, sys; os.setxattr(sys.argv[1], "user.key", b"value")', file]);
    chmodSync(file, 0o444);
    await workspace.run('snapshot', 'save', 'own', '--json').json();
    fillVolumes(workspace, 'newer');
    await workspace.run('snapshot', 'restore', 'own', '--json').json();
    expect([readVolumes(workspace), statSync(file).mode & 0o777]).toEqual([saved, 0o444]);
  },
);

describe('snapshot --file', () => {
  it('has no definition, and restores no privileges or links to the outside', async ({ workspace, cluster: _ }) => {
    await deploy(workspace, volumeApp('/data/db', { env: { TOKEN: 'hunter2' } }));
    const saved = fillVolumes(workspace, 'saved');
    const [volume = ''] = listVolumeFolders(workspace);
    chmodSync(join(volume, 'rows'), 0o4755);
    symlinkSync('/etc', join(volume, 'outside'));
    await workspace.run('snapshot', 'save', '--file', 'seed.tar', '--json').json();
    expect(await errorCodeOf(workspace, 'snapshot', 'save', '--file', 'seed.tar')).toBe('FILE_EXISTS');
    expect(await errorCodeOf(workspace, 'snapshot', 'save', '--file', '.', '--force')).toBe('FILE_NOT_WRITABLE');
    expect(await errorCodeOf(workspace, 'snapshot', 'save', '--file', '/dev/stdout')).toBe('FILE_NOT_WRITABLE');
    const file = join(workspace.folder, 'seed.tar');
    expect(readFileSync(file, 'latin1')).not.toMatch(/hunter2|sleep/);
    expect(execFileSync('tar', ['-tf', file], { encoding: 'utf8' })).toBe('volume-1.tar\nmanifest.json\n');
    expect(await listNames(workspace)).toEqual([]);

    fillVolumes(workspace, 'newer');
    const { stderr } = await workspace.run('snapshot', 'restore', '--file', 'seed.tar');
    expect(stderr).toMatch(/Links that may lead out .*: outside\n.*Setuid.*: rows\n/s);
    expect([readVolumes(workspace), readdirSync(volume)]).toEqual([saved, ['rows']]);
    expect(statSync(join(volume, 'rows')).mode & 0o7777).toBe(0o755);
  });

  it('opens a snapshot of the first format, and that of each release', async ({ workspace, cluster: _ }) => {
    const recorded = readFileSync(new URL('../fixtures/snapshots/format-1.tar.gz', import.meta.url));
    writeFileSync(join(workspace.folder, 'seed.tar'), gunzipSync(recorded));
    await deploy(workspace, volumeApp('/data/db', { instances: 2 }), volumePod('/data/pair'));
    await workspace.run('snapshot', 'restore', '--file', 'seed.tar', '--json').json();
    expect(readVolumes(workspace).sort()).toEqual(['first instance', 'second instance', 'volume a', 'volume b']);

    const released = releases.map(
      (commit) => new URL(`../fixtures/released/${commit}/snapshot.tar.gz`, import.meta.url),
    );
    expect(released.filter(existsSync)).not.toEqual([]);
    for (const file of released.filter(existsSync)) {
      writeFileSync(join(workspace.folder, 'seed.tar'), gunzipSync(readFileSync(file)));
      fillVolumes(workspace, 'newer');
      await workspace.run('snapshot', 'restore', '--file', 'seed.tar', '--json').json();
      expect(
        readVolumes(workspace).map((rows) => rows?.trim()),
        file.pathname,
      ).toContain('orders');
    }
  });

  it('refuses a damaged file before it stops an app, and leaves nothing of it', async ({ workspace, cluster: _ }) => {
    await deploy(workspace, volumeApp('/data/a'), volumeApp('/data/b'));
    fillVolumes(workspace, 'saved');
    await workspace.run('snapshot', 'save', '--file', 'seed.tar', '--json').json();
    const [newer, tasks] = [fillVolumes(workspace, 'newer'), await listRunningTasks(workspace)];
    const whole = readFileSync(join(workspace.folder, 'seed.tar'), 'latin1');
    const variants = [
      [whole.slice(0, whole.length / 2), 'SNAPSHOT_DAMAGED'],
      ['', 'SNAPSHOT_DAMAGED'],
      [whole.replace('"format": 1', '"format": 2'), 'SNAPSHOT_TOO_NEW'],
      [whole.replace('"name": "data"', '"name": "atad"'), 'VOLUMES_DIFFER'],
      [whole.replace(/ {14}"bytes": \d+/, (field) => '"bytes":999999999999999'.padEnd(field.length)), 'DISK_FULL'],
      [whole.replace('saved 1', 'saved 7'), 'SNAPSHOT_DAMAGED'],
    ] as const;
    for (const [content, code] of variants) {
      writeFileSync(join(workspace.folder, 'bad.tar'), content, 'latin1');
      expect(await errorCodeOf(workspace, 'snapshot', 'restore', '--file', 'bad.tar')).toBe(code);
    }
    expect([readVolumes(workspace), await listRunningTasks(workspace)]).toEqual([newer, tasks]);
    expect(listAgentFolders(workspace).filter((agent) => existsSync(join(agent, 'staged')))).toEqual([]);
  });
});
