import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { deadlineMs } from '../support/deadline.ts';
import { installPacked } from '../support/packed-package.ts';
import { skipped, skippedWithout } from '../support/skipped.ts';
import { pathsIn, watchUncaught } from '../support/uncaught.ts';
import { createShell } from './shell.ts';
import { processesNaming } from './workspace.ts';

const packageFolder = fileURLToPath(new URL('../..', import.meta.url));
const others = join(packageFolder, 'test', 'runners', 'node_modules');
const run = promisify(execFile);

/** Has the packed package and the runners installed, and a project for each test. */
let folder: string;
const uncaught = watchUncaught(() => pathsIn(folder).map((project) => join(project, 'state')));
afterAll(() => uncaught.close());
beforeAll(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'fixture-runners-')));
  const modules = join(folder, 'node_modules');
  await installPacked(folder);
  await symlink(join(packageFolder, 'node_modules', 'vitest'), join(modules, 'vitest'));
  for (const name of ['jest', 'jest-29', 'mocha', '@playwright', 'nock', 'nock-14', 'msw'])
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
const mocha = ['../node_modules/mocha/bin/mocha.js', '--timeout', String(deadlineMs)];
const playwright = ['../node_modules/@playwright/test/cli.js', 'test', '--timeout', String(deadlineMs)];

/** Runs Node.js in a project with these files, and returns all that it prints. */
async function runIn(
  name: string,
  args: readonly string[],
  files: Record<string, string>,
  variables: Record<string, string> = {},
): Promise<string> {
  const cwd = join(folder, name);
  await mkdir(cwd, { recursive: true });
  for (const [file, text] of Object.entries({ 'package.json': '{}', ...files })) await writeFile(join(cwd, file), text);
  // What tells the library about the runner of this test isn't true for that one.
  const { VITEST, VITEST_POOL_ID, VITEST_WORKER_ID, NODE_ENV, NODE_TEST_CONTEXT, ...inherited } = process.env;
  const env = { ...inherited, XDG_STATE_HOME: join(cwd, 'state'), NO_COLOR: '1', FORCE_COLOR: '0', ...variables };
  const { stdout, stderr } = await run(process.execPath, args, { cwd, env }).catch((error) => error);
  return stdout + stderr;
}

/** The options of a wait, whose default is too short for a busy machine. */
const untilDeadline = `{ timeoutMs: ${deadlineMs} }`;

/** Deploys an app that answers 500 and says why, and fails for that. `cluster` is the cluster. */
const failsBy500 = `
  const server = "http.createServer((q, s) => { console.error('no table ' + 'orders for', process.env.DB_PASSWORD);" +
    "s.statusCode = 500; s.end() }).listen(process.env.PORT0, process.env.HOST, () => console.log('listen' + 'ing'))";
  const env = { DB_PASSWORD: 'Tr0ub' + '4dor-3' };
  await cluster.deploy({ id: 'web', cmd: 'exec node -e "' + server + '"', env, cpus: 0.1, mem: 64 });
  const { tasks: [{ host, ports }] } = await cluster.waitFor('web', ${untilDeadline});
  // The request comes from another process, since this one may have HTTP mocks.
  const { execFileSync } = process.getBuiltinModule('node:child_process');
  const request = "http.get('http://" + host + ':' + ports[0] + "', (s) => process.stdout.write(String(s.resume().statusCode)))";
  const status = await cluster.waitFor(() => execFileSync(process.execPath, ['-e', request], { stdio: 'pipe' }), ${untilDeadline});
  throw new Error('answered ' + status);`;

function expectCause(output: string, test: string): void {
  expect(output).toContain('answered 500');
  expect(output.split(`when '${test}' failed`), output).toHaveLength(2);
  expect(output).toMatch(
    /stderr of \S*\/web:\n\W+no table orders for \(removed\)\n\W+stdout of \S*\/web:\n\W+listening\n/,
  );
  expect(output).not.toContain('Tr0ub4dor');
}

