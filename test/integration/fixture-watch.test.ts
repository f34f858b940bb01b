/** @module-tag release */
// Vitest's watch mode with the global setup. A script drives vitest, so that the test decides when it reruns.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { deadlineMs, deadlineSeconds } from '../support/deadline.ts';
import { createHealthChecks } from './health-checks.ts';
import { bin, processesNaming } from './workspace.ts';

const packageFolder = join(import.meta.dirname, '..', '..');

/** What the test file has seen after a `reset()`, or the error that it has failed with. */
interface Result {
  apps?: Record<string, { text: string; task: string }>;
  error?: string;
}

const driver = `
  import { startVitest } from 'vitest/node';
  const reporter = {
    onTestRunEnd([file], [unhandled]) {
      const [test] = file.children.allTests();
      const error = unhandled ?? file.errors()[0] ?? test.result().errors?.[0];
      process.send(error ? { error: error.message } : test.meta());
    },
  };
  const vitest = await startVitest('test', [], { watch: true, reporters: [reporter] }, { server: { watch: null } });
  process.on('message', (command) =>
    command === 'exit' ? vitest.exit(true) : vitest.globTestSpecifications().then((all) => vitest.rerunTestSpecifications(all)));
  process.send({});`;

/** It leaves an app behind, which the next rerun must not see. */
const testFile = `
  import { joinCluster } from 'devcluster';
  import { inject, test } from 'vitest';
  const cluster = await joinCluster({ run: inject('devclusterRun') });
  test('apps', async ({ task }) => {
    await cluster.reset();
    task.meta.apps = {};
    for (const { id } of await cluster.marathon.apps()) {
      const { tasks } = await cluster.waitFor(id, { timeoutMs: ${deadlineMs} });
      task.meta.apps[id] = { text: await (await fetch(await cluster.url(id))).text(), task: tasks[0].id };
    }
    await cluster.deploy({ id: 'left', cmd: 'true', instances: 0 });
    await cluster.stop();
  });`;

const createServer = (text: string) => `
  require('http').createServer((_, response) => response.end('${text}' + (process.env.SUFFIX ?? '')))
    .listen(process.env.PORT0, process.env.HOST, () => require('fs').writeFileSync(process.env.MESOS_SANDBOX + '/ready', ''));`;

const createApp = (id: string, env = {}) => ({
  id,
  cmd: 'cd {{folder}} && exec node server.cjs',
  cpus: 0.1,
  mem: 64,
  env,
  healthChecks: createHealthChecks('test -e "$MESOS_SANDBOX/ready"'),
});

const createConfig = (apps: string[]) => ({
  runtime: 'process',
  nodes: 1,
  apps: apps.map((name) => `${name}/marathon.json`),
  prepare: [{ app: '/web', run: 'echo ran >>jobs' }],
  timeouts: { deployment: Number(deadlineSeconds) },
});

/** Starts vitest in a project that runs `/web` and has the files of `/api`, and waits for the first results. */
async function startWatching({
  workers = 'namespace',
  isInGit = true,
  testPath = 'apps.test.js',
  ignored = '',
  otherFiles = {},
  variables = {},
  expected = { apps: { '/web': { text: 'first' } } } as object,
}) {
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'fixture-watch-')));
  const write = async (file: string, content: string | object) => {
    await mkdir(dirname(join(folder, file)), { recursive: true });
    await writeFile(join(folder, file), typeof content === 'string' ? content : JSON.stringify(content));
  };
  const test = {
    globalSetup: ['devcluster/vitest/global-setup'],
    provide: { devcluster: { config: 'devcluster.yml', workers } },
    include: [testPath],
    testTimeout: 0,
    teardownTimeout: deadlineMs,
  };
  const files = {
    'package.json': { type: 'module' },
    '.gitignore': `node_modules\nstate\njobs\ntest-results\n${ignored}`,
    'vitest.config.js': `export default ${JSON.stringify({ test })}`,
    'driver.js': driver,
    [testPath]: testFile,
    'devcluster.yml': createConfig(['web']),
    'web/marathon.json': createApp('/web'),
    'web/server.cjs': createServer('first'),
    'api/marathon.json': createApp('/api'),
    'api/server.cjs': createServer('api'),
    ...otherFiles,
  };
  for (const [file, content] of Object.entries(files)) await write(file, content);
  await mkdir(join(folder, 'node_modules'));
  await symlink(packageFolder, join(folder, 'node_modules', 'devcluster'));
  await symlink(join(packageFolder, 'node_modules', 'vitest'), join(folder, 'node_modules', 'vitest'));
  const commit = 'git init -q && git add -A && git -c user.name=a -c user.email=a@example.com commit -qm first';
  if (isInGit) await promisify(execFile)('sh', ['-c', commit], { cwd: folder });

  const { VITEST, VITEST_POOL_ID, VITEST_WORKER_ID, NODE_ENV, ...inherited } = process.env;
  const env = { ...inherited, ...variables, XDG_STATE_HOME: join(folder, 'state') };
  const child = spawn(process.execPath, ['driver.js'], { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => (output += chunk));
  const results: Result[] = [];
  child.on('message', (result: Result) => results.push(result));
  const exited = once(child, 'exit');
  const exit = async () => {
    if (child.connected) child.send('exit');
    await exited;
  };
  onTestFinished(async () => {
    await exit();
    await expect.poll(() => processesNaming(folder)).toEqual([]);
    await rm(folder, { recursive: true, force: true });
  });
  const takeResult = async () => {
    await expect.poll(() => results.length > 0 || !child.connected).toBe(true);
    return results.shift() ?? expect.fail(`vitest has ended: ${output}`);
  };
  const first = await takeResult();
  expect(first, output).toMatchObject(expected);
  // The driver's second message says that it takes commands.
  await takeResult();
  const beginRerun = () => child.send('rerun');
  const rerun = () => {
    beginRerun();
    return takeResult();
  };
  return { folder, first, results, write, beginRerun, takeResult, rerun, exit };
}

