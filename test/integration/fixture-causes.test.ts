import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { installPacked } from '../support/packed-package.ts';
import { skipped } from '../support/skipped.ts';
import { pathsIn, watchUncaught } from '../support/uncaught.ts';
import { processesNaming } from './devcluster.ts';

const packageFolder = fileURLToPath(new URL('../..', import.meta.url));
const others = join(packageFolder, 'test', 'runners', 'node_modules');
const run = promisify(execFile);

/** Has the packed package and the runners installed, and a project for each test. */
let folder: string;
const uncaught = watchUncaught(() => pathsIn(folder).map((project) => join(project, 'state')));
afterAll(() => uncaught.close());
beforeAll(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'fixture-causes-')));
  const modules = join(folder, 'node_modules');
  await installPacked(folder);
  await symlink(join(packageFolder, 'node_modules', 'vitest'), join(modules, 'vitest'));
  for (const name of ['jest', 'jest-29', 'mocha', '@playwright', 'nock', 'msw'])
    await symlink(join(others, name), join(modules, name));
});
afterAll(async () => {
  expect(processesNaming(folder)).toEqual([]);
  await rm(folder, { recursive: true, force: true });
});

const without = (name: string) =>
  skipped(
    existsSync(join(others, name)),
    `the library with ${name}`,
    'install it by `npm install --prefix test/runners`',
  );

const devcluster = '../node_modules/devcluster/bin/devcluster.js';
const mocha = '../node_modules/mocha/bin/mocha.js';

/** Runs Node.js in a project with these files, and returns all that it prints. */
async function runIn(
  name: string,
  args: readonly string[],
  files: Record<string, string> = {},
  variables: Record<string, string> = {},
): Promise<string> {
  const cwd = join(folder, name);
  await mkdir(cwd, { recursive: true });
  for (const [file, text] of Object.entries({ 'package.json': '{}', ...files })) await writeFile(join(cwd, file), text);
  const { VITEST, VITEST_POOL_ID, VITEST_WORKER_ID, NODE_ENV, NODE_TEST_CONTEXT, ...inherited } = process.env;
  const env = { ...inherited, XDG_STATE_HOME: join(cwd, 'state'), NO_COLOR: '1', FORCE_COLOR: '0', ...variables };
  const { stdout, stderr } = await run(process.execPath, args, { cwd, env }).catch((error) => error);
  return stdout + stderr;
}

/** Deploys an app that answers 500 and says why, and fails for that. `cluster` is the cluster. */
const failsBy500 = `
  const server = "http.createServer((q, s) => { console.error('no table ' + 'orders for', process.env.DB_PASSWORD);" +
    "s.statusCode = 500; s.end() }).listen(process.env.PORT0, process.env.HOST, () => console.log('listen' + 'ing'))";
  const env = { DB_PASSWORD: 'Tr0ub' + '4dor-3' };
  await cluster.deploy({ id: 'web', cmd: 'exec node -e "' + server + '"', env, cpus: 0.1, mem: 64 });
  const { tasks: [{ host, ports }] } = await cluster.waitFor('web');
  const status = await cluster.waitFor(() => new Promise((resolve, reject) =>
    new ClientRequest({ host, port: ports[0] }, (answer) => resolve(answer.resume().statusCode)).on('error', reject).end()));
  throw new Error('answered ' + status);`;

function expectCause(output: string, test: string): void {
  expect(output).toContain('answered 500');
  expect(output.split(`when '${test}' failed`), output).toHaveLength(2);
  expect(output).toMatch(
    /stderr of \S*\/web:\n\W+no table orders for \(removed\)\n\W+stdout of \S*\/web:\n\W+listening\n/,
  );
  expect(output).not.toContain('Tr0ub4dor');
}

/** Removes the cluster that was kept. @returns the ids of its apps */
async function removeKept(project: string, output: string): Promise<string[]> {
  const name = /npx devcluster down -c (\S+)/.exec(output)?.[1] ?? expect.fail(output);
  const apps = await runIn(project, [devcluster, 'apps', '--json', '-c', name]);
  await runIn(project, [devcluster, 'down', '-c', name]);
  return (JSON.parse(apps) as { id: string }[]).map(({ id }) => id);
}

const keep = { DEVCLUSTER_KEEP: '1' };

/** Loads both mocks, so that they refuse every request; `ClientRequest` is the original. */
const httpMocks = `
  const { ClientRequest } = require('node:http');
  require('msw/node').setupServer().listen({ onUnhandledRequest: 'error' });
  require('nock').disableNetConnect();`;
const mocksIfInstalled = () =>
  without('msw') || without('nock') ? `const { ClientRequest } = require('node:http');` : httpMocks;
const withRequire = `import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);`;

/** Ends by its own timeout, which needs real timers and clocks. */
const timesOut = `
  await cluster.deploy({ id: 'large', cmd: 'true', cpus: 999 }, { timeoutMs: 300 })
    .catch((error) => process.stderr.write('ended: ' + error.code + '\\n'));
  await cluster.marathon.removeApp('/large', { force: true });`;