/** Removes the clusters that were kept. @returns the ids of the apps of each */
async function removeKept(project: string, output: string): Promise<string[][]> {
  const cwd = join(folder, project);
  const shell = createShell({ folder: cwd, environment: { ...process.env, XDG_STATE_HOME: join(cwd, 'state') } });
  const kept: string[][] = [];
  for (const name of new Set(output.match(/(?<=npx devcluster down -c )\S+/g))) {
    const apps = await shell.run('apps', '-c', name, '--json').json<{ id: string }[]>();
    await shell.run('down', '-c', name, '--delete-data', '--json').json();
    kept.push(apps.map(({ id }) => id));
  }
  return kept.sort();
}

const keep = { DEVCLUSTER_KEEP: '1' };

const replyWithNock = `nock(url).persist().get('/ping').reply(200, 'mocked');`;

/**
 * `enable` makes a mock reject every request, and `reply` makes it respond to `/ping` at `url`. nock 15 and msw patch
 * sockets, and can't be loaded together. nock 14 patches node:http, and is the last that Jest can require.
 */
const httpMocks = {
  nock: { enable: `const nock = require('nock').default; nock.disableNetConnect();`, reply: replyWithNock },
  'nock-14': { enable: `const nock = require('nock-14'); nock.disableNetConnect();`, reply: replyWithNock },
  msw: {
    enable: `const msw = require('msw/node').setupServer(); msw.listen({ onUnhandledFrame: 'error' });`,
    reply: `msw.use(require('msw').http.get(url + '/ping', () => new Response('mocked')));`,
  },
};
const enableIfInstalled = (name: keyof typeof httpMocks) => (without(name) ? '' : httpMocks[name].enable);
const withRequire = `import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);`;

/** A wait times out and a deployment gives up. Both need real timers and clocks. */
const timesOut = `
  await cluster.waitFor(() => false, { timeoutMs: 50 })
    .catch((error) => process.stderr.write('timed out: ' + error.code + '\\n'));
  await cluster.deploy({ id: 'large', cmd: 'true', cpus: 999 })
    .catch((error) => process.stderr.write('ended: ' + error.code + '\\n'));
  await cluster.marathon.removeApp('/large', { force: true });`;

/** The reason for this wait takes no request. So the library's timer always acts before the runner's, which is later. */
const waitsInVain = `cluster.waitFor(() => { throw new Error('no moon'); })`;

const assignsEnvironment = `
  cluster.environment = { ...cluster.environment, COLOR: 'red' };
  cluster.environment = { ...cluster.environment, SIZE: 'large' };
  const { COLOR, SIZE, ZK_HOSTS } = cluster.environment;
  process.stdout.write([COLOR, SIZE, ZK_HOSTS].join(' ') + '\\n');`;

const small = `cmd: 'sleep 1000', cpus: 0.1, mem: 16`;

/** Tests that are too slow, for runners that tell their time limits. `cluster` is the cluster. */
const slowTests = `
let later;
beforeAll(() => { later = cluster.waitFor('later', ${untilDeadline}); });
let end;
const ended = new Promise((resolve) => { end = resolve; });
test('goes on', async () => {
  ended.then(() => cluster.deploy({ id: 'late', ${small} })).catch((error) => console.log('refused: ' + error.code));
  await cluster.waitFor(() => false).catch((error) => console.log('ended: ' + error.code));
  await new Promise(() => {});
}, 2_000);
test('is not disturbed', async () => {
  end();
  await cluster.deploy({ id: 'later', ${small} });
  expect((await later).id).toBe('/later');
  expect((await cluster.marathon.apps()).map(({ id }) => id)).toEqual(['/later']);
});
test('waits', () => ${waitsInVain}, 2_000);
let hasShortEnded = false;
test.concurrent('is short', () => cluster.waitFor(() => false).finally(() => { hasShortEnded = true; }), 2_000);
test.concurrent('is long', () => cluster.waitFor(() => hasShortEnded, ${untilDeadline}));
describe('a suite', () => {
  beforeAll(() => ${waitsInVain}, 2_000);
  test('is not reached', () => {});
});
`;

/** What the output of these tests has in common. */
function expectReasons(output: string): void {
  for (const kind of ['test', 'hook'])
    expect(output).toMatch(
      new RegExp(
        `waitFor\\(\\) didn't finish in the [\\d.]+ s left of the ${kind}'s time; it was waiting for the condition: no moon`,
      ),
    );
  expect(output).toContain('Hint: Allow the test more time');
  expect(output).toContain('ended: WAIT_TIMEOUT');
  expect(output).toContain('refused: CALLER_FAILED');
}

