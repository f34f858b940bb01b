// Every command and action that acts on the cluster is classified here, so that a new one can't start tasks unnoticed.
import { rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { RouterSpec } from '#protocols/devcluster/router';
import { assertRecordedFileIsInForce } from '../../../../src/cli/cluster/isolation-guard.ts';
import { commands } from '../../../../src/cli/commands.ts';
import { createRecordStore, type PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { describeIsolationDifference, withAllowedHosts } from '../../../../src/config/isolation.ts';
import { joinCluster, type TestRun } from '../../../../src/fixture/runners/test-run.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject, type Project, startCommand, useDockerRuntime } from '../recorded-cluster.ts';
import { respondWith, runCommand, runningApp, stubCluster } from '../stubbed-cluster.ts';

/** The commands and actions that start tasks, with the rest of a command line. */
const starting: Record<string, string> = {
  deploy: '',
  intercept: '/web',
  update: '/web --set mem=64',
  'restart-app': '/web',
  rollback: '/web',
  start: '',
  restart: 'node-1',
  scale: '/web 2',
  'job run': '-- true',
  'catalog add': 'redis',
  'samples deploy': '',
  'snapshot restore': 'seed',
  'trash restore': '/web',
};

const others = [
  ...['up', 'onboard', 'down', 'stop', 'remove', 'exec', 'catalog remove', 'samples remove', 'trash empty'],
  // A snapshot is the only way to move the data of local processes into an isolated cluster.
  ...['snapshot save', 'snapshot remove', 'secret set', 'secret import', 'secret remove'],
  ...['node kill', 'node pause', 'node resume', 'node partition', 'node heal', 'resolver install', 'resolver remove'],
];

const refusal = 'lacks a change';

const writeConfiguration = ({ cwd }: Project, text: string) =>
  writeFileSync(join(cwd, 'devcluster.yml'), `name: test\nnodes: 1\n${text}\n`);

/** Creates a project whose file has gained a list since its cluster was started. */
async function createOutdatedProject(): Promise<Project> {
  const project = await createProject({ 'marathon.json': { id: '/web', cmd: 'serve' } });
  await stubCluster(project, {
    '/v2/apps/web': { app: runningApp('/web') },
    '/v2/info': { version: '1.11.30', marathon_config: {} },
  });
  writeConfiguration(project, 'network: {allowed: [api.example.org]}');
  return project;
}

async function isolateCluster({ env }: Project, allowed: string[]): Promise<void> {
  const records = createRecordStore(env);
  const record = (await records.read('test'))!;
  await records.write({ ...record, plan: { ...record.plan!, router: { allowed } as unknown as RouterSpec } });
}

const run = async (project: Project, line: string) => runCommand(project, line.trim().split(/ +/));

it.each([
  [undefined, undefined, undefined],
  [undefined, ['a.org'], undefined],
  ['all', undefined, undefined],
  [null, [], undefined],
  [['B.org', 'a.org', 'b.org'], ['a.org', 'b.ORG'], undefined],
  [[], undefined, 'isolates the cluster'],
  [null, undefined, 'isolates the cluster'],
  ['a.org', undefined, 'isolates the cluster'],
  ['all', [], 'opens the cluster'],
  [['a.org'], ['a.org', 'b.org'], 'removes b.org'],
  [['a.org', 'b.org'], ['a.org'], 'adds b.org'],
  [['a.org:443'], ['a.org'], 'adds a.org:443, and removes a.org'],
  ['a.org', ['a.org'], 'has an invalid list'],
  [['https://anna:hunter@a.org'], [], 'has an invalid list'],
])("compares the file's %j with the cluster's %j", (configured, inForce, difference) => {
  expect(describeIsolationDifference(configured, inForce)).toBe(difference);
});

it('classifies every command and action that acts on the cluster', () => {
  const acting = commands.flatMap(({ name, actsOnCluster, arguments: args }) => {
    if (typeof actsOnCluster !== 'boolean') return actsOnCluster.map((action) => `${name} ${action}`);
    const actions = args?.find((argument) => argument.name === 'action')?.choices;
    return actsOnCluster ? (actions?.map((action) => `${name} ${action}`) ?? [name]) : [];
  });
  expect(acting.sort()).toEqual([...Object.keys(starting), ...others].sort());
});

describe("while the cluster lacks the file's list", () => {
  it.each([...Object.entries(starting), ['deploy', '--watch'], ['start', '/web'], ['deploy', '-c test']])(
    'refuses `%s %s`',
    async (name, rest) => {
      const { stdout } = await run(await createOutdatedProject(), `${name} --json ${rest}`);
      expect(JSON.parse(stdout).error).toMatchObject({
        code: 'ISOLATION_DIFFERS',
        hint: expect.stringContaining('`devcluster up`'),
      });
    },
  );

  it.each(['deploy --dry-run', 'diff', 'scale /web 1', 'scale /web 0', 'remove /web', 'samples list', 'snapshot list'])(
    "doesn't refuse `%s`",
    async (line) => {
      expect((await run(await createOutdatedProject(), line)).stderr).not.toContain(refusal);
    },
  );

  it('refuses only the commands that stay on the cluster after `target use`', async () => {
    const project = await createOutdatedProject();
    await run(project, `target add staging ${await startStubServer(respondWith({}))}`);
    expect((await run(project, 'target use staging')).code).toBe(0);
    expect((await run(project, 'restart-app /web')).stderr).not.toContain(refusal);
    expect((await run(project, 'restart-app /web -c test')).stderr).toContain(refusal);
    expect((await run(project, 'start')).stderr).toContain(refusal);
    expect((await run(project, 'samples deploy')).stderr).toContain(refusal);
  });

  it.each(['start', 'up'])("names the project's file if `%s` runs in a folder without one", async (name) => {
    const project = await createOutdatedProject();
    const { stderr } = await run({ ...project, cwd: dirname(project.cwd) }, `${name} -c test`);
    expect(stderr).toContain(`devcluster up --config ${join(project.cwd, 'devcluster.yml')}`);
  });

  it("refuses a file of tests that joins the cluster's run", async () => {
    const { env } = await createOutdatedProject();
    const testRun = { workers: 'namespace', name: 'test', options: { stateHome: env.XDG_STATE_HOME } } as TestRun;
    await expect(joinCluster({ run: testRun })).rejects.toMatchObject({ code: 'ISOLATION_DIFFERS' });
  });
});

it.each([
  ['the same list', 'network: {allowed: [API.example.org]}'],
  ['no list', ''],
  ['a syntax error', 'network: {allowed: ['],
])('refuses nothing for a file with %s', async (_, text) => {
  const project = await createOutdatedProject();
  await isolateCluster(project, ['api.example.org']);
  writeConfiguration(project, text);
  expect((await run(project, 'restart-app /gone -c test --json')).stdout).toContain('NOT_FOUND');
});

it('refuses nothing once the file is gone', async () => {
  const project = await createOutdatedProject();
  rmSync(join(project.cwd, 'devcluster.yml'));
  expect((await run(project, 'restart-app /gone -c test --json')).stdout).toContain('NOT_FOUND');
});

describe('in Docker', () => {
  /** Creates a project whose file lacks the key. The record of an open cluster of 0.13.0 lacks it too. */
  async function createDockerProject(allowed: string[] | 'all' | undefined): Promise<Project> {
    const project = await createOutdatedProject();
    const records = createRecordStore(project.env);
    const record = (await records.read('test')) as PlannedRecord;
    useDockerRuntime(record);
    await records.write({ ...record, config: { ...record.config, network: { ...record.config.network, allowed } } });
    if (Array.isArray(allowed)) await isolateCluster(project, allowed);
    writeConfiguration(project, '');
    return project;
  }

  /** A command that passes the guard fails because the app doesn't exist. */
  const restartMissingApp = async (project: Project) =>
    JSON.parse((await run(project, 'restart-app /gone -c test --json')).stdout).error;
  const passed = { code: expect.stringContaining('NOT_FOUND') };
  const refused = { code: 'ISOLATION_DIFFERS', hint: expect.stringMatching(/`devcluster up`.*allowed: all/) };

  it('refuses an open cluster of 0.13.0 if the file lacks the key', async () => {
    expect(await restartMissingApp(await createDockerProject(undefined))).toMatchObject(refused);
  });

  it('refuses an open cluster of 0.13.0 without any file', async () => {
    const project = await createDockerProject(undefined);
    rmSync(join(project.cwd, 'devcluster.yml'));
    expect(await restartMissingApp(project)).toMatchObject(refused);
  });

  it.each<[string, Partial<PlannedRecord>, string[] | 'all']>([
    ['DEVCLUSTER_ALLOWED has opened', { isOpenedByVariable: true }, 'all'],
    ['an interrupted `up` has left open', {}, []],
  ])('refuses a cluster that %s', async (_, fields, allowed) => {
    const project = await createDockerProject(undefined);
    const records = createRecordStore(project.env);
    const record = (await records.read('test'))!;
    await records.write({ ...record, ...fields, config: withAllowedHosts(record.config, allowed) });
    expect(await restartMissingApp(project)).toMatchObject(refused);
  });

  it('accepts an open cluster of 0.13.0 if the file has `allowed: all`', async () => {
    const project = await createDockerProject(undefined);
    writeConfiguration(project, 'network: {allowed: all}');
    expect(await restartMissingApp(project)).toMatchObject(passed);
  });

  it('accepts an open cluster of 0.13.0 with DEVCLUSTER_ALLOWED=all', async () => {
    const project = await createDockerProject(undefined);
    const env = { ...project.env, DEVCLUSTER_ALLOWED: 'all' };
    expect(await restartMissingApp({ ...project, env })).toMatchObject(passed);
  });

  it.each<[string[] | 'all', string | undefined]>([
    [[], undefined],
    [['api.example.org'], 'removes api.example.org'],
    ['all', "isn't isolated yet"],
  ])('compares a cluster that has %j with an empty list if the file lacks the key', async (allowed, refusal) => {
    // A whole command would also ask the cluster's router, which needs Docker.
    const { env } = await createDockerProject(allowed);
    const record = (await createRecordStore(env).read('test'))!;
    const message = await assertRecordedFileIsInForce(record, env).catch((error: Error) => error.message);
    expect(message).toEqual(refusal && expect.stringContaining(refusal));
  });
});

describe('a cluster of local processes', () => {
  const overrides = { runtime: 'process' } as const;

  it.each<[string, text: string, Partial<PlannedRecord>, variable: string, isRefused: boolean]>([
    ['is refused if the file names no runtime', '', {}, '', true],
    ['is refused if the file asks for Docker', 'runtime: docker', {}, '', true],
    ['is accepted if the file asks for it', 'runtime: process', {}, '', false],
    ['is accepted if the file leaves the choice open', 'runtime: auto', {}, '', false],
    ['is accepted with DEVCLUSTER_RUNTIME', '', {}, 'process', false],
    ['is accepted after `up --runtime process`', '', { overrides, configFile: '/own/devcluster.yml' }, '', false],
    ['is refused if that option was given without a project', '', { overrides, configFile: undefined }, '', true],
    ['is refused if the variable contradicts it', '', { overrides, configFile: '/own/devcluster.yml' }, 'docker', true],
    ['is refused if DEVCLUSTER_RUNTIME asks for Docker', '', {}, 'docker', true],
    ['is refused if only another project has asked for it', '', { configFile: '/other/devcluster.yml' }, '', true],
  ])('%s', async (_, text, fields, variable, isRefused) => {
    const project = await createOutdatedProject();
    const records = createRecordStore(project.env);
    await records.write({ ...(await records.read('test'))!, overrides: {}, ...fields });
    writeConfiguration(project, text);
    const env = { ...project.env, DEVCLUSTER_RUNTIME: variable };
    const { error } = JSON.parse((await run({ ...project, env }, 'restart-app /gone -c test --json')).stdout);
    expect(error.code).toMatch(isRefused ? 'ISOLATION_DIFFERS' : 'NOT_FOUND');
  });
});

it('holds back the saves of --watch from a change of the list until `up` has applied it', async () => {
  const project = await createOutdatedProject();
  // The error of an unknown placeholder shows that a save has been planned.
  const save = (name: string) =>
    writeFileSync(join(project.cwd, 'marathon.json'), JSON.stringify({ id: '/web', cmd: `{{cluster.${name}}}` }));
  writeConfiguration(project, '');
  save('first');
  const { output } = startCommand(project, 'deploy', join(project.cwd, 'marathon.json'), '--watch');
  await expect.poll(() => output.stderr).toContain('cluster.first');
  writeConfiguration(project, 'network: {allowed: []}');
  save('second');
  await expect.poll(() => output.stderr).toMatch(/lacks a change|cluster\.second/);
  expect(output.stderr).not.toContain('cluster.second');
  await isolateCluster(project, []);
  save('third');
  await expect.poll(() => output.stderr).toContain('cluster.third');
});
