// Strict mode, and the warnings that it turns into errors, on clusters of local processes.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { startCluster } from '../../src/fixture/index.ts';
import { statePaths } from '../../src/runtime/paths.ts';
import { skippedWithout } from '../support/skipped.ts';
import { openTerminal, withoutEscapes } from '../support/terminal.ts';
import { it } from './fixture.ts';
import { deploy, fillVolumes, listRunningTasks, plainApp, readVolumes, volumeApp } from './volume-apps.ts';
import { bin, type Workspace } from './workspace.ts';

/** Marathon 1.11 refuses this count, which the embedded one stores. */
const refused = { constraints: [['hostname', 'MAX_PER', '2147483648']] };
const stalling = {
  healthChecks: [{ protocol: 'TCP' }],
  upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 },
};

function write({ folder }: Workspace, name: string, value: unknown): void {
  writeFileSync(join(folder, name), typeof value === 'string' ? value : JSON.stringify(value));
}

async function up(workspace: Workspace, settings: object = {}): Promise<string> {
  write(workspace, 'devcluster.yml', { nodes: 1, samples: false, ...settings });
  await workspace.run('up', '--json').json();
  return (await workspace.run('env', '--json').json<Record<string, string>>()).MARATHON_URL!;
}

async function expectViolation(workspace: Workspace, args: string[], text: string): Promise<void> {
  const { code, stderr } = await workspace.spawn(...args);
  expect({ code, stderr }, args.join(' ')).toEqual({ code: 2, stderr: expect.stringContaining('Strict mode rejects') });
  expect(stderr.split(text), stderr).toHaveLength(2);
}

it('rejects a project before any job runs or any app is sent', async ({ workspace }) => {
  const url = await up(workspace, { strict: false });
  write(workspace, 'first.json', plainApp('/first'));
  write(workspace, 'web.json', plainApp('/web', stalling));
  expect(await workspace.run('diff', 'web.json')).toMatchObject({ code: 0 });
  for (const command of ['diff', 'deploy'])
    await expectViolation(workspace, [command, 'web.json', '--strict'], 'never finishes');

  const project = { apps: ['first.json', 'web.json'], prepare: [{ app: '/first', run: 'touch ran' }] };
  write(workspace, 'devcluster.yml', { nodes: 1, samples: false, strict: true, ...project });
  for (const args of [['deploy'], ['deploy', 'web.json', '--target', url], ['up']])
    await expectViolation(workspace, args, 'never finishes');
  write(workspace, 'typo.json', plainApp('/web', { instance: 2 }));
  await expectViolation(workspace, ['deploy', 'typo.json'], "ignores 'instance'");
  write(workspace, 'comma.json', '{"id": "/web", "cmd": "sleep 1",}');
  expect(await workspace.run('diff', 'comma.json')).toMatchObject({ code: 2 });
  expect(existsSync(join(workspace.folder, 'ran'))).toBe(false);
  expect(await listRunningTasks(workspace)).toEqual({});

  const watch = workspace.spawn('deploy', '--watch');
  onTestFinished(() => void watch.child.kill());
  await watch.waitForOutput('Strict mode rejects');
  await watch.waitForOutput(/deploy \/first.* in \d/);
  expect(Object.keys(await listRunningTasks(workspace))).toEqual(['/first']);
  watch.child.kill('SIGINT');
  await watch;

  write(workspace, 'devcluster.yml', { strict: false });
  await expectViolation(workspace, ['diff', 'web.json'], 'set `strict: false` and run');

  const toSettings = (fields: object) =>
    Object.entries(fields).flatMap(([name, value]) => ['--set', `${name}=${JSON.stringify(value)}`]);
  await expectViolation(workspace, ['update', '/first', ...toSettings(refused)], 'MAX_PER requires');
  await expectViolation(workspace, ['update', '/first', ...toSettings(stalling)], 'never finishes');
});

it('fails `run` with the explanation alone, and writes no report', async ({ workspace }) => {
  write(workspace, 'web.json', plainApp('/web', stalling));
  write(workspace, 'devcluster.yml', { nodes: 1, apps: ['web.json'] });
  const { code, stderr } = await workspace.spawn('run', '--', 'touch', 'ran');
  expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringContaining('Strict mode rejects') });
  expect(stderr).not.toContain('its apps failed to deploy');
  expect(['ran', 'test-results'].filter((name) => existsSync(join(workspace.folder, name)))).toEqual([]);
});

