// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the placeholders of shell templates.
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { identifyProcess, isAlive } from '#support/processes/process';
import { skippedWithout } from '../support/skipped.ts';
import { createHealthChecks } from './health-checks.ts';
import { plainApp } from './volume-apps.ts';
import { bin, createWorkspace, type Workspace } from './workspace.ts';

/** A repository whose definitions are templates below its source. */

const connection = 'ledger-7f3a-open-sesame';
let workspace: Workspace;

async function write(files: Record<string, string>): Promise<void> {
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(workspace.folder, name)), { recursive: true });
    await writeFile(join(workspace.folder, name), text);
  }
}
const listApps = () => workspace.run('apps', '--json').json<{ id: string; tasks: { id: string }[] }[]>();
const listTasks = async () => (await listApps()).flatMap(({ tasks }) => tasks.map(({ id }) => id)).sort();
const up = () => workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
const answer = () => readFile(join(workspace.folder, 'answer'), 'utf8');

const configuration = (connectionSource: string) => `
apps: [ops/web.json.tmpl, { command: touch rendered; cat ops/worker.txt }]
variables: { STAGE: dev, COUNT: 1, CONNECTION: { env: ${connectionSource} } }
`;

describe.skipIf(skippedWithout('git', 'a repository with templates'))('a repository with templates', () => {
  let answerAfterUp: string;
  beforeAll(async () => {
    workspace = await createWorkspace({ env: { LEDGER: connection, OTHER_LEDGER: 'another-ledger-9c' } });
    await write({
      'devcluster.yml': configuration('LEDGER'),
      'marathon.json': '{"id": "/production", "cmd": "sleep 1000"}',
      'ops/web.json.tmpl': `{"id": "/@@STAGE@@/web", "instances": @@COUNT@@, "cpus": 0.1, "mem": 16,
        "env": {"LINK": "ledger \${CONNECTION}"},
        "healthChecks": ${JSON.stringify(createHealthChecks('test -e ready'))},
        "cmd": "(cd {{folder}} && echo $(cat ../code/page) $LINK > ../answer) && touch ready && exec sleep 1000"}`,
      'ops/worker.txt': JSON.stringify(plainApp('/worker')),
      'code/page': 'first',
      '.gitignore': '/*\n!/ops\n!/code\n',
    });
    const git = 'git -c user.name=t -c user.email=t@localhost';
    execFileSync('sh', ['-c', `git init -q && git add . && ${git} commit -qm first`], { cwd: workspace.folder });
    await up();
    answerAfterUp = await answer();
  });
  afterEach(() => write({ 'devcluster.yml': configuration('LEDGER') }));
  afterAll(() => workspace.close());

  it('runs after `up`, and the record has no value from the shell', async () => {
    expect(answerAfterUp).toBe(`first ledger ${connection}\n`);
    const record = await readFile(join(workspace.stateHome, 'devcluster', workspace.cluster, 'cluster.json'), 'utf8');
    expect(record).toContain('"LEDGER"');
    expect(record).not.toContain(connection);
  });

  it("runs an edit above the definition after a bare `deploy`, which leaves production's file out", async () => {
    await workspace.run('deploy', '--json').json();
    await write({ 'code/page': 'second' });
    await workspace.run('deploy', '--json').json();
    expect(await answer()).toMatch(/^second /);
    expect((await listApps()).map(({ id }) => id)).toEqual(['/dev/web', '/worker']);

    // A plain `up` keeps the tasks of that deployment.
    const before = await listTasks();
    await up();
    expect(await listTasks()).toEqual(before);
  });

  it('shows neither the old nor the new value from the shell', async () => {
    await write({ 'devcluster.yml': configuration('OTHER_LEDGER') });
    const diff = await workspace.run('diff');
    expect(diff.stdout).toContain('~ env.LINK: "(secret)" → "(secret)"');
    await workspace.run('support-bundle', '--output', 'bundle.tgz', '--yes', '--json').json();
    const bundle = gunzipSync(await readFile(join(workspace.folder, 'bundle.tgz'))).toString();
    expect(bundle).toContain('"LINK"');
    const outputs = [
      await workspace.run('deploy'),
      await workspace.run('history', '/dev/web', '--json'),
      await workspace.run('generate', 'kubernetes', '--app', '/dev/web'),
    ];
    expect(outputs[2]?.stdout).toContain('LINK');
    expect(outputs[1]?.stdout).toContain('env.LINK');
    expect([bundle, ...outputs.map(({ stdout, stderr }) => stdout + stderr)].join()).not.toMatch(/sesame|ledger-9c/);
  });

  describe('a value from the shell that a task prints', () => {
    const elsewhere = () => workspace.with({ env: { LEDGER: '' } });
    const print = async (...args: string[]) => {
      const { stdout, stderr } = await elsewhere().run(...args);
      return stdout + stderr;
    };

    beforeAll(async () => {
      const failure = 'echo cannot log in with ${CONNECTION}; exit 1';
      const check = { protocol: 'COMMAND', command: { value: `[ -e passed ] || exec touch passed; ${failure}` } };
      const failingChecks = (maxConsecutiveFailures: number) => [
        { ...check, delaySeconds: 0, intervalSeconds: 2, maxConsecutiveFailures },
      ];
      const apps = [
        { id: '/leaks/crash', cmd: failure },
        { id: '/leaks/killed', cmd: 'exec sleep 1000', healthChecks: failingChecks(0) },
        // A task that is killed is only unhealthy for a moment, which a poll may miss. This one stays unhealthy.
        { id: '/leaks/check', cmd: 'exec sleep 1000', healthChecks: failingChecks(1000) },
      ];
      await write({
        'leaks.json': JSON.stringify(apps.map((app) => ({ ...app, cpus: 0.1, mem: 16 }))),
      });
      await workspace.run('deploy', 'leaks.json', '--no-wait', '--json').json();
    });
    afterAll(() => workspace.run('remove', '/leaks', '--force', '--yes', '--json').json());

    it.for([
      ['status', /\/leaks\/check: unhealthy.*log in with \(secret\)/],
      ['apps', /\/leaks\/check: unhealthy.*log in with \(secret\)/],
      ['apps --json', /"line": "cannot log in with \(secret\)"/],
      ['events --since 1h', /\/leaks\/crash .*log in with \(secret\)/],
      ['events --since 1h --json', /"line":"cannot log in with \(secret\)"/],
    ] as const)('is masked in `%s`, also in another shell', async ([line, masked]) => {
      await expect.poll(() => print(...line.split(' '))).toMatch(masked);
      expect(await print(...line.split(' '))).not.toContain('sesame');
    });
  });

  it('names the patch that has set an invalid value', async () => {
    const patches = 'patches: [{ app: /worker, set: { mem: 32 } }, { app: "*", set: { cpus: -1, env.DEBUG: True } }]';
    await write({ 'devcluster.yml': configuration('LEDGER') + patches });
    expect((await workspace.run('diff')).stderr).toMatch(/\/cpus: .* \(set by patches\[1\] in devcluster\.yml\)/);
    await write({ 'devcluster.yml': configuration('LEDGER') + patches.replace('-1', '0.1') });
    expect((await workspace.run('diff')).stdout).toContain('env.DEBUG: "True"');
  });

  it('gives a target none of its values, and runs no command for it', async () => {
    const { MARATHON_URL: url = '' } = await workspace.run('env', '--json').json<Record<string, string>>();
    await write({ 'devcluster.yml': configuration('LEDGER').replace('rendered', 'for-target') });
    const refused = await workspace.run('deploy', '--target', url, 'ops/web.json.tmpl', '--json');
    expect([refused.code, refused.stdout + refused.stderr]).toEqual([2, expect.stringContaining('LOCAL_VARIABLE')]);
    expect((await workspace.run('diff', '--target', url)).stdout).toBe('+ /production is new\n    starts 1 task\n');
    expect(existsSync(join(workspace.folder, 'for-target'))).toBe(false);
  });

  it('takes the apps, except in another folder with a marathon.json', async () => {
    await write({
      'devcluster.yml': 'apps: [ops/worker.txt]',
      'sub/marathon.json': '{"id": "/sub", "cmd": "sleep 1"}',
    });
    const diffIn = (folder: string) =>
      execFileSync(process.execPath, [bin, 'diff'], {
        cwd: join(workspace.folder, folder),
        env: workspace.environment,
      });
    expect([diffIn('.'), diffIn('sub'), diffIn('code')].map(String)).toEqual([
      '  /worker stays as it is\n',
      '+ /sub is new\n    starts 1 task\n',
      '  /worker stays as it is\n',
    ]);
  });
});

