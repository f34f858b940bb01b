import { execFileSync } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { deadlineSeconds } from '../support/deadline.ts';
import { until } from '../support/eventually.ts';
import { waitForOutput } from '../support/interception.ts';
import { skippedWithout } from '../support/skipped.ts';
import { removeApps } from './cleanup.ts';
import { createContainerCheck, createHealthChecks, sleepAfter } from './health-checks.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

interface AppDocument {
  id: string;
  instances: number;
  tasksRunning: number;
  tasksHealthy: number;
  version: string;
  deployments: unknown[];
  tasks: { id: string; host: string; ports: number[]; healthy?: boolean }[];
}

let workspace: Workspace;
const app = async (id: string) =>
  (await workspace.run('apps', '--json').json<AppDocument[]>()).find((candidate) => candidate.id === id);
const definition = (name: string, content: unknown) => writeFile(join(workspace.folder, name), JSON.stringify(content));
const readEvents = async (id: string) => (await workspace.run('events', '--since', '1h', '--app', id)).stdout;

beforeAll(async () => {
  workspace = await createWorkspace();
  await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
});
afterEach(() => removeApps(workspace));
afterAll(() => workspace.close());

describe('a crash that nobody saw', () => {
  it('is in `events --since` and among the restarts in `apps`', async () => {
    const cmd = `cd ${workspace.folder}; test -e crashed && exec sleep 1000; touch crashed; echo out of luck; exit 3`;
    await definition('once.json', { id: '/once', cmd, cpus: 0.1, mem: 16, backoffSeconds: 0 });
    await workspace.run('deploy', 'once.json', '--json').json();
    const readApps = async () => (await workspace.run('apps')).stdout;
    await expect.poll(readApps).toMatch(/\/once +1\/1 .* 1 \(exited with 3, \d+ \w+ ago\)/);
    await expect
      .poll(() => readEvents('once'))
      .toMatch(/^.* \/once deployment: done\n.* \/once exited with 3: `out of luck`\n$/);

    const { child, ended } = workspace.spawn('events', '--since', '1h', '--app', 'once', '-f', '--json');
    let followed = '';
    child.stdout?.on('data', (text) => (followed += text));
    await expect.poll(() => followed).toContain('"exitCode":3');
    await workspace.run('remove', '/once', '--json').json();
    await expect.poll(() => followed).toContain('"type":"removal"');
    child.kill('SIGINT');
    await ended;
    expect(followed.match(/"type":"crash"/g)).toHaveLength(1);
  });
});