/** @returns how a stack names the line of the file that has this text */
const lineOf = (file: string, text: string) => `web.test.mjs:${file.slice(0, file.indexOf(text)).split('\n').length}:`;

const hasCause = 'prints what the app of a failed test wrote';
const hasReasons = 'says why tests and hooks are too slow, and ends their calls';

describe('in vitest, where a setup file enables fake timers and HTTP mocks, the library', () => {
  const file = `import { useCluster } from 'devcluster/vitest';
    import { afterEach, beforeAll, describe, expect, test } from 'vitest';
    const cluster = await useCluster({ nodes: 1, node: 1 });
    ${slowTests}
    describe('the app', () => {
      afterEach(() => cluster.reset());
      test('answers', async () => { ${timesOut} ${failsBy500} });
      test('crashes', async () => {
        await cluster.deploy({ id: 'crash', cmd: 'exit 127', cpus: 0.1, mem: 16, healthChecks: [{ protocol: 'TCP' }] });
      });
    });
    test('has a bug', async () => {
      await cluster.waitFor(() => { throw new TypeError('my bug'); });
    }, 2_000);
    test('has a misspelt name', async () => {
      const error = await cluster.marathon.app('/wbe').catch((thrown) => thrown);
      await cluster.waitFor(function findMisspelt() { throw error; }, { timeoutMs: 100 });
    });
    test('assigns', () => { ${assignsEnvironment} });
    test('stops the cluster', async () => {
      await cluster.stop();
      expect(1).toBe(2);
    });`;
  let output: string;
  beforeAll(async () => {
    output = await runIn('vitest', ['../node_modules/vitest/vitest.mjs', 'run'], {
      'vitest.config.mjs': `export default { test: { setupFiles: ['./setup.mjs'], testTimeout: ${deadlineMs}, hookTimeout: ${deadlineMs} } };`,
      'setup.mjs': `${withRequire} import { vi } from 'vitest';
        vi.useFakeTimers({ now: new Date('2020-01-01') });
        ${enableIfInstalled('nock')}`,
      'web.test.mjs': file,
    });
  });

  it(`${hasCause}, though a hook resets the cluster`, () => {
    expectCause(output, 'the app answers');
    expect(output).toContain('timed out: WAIT_TIMEOUT');
    expect(output).toContain('ended: DEPLOYMENT_FAILED');
  });

  it(hasReasons, () => {
    expectReasons(output);
    expect(output).toContain("when 'a suite beforeAll' failed");
    expect(output.match(/(?:Test|Hook) timed out/g), output).toHaveLength(1);
    expect(output).toMatch(/Tests +8 failed \| 3 passed \| 1 skipped/);
  });

  it('lets a program assign the environment', () => {
    expect(output).toMatch(/red large 127\./);
  });

  it('shows the line of the test that failed, and the cause in its own words', () => {
    expect(output).toContain("devcluster: options: node: unknown key 'node' (did you mean 'nodes'?)");
    for (const text of ['exit 127', 'my bug', 'findMisspelt', 'toBe(2)'])
      expect(output).toContain(`\n ❯ ${lineOf(file, text)}`);
    expect(output).toContain("stop it with `cluster.marathon.patchApp('/crash', { instances: 0 }, { force: true })`");
    expect(output).toContain('Caused by: TypeError: my bug');
    expect(output).toContain("at last: App '/wbe' does not exist\nHint: See cluster.marathon.apps().\n ❯");
    expect(output).toContain('devcluster: no report: the cluster was stopped');
    expect(output).not.toContain('Unhandled');
  });
});