it('keeps older apps and their data usable when it is turned on and off', async ({ workspace }) => {
  const url = await up(workspace, { strict: false });
  const post = async () => {
    const body = JSON.stringify(plainApp('/posted', { ...refused, instances: 0 }));
    const headers = { 'Content-Type': 'application/json', Connection: 'close' };
    return (await fetch(`${url}/v2/apps`, { method: 'POST', headers, body })).status;
  };
  await deploy(workspace, volumeApp('/data/db', refused));
  const texts = fillVolumes(workspace, 'kept');
  // The record of an earlier release lacks the setting.
  const recordFile = join(statePaths(workspace.environment).cluster(workspace.cluster).folder, 'cluster.json');
  const record = JSON.parse(readFileSync(recordFile, 'utf8'));
  writeFileSync(recordFile, JSON.stringify({ ...record, config: { ...record.config, strict: undefined } }));
  await up(workspace);
  expect(await post()).toBe(422);
  const commands = [
    'stop /data/db',
    'start /data/db',
    'update /data/db --set env.A=1',
    'update /data/db --set constraints=',
    'rollback /data/db',
    'snapshot save one',
    'snapshot restore one',
    'remove /data/db',
    'trash restore /data/db',
    'samples',
  ];
  for (const command of commands) await workspace.run(...command.split(' '), '--yes', '--json').json();
  for (const id of ['old', 'new'])
    await deploy(workspace, { id: '/shop', groups: [{ id: 'front', apps: [plainApp(id)] }] });
  expect(Object.keys(await listRunningTasks(workspace)).filter((id) => id.startsWith('/shop'))).toEqual([
    '/shop/front/new',
  ]);
  await up(workspace, { strict: false });
  expect(await post()).toBe(201);
  expect(readVolumes(workspace)).toEqual(texts);
});

it('keeps the healthy tasks in `deploy --rollback`, and warns of a version without checks', async ({ workspace }) => {
  await up(workspace, { strict: true });
  const byMarathon = { healthChecks: [{ protocol: 'TCP' }], portDefinitions: [{ port: 0 }] };
  const cmd = `exec ${process.execPath} -e 'net.createServer().listen(process.env.PORT0)'`;
  const apps = [plainApp('/unchecked', { healthChecks: [] }), plainApp('/checked', { ...byMarathon, cmd })];
  await deploy(workspace, ...apps);
  const before = await listRunningTasks(workspace);
  for (const failure of [{ constraints: [['hostname', 'IS', 'nowhere']] }, { cmd: 'exit 1' }]) {
    write(workspace, 'failing.json', { ...apps[1], ...failure });
    const { code, stderr } = await workspace.spawn('deploy', 'failing.json', '--rollback');
    expect({ code, stderr }).toEqual({ code: 7, stderr: expect.not.stringContaining('healthy tasks may stop') });
    expect(await listRunningTasks(workspace)).toEqual(before);
  }
  write(workspace, 'failing.json', { ...apps[0], cmd: 'exit 1' });
  const { stderr } = await workspace.spawn('deploy', 'failing.json', '--rollback');
  expect(stderr).toContain('/unchecked: healthy tasks may stop');
});

it("rejects a definition in the library, whose reset still recreates an app with its group's role", async ({
  workspace,
}) => {
  const cluster = await startCluster({
    nodes: 1,
    apps: [plainApp('/data/db', { role: 'data' })],
    stateHome: workspace.stateHome,
  });
  try {
    await expect(cluster.deploy(plainApp('/web', stalling))).rejects.toMatchObject({ code: 'STRICT_VIOLATION' });
    await cluster.marathon.removeGroup('/data');
    await cluster.reset();
    expect(await cluster.marathon.apps()).toMatchObject([{ id: '/data/db', tasksRunning: 1 }]);
  } finally {
    await cluster.stop();
  }
});

it.skipIf(skippedWithout('python3', 'warnings in a terminal'))(
  'says the warnings of unchanged apps in one line in a terminal',
  async ({ workspace }) => {
    await up(workspace, { strict: false });
    write(
      workspace,
      'apps.json',
      [...'abcde'].map((name) => plainApp(`/${name}`, { ...(name === 'a' ? { typo: 1 } : refused), instances: 0 })),
    );
    write(workspace, 'devcluster.yml', { nodes: 1, samples: false, strict: false, apps: ['apps.json'] });
    const listWarnings = async (command: string) => {
      const terminal = openTerminal([process.execPath, bin, command], {
        cwd: workspace.folder,
        env: workspace.environment,
        columns: 200,
      });
      expect(await terminal.ended, terminal.shown).toBe(0);
      return withoutEscapes(terminal.shown).match(/Marathon (1\.11|ignores)|unchanged apps.*diff/g);
    };
    expect(await listWarnings('deploy')).toHaveLength(5);
    for (const command of ['deploy', 'up'])
      expect(await listWarnings(command)).toEqual([expect.stringContaining('5 warnings')]);
    expect(await listWarnings('diff')).toHaveLength(5);
    expect((await workspace.run('deploy')).stderr.match(/Marathon (1\.11|ignores)/g)).toHaveLength(5);
    write(workspace, 'apps.json', plainApp('/a', { newTypo: 1, instances: 0 }));
    expect(await listWarnings('deploy')).toEqual(['Marathon ignores']);
  },
);
