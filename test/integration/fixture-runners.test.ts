import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readdir, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { pathsIn, watchUncaught } from '../support/uncaught.ts';
import { processesNaming } from './devcluster.ts';

const packageFolder = fileURLToPath(new URL('../..', import.meta.url));
const others = join(packageFolder, 'test', 'runners', 'node_modules');

/** Has the package and the runners installed, and a project for each runner. */
let folder: string;
const uncaught = watchUncaught(() => pathsIn(folder).map((project) => join(project, 'state')));
afterAll(() => uncaught.close());
beforeAll(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'fixture-runners-')));
  const modules = join(folder, 'node_modules');
  // Runners translate what isn't in such a folder, so a link would be slow.
  for (const part of ['package.json', 'bin', 'dist', 'templates'])
    await cp(join(packageFolder, part), join(modules, 'devcluster', part), { recursive: true });
  await symlink(join(packageFolder, 'node_modules', 'vitest'), join(modules, 'vitest'));
  for (const name of ['jest', 'mocha', '@playwright']) await symlink(join(others, name), join(modules, name));
});
afterAll(async () => {
  expect(processesNaming(folder)).toEqual([]);
  await rm(folder, { recursive: true, force: true });
});

/** Whether the runner isn't installed, for `skipIf`. */
const without = (runner: string) =>
  skipped(
    existsSync(join(others, runner)),
    `the library in ${runner}`,
    'install it by `npm install --prefix test/runners`',
  );

/** Runs the tests in a new project, and returns all that the runner prints. */
async function runTests(
  name: string,
  command: readonly string[],
  files: Record<string, string>,
  variables: Record<string, string> = {},
): Promise<string> {
  const project = join(folder, name);
  await mkdir(project);
  for (const [file, text] of Object.entries({ 'package.json': '{}', ...files }))
    await writeFile(join(project, file), text);
  // What tells the library about the runner of this test isn't true for that one.
  const { VITEST, VITEST_POOL_ID, VITEST_WORKER_ID, NODE_ENV, NODE_TEST_CONTEXT, ...env } = process.env;
  return new Promise((resolve) => {
    const added = { XDG_STATE_HOME: join(project, 'state'), NO_COLOR: '1', FORCE_COLOR: '0', ...variables };
    execFile(process.execPath, [...command], { cwd: project, env: { ...env, ...added } }, (_, stdout, stderr) =>
      resolve(stdout + stderr),
    );
  });
}

const small = `cmd: 'sleep 1000', cpus: 0.1, mem: 16`;

/** Tests that are too slow, for runners that tell their time limits. `cluster` is the cluster. */
const slowTests = `
let later;
beforeAll(() => { later = cluster.waitFor('later', { timeoutMs: 120_000 }); });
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
}, 60_000);
test('waits', () => cluster.waitFor('absent'), 6_000);
test.concurrent('is short', () => cluster.waitFor(() => false), 2_000);
test.concurrent('is long', () => cluster.run(['sleep', '3']), 60_000);
describe('a suite', () => {
  beforeAll(() => cluster.waitFor('absent'), 6_000);
  test('is not reached', () => {});
});
`;

/** What the output of these tests has in common. */
function expectReasons(output: string): void {
  for (const kind of ['test', 'hook'])
    expect(output).toMatch(
      new RegExp(
        `waitFor\\(\\) didn't finish in the [\\d.]+ s left of the ${kind}'s time; it was waiting for the app /absent: App '/absent' does not exist`,
      ),
    );
  expect(output).toContain('Hint: Allow the test more time');
  expect(output).toContain('ended: WAIT_TIMEOUT');
  expect(output).toContain('refused: CALLER_FAILED');
}