describe('with fake timers and HTTP mocks, the log of a failed test has what its app wrote', () => {
  it('in vitest, where a setup file enables them, and a hook resets the cluster', async () => {
    const output = await runIn('vitest', ['../node_modules/vitest/vitest.mjs', 'run'], {
      'vitest.config.mjs': `export default { test: { setupFiles: ['./setup.mjs'], testTimeout: 60_000, hookTimeout: 60_000 } };`,
      'setup.mjs': `${withRequire} import { vi } from 'vitest';
        vi.useFakeTimers({ now: new Date('2020-01-01') });
        ${mocksIfInstalled()}
        globalThis.ClientRequest = ClientRequest;`,
      'web.test.mjs': `import { useCluster } from 'devcluster/vitest';
        import { afterEach, test } from 'vitest';
        const cluster = await useCluster({ nodes: 1 });
        afterEach(() => cluster.reset());
        test('answers', async () => { ${timesOut} ${failsBy500} });`,
    });
    expectCause(output, 'answers');
    expect(output).toMatch(/ended: DEPLOYMENT_/);
  });

  it('in node:test, where they are enabled after the import', async () => {
    const output = await runIn('node-test', ['--test', 'web.test.mjs'], {
      'web.test.mjs': `${withRequire} import { mock, test } from 'node:test';
        import { useCluster } from 'devcluster/node-test';
        mock.timers.enable();
        ${mocksIfInstalled()}
        const cluster = await useCluster({ nodes: 1 });
        test('answers', async () => { ${timesOut} ${failsBy500} });`,
    });
    expectCause(output, 'answers');
    expect(output).toMatch(/ended: DEPLOYMENT_/);
  });

  for (const jest of ['jest', 'jest-29'])
    it.skipIf(without(jest) || without('nock'))(`in ${jest}, where the configuration enables them`, async () => {
      const output = await runIn(jest, [`../node_modules/${jest}/bin/jest.js`], {
        'jest.config.js': `module.exports = { fakeTimers: { enableGlobally: true }, testTimeout: 60_000, transform: {} };`,
        'web.test.js': `const { ClientRequest } = require('node:http');
          require('nock').disableNetConnect();
          const { startCluster } = require('devcluster');
          let cluster;
          beforeAll(async () => { cluster = await startCluster({ nodes: 1 }); });
          afterAll(() => cluster.stop());
          test('waits', () => cluster.waitFor('absent'), 2_000);
          test('calls back', (done) => { cluster.status().then(() => done()); });
          test.concurrent('is concurrent', () => cluster.status());
          for (const hook of ['beforeAll', 'beforeEach'])
            describe('a suite', () => {
              globalThis[hook](() => { throw new Error('on purpose'); });
              test('is not reached', () => {});
            });
          describe('the app', () => {
            afterEach(() => cluster.reset());
            test('answers', async () => { jest.setSystemTime(0); ${timesOut} ${failsBy500} });
          });`,
      });
      expectCause(output, 'the app answers');
      expect(output).toMatch(/ended: DEPLOYMENT_/);
      expect(output).toMatch(/waitFor\(\) didn't finish in the [\d.]+ s left of the test's time/);
      expect(output).toMatch(/Tests: +4 failed, 2 passed/);
      const saved = await readdir(join(folder, jest, 'test-results', 'devcluster', 'web.test.js'));
      expect(saved).toEqual(['a-suite-beforeAll', 'a-suite-beforeEach', 'the-app-answers', 'waits']);
    });
});

describe('mocks', () => {
  it.skipIf(without('jest-29'))("loading the library again and again doesn't multiply Jest 29's hooks", async () => {
    const output = await runIn('reloaded', ['../node_modules/jest-29/bin/jest.js', '--testTimeout=60000'], {
      'jest.config.js': 'module.exports = { transform: {} };',
      'again.test.js': `test('loads', () => {
          for (let i = 0; i < 6; i++) jest.isolateModules(() => require('devcluster'));
          const state = Object.getOwnPropertySymbols(globalThis).find((key) => key.description === 'JEST_STATE_SYMBOL');
          expect(globalThis[state].rootDescribeBlock.hooks.length).toBeLessThan(30);
        });`,
    });
    expect(output).toMatch(/Tests: +1 passed/);
  });

  it("node:test's fake timers from before the import are named at once", async () => {
    const output = await runIn('early', ['early.js'], {
      'early.js': `require('node:test').mock.timers.enable();
        require('devcluster').startCluster().catch((error) => console.log(error.code, error.message));`,
    });
    expect(output).toContain("FAKE_TIMERS node:test's fake timers were enabled before devcluster was loaded");
  });

  it.skipIf(without('nock') || without('msw'))("don't get the requests for Docker", async () => {
    const socket = join(folder, 'docker.sock');
    const server = createServer((_, answer) => answer.end('{"Version":"1.13","ApiVersion":"1.26"}')).listen(socket);
    const start = `startCluster({ nodes: 1, runtime: 'docker' }).catch((error) => console.log(error.code));`;
    const files = {
      'start.mjs': `${withRequire} ${httpMocks} const { startCluster } = await import('devcluster'); ${start}`,
      'start.cjs': `const { startCluster } = require('devcluster'); ${httpMocks} ${start}`,
    };
    try {
      for (const file of Object.keys(files))
        expect(await runIn('docker', [file], files, { DOCKER_HOST: `unix://${socket}` })).toBe('DOCKER_TOO_OLD\n');
    } finally {
      server.close();
    }
  });
});