describe('in node:test, where fake timers and HTTP mocks are enabled after the import, the library', () => {
  const file = `${withRequire} import assert from 'node:assert/strict';
    import { before, describe, mock, test } from 'node:test';
    import { useCluster } from 'devcluster/node-test';
    mock.timers.enable();
    ${enableIfInstalled('msw')}
    const cluster = await useCluster({ nodes: 1 });
    let later;
    before(() => { later = cluster.waitFor('later', ${untilDeadline}); });
    test('goes on', { timeout: 1_000 }, () =>
      cluster.waitFor(() => false).catch((error) => console.log('ended: ' + error.code)));
    test('is not disturbed', async () => {
      await cluster.deploy({ id: 'later', ${small} });
      assert.equal((await later).id, '/later');
    });
    test('assigns', () => { ${assignsEnvironment} });
    test('fails', async () => {
      await cluster.marathon.app('/absent');
    });
    test('answers', async () => { ${timesOut} ${failsBy500} });
    describe('a suite', () => {
      before(() => ${waitsInVain}, { timeout: 1_000 });
      test('is not reached', () => {});
    });`;
  let output: string;
  beforeAll(async () => {
    output = await runIn('node-test', ['--test', 'web.test.mjs'], { 'web.test.mjs': file });
  });

  it(hasCause, () => {
    expectCause(output, 'answers');
    expect(output).toContain('timed out: WAIT_TIMEOUT');
    expect(output).toContain('ended: DEPLOYMENT_FAILED');
  });

  it('lets a program assign the environment', () => {
    expect(output).toMatch(/red large 127\./);
  });

  it('ends the calls of tests that are too slow, and reports failed hooks', () => {
    expect(output).toContain('ended: CALLER_FAILED');
    expect(output).toContain("when 'hooks' failed");
    expect(output).toContain(lineOf(file, "app('/absent')"));
    expect(output).toMatch(/pass 2\n/);
  });
});

/** Runs these tests, then two that pass and three that fail, with fake timers from the configuration and with nock. */
const runJest = (jest: string, tests: string, more: Record<string, string> = {}) =>
  runIn(jest, [`../node_modules/${jest}/bin/jest.js`, '--runInBand'], {
    ...more,
    // Babel is slow to load, so only the newest Jest runs with its default transform.
    'jest.config.js': `module.exports = { fakeTimers: { enableGlobally: true }, testTimeout: ${deadlineMs},
      ${jest === 'jest' ? '' : 'transform: {}'} };`,
    'web.test.js': `${httpMocks['nock-14'].enable}
      const { startCluster } = require('devcluster');
      let cluster;
      beforeAll(async () => { cluster = await startCluster({ nodes: 1 }); });
      afterAll(() => cluster.stop());
      ${tests}
      test('calls back', (done) => { cluster.status().then(() => done()); });
      test.concurrent('is concurrent', () => cluster.status());
      for (const hook of ['beforeAll', 'beforeEach'])
        describe('a broken suite', () => {
          globalThis[hook](() => { throw new Error('on purpose'); });
          test('is not reached', () => {});
        });
      describe('the app', () => {
        afterEach(() => cluster.reset());
        test('answers', async () => { jest.setSystemTime(0); ${timesOut} ${failsBy500} });
      });`,
  });
const reportsOf = (jest: string) => readdir(join(folder, jest, 'test-results', 'devcluster', 'web.test.js'));
const brokenSuites = ['a-broken-suite-beforeAll', 'a-broken-suite-beforeEach'];