describe('vitest', () => {
  it('says why tests and hooks are too slow, and ends their calls', async () => {
    const output = await runTests('vitest', ['../node_modules/vitest/vitest.mjs', 'run'], {
      'slow.test.mjs': `
        import { useCluster } from 'devcluster/vitest';
        import { beforeAll, describe, expect, test } from 'vitest';
        const cluster = await useCluster({ nodes: 1 });
        ${slowTests}`,
    });
    expectReasons(output);
    expect(output).toContain("when 'a suite beforeAll' failed");
    expect(output.match(/(?:Test|Hook) timed out/g), output).toHaveLength(1);
    expect(output).toMatch(/Tests +3 failed \| 2 passed \| 1 skipped/);
  });

  it("shows the line of the test that failed, and the cause in the library's words", async () => {
    const output = await runTests('vitest-errors', ['../node_modules/vitest/vitest.mjs', 'run'], {
      'wrong.test.mjs': `import { useCluster } from 'devcluster/vitest';
        import { expect, test } from 'vitest';
        const cluster = await useCluster({ nodes: 1, node: 1 });
        test('crashes', async () => {
          await cluster.deploy({ id: 'crash', cmd: 'exit 3', cpus: 0.1, mem: 16 });
        }, 60_000);
        test('has a bug', async () => {
          await cluster.waitFor(() => { throw new TypeError('my bug'); });
        }, 2_000);
        test('has a misspelt name', async () => {
          await cluster.waitFor('wbe', { timeoutMs: 100 });
        });
        test('stops the cluster', async () => {
          await cluster.stop();
          expect(1).toBe(2);
        });`,
    });
    expect(output).toContain("devcluster: options: node: unknown key 'node' (did you mean 'nodes'?)");
    for (const line of [5, 8, 11, 15]) expect(output).toMatch(new RegExp(`\\n ❯ wrong\\.test\\.mjs:${line}:`));
    expect(output).toContain("stop it with `cluster.marathon.patchApp('/crash', { instances: 0 }, { force: true })`");
    expect(output).toContain('Caused by: TypeError: my bug');
    expect(output).toContain("at last: App '/wbe' does not exist\nHint: See cluster.marathon.apps().\n ❯");
    expect(output).toContain('devcluster: no report: the cluster was stopped');
    expect(output).toMatch(/Tests +4 failed/);
    expect(output).not.toContain('Unhandled');
  });
});

