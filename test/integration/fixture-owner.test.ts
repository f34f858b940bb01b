/** @module-tag release */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, watch, writeFileSync } from 'node:fs';
import { cp, mkdir, readdir, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { readStat } from '#support/processes/process';
import { startCluster } from '../../src/fixture/index.ts';
import { createWorkspace, processesNaming, type Workspace } from './workspace.ts';

const packageFolder = fileURLToPath(new URL('../..', import.meta.url));

/** A runner of tests that starts clusters and hangs. */
const runner = `
import { startCluster } from 'devcluster';
const clusters = await Promise.all([1, 2].map(() => startCluster({ nodes: 1 })));
for (const cluster of clusters) await cluster.deploy({ id: 'job', cmd: 'sleep 1000', cpus: 0.1, mem: 16 });
console.log(JSON.stringify(clusters.map(({ name }) => name)));
setInterval(() => {}, 1e6);
`;

let workspace: Workspace;
const running: ChildProcess[] = [];
beforeEach(async () => {
  workspace = await createWorkspace();
});
afterEach(async () => {
  await Promise.all(running.splice(0).map(kill));
  await workspace.run('down', '--all', '--delete-data');
  await workspace.close();
});

function startRunner(program = runner): { child: ChildProcess; line: Promise<string> } {
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
    cwd: packageFolder,
    env: { ...process.env, XDG_STATE_HOME: workspace.stateHome },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  running.push(child);
  const line = (async () => {
    let text = '';
    for await (const chunk of child.stdout) {
      text += chunk;
      if (text.includes('\n')) return text;
    }
    return expect.fail('the runner ended');
  })();
  // Not every test waits for it.
  line.catch(() => {});
  return { child, line };
}

async function kill(child: ChildProcess): Promise<void> {
  child.kill('SIGKILL');
  if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
}

const clusters = async () => (await readdir(join(workspace.stateHome, 'devcluster')).catch(() => [])).sort();
/** Until no file and no process of any cluster is left, and no reaper. */
async function untilNothingIsLeft(): Promise<void> {
  await expect.poll(clusters).toEqual([]);
  await expect.poll(workspace.leftovers).toEqual([]);
}

const reapers = () =>
  readdirSync('/proc').flatMap((pid) => {
    try {
      const isOurs = readFileSync(`/proc/${pid}/environ`, 'latin1').includes(workspace.stateHome);
      return isOurs && readFileSync(`/proc/${pid}/cmdline`, 'latin1').includes('devcluster-reaper')
        ? [Number(pid)]
        : [];
    } catch {
      return [];
    }
  });

/** Resolves when a selected entry appears in the folder of the clusters, however briefly it exists. */
function watchForEntry(isSelected = (_name: string) => true): Promise<void> {
  const root = join(workspace.stateHome, 'devcluster');
  // Commands remove the folder whenever it is empty, which would end the watch.
  const placeholder = join(root, '.watched');
  mkdirSync(root, { recursive: true, mode: 0o700 });
  writeFileSync(placeholder, '');
  return new Promise((resolve) => {
    const watcher = watch(root, (_event, name) => {
      if (!name || !isSelected(name)) return;
      watcher.close();
      rmSync(placeholder);
      resolve();
    });
    onTestFinished(() => watcher.close());
  });
}

describe('a test runner that is killed', () => {
  it.each([
    ['takes its first lock', (name: string) => name === '.locks'],
    ['starts its cluster', (name: string) => name !== '.locks'],
  ])('while it %s leaves nothing behind', async (_what, isSelected) => {
    const appeared = watchForEntry(isSelected);
    const { child } = startRunner();
    await appeared;
    await kill(child);
    await untilNothingIsLeft();
  });

  it('leaves no process, task, file or reaper; if its reaper is killed too, `prune --test` removes only its clusters', async () => {
    const [lost, living] = [startRunner(), startRunner()];
    const [gone, kept] = [JSON.parse(await lost.line), JSON.parse(await living.line)];
    expect([gone.length, kept.length]).toEqual([2, 2]);
    expect(processesNaming(`${workspace.stateHome}/devcluster/`).length).toBeGreaterThanOrEqual(8);
    const reapersOf = ({ pid }: ChildProcess) => reapers().filter((each) => readStat(each)?.parent === pid);
    expect(reapersOf(living.child)).toHaveLength(1);
    const [reaper] = reapersOf(lost.child);
    process.kill(reaper!, 'SIGKILL');
    await kill(lost.child);
    const pruned = await workspace.spawn('prune', '--test', '--json').json<{ removed: string[] }>();
    expect(pruned.removed).toEqual([...gone].sort());
    expect(await clusters()).toEqual([...kept].sort());
    expect(await workspace.run('prune', '--test', '--json').json()).toEqual({ removed: [], failed: [] });
    await kill(living.child);
    await untilNothingIsLeft();
  });

  it("doesn't take over or remove an existing cluster", async () => {
    await workspace.run('up', '--no-samples', '--nodes', '1', '--json').json();
    const program = `
      import { DevclusterError, startCluster } from 'devcluster';
      const error = await startCluster({ name: '${workspace.cluster}', nodes: 1 }).catch((error) => error);
      console.log(error instanceof DevclusterError && error.code);
    `;
    const { child, line } = startRunner(program);
    expect(await line).toBe('CLUSTER_EXISTS\n');
    if (child.exitCode === null) await once(child, 'exit');
    expect(await workspace.run('list', '--json').json()).toMatchObject([{ name: workspace.cluster, state: 'running' }]);
  });
});

describe('devcluster run', () => {
  it('provides a cluster for the command, returns its exit code, and saves logs until the next time if it fails', async () => {
    const script = 'curl -fsS "$MARATHON_URL/v2/info" >/dev/null && echo "$DEVCLUSTER_NAME $ZK_HOSTS"; exit 7';
    const result = await workspace.spawn('run', '--nodes', '1', '--quiet', '--', 'sh', '-c', script);
    expect(result).toMatchObject({ code: 7, stdout: expect.stringMatching(/^run-\w+ 127\.[\d.]+:\d+\n$/), stderr: '' });
    await untilNothingIsLeft();
    const reports = join(workspace.folder, 'test-results', 'devcluster', 'devcluster-run');
    expect(await readdir(join(reports, 'sh'))).toContain('node-1.log');
    expect((await workspace.spawn('run', '--nodes', '1', '--', 'true')).code).toBe(0);
    expect(existsSync(reports)).toBe(false);
    await untilNothingIsLeft();
  });

  it("names a program that doesn't exist", async () => {
    const absent = await workspace.spawn('run', '--nodes', '1', '--json', '--', 'no-such-program');
    expect([absent.code, JSON.parse(absent.stdout).error.code]).toEqual([3, 'COMMAND_NOT_STARTED']);
    expect(JSON.parse(absent.stdout).error.message).toBe("There is no program 'no-such-program' on the PATH");
    await untilNothingIsLeft();
  });

  it('passes a signal on to the command, and cleans up afterwards', async () => {
    const script = 'trap "echo bye; exit 9" TERM; echo ready; while :; do sleep 0.1; done';
    const { child, ended } = workspace.spawn('run', '--nodes', '1', '--quiet', '--', 'sh', '-c', script);
    await new Promise((resolve) => child.stdout?.once('data', resolve));
    child.kill('SIGTERM');
    expect(await ended).toMatchObject({ code: 9, stdout: 'ready\nbye\n' });
    await untilNothingIsLeft();
  });

  it('ends its command even if it is killed itself', async () => {
    const script = 'echo ready; sleep 1000; echo bye';
    const { child, ended } = workspace.spawn('run', '--nodes', '1', '--quiet', '--', 'sh', '-c', script);
    await new Promise((resolve) => child.stdout?.once('data', resolve));
    child.kill('SIGKILL');
    // The command has the pipe open until it ends.
    expect((await ended).stdout).toBe('ready\n');
    await untilNothingIsLeft();
  });

  it('leaves nothing behind when it is interrupted during the start', async () => {
    // The app never gets healthy, so the start lasts until the signal arrives.
    const app = { id: '/never', cmd: 'exec sleep 1000', healthChecks: [{ protocol: 'TCP', gracePeriodSeconds: 600 }] };
    writeFileSync(join(workspace.folder, 'never.json'), JSON.stringify(app));
    writeFileSync(join(workspace.folder, 'devcluster.yml'), 'apps: [never.json]');
    const appeared = watchForEntry();
    const { child, ended } = workspace.spawn('run', '--nodes', '1', '--', 'true');
    await appeared;
    child.kill('SIGINT');
    expect((await ended).code).toBe(130);
    await untilNothingIsLeft();
  });

  it('lets test files of node:test share its cluster, each with its own namespace', async () => {
    await cp(join(packageFolder, 'examples', 'node-test'), workspace.folder, { recursive: true });
    await mkdir(join(workspace.folder, 'node_modules'));
    await symlink(packageFolder, join(workspace.folder, 'node_modules', 'devcluster'));
    await cp(join(workspace.folder, 'test/deploy.test.js'), join(workspace.folder, 'test/same.test.js'));
    const tests = [process.execPath, '--test', 'test/deploy.test.js', 'test/same.test.js'];
    const { code, stdout, stderr } = await workspace.spawn('run', '--nodes', '1', '--quiet', '--', ...tests);
    expect(stdout).toMatch(/pass 4\n/);
    expect(code, stdout + stderr).toBe(0);
    await untilNothingIsLeft();
  });
});

it('a user without a home has the files of test clusters in the folder for temporary ones', async () => {
  const plain = await createWorkspace(process.getuid?.() === 0 ? { uid: 54_321 } : {});
  onTestFinished(() => plain.close());
  const homeless = { HOME: '/', XDG_STATE_HOME: '', TMPDIR: plain.folder };
  const command = ['run', '--nodes', '1', '--', 'sh', '-c', 'echo "$XDG_STATE_HOME"'];
  const { code, stdout, stderr } = await plain.with({ env: homeless }).spawn(...command);
  expect([code, stdout.startsWith(plain.folder)], stderr).toEqual([0, true]);
});

it('sends SIGTERM to the apps of a temporary cluster, and kills those that go on', async () => {
  const [started, signalled] = [join(workspace.folder, 'started'), join(workspace.folder, 'signalled')];
  const cmd = `trap ': >${signalled}' TERM; : >${started}; while :; do sleep 1000 & wait; done`;
  const apps = [{ id: 'writer', cmd, cpus: 0.1, mem: 16 }];
  await using cluster = await startCluster({ nodes: 1, stateHome: workspace.stateHome, apps });
  await expect.poll(() => existsSync(started)).toBe(true);
  await cluster.stop();
  expect(existsSync(signalled)).toBe(true);
  await untilNothingIsLeft();
});