describe('the outcome of a deployment in `events --since`', () => {
  const small = { cpus: 0.1, mem: 16, backoffSeconds: 0 };

  it('follows the crashes that made it fail', async () => {
    const healthChecks = [{ protocol: 'TCP' }];
    await definition('crash.json', { id: '/crash', cmd: 'exit 3', ...small, healthChecks });
    expect((await workspace.run('deploy', 'crash.json')).code).toBe(7);
    const { stdout: json } = await workspace.run('events', '--since', '1h', '--app', 'crash', '--json');
    await expect
      .poll(() => readEvents('crash'))
      .toMatch(/^.* \/crash exited with 3 .*\n.* \/crash deployment failed: exited with 3\n$/);
    expect(json.match(/(?<="type":")\w+/g)).toEqual(['deployment', 'crash']);
  });

  it('follows a crash that it has overcome', async () => {
    const script = `cd ${workspace.folder}; test -e tried || { touch tried; exit 3; }`;
    await definition('late.json', { id: '/late', ...sleepAfter(script), ...small });
    await workspace.run('deploy', 'late.json', '--json').json();
    await expect.poll(() => readEvents('late')).toMatch(/^.* \/late exited with 3.*\n.* \/late deployment: done\n$/);
  });
});

describe('an app that another command deploys', () => {
  it('makes each command name its own option, and `up --wait` wait', async () => {
    const gate = join(workspace.folder, 'gate');
    const check = { protocol: 'COMMAND', command: { value: `test -e ${gate}` }, intervalSeconds: 1, delaySeconds: 0 };
    const busy = { id: '/busy', cmd: 'exec sleep 1000', cpus: 0.1, mem: 16, healthChecks: [check] };
    await definition('theirs.json', busy);
    await definition('ours.json', { ...busy, mem: 32 });
    await definition('busy.yml', { nodes: 1, samples: false, apps: ['ours.json'] });
    const spawnUntil = async (text: string, ...args: string[]) => {
      const { child, ended } = workspace.spawn(...args);
      const printed = new Promise((resolve) =>
        child.stderr?.on('data', (each) => `${each}`.includes(text) && resolve(0)),
      );
      await Promise.race([printed, ended]);
      return { ended };
    };
    const theirs = await spawnUntil(': running', 'deploy', 'theirs.json');

    for (const [args, hint] of [
      [['scale', '/busy', '2'], 'Wait until it is done, or add --force to cancel it.'],
      [['up'], 'Wait until it is done, or add --wait.'],
      [['onboard', '--yes'], 'Wait until the other deployment is done, then try again.'],
    ] as const) {
      const { code, stderr } = await workspace.run(...args, '--config', 'busy.yml');
      expect.soft(stderr).toContain('error: Another deployment is changing the same apps\nLocked by deployment ');
      expect.soft([code, /hint: (.*)/.exec(stderr)?.[1]]).toEqual([6, hint]);
    }

    // A deployment of other apps is nothing to wait for.
    await definition('idle.json', { id: '/idle', cmd: 'exec sleep 1000', instances: 0 });
    await definition('idle.yml', {
      ...JSON.parse(await readFile(join(workspace.folder, 'busy.yml'), 'utf8')),
      apps: ['idle.json'],
    });
    await workspace.run('up', '--wait', '--config', 'idle.yml', '--json').json();
    await workspace.run('remove', '/idle', '--json').json();

    const ours = await spawnUntil('of another command', 'up', '--wait', '--config', 'busy.yml');
    await writeFile(gate, '');
    const codes = [(await theirs.ended).code, (await ours.ended).code];
    const { stdout: differences } = await workspace.run('diff', 'theirs.json');
    expect([codes, differences]).toEqual([[0, 0], expect.stringContaining('mem: 32 → 16')]);
  });
});

describe("the console's patched fields", () => {
  it.each(['command', 'console'])('are not those of a version that the %s has rolled back', async (kind) => {
    const id = `/patched-${kind}`;
    const { url } = await workspace.run('open', '--json').json<{ url: string }>();
    const { MARATHON_URL } = await workspace.run('env', '--json').json<Record<string, string>>();
    const readFields = async () => ((await (await fetch(`${url}/api/patches`)).json()) as Record<string, string[]>)[id];
    const deployWith = async (path: string) => {
      await definition('patched.yml', { patches: [{ app: id, set: { [path]: 'x' } }] });
      await workspace.run('deploy', 'patched.json', '--config', 'patched.yml', '--json').json();
    };
    await definition('patched.json', { id, cmd: 'exec sleep 1000', instances: 0 });
    await deployWith('env.OLD');
    const body = JSON.stringify({ version: (await app(id))?.version });
    await deployWith('env.NEW');
    const headers = { 'Content-Type': 'application/json' };
    if (kind === 'console') await fetch(`${MARATHON_URL}/v2/apps${id}`, { method: 'PUT', headers, body });
    else
      for (const args of [
        ['rollback', id],
        ['update', id, '--set', 'mem=64'],
      ])
        await workspace.run(...args, '--json').json();
    expect(await readFields()).toBeUndefined();
    await deployWith('env.NEW');
    expect(await readFields()).toEqual(['env.NEW']);
  });
});

describe("an app's life", () => {
  it('is deployed from an ordinary definition, scaled, updated, rolled back and removed', async () => {
    const serve =
      "require('http').createServer((q, s) => s.end(process.env.WORD)).listen(process.env.PORT0, process.env.HOST)";
    await definition('my-app.json', {
      id: '/my-app',
      args: [process.execPath, '-e', serve],
      env: { WORD: 'first' },
      cpus: 0.1,
      mem: 32,
      healthChecks: [{ protocol: 'HTTP', path: '/', intervalSeconds: 1 }],
    });
    const { deployments } = await workspace
      .run('deploy', 'my-app.json', '--json')
      .json<{ deployments: { state: string; apps: string[] }[] }>();
    expect(deployments).toMatchObject([{ state: 'success', apps: ['/my-app'] }]);
    const first = await app('/my-app');
    expect(first).toMatchObject({ instances: 1, tasksRunning: 1, tasksHealthy: 1 });
    const word = async () => {
      const task = (await app('/my-app'))!.tasks[0]!;
      return (await fetch(`http://${task.host}:${task.ports[0]}/`)).text();
    };
    expect(await word()).toBe('first');
    const status = await workspace.run('status', 'my-app', '--json').json();
    expect(status).toMatchObject({ ...first, state: 'running', volumes: [], unknown: [] });

    await workspace.run('scale', '/my-app', '3', '--json').json();
    expect(await app('/my-app')).toMatchObject({ instances: 3, tasksRunning: 3 });

    await workspace.run('update', 'my-app', '--set', 'env.WORD=second', '--json').json();
    expect(await word()).toBe('second');

    await workspace.run('rollback', '/my-app', '--to', first!.version, '--json').json();
    expect(await word()).toBe('first');
    expect((await app('/my-app'))?.instances).toBe(1);

    const before = (await app('/my-app'))!.tasks[0]!.id;
    await workspace.run('restart-app', '/my-app', '--json').json();
    expect((await app('/my-app'))!.tasks[0]!.id).not.toBe(before);

    await workspace.run('remove', '/my-app', '--json').json();
    expect(await app('/my-app')).toBeUndefined();
  });

  it('is stopped and started with its group, and `rollback` skips the version that `stop` has made', async () => {
    const sleeper = { cmd: 'sleep 1000', cpus: 0.1, mem: 16, healthChecks: createHealthChecks() };
    const container = { name: 'a', exec: { command: { shell: 'sleep 1000' } }, resources: { cpus: 0.1, mem: 32 } };
    await definition('mall.json', [
      { ...sleeper, id: '/mall/api', instances: 2, dependencies: ['/mall/store'] },
      { ...sleeper, id: '/mall/off', instances: 0 },
      { id: '/mall/store/pod', containers: [{ ...container, healthCheck: createContainerCheck() }] },
    ]);
    const lines = async (...args: string[]) => (await workspace.run(...args)).stdout.trim().split('\n');
    await workspace.run('deploy', 'mall.json', '--json').json();
    expect(await lines('stop', 'mall')).toEqual([
      'stopped: /mall/api',
      'already stopped: /mall/off',
      'stopped: /mall/store/pod',
    ]);
    expect(await app('/mall/api')).toMatchObject({ instances: 0, tasks: [] });
    expect(await lines('stop', '/mall/api')).toEqual(['already stopped: /mall/api']);
    expect(await workspace.run('start', '/mall', '--json').json()).toMatchObject({
      apps: [
        { id: '/mall/off', change: 'none', instances: 0 },
        { id: '/mall/store/pod', change: 'started', instances: 1 },
        { id: '/mall/api', change: 'started', instances: 2 },
      ],
    });
    const history = await workspace.run('history', '/mall/api', '--json').json<{ stopped?: true }[]>();
    expect(history.map(({ stopped }) => stopped)).toEqual([undefined, true, undefined]);
    expect((await workspace.run('rollback', '/mall/api')).stderr).toContain('has no other definition');

    const failure = async (...args: string[]) => JSON.parse((await workspace.run(...args, '--json')).stdout).error;
    expect(await failure('start', '/mall/off')).toMatchObject({ code: 'NO_EARLIER_INSTANCES' });
    expect(await failure('stop', '/mal')).toMatchObject({ code: 'MARATHON_NOT_FOUND', hint: 'Did you mean /mall?' });
    expect(await failure('remove', '/mal')).toMatchObject({ code: 'NO_SUCH_APP', hint: 'Did you mean /mall?' });
    expect((await workspace.spawn('logs', '/mal')).stderr).toContain('Did you mean /mall?');
    expect(await failure('logs', 'mal')).toMatchObject({ code: 'NO_SUCH_NODE', hint: 'Did you mean /mall?' });
    expect((await failure('status', '/mal')).hint).not.toBe('Did you mean /mall?');
    expect(await failure('restart', '/api')).toMatchObject({ hint: 'Did you mean /mall/api?' });
    const onTarget = workspace.with({ env: { DEVCLUSTER_TARGET: 'http://127.0.0.1:1' } });
    expect((await onTarget.run('stop', '/mall')).stderr).toContain('scale /mall 0 --target');
  });

  it('a pod is listed with the apps, and its containers as its tasks', async () => {
    const container = (name: string) => ({
      name,
      exec: { command: { shell: 'sleep 1000' } },
      resources: { cpus: 0.1, mem: 32 },
      endpoints: [{ name, hostPort: 0 }],
      healthCheck: createContainerCheck(),
    });
    const pod = {
      id: '/duo/pair',
      containers: [container('a'), container('b')],
      scaling: { kind: 'fixed', instances: 2 },
    };
    await definition('duo.json', { ...pod, id: '/duo/pair' });
    await workspace.run('deploy', 'duo.json', '--json').json();
    const listed = await app('/duo/pair');
    expect(listed).toMatchObject({ pod: true, instances: 2, tasksRunning: 4, deployments: [] });
    expect(listed!.tasks.map(({ id, ports }) => [/\.([ab])\.1$/.exec(id)?.[1], ports.length])).toEqual(
      [...'abab'].map((name) => [name, 1]),
    );
    expect((await workspace.run('apps')).stdout).toMatch(/^\/duo\/pair +2\/2 .* pod$/m);
    expect((await workspace.run('status', '/duo/pair')).stdout).toMatch(
      /^\/duo\/pair {2}running {2}2\/2 pod instances/,
    );
    expect((await workspace.run('status', '/duo')).stderr).toContain('status /duo/pair` describes one');
    expect((await workspace.run('scale', '/duo/piar', '1')).stderr).toContain('Did you mean /duo/pair?');
    expect((await workspace.run('rollback', '/duo/piar')).stderr).not.toContain('Did you mean /duo/pair?');
    expect((await workspace.run('status', '/duo/piar')).stderr).toContain('Did you mean /duo/pair?');
    expect((await workspace.run('status', 'node-1')).stderr).toContain('node-1 is a node or a service');
    expect((await workspace.run('status', '/duo/pair', '--watch')).stderr).toContain('logs /duo/pair -f');
    const instances = async () => (await app('/duo/pair'))!.tasks.map(({ id }) => id);
    const before = await instances();
    expect((await workspace.run('deploy', 'duo.json')).stdout).toContain('nothing to change');
    expect(await instances()).toEqual(before);
    await definition('duo.json', { ...pod, id: '/duo/pair', environment: { WORD: 'changed' } });
    expect((await workspace.run('diff', 'duo.json')).stdout).toMatch(
      /~ \/duo\/pair changes\n +replaces .*\n.*environment.*changed/,
    );
    await workspace.run('deploy', 'duo.json', '--json').json();
    await workspace.run('scale', '/duo/pair', '1', '--json').json();
    const [first] = await instances();
    await workspace.run('restart-app', '/duo/pair', '--json').json();
    const [second] = await instances();
    expect(await instances()).not.toContain(first);
    await workspace.run('restart', '/duo', '--json').json();
    expect(await instances()).not.toContain(second);
    expect((await workspace.run('events', '--since', '1h', '--app', '/duo/pair', '--json')).stdout).toMatch(
      /"type": ?"restart"/,
    );
    expect((await workspace.spawn('exec', '/duo/pair', '--', 'sh', '-c', 'echo $WORD')).stdout).toBe('changed\n');
    await workspace.run('remove', '/duo/pair', '--json').json();
    expect(await app('/duo/pair')).toBeUndefined();
  });

  it('shows the output of its tasks', async () => {
    await definition('talker.json', {
      id: '/talker',
      ...sleepAfter('echo to-stdout; echo to-stderr >&2'),
      cpus: 0.1,
      mem: 16,
    });
    await workspace.run('deploy', 'talker.json', '--json').json();
    const { ended, child } = workspace.spawn('logs', 'app:/talker', '-f');
    let seen = '';
    await new Promise<void>((resolve) => {
      child.stdout?.on('data', (chunk) => {
        seen += chunk;
        if (seen.includes('to-stdout') && seen.includes('to-stderr')) resolve();
      });
    });
    child.kill('SIGINT');
    await ended;
    expect(seen).toContain('to-stdout');
  });

  it('is found by `logs` and `exec` without its slash, unless a node has that name', async () => {
    const apps = ['/shop/bare', '/node-1'].map((id) => ({
      id,
      ...sleepAfter('echo app-line >&2'),
      cpus: 0.1,
      mem: 16,
    }));
    await definition('bare.json', apps);
    await workspace.run('deploy', 'bare.json', '--json').json();
    expect((await workspace.spawn('logs', 'shop/bare', '--stderr')).stdout).toContain('app-line');
    const several = await workspace.spawn('logs', 'shop/bare', '/node-1', '/shop/bare', '--stderr');
    expect(several.stdout.match(/^\S+(?=\.\w{8}! app-line$)/gm)).toEqual(['/shop/bare', '/node-1']);
    expect((await workspace.run('logs', 'shop/bare', 'node-1')).stderr).toContain('node-1 can only be named alone');
    expect((await workspace.spawn('exec', 'shop/bare', '--', 'printenv', 'MARATHON_APP_ID')).stdout).toBe(
      '/shop/bare\n',
    );
    expect((await workspace.run('logs', 'node-1', '--tail', '1')).stdout).toContain('node-1/marathon');
    expect(JSON.parse((await workspace.run('logs', 'node-2', '--json')).stdout).error.code).toBe('NO_SUCH_NODE');
  });
});

describe('a folder of production definitions', () => {
  it('runs with the patches and in the order of its dependencies, but is unpatched elsewhere', async () => {
    const small = { cpus: 0.1, mem: 16 };
    const started = join(workspace.folder, 'store-started');
    const api = { id: '/till/api', dependencies: ['/till/store'], ...sleepAfter(`test -e ${started} || exit`) };
    await mkdir(join(workspace.folder, 'till'));
    await definition('till/api.json', { ...api, ...small, constraints: [['rack', 'CLUSTER', 'production']] });
    await definition('till/store.json', { id: '/till/store', ...sleepAfter(`touch ${started}`), ...small });
    const patch = (word: string) =>
      definition('till.yml', {
        patches: [{ app: '/till/api', set: { 'env.WORD': word }, remove: ['constraints[rack]'] }],
      });
    const run = (...args: string[]) => workspace.run(...args, '--config', 'till.yml');

    await patch('local-word');
    expect((await run('deploy', 'till')).stdout).toBe('deployed: /till/store\ndeployed: /till/api\n');
    await patch('edited-word');
    expect((await run('diff', 'till')).stdout).toContain('~ env.WORD: "local-word" → "edited-word"');
    expect((await run('deploy', 'till')).stdout).toBe('deployed: /till/api\nunchanged: /till/store\n');
    expect((await run('diff', 'till/store.json')).stderr).not.toContain('matches');

    const { MARATHON_URL: url = '' } = await workspace.run('env', '--json').json<Record<string, string>>();
    const { stdout: onTarget } = await run('diff', 'till', '--target', url);
    expect(onTarget).toMatch(/- env.*edited-word/);
    expect(onTarget).toMatch(/\+ constraints.*production/);
    await definition('till/api.json', { ...api, ...small, container: { docker: { image: 'api:1' } } });
    const manifests = await run('generate', 'kubernetes', join(workspace.folder, 'till/api.json'));
    expect(manifests.stdout).toContain('api:1');
    expect(manifests.stdout).not.toContain('WORD');
    await workspace.run('remove', '/till', '--json').json();
  });
});

describe('the catalog', () => {
  interface Added {
    id: string;
    urls: { here: string; inCluster: string };
  }
  const textAt = async (url: string) => (await fetch(url)).text();

  it('adds your own entry, shows its address, keeps its settings, and asks before it deletes data', async () => {
    const serve =
      "require('http').createServer((q, s) => s.end(process.env.WORD)).listen(process.env.PORT0, process.env.HOST)";
    await mkdir(join(workspace.folder, 'greeter'));
    await definition('greeter/marathon.json', {
      id: 'x',
      cmd: `exec "${process.execPath}" -e "$SERVE"`,
      env: { WORD: '{{options.word}}', SERVE: serve },
      cpus: 0.1,
      mem: '{{options.mem}}',
      role: 'catalog',
      portDefinitions: [{ port: 80, name: 'http' }],
      container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] },
      healthChecks: [{ protocol: 'MESOS_HTTP', path: '/', intervalSeconds: 1 }],
    });
    await writeFile(
      join(workspace.folder, 'greeter', 'README.md'),
      '---\nsummary: greets\nurl: http://{{host}}:80/\noptions: { word: hello, mem: 32 }\ndata: { initialOptions: [word] }\n---\n',
    );
    const added = await workspace.run('catalog', 'add', './greeter', '--set', 'word=moin', '--json').json<Added>();
    expect(added.id).toBe('/catalog/greeter');
    expect(await textAt(added.urls.here)).toBe('moin');
    expect(await textAt((await workspace.run('catalog', 'add', './greeter', '--json').json<Added>()).urls.here)).toBe(
      'moin',
    );
    expect((await workspace.run('env', '--json').json<{ GREETER_URL: string }>()).GREETER_URL).toBe(added.urls.here);
    const listed = await workspace.run('catalog', '--json').json<{ name: string; added: Added[] }[]>();
    expect(listed.find(({ name }) => name === 'greeter')?.added).toMatchObject([{ id: '/catalog/greeter' }]);
    expect((await workspace.run('catalog')).stdout).toMatch(/^greeter .*runs http:/m);

    const changed = await workspace.run('catalog', 'add', './greeter', '--set', 'word=hi');
    expect(changed.code).toBe(0);
    expect(changed.stderr).toMatch(/created with word 'moin'.*catalog remove greeter/);

    const unasked = await workspace.run('catalog', 'remove', 'greeter');
    expect([unasked.code, unasked.stderr]).toEqual([2, expect.stringContaining('move its data to the trash')]);
    await workspace.run('catalog', 'remove', 'greeter', '--yes', '--json').json();
    expect(await app('/catalog/greeter')).toBeUndefined();
    expect((await workspace.run('catalog', 'remove', 'greeter')).code).toBe(5);
  });

  it('is changed by one command after the other', async () => {
    await mkdir(join(workspace.folder, 'slow'));
    const mayEnd = join(workspace.folder, 'may-end');
    await definition('slow/marathon.json', {
      id: 'x',
      cmd: `trap 'until [ -e ${mayEnd} ]; do sleep 0.05; done; exit' TERM; : >ready; sleep 1000 & wait`,
      healthChecks: createHealthChecks('test -e ready'),
      cpus: 0.1,
      mem: 32,
      taskKillGracePeriodSeconds: Number(deadlineSeconds),
    });
    expect((await workspace.run('catalog', 'add', './slow')).code).toBe(0);
    const removal = workspace.spawn('catalog', 'remove', 'slow');
    await until(
      () => app('/catalog/slow'),
      (slow) => slow === undefined || slow.deployments.length > 0,
    );
    const addition = workspace.spawn('catalog', 'add', './slow');
    await waitForOutput(addition, /slow: waits for another command \(.*catalog remove, pid \d+\)/);
    await writeFile(mayEnd, '');
    expect((await removal.ended).code).toBe(0);
    expect((await addition.ended).code).toBe(0);
    expect((await workspace.run('catalog', 'remove', 'slow')).code).toBe(0);
  });

  it("leaves nothing behind for an entry that can't run", async () => {
    await mkdir(join(workspace.folder, 'giant'));
    await definition('giant/marathon.json', { id: 'x', cmd: 'sleep 1000', mem: 999_999 });
    const result = await workspace.run('catalog', 'add', './giant');
    expect([result.code, result.stderr]).toEqual([7, expect.stringContaining('needs 999999 MB of memory')]);
    expect(await app('/catalog/giant')).toBeUndefined();
  });
});

it("a definition that fails Marathon's validation is refused with the paths", async () => {
  await definition('bad.json', { id: '/bad', cmd: 'sleep 1', instances: -1 });
  const result = await workspace.run('deploy', 'bad.json');
  expect([result.code, result.stderr]).toEqual([2, expect.stringContaining('/instances: ')]);
  expect(await app('/bad')).toBeUndefined();
});

describe.skipIf(skippedWithout('git', "git's failures"))('an app that runs from its folder', () => {
  const taskOf = async (id: string) => (await app(id))?.tasks[0]?.id;

  async function writeApp(name: string): Promise<string> {
    await mkdir(join(workspace.folder, name));
    const file = join(name, 'marathon.json');
    await definition(file, { id: `/${name}`, ...sleepAfter('cd {{folder}} || exit'), cpus: 0.01, mem: 16 });
    return file;
  }

  it("is restarted with git's message if git rejects the checkout's owner", async () => {
    const file = await writeApp('owned');
    const git = (...args: string[]) =>
      execFileSync('git', [
        '-C',
        join(workspace.folder, 'owned'),
        '-c',
        'user.name=t',
        '-c',
        'user.email=t@localhost',
        ...args,
      ]);
    git('init', '-q');
    git('add', '.');
    git('commit', '-qm', 'one');
    // With this variable of git's own tests, no second user is needed.
    const env = { GIT_TEST_ASSUME_DIFFERENT_OWNER: '1', GIT_CONFIG_GLOBAL: '/dev/null', GIT_CONFIG_NOSYSTEM: '1' };
    const deploy = () => workspace.with({ env }).spawn('deploy', file, '-q');
    await deploy();
    const before = await taskOf('/owned');
    expect(await deploy()).toMatchObject({ code: 0, stderr: expect.stringContaining('safe.directory') });
    expect(await taskOf('/owned')).not.toBe(before);
  });

  it('is restarted by each deployment outside git', async () => {
    const file = await writeApp('unversioned');
    await workspace.run('deploy', file, '--json').json();
    const before = await taskOf('/unversioned');
    await workspace.run('deploy', file, '--json').json();
    expect(await taskOf('/unversioned')).not.toBe(before);
  });
});