const required = `const { ClientRequest } = require('node:http'); const { joinCluster } = require('devcluster'); let cluster;`;
const join1 = 'cluster = await joinCluster({ start: { nodes: 1 } });';
const leave = 'await cluster.reset(); await cluster.stop();';

describe('the log has what the app wrote', () => {
  it('under `run`, after reset() and stop(), and so has the report', async () => {
    const output = await runIn('run', [devcluster, 'run', '--nodes', '1', '--', 'node', 'web.js'], {
      'web.js': `${required} (async () => { ${join1} try { ${failsBy500} } finally { ${leave} } })();`,
    });
    expectCause(output, 'node');
    const saved = await readFile(join(folder, 'run/test-results/devcluster/devcluster-run/node/tasks.log'), 'utf8');
    expect(saved).toContain('/stderr no table orders for (removed)\n');
  });

  it("under `run`, without the password in a pod's definition", async () => {
    const output = await runIn('pod', [devcluster, 'run', '--nodes', '1', '--', 'node', 'pod.js'], {
      'pod.js': `const pod = { id: '/pair', environment: { DB_PASSWORD: 'Tr0ub' + '4dor-3' }, containers: [{
          name: 'main', resources: { cpus: 0.1, mem: 16 },
          exec: { command: { shell: 'echo refused $DB_PASSWORD >&2; touch ' + process.cwd() + '/ready; sleep 1000' } },
        }] };
        const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(pod) };
        fetch(process.env.MARATHON_URL + '/v2/pods', request).then((answer) =>
          setInterval(() => (!answer.ok || require('node:fs').existsSync('ready')) && process.exit(1), 50));`,
    });
    expect(output).toMatch(/stderr of \/pair:\n\W+refused \(removed\)\n/);
  });

  it.skipIf(without('mocha'))('in Mocha, once for each failed test', async () => {
    const output = await runIn('mocha', [mocha, '--timeout', '60000', 'web.js'], {
      'web.js': `${required}
        describe('the app', () => {
          before(async () => { ${join1} });
          after(async () => { ${leave} });
          describe('by hand', () => {
            afterEach(() => cluster.report('report', { failed: true }));
            it('fails', () => { throw new Error('on purpose'); });
          });
          describe('alone', () => {
            it('answers', async () => { ${failsBy500} });
            it('passes', () => {});
          });
        });`,
    });
    expectCause(output, 'the app alone answers');
    expect(output.match(/(?<=devcluster: the cluster \S+ when ).*/g)).toEqual([
      "'the app by hand fails' failed",
      "'the app alone answers' failed",
    ]);
    expect(output).toMatch(/1 passing.*\n +2 failing/);
  });

  it.skipIf(without('mocha'))('in Mocha when a `before` hook fails, and the cluster is kept', async () => {
    const file = `${required}
      describe('the app', () => {
        before(async () => { ${join1} ${failsBy500} });
        after(async () => { ${leave} });
        it('answers', () => {});
      });`;
    const output = await runIn('mocha-hook', [mocha, '--timeout', '60000', 'web.js'], { 'web.js': file }, keep);
    expect(await removeKept('mocha-hook', output)).toEqual(['/web']);
    expectCause(output, 'the app "before all" hook for "answers"');
  });

  it.skipIf(without('@playwright/test'))(
    'in Playwright Test when `beforeAll` fails, and the cluster is kept',
    async () => {
      const file = `${required} const { test } = require('@playwright/test');
      test.beforeAll(async () => { ${join1} ${failsBy500} });
      test.afterAll(async () => { ${leave} });
      test('answers', () => {});`;
      const args = ['../node_modules/@playwright/test/cli.js', 'test', '--timeout', '60000'];
      const output = await runIn('playwright', args, { 'web.spec.js': file }, keep);
      expect(await removeKept('playwright', output)).toEqual(['/web']);
      expectCause(output, 'answers');
    },
  );
});

it('DEVCLUSTER_KEEP=1 keeps a cluster whose first apps fail', async () => {
  const file = `require('devcluster').startCluster({ nodes: 1, apps: [{ id: 'crash', cmd: 'exit 3', cpus: 0.1, mem: 16 }] });`;
  expect(await removeKept('first-apps', await runIn('first-apps', ['start.js'], { 'start.js': file }, keep))).toEqual([
    '/crash',
  ]);
});