it("ends a repository's command if devcluster is killed meanwhile", async ({ onTestFinished }) => {
  const own = await createWorkspace();
  onTestFinished(() => own.close());
  await writeFile(join(own.folder, 'devcluster.yml'), "apps: [{ command: 'sleep 200 & echo $! >pid; wait' }]");
  const { child, ended } = own.spawn('up');
  const readPid = () => readFile(join(own.folder, 'pid'), 'utf8');
  await expect.poll(readPid).toMatch(/\n/);
  const command = identifyProcess(Number(await readPid()))!;
  expect(isAlive(command)).toBe(true);
  child.kill('SIGKILL');
  await ended;
  await expect.poll(() => isAlive(command)).toBe(false);
});

it("ends a repository's command if devcluster is killed in the moment of its start", async ({ onTestFinished }) => {
  const own = await createWorkspace();
  onTestFinished(() => own.close());
  const command = 'kill -KILL $PPID; exec sleep 200';
  await writeFile(join(own.folder, 'devcluster.yml'), `apps: [{ command: 'echo $$ >pid; ${command}' }]`);
  await own.spawn('up').ended;
  const shell = identifyProcess(Number(await readFile(join(own.folder, 'pid'), 'utf8')));
  await expect.poll(() => shell !== undefined && isAlive(shell)).toBe(false);
});
