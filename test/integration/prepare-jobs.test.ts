/** @module-tag release */
// What a job of `prepare` finds when it starts, and what the user is told about it.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { MasterState } from '../../src/clients/mesos.ts';
import { timeoutUnderTest } from '../support/deadline.ts';
import { until } from '../support/eventually.ts';
import { createHealthChecks } from './health-checks.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;
let endpoints: { mesos: string };

beforeAll(async () => {
  workspace = await createWorkspace();
  ({ endpoints } = await workspace
    .run('up', '--nodes', '1', '--no-samples', '--json')
    .json<{ endpoints: typeof endpoints }>());
});
afterAll(() => workspace.close());

/** Creates a project with one app, which `command` prepares. */
function createProject(command: string, fields: { id?: string; [name: string]: unknown } = {}) {
  const folder = mkdtempSync(join(workspace.folder, 'p'));
  const id = fields.id ?? `/${basename(folder).toLowerCase()}`;
  const write = (name: string, value: object) => writeFileSync(join(folder, name), JSON.stringify(value));
  const configure = (run: string, settings: object = {}) =>
    write('devcluster.yml', { prepare: [{ app: id, run }], ...settings });
  const healthChecks = createHealthChecks();
  write('marathon.json', { id, cmd: 'exec sleep 1000', cpus: 0.01, mem: 16, healthChecks, ...fields });
  configure(command);
  const log = join(folder, 'log');
  const readLog = async () => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n').join(' ') : '');
  const { run, spawn } = workspace.with({ folder, cluster: workspace.cluster });
  return { id, folder, write, configure, readLog, run, spawn };
}

async function killDuringJob({ spawn, readLog }: ReturnType<typeof createProject>): Promise<void> {
  const { child, ended } = spawn('deploy');
  await until(readLog, (text) => text === 'start');
  child.kill('SIGKILL');
  await ended;
}

async function listJobFrameworks(): Promise<MasterState['frameworks']> {
  const { frameworks } = (await (await fetch(`${endpoints.mesos}/state`)).json()) as MasterState;
  return frameworks.filter(({ name }) => name === 'devcluster job');
}

it('lets the job of a killed command finish, and then runs it again', async () => {
  const project = createProject('echo start >>log; until [ -e released ]; do sleep 0.05; done; echo end >>log');
  await killDuringJob(project);
  expect(await listJobFrameworks()).toMatchObject([{ failover_timeout: 600 }]);
  const { ended, waitForOutput } = project.spawn('deploy');
  await waitForOutput('job of an interrupted command');
  project.write('released', {});
  expect([(await ended).code, await project.readLog()]).toEqual([0, 'start end start end']);
  expect(await listJobFrameworks()).toEqual([]);
});

it("kills the job of a killed command after the timeout, and waits for its process's end", async () => {
  const project = createProject("trap '' TERM; echo $$ >pid; echo start >>log; while :; do sleep 0.05; done");
  await killDuringJob(project);
  // The killed process may remain as a zombie for a while.
  const isAlive = 'ps -o stat= -p $(cat pid) | grep -v Z';
  project.configure(`if ${isAlive}; then echo overlap >>log; fi`, { timeouts: { command: timeoutUnderTest(2) } });
  // The timeout also limits the new job, so a busy machine may end that one too.
  expect((await project.run('deploy')).stderr).toMatch(/the earlier job is killed after 2 s(?!.*still runs)/s);
  expect(spawnSync('sh', ['-c', isAlive], { cwd: project.folder }).status).toBe(1);
  expect(await project.readLog()).toBe('start');
});

it('warns of an unknown app if all apps of the project are deployed, and not for one file of several', async () => {
  const { id, write, configure, run } = createProject('true');
  const listWarnings = async (...files: string[]) =>
    (await run('deploy', '--dry-run', ...files)).stderr.match(/`prepare` names \S+,/g) ?? [];
  const prepare = ['/typo', '/typo', id].map((app) => ({ app, run: 'true' }));
  configure('', { prepare });
  expect(await listWarnings()).toEqual(['`prepare` names /typo,']);
  write('db.json', { id: `${id}-db`, cmd: 'exec sleep 1000' });
  configure('', { prepare, apps: ['db.json', 'marathon.json'] });
  expect(await listWarnings('db.json', 'marathon.json')).toEqual(['`prepare` names /typo,']);
  expect(await listWarnings('db.json')).toEqual([]);
});

it("warns that a job lacks the app's persistent volume", async () => {
  const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 1 } }];
  const { run } = createProject('false', { id: '/data/web', role: 'data', container: { type: 'MESOS', volumes } });
  expect((await run('deploy')).stderr).toMatch(/warning: .* runs without the app's volume at data,/);
});

it("gives a local process the app's secret files, and leaves the project's folder as it is", async () => {
  const { folder, readLog, run } = createProject('echo $(cat keys/db ./keys/db "$KEY_FILE") $MODE >log', {
    env: { KEY_FILE: 'key', MODE: 'key' },
    container: { type: 'MESOS', volumes: ['keys/db', 'key'].map((path) => ({ containerPath: path, secret: 'key' })) },
    secrets: { key: { source: 'KEY' } },
  });
  writeFileSync(join(workspace.folder, '.env'), 'KEY=tulip');
  await workspace.run('secret', 'import', '.env', '--json').json();
  await run('deploy', '--json').json();
  expect(await readLog()).toBe('tuliptuliptulip key');
  expect(readdirSync(folder).sort()).toEqual(['devcluster.yml', 'log', 'marathon.json']);
});

it('quotes the error of a job that ends with a long stack trace, and keeps its last lines in the details', async () => {
  const { run } = createProject("echo 'SqlException: no table'; yes '  at Step.run' | head -50; exit 1");
  const { error } = JSON.parse((await run('deploy', '--json')).stdout);
  expect(error.message).toMatch(/exited with 1\n {2}SqlException: no table\n {4}at Step.run$/);
  expect(error).toMatchObject({
    code: 'PREPARE_FAILED',
    details: { exitCode: 1, lines: Array(15).fill('  at Step.run') },
  });
});