const isolations = ['namespace', 'cluster'];
const serving = (text: string) => ({ text, task: expect.any(String) });

it.for(isolations)('deploys only what has changed before a rerun, with workers: %s', async (workers) => {
  const { folder, first, write, rerun } = await startWatching({ workers });
  const readJobs = () => readFile(join(folder, 'jobs'), 'utf8');
  expect([await rerun(), await readJobs()]).toEqual([first, 'ran\n']);

  await write('devcluster.yml', createConfig(['web', 'api']));
  const added = await rerun();
  expect(added).toEqual({ apps: { ...first.apps, '/api': serving('api') } });

  await write('web/server.cjs', createServer('second'));
  expect(await rerun()).toEqual({ apps: { ...added.apps, '/web': serving('second') } });
  expect(await readJobs()).not.toBe('ran\n');

  await write('web/marathon.json', createApp('/web', { SUFFIX: '!' }));
  expect(await rerun()).toEqual({ apps: { ...added.apps, '/web': serving('second!') } });
});

it.for(isolations)('fails reruns with the diagnosis until the app is corrected, with workers: %s', async (workers) => {
  const { write, rerun } = await startWatching({ workers });
  await write('web/server.cjs', 'throw new Error("no such " + "table")');
  const failure = { error: expect.stringMatching(/deployment of \/web fails.*no such table/s) };
  expect([await rerun(), await rerun()]).toEqual([failure, failure]);

  await write('web/marathon.json', '{ "id": ');
  expect(await rerun()).toEqual({ error: expect.stringContaining('marathon.json') });

  await write('web/marathon.json', createApp('/web'));
  await write('web/server.cjs', createServer('first'));
  expect(await rerun()).toEqual({ apps: { '/web': serving('first') } });
});

it('fails with the diagnosis if the first start fails, and starts the cluster once the app is corrected', async () => {
  const expected = { error: expect.stringContaining('no such table') };
  const otherFiles = { 'web/server.cjs': 'throw new Error("no such " + "table")' };
  const { folder, write, rerun, exit } = await startWatching({ otherFiles, expected });
  await write('web/server.cjs', createServer('second'));
  const repaired = await rerun();
  expect(repaired).toEqual({ apps: { '/web': serving('second') } });
  expect(await rerun()).toEqual(repaired);
  await exit();
  expect(await readdir(join(folder, 'state', 'devcluster')).catch(() => [])).toEqual([]);
});

