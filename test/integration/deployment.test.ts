import { execFile } from 'node:child_process';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { until } from '../support/eventually.ts';
import { waitForOutput } from '../support/interception.ts';
import { skipped } from '../support/skipped.ts';
import { removeApps, startServices } from './cleanup.ts';
import { errorOf, stopClock, timeOutAfter } from './command-clock.ts';
import { createHealthChecks } from './health-checks.ts';
import { bin, createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;

beforeAll(async () => {
  workspace = await createWorkspace();
  await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
});
afterEach(() => removeApps(workspace));
afterAll(() => workspace.close());

/** @returns the name of the file */
async function writeApp(name: string, definition: object): Promise<string> {
  const file = `${name}.json`;
  await writeFile(join(workspace.folder, file), JSON.stringify({ id: name, cpus: 0.01, mem: 16, ...definition }));
  return file;
}

/** Deploys an app of that name, and waits for it as CI does. */
async function deploy(name: string, definition: object, ...options: string[]) {
  return workspace.run('deploy', await writeApp(name, definition), ...options);
}

const sleeping = { cmd: 'exec sleep 100000', healthChecks: createHealthChecks() };

// unit/features/rollout/deployment-simulation.test.ts varies the timing of crashes.
describe('a deployment is a success only when its app runs', () => {
  it('not when it crashes repeatedly; a corrected definition replaces it', async () => {
    stopClock();
    const first = await deploy('crashing', { cmd: 'echo DATABASE_URL is not set >&2; exit 3', backoffSeconds: 0 });
    expect(first.code).toBe(7);
    expect(first.stderr).toMatch(/\/crashing: exited with 3 \(start \d+.*\): `DATABASE_URL is not set`/);
    expect((await deploy('crashing', sleeping)).code).toBe(0);
  });

  it('not when its program is missing, which is reported at once, also when it is deployed again', async () => {
    stopClock();
    const definition = { cmd: 'no-such-program', backoffSeconds: 600 };
    const result = await deploy('missing', definition);
    expect(result.code).toBe(7);
    const why = /\/missing: exited with 127( \(next try in \d+ s\))?: `.*no-such-program: not found`/;
    expect(result.stderr).toMatch(why);
    const unchanged = await deploy('missing', definition);
    expect(unchanged.code).toBe(7);
    expect(unchanged.stderr).toContain('/missing stays as it is');
    for (const command of ['apps', 'status']) expect((await workspace.run(command)).stdout).toMatch(why);
  });

  it('not while it never becomes healthy; it can be corrected without force', async () => {
    const server = 'http.createServer((q, s) => s.writeHead(500).end()).listen(process.env.PORT0, process.env.HOST)';
    const check = { protocol: 'HTTP', path: '/health', intervalSeconds: 1, delaySeconds: 0, gracePeriodSeconds: 0 };
    // The task must not be replaced for its failures.
    const healthChecks = [{ ...check, maxConsecutiveFailures: 0 }];
    const file = await writeApp('ill', { args: [process.execPath, '-e', server], healthChecks });
    const why = '/ill: unhealthy: GET /health returns 500';
    const result = await timeOutAfter(workspace, why, 'deploy', file);
    expect([result.code, errorOf(result)]).toEqual([7, expect.stringContaining(why)]);
    const corrected = await deploy('ill', sleeping);
    expect(corrected.code, corrected.stderr).toBe(0);
  });

  it('not when a new app with a health check crashes; --rollback removes it again', async () => {
    const definition = { cmd: 'exit 1', backoffSeconds: 0, healthChecks: [{ protocol: 'TCP' }] };
    const result = await deploy('reverted', definition, '--rollback');
    expect([result.code, result.stderr]).toEqual([7, expect.stringContaining('It was removed again')]);
    expect(result.stderr).toContain('The deployment of /reverted fails');
  });

  it("not when scaled beyond a constraint; the hint names no patch, which `scale` wouldn't read", async () => {
    await deploy('unique', { ...sleeping, constraints: [['hostname', 'UNIQUE']] });
    const { stderr } = await workspace.run('scale', '/unique', '9');
    expect(stderr).toMatch(/allows only (\d) .*scale \/unique \1`/);
    expect(stderr).not.toContain('patches');
  });

  it('not while no node has enough free resources', async () => {
    const file = await writeApp('large', { ...sleeping, cpus: 3, instances: 2 });
    const why = 'no node has 3 cpus free';
    const result = await timeOutAfter(workspace, why, 'deploy', file);
    expect([result.code, errorOf(result)]).toEqual([7, expect.stringContaining(why)]);
    await workspace.run('remove', '/large', '--json').json();
  });

  it('not when no node will ever have enough resources, which is reported at once, with its remedy', async () => {
    stopClock();
    const result = await deploy('huge', { ...sleeping, cpus: 1000 });
    expect(result.code).toBe(7);
    expect(errorOf(result)).toContain('/huge: needs 1000 cpus, no node has more than 4');
    expect(errorOf(result).match(/needs 1000 cpus/g)).toHaveLength(1);
    expect(errorOf(result)).toContain('hint: /huge: Raise `cpus`');
    expect((await workspace.run('remove', '/huge')).code).toBe(0);
  });
});

describe('a job', () => {
  it('runs once, with its output and exit code', async () => {
    const script = 'echo for $WHO; echo aside >&2; exit 3';
    const { code, stdout, stderr } = await workspace.spawn('job', 'run', '--env', 'WHO=you', '--', 'sh', '-c', script);
    // On a busy machine, it may first say what it waits for.
    expect([code, stdout, stderr]).toEqual([3, 'for you\n', expect.stringMatching(/^aside\n$/m)]);
  });

  /** Runs a script in which `job` stands for `devcluster job run -q`. */
  const runScript = (script: string) =>
    promisify(execFile)('sh', ['-c', `job() { "$NODE" "$BIN" job run -q "$@"; }; ${script}`], {
      cwd: workspace.folder,
      env: { ...workspace.environment, NODE: process.execPath, BIN: bin },
    });

  it('gets every byte of its input with --stdin', async () => {
    const { stdout } = await runScript(
      'head -c 3000000 /dev/urandom >in; job --stdin -- cat <in | cmp - in && echo same',
    );
    expect(stdout).toBe('same\n');
  });

  it('ends before an endless input does', async () => {
    expect(await runScript('yes | job --stdin -- head -n 1')).toMatchObject({ stdout: 'y\n' });
  });

  it('leaves a redirected file unread without --stdin, and warns of that', async () => {
    expect(await runScript('echo row >rows; { job -- echo ran; cat; } <rows')).toEqual({
      stdout: 'ran\nrow\n',
      stderr: expect.stringContaining('Add --stdin'),
    });
  });

  it('leaves a pipe with data unread without --stdin, and warns of that', async () => {
    expect(await runScript('echo row | { job -- echo ran; cat; }')).toEqual({
      stdout: 'ran\nrow\n',
      stderr: expect.stringMatching(/^warning: .*Add --stdin.*\n$/),
    });
  });

  it("doesn't warn of a pipe that is closed or idle", async () => {
    const script = 'true | job -- echo closed; mkfifo idle; job -- echo idle <>idle';
    expect(await runScript(script)).toEqual({ stdout: 'closed\nidle\n', stderr: '' });
  });

  it.skipIf(
    skipped(process.platform === 'linux', "a job's lost output", 'elsewhere, jobs write their files themselves'),
  )("runs to its end if its output can't be stored, and then fails with the cause", async () => {
    // The job's stdout is copied into its sandbox by a `cat`, whose end stands for a failed write.
    const findCopier = 'for p in /proc/[0-9]*; do [ $p/fd/1 -ef stdout ] && grep -qx cat $p/comm && basename $p; done';
    const script = `until p=$(${findCopier}); [ "$p" ]; do sleep 0.05; done 2>/dev/null; kill -KILL $p; seq 100000 && echo end >&2`;
    const { code, stderr } = await workspace.spawn('job', 'run', '-q', '--', 'sh', '-c', script);
    expect([code, stderr]).toEqual([
      7,
      expect.stringMatching(/^end\n.*output is incomplete: its node can't store it/s),
    ]);
  });

  it('is cancelled by Ctrl-C', async () => {
    const { child, ended } = workspace.spawn(
      'job',
      'run',
      '--',
      'sh',
      '-c',
      "trap 'echo bye; exit' TERM; echo up; sleep 100000 & wait",
    );
    child.stdout!.once('data', () => child.kill('SIGINT'));
    expect(await ended).toMatchObject({ code: 130, stdout: 'up\nbye\n' });
  });
});

it('without an agent, deployments and jobs name the one that is stopped, and the command that starts it', async () => {
  onTestFinished(() => startServices(workspace));
  expect((await workspace.run('stop', 'mesos-agent')).code).toBe(0);
  const job = workspace.spawn('job', 'run', '--', 'true');
  const why = /node-1\/mesos-agent is down: `\S*devcluster\S* start node-1\/mesos-agent` brings it back/;
  await waitForOutput(job, why);
  const deployment = await timeOutAfter(workspace, 'brings it back', 'deploy', await writeApp('early', sleeping));
  expect([deployment.code, errorOf(deployment)]).toEqual([7, expect.stringMatching(why)]);
  expect((await workspace.run('start', 'node-1/mesos-agent')).code).toBe(0);
  expect(await Promise.all([deploy('early', sleeping), job])).toMatchObject([{ code: 0 }, { code: 0 }]);
});

it('an app that crashed until its database was there is well, also for the next `up`', async () => {
  const starts = join(workspace.folder, 'starts');
  await writeFile(starts, '');
  const cmd = `echo >> ${starts}; [ $(wc -l < ${starts}) -gt 5 ] || exit 1; exec sleep 1000`;
  const definition = { id: '/patient', cmd, cpus: 0.01, mem: 16, backoffSeconds: 0 };
  await writeFile(join(workspace.folder, 'patient.json'), JSON.stringify(definition));
  expect((await workspace.run('deploy', 'patient.json', '--no-wait')).code).toBe(0);
  const patient = async () => (await workspace.run('apps', '--json').json<App[]>()).find(({ id }) => id === '/patient');
  type App = { id: string; tasksRunning: number; trouble?: object };
  // Each of the first five tasks also runs for a moment.
  await until(
    () => readFile(starts, 'utf8'),
    (lines) => lines.length > 5,
  );
  await until(patient, (app) => app?.tasksRunning === 1 && app.trouble === undefined);

  await writeFile(join(workspace.folder, 'devcluster.yml'), 'nodes: 1\nsamples: false\napps: [patient.json]\n');
  onTestFinished(() => rm(join(workspace.folder, 'devcluster.yml')));
  expect((await workspace.run('stop')).code).toBe(0);
  const up = await workspace.run('up');
  expect(up.code, up.stderr).toBe(0);
  expect(await patient()).toMatchObject({ tasksRunning: 1 });
  expect((await patient())?.trouble).toBeUndefined();
});

it('apps are deployed again when their files are saved, and their output is shown', async () => {
  const program = join(workspace.folder, 'greet.sh');
  await writeFile(program, 'echo first; exec sleep 1000');
  const definition = { id: '/watched', cmd: 'exec sh {{folder}}/greet.sh', cpus: 0.01, mem: 16 };
  await writeFile(join(workspace.folder, 'watched.json'), JSON.stringify(definition));
  const { child, ended } = workspace.spawn('deploy', '--watch', 'watched.json');
  const seen = (text: string) =>
    new Promise<void>((resolve) => child.stdout!.on('data', (chunk) => `${chunk}`.includes(text) && resolve()));
  await Promise.race([seen('first'), ended]);
  await writeFile(program, 'echo second; exec sleep 1000');
  await Promise.race([seen('second'), ended]);
  child.kill('SIGINT');
  expect((await ended).stdout).toMatch(/^watched\.\w+ {2}first\nwatched\.\w+ {2}second\n$/);
});

it('without a leading Marathon, commands say that the state of apps is unknown', async () => {
  expect((await workspace.run('stop', 'node-1/marathon')).code).toBe(0);
  const { stdout } = await workspace.run('status');
  // The removal of apps after each test needs Marathon.
  await startServices(workspace);
  expect(stdout).toContain('Marathon is not responding');
  expect(stdout).not.toContain(' 0 apps');
});
