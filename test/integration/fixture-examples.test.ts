import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readdir, readFile, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { deadlineMs } from '../support/deadline.ts';
import { block } from '../support/manual.ts';
import { installPacked } from '../support/packed-package.ts';
import { skipped } from '../support/skipped.ts';
import { watchUncaught } from '../support/uncaught.ts';
import { createShell } from './shell.ts';
import { processesNaming } from './workspace.ts';

const packageFolder = fileURLToPath(new URL('../..', import.meta.url));
const examples = join(packageFolder, 'examples');
const vitest4 = join(packageFolder, 'test', 'runners', 'node_modules', 'vitest-4');
const run = promisify(execFile);

let folder: string;
/** A project that has the package installed, packed as it would be published, and nothing else. */
let installed: string;
/** Has the package and vitest installed, for the projects in it. */
let projects: string;
let stateHome: string;
let project: string;
let running: ChildProcess[] = [];

const uncaught = watchUncaught(() => [stateHome]);
afterAll(() => uncaught.close());
beforeAll(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'fixture-examples-')));
  installed = join(folder, 'installed');
  projects = join(folder, 'projects');
  for (const each of [installed, projects]) await installPacked(each);
  await symlink(join(packageFolder, 'node_modules', 'vitest'), join(projects, 'node_modules', 'vitest'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));
afterEach(() => {
  for (const child of running) killGroup(child);
  running = [];
});