it('starts another cluster if DEVCLUSTER_KEEP=1 has kept the one whose start failed', async () => {
  const expected = { error: expect.stringContaining('no such table') };
  const otherFiles = {
    'web/server.cjs': 'throw new Error("no such " + "table")',
    // The variable also keeps the namespaces of earlier reruns, so this test file leaves no app behind.
    'apps.test.js': testFile.replace(/await cluster\.deploy.*/, ''),
  };
  const variables = { DEVCLUSTER_KEEP: '1' };
  const { folder, write, rerun, exit } = await startWatching({ otherFiles, variables, expected });
  const env = { ...process.env, XDG_STATE_HOME: join(folder, 'state') };
  const runCommand = (...args: string[]) => promisify(execFile)(process.execPath, [bin, ...args], { env });
  onTestFinished(async () => {
    await exit();
    await runCommand('down', '--all', '--delete-data');
  });
  const listClusters = async () => JSON.parse((await runCommand('list', '--json')).stdout) as { name: string }[];
  const [kept] = await listClusters();

  await write('web/server.cjs', createServer('second'));
  const repaired = await rerun();
  expect(repaired).toEqual({ apps: { '/web': serving('second') } });
  expect(await rerun()).toEqual(repaired);
  await exit();
  expect(await listClusters()).toMatchObject([{ name: kept!.name }]);
});

it.for(isolations)('restarts an app whose secret has changed, with workers: %s', async (workers) => {
  const otherFiles = {
    'devcluster.yml': { ...createConfig(['web']), prepare: [], secrets: { S: { file: 'secret' } } },
    // Like an app with an image, this one doesn't run from its folder.
    'web/marathon.json': {
      ...createApp('/web', { SUFFIX: '{{secret.S}}', CODE: createServer('first') }),
      cmd: 'exec node -e "$CODE"',
    },
    secret: '1',
  };
  const expected = { apps: { '/web': serving('first1') } };
  const { write, rerun } = await startWatching({ workers, ignored: 'secret', otherFiles, expected });
  await write('secret', '2');
  const changed = await rerun();
  expect(changed).toEqual({ apps: { '/web': serving('first2') } });
  expect(await rerun()).toEqual(changed);
});

it.for(isolations)('restarts no app and runs no job after a test is saved, with workers: %s', async (workers) => {
  const testPath = 'web/apps.e2e.js';
  const { folder, first, write, rerun } = await startWatching({ workers, testPath });
  await write(testPath, `${testFile}\n`);
  await write('web/__snapshots__/apps.e2e.js.snap', '');
  expect([await rerun(), await readFile(join(folder, 'jobs'), 'utf8')]).toEqual([first, 'ran\n']);
});

it('restarts an app whose folder is outside git before a rerun', async () => {
  const { write, rerun } = await startWatching({ isInGit: false });
  await write('web/server.cjs', createServer('second'));
  expect(await rerun()).toEqual({ apps: { '/web': serving('second') } });
});

it.for(isolations)('restarts an app whose ignored program has changed, with workers: %s', async (workers) => {
  const { write, rerun } = await startWatching({ workers, ignored: 'server.cjs' });
  await write('web/server.cjs', 'throw new Error("no such " + "table")');
  const failure = { error: expect.stringContaining('no such table') };
  expect([await rerun(), await rerun()]).toEqual([failure, failure]);

  await write('web/server.cjs', createServer('second'));
  const repaired = await rerun();
  expect(repaired).toEqual({ apps: { '/web': serving('second') } });
  expect(await rerun()).toEqual(repaired);
});

/** Begins a rerun, and returns when its deployment waits for the file `go`. */
async function holdDeployment({ folder, write, beginRerun }: Awaited<ReturnType<typeof startWatching>>) {
  const script = `const fs = require('fs');
    fs.writeFileSync('../held', '');
    const timer = setInterval(() => {
      if (!fs.existsSync('../go')) return;
      clearInterval(timer);
      ${createServer('held')}
    }, 20);`;
  await write('web/server.cjs', script);
  beginRerun();
  await expect.poll(() => existsSync(join(folder, 'held'))).toBe(true);
}

it('lets a rerun that begins during a deployment wait for its turn', async () => {
  const watch = await startWatching({});
  await holdDeployment(watch);
  await watch.write('web/server.cjs', createServer('third'));
  watch.beginRerun();
  await watch.write('go', '');
  expect(await watch.takeResult()).toEqual({ apps: { '/web': serving('held') } });
  expect(await watch.takeResult()).toEqual({ apps: { '/web': serving('third') } });
});

it('removes the cluster and runs no tests if vitest is ended during a deployment', async () => {
  const watch = await startWatching({});
  await holdDeployment(watch);
  await watch.exit();
  expect(watch.results).toEqual([]);
  expect(await readdir(join(watch.folder, 'state', 'devcluster')).catch(() => [])).toEqual([]);
});