describe.skipIf(without('jest'))('Jest', () => {
  it('says why tests and hooks are too slow, and ends their calls', async () => {
    const output = await runTests('jest', ['../node_modules/jest/bin/jest.js'], {
      'slow.test.js': `
        const { startCluster } = require('devcluster');
        let cluster;
        beforeAll(async () => { cluster = await startCluster({ nodes: 1 }); }, 60_000);
        afterAll(() => cluster.stop());
        ${slowTests}`,
    });
    expectReasons(output);
    expect(output.match(/^ {4}thrown: "Exceeded timeout/gm), output).toHaveLength(1);
    expect(output).toMatch(/Tests: +4 failed, 2 passed/);
    for (const failed of ['goes on', 'a suite beforeAll']) expect(output).toContain(`when '${failed}' failed`);
    const saved = join(folder, 'jest', 'test-results', 'devcluster', 'slow.test.js');
    expect(await readdir(saved)).toEqual(['a-suite-beforeAll', 'goes-on', 'is-short', 'waits']);
  });
});

describe('node:test', () => {
  it('ends the calls of tests that are too slow, and reports failed hooks', async () => {
    const output = await runTests('node-test', ['--test', 'slow.test.mjs'], {
      'slow.test.mjs': `
        import assert from 'node:assert/strict';
        import { before, describe, test } from 'node:test';
        import { useCluster } from 'devcluster/node-test';
        const cluster = await useCluster({ nodes: 1 });
        let later;
        before(() => { later = cluster.waitFor('later', { timeoutMs: 120_000 }); });
        test('goes on', { timeout: 1_000 }, () =>
          cluster.waitFor(() => false).catch((error) => console.log('ended: ' + error.code)));
        test('is not disturbed', async () => {
          await cluster.deploy({ id: 'later', ${small} });
          assert.equal((await later).id, '/later');
        });
        test('fails', async () => {
          await cluster.marathon.app('/absent');
        });
        describe('a suite', () => {
          before(() => cluster.waitFor('absent'), { timeout: 8_000 });
          test('is not reached', () => {});
        });`,
    });
    expect(output).toContain('ended: CALLER_FAILED');
    expect(output).toContain("devcluster: waiting for the app /absent: App '/absent' does not exist");
    expect(output).toContain("when 'hooks' failed");
    expect(output).toMatch(/slow\.test\.mjs:15:/);
    expect(output).toMatch(/pass 1\n/);
  });
});

/** For runners with parallel workers: each has an app of the same name at the same time, and one test is too slow. */
const ownApps = `
  await cluster.deploy({ id: 'job', ${small} });
  await cluster.waitFor(async () => (await cluster.marathon.apps()).length === 2);
`;
const slowTest = `await cluster.waitFor('absent');`;

function expectOwnPlaces(output: string): void {
  expect(output).toMatch(/devcluster: waiting for the app \/w\d+\/absent: App '\S+' does not exist/);
  expect(output).toMatch(/\b2 passing|2 passed/);
}

/** With DEVCLUSTER_KEEP=1, runs a file with a failing test, and removes the cluster that stays. */
async function expectKept(name: string, command: readonly string[], file: string, text: string): Promise<void> {
  const output = await runTests(name, command, { [file]: text }, { DEVCLUSTER_KEEP: '1' });
  expect(output).toMatch(/1 failing|1 failed/);
  const cluster = /npx devcluster down -c (\S+)/.exec(output)?.[1] ?? expect.fail(output);
  const env = { ...process.env, XDG_STATE_HOME: join(folder, name, 'state') };
  const devcluster = (...args: string[]) =>
    promisify(execFile)(process.execPath, [join(packageFolder, 'bin/devcluster.js'), ...args, '-c', cluster], { env });
  const apps = JSON.parse((await devcluster('apps', '--json')).stdout) as object[];
  await devcluster('down');
  expect(apps).toMatchObject([{ id: '/job' }]);
}

const setUp = `const { startRun, stopRun } = require('devcluster/global-setup');`;

describe.skipIf(without('mocha'))('Mocha', () => {
  it('has a place for each worker, and says what a slow test waits for', async () => {
    const file = `
      const { joinCluster } = require('devcluster');
      describe('a worker', function () {
        this.timeout(60_000);
        let cluster;
        before(async () => { cluster = await joinCluster(); });
        after(() => cluster.stop());
        it('has its own apps', async () => { ${ownApps} });
        NEXT
      });`;
    const slow = `it('is too slow', async function () { this.timeout(8_000); ${slowTest} });`;
    const output = await runTests(
      'mocha',
      ['../node_modules/mocha/bin/mocha.js', '--parallel', '--jobs', '2', '--require', './cluster.js', 'a.js', 'b.js'],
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

  it('keeps the cluster of a failed test', () =>
    expectKept(
      'mocha-kept',
      ['../node_modules/mocha/bin/mocha.js', 'kept.js'],
      'kept.js',
      `const { startCluster } = require('devcluster');
      describe('kept', function () {
        this.timeout(60_000);
        let cluster;
        before(async () => { cluster = await startCluster({ nodes: 1 }); });
        after(() => cluster.stop());
        afterEach(async function () {
          if (this.currentTest.state === 'failed') await cluster.report('report', { failed: true });
          await cluster.reset();
        });
        it('fails', async () => { await cluster.deploy({ id: 'job', ${small} }); throw new Error('on purpose'); });
      });`,
    ));
});

describe.skipIf(without('@playwright/test'))('Playwright Test', () => {
  it('has a place for each worker, and says what a slow test waits for', async () => {
    const file = `
      const { test } = require('@playwright/test');
      const { joinCluster } = require('devcluster');
      let cluster;
      test.beforeAll(async () => { cluster = await joinCluster(); });
      test.afterAll(() => cluster.stop());
      test('has its own apps', async () => { ${ownApps} });`;
    const slow = `test('is too slow', async () => { test.setTimeout(8_000); ${slowTest} });`;
    const output = await runTests('playwright', ['../node_modules/@playwright/test/cli.js', 'test'], {
      'cluster.js': `${setUp}
        module.exports = async () => { await startRun({ nodes: 1 }); return stopRun; };`,
      'playwright.config.js': `module.exports = { globalSetup: './cluster.js', workers: 2, timeout: 60_000 };`,
      'a.spec.js': file,
      'b.spec.js': file + slow,
    });
    expectOwnPlaces(output);
    expect(output).toMatch(/waitFor\(\) was ended by stop\(\); it was waiting for the app \/w\d+\/absent: App/);
  });

  it('keeps the cluster of a failed test', () =>
    expectKept(
      'playwright-kept',
      ['../node_modules/@playwright/test/cli.js', 'test'],
      'kept.spec.js',
      `const { test } = require('@playwright/test');
      const { startCluster } = require('devcluster');
      let cluster;
      test.beforeAll(async () => { cluster = await startCluster({ nodes: 1 }); });
      test.afterAll(() => cluster.stop());
      test.afterEach(async ({}, { status, expectedStatus }) => {
        if (status !== expectedStatus) await cluster.report('report', { failed: true });
        await cluster.reset();
      });
      test('fails', async () => { await cluster.deploy({ id: 'job', ${small} }); throw new Error('on purpose'); });`,
    ));
});