describe.skipIf(without('jest') || without('nock-14'))('in Jest, the library', () => {
  let output: string;
  beforeAll(async () => {
    output = await runJest('jest', slowTests);
  });

  it(hasCause, () => {
    expectCause(output, 'the app answers');
    expect(output).toContain('timed out: WAIT_TIMEOUT');
    expect(output).toContain('ended: DEPLOYMENT_FAILED');
  });

  it(hasReasons, async () => {
    expectReasons(output);
    expect(output.match(/^ {4}thrown: "Exceeded timeout/gm), output).toHaveLength(1);
    expect(output).toMatch(/Tests: +7 failed, 4 passed/);
    for (const failed of ['goes on', 'a suite beforeAll']) expect(output).toContain(`when '${failed}' failed`);
    const failed = ['a-suite-beforeAll', 'goes-on', 'is-short', 'the-app-answers', 'waits'];
    expect(await reportsOf('jest')).toEqual([...brokenSuites, ...failed]);
  });
});

describe.skipIf(without('jest-29') || without('nock-14'))('in Jest 29, the library', () => {
  let output: string;
  beforeAll(async () => {
    output = await runJest('jest-29', `test('waits', () => ${waitsInVain}, 2_000);`, {
      'again.test.js': `test('loads', () => {
          for (let i = 0; i < 6; i++) jest.isolateModules(() => require('devcluster'));
          const state = Object.getOwnPropertySymbols(globalThis).find((key) => key.description === 'JEST_STATE_SYMBOL');
          expect(globalThis[state].rootDescribeBlock.hooks.length).toBeLessThan(30);
        });`,
    });
  });

  it(`${hasCause}, and says why a test is too slow`, async () => {
    expectCause(output, 'the app answers');
    expect(output).toContain('timed out: WAIT_TIMEOUT');
    expect(output).toContain('ended: DEPLOYMENT_FAILED');
    expect(output).toMatch(/waitFor\(\) didn't finish in the [\d.]+ s left of the test's time/);
    expect(output).toMatch(/Tests: +4 failed, 3 passed/);
    expect(await reportsOf('jest-29')).toEqual([...brokenSuites, 'the-app-answers', 'waits']);
  });

  it("doesn't multiply the hooks when it is loaded again and again", () => {
    expect(output).toMatch(/PASS \S*again\.test\.js/);
  });
});

it("names node:test's fake timers from before the import at once", async () => {
  const output = await runIn('early', ['early.js'], {
    'early.js': `require('node:test').mock.timers.enable();
      require('devcluster').startCluster().catch((error) => console.log(error.code, error.message));`,
  });
  expect(output).toContain("FAKE_TIMERS node:test's fake timers were enabled before devcluster was loaded");
});

const respondAsOldDocker: RequestListener = (_, response) => response.end('{"Version":"1.13","ApiVersion":"1.26"}');

/** Starts an engine that is too old to be used. @returns the variables that select it */
async function startOldDocker(): Promise<Record<string, string>> {
  const socket = join(folder, 'docker.sock');
  const server = createServer(respondAsOldDocker).listen(socket);
  onTestFinished(() => server[Symbol.asyncDispose]());
  await once(server, 'listening');
  return { DOCKER_HOST: `unix://${socket}` };
}

/** Does the same as `startOldDocker`, with TLS. */
async function startOldDockerWithTls(): Promise<Record<string, string>> {
  const cwd = await mkdtemp(join(folder, 'certificates-'));
  const selfSigned = 'req -x509 -newkey ed25519 -nodes -subj /CN=engine -keyout key.pem -out cert.pem';
  await run('openssl', [...selfSigned.split(' '), '-addext', 'subjectAltName=IP:127.0.0.1'], { cwd });
  await symlink('cert.pem', join(cwd, 'ca.pem'));
  const [key, cert] = await Promise.all(['key.pem', 'cert.pem'].map((name) => readFile(join(cwd, name))));
  const server = createTlsServer({ key, cert }, respondAsOldDocker).listen(0, '127.0.0.1');
  onTestFinished(() => server[Symbol.asyncDispose]());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return { DOCKER_HOST: `tcp://127.0.0.1:${port}`, DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: cwd };
}

describe.for(Object.entries(httpMocks))('with %s, loaded before or after it, the library', ([name, mock]) => {
  /** Runs the code with each order of loading, and so with each of the library's bundles. */
  async function expectOutput(code: string, expected: string, variables?: Record<string, string>): Promise<void> {
    const files = {
      'before.mjs': `${withRequire} ${mock.enable} const { startCluster } = await import('devcluster'); ${code}`,
      'after.cjs': `const { startCluster } = require('devcluster'); ${mock.enable} (async () => { ${code} })();`,
    };
    for (const file of Object.keys(files)) expect(await runIn(name, [file], files, variables), file).toBe(expected);
  }
  const startInDocker = `await startCluster({ nodes: 1, runtime: 'docker' }).catch((error) => console.log(error.code));`;

  it.skipIf(without(name))('reaches Docker', async () => {
    await expectOutput(startInDocker, 'DOCKER_TOO_OLD\n', await startOldDocker());
  });

  it.skipIf(without(name) || skippedWithout('openssl', 'the library with HTTP mocks and TLS'))(
    'reaches Docker over TLS',
    async () => {
      await expectOutput(startInDocker, 'DOCKER_TOO_OLD\n', await startOldDockerWithTls());
    },
  );

  it.skipIf(without(name))("reaches the cluster, while the test's own requests to it stay mocked", async () => {
    const code = `
      const cluster = await startCluster({ nodes: 1, runtime: 'process' });
      const url = cluster.environment.MARATHON_URL;
      ${mock.reply}
      await cluster.deploy({ id: 'job', ${small} });
      const get = (path) => new Promise((resolve) => require('node:http')
        .get(url + path, async (response) => {
          const body = (await response.toArray()).join('');
          resolve(response.statusCode === 200 ? body : 'rejected');
        })
        .on('error', () => resolve('rejected')));
      const [{ id }] = await cluster.marathon.apps();
      const fetched = await cluster.waitFor(async () => (await fetch(url + '/ping')).text());
      // msw prints each request that it rejects.
      console.error = () => {};
      console.log(id, fetched, await get('/ping'), await get('/v2/apps'));
      await cluster.reset();
      await cluster.stop();`;
    await expectOutput(code, '/job mocked mocked rejected\n');
  });
});

const required = `const { joinCluster, startCluster } = require('devcluster'); let cluster;`;
const start1 = 'cluster = await startCluster({ nodes: 1 });';
const join1 = 'cluster = await joinCluster({ start: { nodes: 1 } });';
const leave = 'await cluster.reset(); await cluster.stop();';

/** For runners with parallel workers: each has an app of the same name at the same time, and one test is too slow. */
const ownApps = `
  await cluster.deploy({ id: 'job', ${small} });
  await cluster.waitFor(async () => (await cluster.marathon.apps()).length === 2, ${untilDeadline});
`;
/** Builds a test that never ends. It cuts its time short once the library has printed what it waits for. */
const buildSlowTest = (cutTimeShort: string) => `
  const write = process.stderr.write.bind(process.stderr);
  process.stderr.write = (text, ...rest) => {
    if (/absent: App/.test(text)) setImmediate(() => ${cutTimeShort});
    return write(text, ...rest);
  };
  await cluster.waitFor('absent', ${untilDeadline});`;

function expectOwnPlaces(output: string): void {
  expect(output).toMatch(/devcluster: waiting for the app \/w\d+\/absent: App '\S+' does not exist/);
  expect(output).toMatch(/\b2 passing|2 passed/);
}

const setUp = `const { startRun, stopRun } = require('devcluster/global-setup');`;

describe.skipIf(without('mocha'))('in Mocha, the library', () => {
  it(`${hasCause}, once for each failed test`, async () => {
    const output = await runIn('mocha', [...mocha, 'web.js'], {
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

  it('has a place for each worker, and says what a slow test waits for', async () => {
    const file = `
      const { joinCluster } = require('devcluster');
      describe('a worker', () => {
        let cluster;
        before(async () => { cluster = await joinCluster(); });
        after(() => cluster.stop());
        it('has its own apps', async () => { ${ownApps} });
        NEXT
      });`;
    const slow = `it('is too slow', async function () { ${buildSlowTest('this.timeout(1)')} });`;
    const output = await runIn(
      'mocha-workers',
      [...mocha, '--parallel', '--jobs', '2', '--require', './cluster.js', 'a.js', 'b.js'],
      {
        'cluster.js': `${setUp}
          exports.mochaGlobalSetup = () => startRun({ nodes: 1 });
          exports.mochaGlobalTeardown = () => stopRun();`,
        'a.js': file.replace('NEXT', ''),
        'b.js': file.replace('NEXT', slow),
      },
    );
    expectOwnPlaces(output);
  });

  it('keeps the clusters of a failed `before` hook and of a failed test', async () => {
    const file = `${required}
      describe('the app', () => {
        before(async () => { ${join1} ${failsBy500} });
        after(async () => { ${leave} });
        it('answers', () => {});
      });
      describe('by hand', () => {
        before(async () => { ${start1} });
        after(() => cluster.stop());
        afterEach(async function () {
          if (this.currentTest.state === 'failed') await cluster.report('report', { failed: true });
          await cluster.reset();
        });
        it('fails', async () => { await cluster.deploy({ id: 'job', ${small} }); throw new Error('on purpose'); });
      });`;
    const output = await runIn('mocha-kept', [...mocha, 'web.js'], { 'web.js': file }, keep);
    expect(await removeKept('mocha-kept', output), output).toEqual([['/job'], ['/web']]);
    expectCause(output, 'the app "before all" hook for "answers"');
    expect(output).toContain('2 failing');
  });
});

describe.skipIf(without('@playwright/test'))('in Playwright Test, the library', () => {
  it('has a place for each worker, and says what a slow test waits for', async () => {
    const file = `
      const { test } = require('@playwright/test');
      const { joinCluster } = require('devcluster');
      let cluster;
      test.beforeAll(async () => { cluster = await joinCluster(); });
      test.afterAll(() => cluster.stop());
      test('has its own apps', async () => { ${ownApps} });`;
    const slow = `test('is too slow', async ({}, info) => { ${buildSlowTest('info.setTimeout(1)')} });`;
    const output = await runIn('playwright-workers', playwright, {
      'cluster.js': `${setUp}
        module.exports = async () => { await startRun({ nodes: 1 }); return stopRun; };`,
      'playwright.config.js': `module.exports = { globalSetup: './cluster.js', workers: 2 };`,
      'a.spec.js': file,
      'b.spec.js': file + slow,
    });
    expectOwnPlaces(output);
    expect(output).toMatch(/waitFor\(\) was ended by stop\(\); it was waiting for the app \/w\d+\/absent: App/);
  });

  it('keeps the clusters of a failed `beforeAll` and of a failed test', async () => {
    const files = {
      'hook.spec.js': `${required} const { test } = require('@playwright/test');
        test.beforeAll(async () => { ${join1} ${failsBy500} });
        test.afterAll(async () => { ${leave} });
        test('answers', () => {});`,
      'by-hand.spec.js': `${required} const { test } = require('@playwright/test');
        test.beforeAll(async () => { ${start1} });
        test.afterAll(() => cluster.stop());
        test.afterEach(async ({}, { status, expectedStatus }) => {
          if (status !== expectedStatus) await cluster.report('report', { failed: true });
          await cluster.reset();
        });
        test('fails', async () => { await cluster.deploy({ id: 'job', ${small} }); throw new Error('on purpose'); });`,
    };
    // Playwright's module loader is slow to start in each process, so only the test above runs with it.
    const output = await runIn('playwright-kept', playwright, files, { ...keep, PW_DISABLE_TS_ESM: '1' });
    expect(await removeKept('playwright-kept', output), output).toEqual([['/job'], ['/web']]);
    expectCause(output, 'answers');
    expect(output).toContain('2 failed');
  });
});

it('`run` prints and saves what apps and pods wrote, also after reset() and stop(), and without passwords', async () => {
  const shell = `echo refused $DB_PASSWORD >&2; touch ${join(folder, 'run', 'ready')}; sleep 1000`;
  const containers = [{ name: 'main', resources: { cpus: 0.1, mem: 16 }, exec: { command: { shell } } }];
  // The pod writes to this machine's folder.
  const output = await runIn('run', [devcluster, 'run', '--runtime=process', '--nodes=1', '--', 'sh', 'tests.sh'], {
    'pod.json': JSON.stringify({ id: '/pair', environment: { DB_PASSWORD: 'tell-nobody-7' }, containers }),
    'web.js': `${required} (async () => { ${join1} try { ${failsBy500} } finally { ${leave} } })();`,
    'tests.sh': `curl -fsS -o /dev/null -H 'Content-Type: application/json' -d @pod.json "$MARATHON_URL/v2/pods" || exit
      until [ -e ready ]; do sleep 0.1; done
      node web.js`,
  });
  const ofPod = /stderr of \/pair:\n\W+refused \(removed\)\n/;
  expect(output).toMatch(ofPod);
  expectCause(output.replace(ofPod, ''), 'sh');
  const saved = await readFile(join(folder, 'run/test-results/devcluster/devcluster-run/sh/tasks.log'), 'utf8');
  expect(saved).toContain('/stderr no table orders for (removed)\n');
});

it('DEVCLUSTER_KEEP=1 keeps a cluster whose first apps fail', async () => {
  const file = `require('devcluster').startCluster({ nodes: 1, apps: [{ id: 'crash', cmd: 'exit 127', cpus: 0.1, mem: 16, healthChecks: [{ protocol: 'TCP' }] }] });`;
  const output = await runIn('first-apps', ['start.js'], { 'start.js': file }, keep);
  expect(await removeKept('first-apps', output), output).toEqual([['/crash']]);
});