/** The workers of a killed vitest can outlive it. They are in its process group. */
function killGroup(child: ChildProcess): void {
  try {
    process.kill(-child.pid!, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

async function createProject(name: string, from?: string, parent = projects): Promise<void> {
  project = join(parent, name);
  stateHome = join(folder, `${name}-state`);
  await mkdir(project);
  if (from) await cp(join(examples, from), project, { recursive: true });
}

function startVitest(added: Record<string, string> = {}): {
  child: ChildProcess;
  ended: Promise<{ code: number | null; output: string }>;
} {
  const { VITEST, VITEST_POOL_ID, VITEST_WORKER_ID, NODE_ENV, ...env } = process.env;
  const limits = [`--testTimeout=${deadlineMs}`, `--hookTimeout=${deadlineMs}`];
  const child = spawn(process.execPath, ['../node_modules/vitest/vitest.mjs', 'run', '--no-color', ...limits], {
    cwd: project,
    env: { ...env, XDG_STATE_HOME: stateHome, NO_COLOR: '1', ...added },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  });
  running.push(child);
  let output = '';
  child.stdout.on('data', (chunk) => (output += chunk));
  child.stderr.on('data', (chunk) => (output += chunk));
  return { child, ended: once(child, 'close').then(([code]) => ({ code, output })) };
}

async function untilNothingIsLeft(): Promise<void> {
  await expect.poll(() => readdir(join(stateHome, 'devcluster')).catch(() => [])).toEqual([]);
  await expect.poll(() => processesNaming(`${stateHome}/devcluster/`)).toEqual([]);
}

describe('the installed package', () => {
  it("doesn't name the folder where it was built, as stack traces would", async () => {
    const files = await readdir(join(installed, 'node_modules/devcluster/dist'), {
      recursive: true,
      withFileTypes: true,
    });
    expect(files.length).toBeGreaterThan(10);
    const naming = await Promise.all(
      files
        .filter((file) => file.isFile())
        .map(async ({ parentPath, name }) =>
          (await readFile(join(parentPath, name))).includes(packageFolder) ? name : '',
        ),
    );
    expect(naming.filter(Boolean)).toEqual([]);
  });

  it('is complete, with the licences of its contents', async () => {
    expect((await readdir(join(installed, 'node_modules'))).filter((name) => !name.startsWith('.'))).toEqual([
      'devcluster',
    ]);
    const licences = await readFile(join(installed, 'node_modules/devcluster/dist/licences.txt'), 'utf8');
    for (const name of ['commander', 'dockerode', 'yaml', 'zod']) expect(licences).toMatch(`\n${name} `);
  });

  it('has a command that explains the next steps', async () => {
    const env = { ...process.env, XDG_STATE_HOME: join(folder, 'state'), DEVCLUSTER_NAME: 'absent' };
    const { stdout } = await run('npx', ['--no', '--', 'devcluster', 'status'], { cwd: installed, env }).catch(
      (e) => e,
    );
    expect(stdout).toBe("There is no cluster 'absent'. Create it with `npx devcluster up`.\n");
  });

  it('has types for both kinds of modules, which need no other package', async () => {
    const use = `const running: Promise<Cluster> = startCluster({ nodes: 1 });
      void running.then(async (cluster) => (await cluster.status()).state satisfies string);
      void startRun({ workers: 'cluster' });`;
    const imports = `import { type Cluster, startCluster } from 'devcluster';`;
    await writeFile(
      join(installed, 'module.mts'),
      `${imports} import { startRun } from 'devcluster/global-setup'; import 'devcluster/node-test'; ${use}`,
    );
    await writeFile(
      join(installed, 'script.cts'),
      `${imports} import setup = require('devcluster/global-setup'); const { startRun } = setup; ${use}`,
    );
    const compilerOptions = { module: 'nodenext', strict: true, skipLibCheck: false, types: [], outDir: 'compiled' };
    await writeFile(join(installed, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['*.mts', '*.cts'] }));
    const tsc = join(packageFolder, 'node_modules/.bin/tsc');
    expect(await run(tsc, ['-p', installed]).catch((error) => error)).toMatchObject({ stdout: '' });
    expect(await readdir(join(installed, 'compiled'))).toEqual(['module.mjs', 'script.cjs']);
  });
});

describe('the example for vitest, with the packed package', () => {
  it('passes, and leaves nothing behind', async () => {
    await createProject('example', 'vitest');
    const { code, output } = await startVitest().ended;
    expect(output).toMatch(/Tests +50 passed \(50\)/);
    expect(code).toBe(0);
    expect(existsSync(join(project, 'test-results'))).toBe(false);
    await untilNothingIsLeft();
  });

  it.skipIf(skipped(existsSync(vitest4), 'the example with vitest 4', 'run `npm install --prefix test/runners`'))(
    'passes with vitest 4',
    async () => {
      const parent = join(folder, 'vitest-4');
      await installPacked(parent);
      await symlink(vitest4, join(parent, 'node_modules', 'vitest'));
      await createProject('older-vitest', 'vitest', parent);
      const { code, output } = await startVitest().ended;
      expect(output).toMatch(/RUN +v4\./);
      expect(output).toMatch(/Tests +50 passed \(50\)/);
      expect(code).toBe(0);
      await untilNothingIsLeft();
    },
  );

  it('leaves nothing behind when it is killed in the middle', async () => {
    await createProject('killed', 'vitest');
    // The example's tasks only exist for moments, so one of its two workers gets a test whose task stays.
    const endless = `import { writeFileSync } from 'node:fs';
      import { useCluster } from 'devcluster/vitest';
      import { it } from 'vitest';
      const cluster = await useCluster();
      it('never ends', async () => {
        await cluster.deploy({ id: 'job', cmd: 'sleep 1000', cpus: 0.1, mem: 16 });
        writeFileSync('deployed', '');
        await new Promise(() => {});
      });`;
    await writeFile(join(project, 'test', 'many.test.js'), endless);
    await rm(join(project, 'test', 'deploy.test.js'));
    const { child, ended } = startVitest();
    await expect.poll(() => existsSync(join(project, 'deployed'))).toBe(true);
    child.kill('SIGKILL');
    await ended;
    await untilNothingIsLeft();
  });
});

describe('the files to begin with in docs/testing/testing.md', { tags: ['release'] }, () => {
  const readTest = (name: 'vitest' | 'nodeTest') => block(name).replace(/timeout: [\d_]+/, `timeout: ${deadlineMs}`);

  /** Both files are in one project, as for a reader. A block's first line names its file. */
  async function createGuideProject(name: string): Promise<void> {
    await createProject(name);
    for (const content of [readTest('vitest'), readTest('nodeTest')])
      await writeFile(join(project, /^\/\/ (\S+):/.exec(content)?.[1] ?? ''), content);
  }

  it('pass with vitest', async () => {
    await createGuideProject('first-vitest');
    expect(await startVitest().ended).toMatchObject({ code: 0, output: expect.stringMatching(/Tests +1 passed/) });
    await untilNothingIsLeft();
  });

  it("pass with vitest and the reader's own program", async () => {
    await createGuideProject('own-program');
    await writeFile(join(project, 'package.json'), JSON.stringify({ scripts: { start: 'node server.js' } }));
    await writeFile(join(project, 'server.js'), block('helloServer').replace(/\$\{process\.env\.GREETING\}/, 'edited'));
    const spec = readTest('vitest')
      .replace(/^ +cmd: .*\n/m, () => block('ownProgram'))
      .replace('toBe("hello")', 'toBe("edited\\n")');
    await writeFile(join(project, 'web.spec.js'), spec);
    expect(await startVitest().ended).toMatchObject({ code: 0, output: expect.stringMatching(/Tests +1 passed/) });
    await untilNothingIsLeft();
  });

  it('pass with node:test', async () => {
    await createGuideProject('first-node-test');
    const { NODE_TEST_CONTEXT, ...env } = process.env;
    const { stdout } = await run(process.execPath, ['--test'], {
      cwd: project,
      env: { ...env, XDG_STATE_HOME: stateHome },
    });
    expect(stdout).toMatch(/pass 1\n/);
    await untilNothingIsLeft();
  });
});

const config = (workers: string) => `
import { defineConfig } from 'vitest/config';
export default defineConfig({
  test: {
    globalSetup: ['devcluster/vitest/global-setup'],
    provide: { devcluster: { nodes: 1, workers: '${workers}', artifacts: 'saved' } },
    maxWorkers: 1,
  },
});`;

/** Every file finds a cluster as new, and leaves it as bad as it can. */
const file = (deed: string) => `
import { useCluster } from 'devcluster/vitest';
import { expect, it } from 'vitest';
const cluster = await useCluster();
it('finds everything as new', async () => {
  expect((await cluster.status()).state).toBe('running');
  const apps = await cluster.marathon.apps();
  expect(apps.filter(({ id }) => id.startsWith(cluster.id('')))).toEqual([]);
});
it('does harm', async () => {
  await cluster.deploy({ id: 'job', cmd: 'echo from the job; sleep 1000', cpus: 0.1, mem: 16 });
  ${deed}
});`;

describe('test files that fail', { tags: ['release'] }, () => {
  it('workers that share a cluster: state and logs are printed and saved, and the next file starts with a clean cluster', async () => {
    await createProject('shared');
    await writeFile(join(project, 'package.json'), '{ "type": "module" }');
    await writeFile(join(project, 'vitest.config.js'), config('namespace'));
    const vain = `it('waits', () => cluster.deploy({ id: 'large', cmd: 'true', cpus: 999 }));`;
    await writeFile(join(project, 'fails.test.js'), file(`expect(1).toBe(2);`) + vain);
    await writeFile(join(project, 'crashes.test.js'), file(`process.kill(process.pid, 'SIGKILL');`));
    const refused = `await expect(cluster.node('node-1').kill()).rejects.toMatchObject({ code: 'CLUSTER_SHARED' });
      await expect(cluster.snapshot({ data: true })).rejects.toMatchObject({ code: 'CLUSTER_SHARED' });
      await expect(cluster.deploy({ id: '/elsewhere' })).rejects.toMatchObject({ code: 'OUTSIDE_NAMESPACE' });`;
    await writeFile(join(project, 'refused.test.js'), file(refused));
    const { code, output } = await startVitest().ended;
    expect(code).toBe(1);
    expect(output).toMatch(/devcluster: the cluster '\S+' when 'does harm' failed/);
    expect(output).toMatch(/ \/w\d+\/job: 1 of 1 running/);
    expect(output).not.toMatch(/FAIL .*finds everything as new/);
    expect(output).not.toMatch(/FAIL .*refused\.test/);
    expect(output).toMatch(/\/large: needs 999 cpus, no node has more than 4/);
    expect(output).not.toContain('Test timed out');
    const saved = join(project, 'saved', 'fails.test.js', 'does-harm');
    expect(await readFile(join(saved, 'tasks.log'), 'utf8')).toMatch(/\/stdout from the job\n/);
    expect(JSON.parse(await readFile(join(saved, 'status.json'), 'utf8'))).toMatchObject({ state: 'running' });
    await untilNothingIsLeft();
  });

  it('with DEVCLUSTER_KEEP=1: the cluster stays as the failed test left it, with its console', async () => {
    await createProject('kept');
    await writeFile(join(project, 'package.json'), '{ "type": "module" }');
    await writeFile(join(project, 'vitest.config.js'), config('namespace'));
    const resetting = `import { afterEach } from 'vitest'; afterEach(() => cluster.reset());`;
    await writeFile(join(project, 'a.test.js'), resetting + file('expect(1).toBe(2);'));
    await writeFile(join(project, 'b.test.js'), file(''));
    const { output } = await startVitest({ DEVCLUSTER_KEEP: '1' }).ended;
    const name = /npx devcluster open -c (\S+)/.exec(output)?.[1] ?? expect.fail(output);
    const env = { ...process.env, XDG_STATE_HOME: stateHome };
    const shell = createShell({ folder: project, environment: env });
    const status = await shell.run('status', '-c', name, '--json').json();
    expect(status).toMatchObject({ state: 'running', endpoints: { console: expect.stringMatching(/^http/) } });
    const apps = await shell.run('apps', '-c', name, '--json').json<{ id: string }[]>();
    expect(apps.map(({ id }) => id)).toEqual([expect.stringMatching(/^\/w1-\w+\/job$/)]);
    await run(process.execPath, [join(packageFolder, 'bin/devcluster.js'), 'down', '-c', name, '--delete-data'], {
      env,
    });
    await untilNothingIsLeft();
  });

  it('each worker with its own cluster: a killed node is running again for the next file', async () => {
    await createProject('own');
    await writeFile(join(project, 'package.json'), '{ "type": "module" }');
    await writeFile(join(project, 'vitest.config.js'), config('cluster'));
    for (const name of ['one', 'two'])
      await writeFile(
        join(project, `${name}.test.js`),
        file(`await cluster.node('node-1').kill(); expect(1).toBe(2);`),
      );
    const { code, output } = await startVitest().ended;
    expect(output).toMatch(/Tests +2 failed \| 2 passed \(4\)/);
    expect(output).toMatch(/node-1 failed/);
    expect(code).toBe(1);
    await untilNothingIsLeft();
  });
});
