// Any job's start removes the temporary clusters of all ended jobs in the engine, so all tests with jobs in containers
// belong in this file, whose tests run one after the other.
import { existsSync, realpathSync } from 'node:fs';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { valueOr } from '#support/errors';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { parseListeners } from '../../src/runtime/allocation/listeners.ts';
import { timeoutUnderTest } from '../support/deadline.ts';
import { block, commandsOf, parseTranscript } from '../support/manual.ts';
import { skipped, skippedWithout } from '../support/skipped.ts';
import { refusals } from './ask-as.ts';
import { createPythonRunner, createRecipeJob, createRecipeRunner, listGithubCommands } from './ci-recipes.ts';
import { type Inspected, listClusterObjects } from './cluster.ts';
import { toImageSettings } from './given-images.ts';
import { postgresVersion } from './guide-images.ts';
import { buildTestImages } from './images/build.ts';
import { testImages } from './images/definitions.ts';
import { createPipeline, type Job, type Pipeline } from './job-container.ts';
import {
  createPrefixedShell,
  oneNode,
  printWebPage,
  readError,
  readVariables,
  requestUrl,
  webApp,
  webPage,
} from './job-project.ts';
import { driver, pytest } from './stack-example.ts';
import { engineAnswers, socketPath, testEngine } from './test-engine.ts';
import { makeTinyImage } from './tiny-image.ts';

const title = 'CI jobs in containers';
const hasUsualSocket = valueOr(() => realpathSync(socketPath) === realpathSync('/var/run/docker.sock'), false);
const none =
  skipped(await engineAnswers(), title, 'no Docker engine answers') ||
  skipped(process.platform === 'linux' && hasUsualSocket, title, 'they need Linux, and Docker at its usual socket') ||
  skippedWithout('docker', title) ||
  skippedWithout('curl', title);

const jobUser = 54_320;
const otherUser = 54_321;
const curlTimedOut = 28;
const settings = { ...oneNode, engine: 'embedded' };
const echoServer =
  'net.createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket)).listen(process.env.PORT0)';
const echoApp = {
  id: '/echo',
  cpus: 1,
  mem: 256,
  args: ['/usr/local/bin/node', '-e', echoServer],
  portDefinitions: [{ port: 0 }],
  healthChecks: [{ protocol: 'MESOS_TCP', delaySeconds: 0, intervalSeconds: 1 }],
};
const daemonMachine = createPrefixedShell(['env']);

beforeAll(async () => {
  if (!none) await makeTinyImage(testEngine);
});

async function openPipeline(files: Record<string, unknown>): Promise<Pipeline> {
  const pipeline = await createPipeline(files);
  onTestFinished(() => pipeline.close());
  return pipeline;
}

async function inspectContainers(cluster: string): Promise<Inspected[]> {
  const ids = (await testEngine.withLabel(`devcluster.cluster=${cluster}`)).sort();
  const replies = await Promise.all(ids.map((id) => testEngine.call<Inspected>('GET', `/containers/${id}/json`)));
  return replies.filter(({ status }) => status === 200).map(({ json }) => json);
}

/** Returns a line for each running container, which changes if the container is restarted or replaced. */
async function listRunningContainers(cluster: string): Promise<string[]> {
  return (await inspectContainers(cluster))
    .filter(({ State }) => State.Status === 'running')
    .map(({ Name, Id, State }) => `${Name} ${Id} ${State.StartedAt}`);
}

/** @returns the ids of the tunnels' processes in the job's container */
async function listTunnels({ shell }: Job): Promise<string[]> {
  const { stdout } = await shell.run('sh', '-c', "grep -l '^devcluster: .* tunnel' /proc/[0-9]*/cmdline");
  return stdout.match(/\d+/g) ?? [];
}

async function pingMarathon({ devcluster, shell }: Job, ...options: string[]) {
  return requestUrl(shell, `${(await readVariables(devcluster)).MARATHON_URL}/ping`, ...options);
}

/** For an app, this prefers the URL with its name, which stays the same when its task is replaced. */
async function findUrl({ devcluster }: Job, ...page: string[]): Promise<string> {
  const { url, named } = await devcluster.run('open', ...page, '--json').json<{ url: string; named?: string }>();
  return named ?? url;
}

/** Runs `up` in both jobs at once, and expects one to be refused. */
async function raceForCluster([one, other]: [Job, Job]): Promise<[winner: Job, loser: Job]> {
  const results = await Promise.all([one, other].map(({ devcluster }) => devcluster.run('up', '--json')));
  const errors = results.map(({ stdout }) => JSON.parse(stdout).error);
  expect(errors.filter(Boolean)).toMatchObject([{ code: 'NAME_IN_USE' }]);
  return errors[0] ? [other, one] : [one, other];
}

async function findNodeAddress({ workspace }: Pipeline, container = 'node-1'): Promise<string> {
  return Object.values((await workspace.inspect(container)).NetworkSettings.Networks)[0]!.IPAddress;
}

describe.skipIf(none)('a job whose project has an image, and names no runtime', () => {
  const library = `
    const { startCluster } = await import('/package/dist/fixture.js');
    const cluster = await startCluster({ config: 'devcluster.yml' });
    process.stdout.write(await (await fetch(await cluster.url('/web'))).text());
    await cluster.stop();`;
  let pipeline: Pipeline;
  let job: Job;

  beforeAll(async () => {
    const config = { ...settings, apps: ['web.json'] };
    pipeline = await createPipeline({ 'devcluster.yml': config, 'web.json': webApp, 'library.mjs': library });
    job = await pipeline.startJob(jobUser);
  });
  afterAll(() => pipeline?.close());

  it('reaches its app from `run`', async () => {
    const { code, stdout, stderr } = await job.devcluster.run('run', ...printWebPage);
    expect({ code, stdout }, stderr).toEqual({ code: 0, stdout: webPage });
    expect(await listTunnels(job)).toEqual([]);
  });

  it('reaches its app from the library', { tags: ['release'] }, async () => {
    const { code, stdout, stderr } = await job.shell.run('node', 'library.mjs');
    expect({ code, stdout }, stderr).toEqual({ code: 0, stdout: webPage });
    expect(await listTunnels(job)).toEqual([]);
  });

  it("replaces a tunnel's process that is killed during `run`", { tags: ['release'] }, async () => {
    const script = `kill -KILL $(grep -l '^devcluster: .* tunnel' /proc/[0-9]*/cmdline | cut -d/ -f3) &&
      curl -fsS --retry 30 --retry-delay 1 --retry-all-errors "$MARATHON_URL/ping"`;
    const { code, stderr } = await job.devcluster.run('run', '--', 'sh', '-c', script);
    expect(code, stderr).toBe(0);
    expect(await listTunnels(job)).toEqual([]);
  });

  it('is told by `doctor` of the tunnel', async () => {
    expect((await job.devcluster.run('doctor')).stdout).toContain("is reached through Docker's API");
  });
});

describe.skipIf(none)('the cluster of `up` in a job that is not root', () => {
  let pipeline: Pipeline;
  let job: Job;
  let neighbour: Job;
  let upOutput: string;

  beforeAll(async () => {
    const volumes = [{ hostPath: import.meta.dirname, containerPath: '/mounted', mode: 'RO' }];
    pipeline = await createPipeline({
      'devcluster.yml': { ...settings, apps: ['web.json'] },
      'echo.json': echoApp,
      'no-apps.yml': { ...settings, runtime: 'docker' },
      'web.json': { ...webApp, container: { ...webApp.container, volumes } },
    });
    [job, neighbour] = await Promise.all([pipeline.startJob(jobUser), pipeline.startJob()]);
    const { code, stderr } = await job.devcluster.run('up', '--runtime', 'docker');
    expect(code, stderr).toBe(0);
    upOutput = stderr;
  });
  afterAll(() => pipeline?.close());

  const listUrls = () => Promise.all([['marathon'], ['mesos'], [], ['/web']].map((page) => findUrl(job, ...page)));

  async function killTunnel(): Promise<void> {
    onTestFinished(async () => void (await job.devcluster.run('apps')));
    const tunnels = await listTunnels(job);
    expect(tunnels).toHaveLength(1);
    await job.shell.run('sh', '-c', `kill -KILL ${tunnels[0]}`);
    await expect.poll(() => listTunnels(job)).toEqual([]);
  }

  it("warns that a host path is on the daemon's machine", () => {
    expect(upOutput).toContain(`/web mounts ${import.meta.dirname} of the Docker daemon's machine`);
  });

  it('serves Marathon, the console and an app to later steps', async () => {
    const { MARATHON_URL } = await readVariables(job.devcluster);
    expect((await requestUrl(job.shell, `${MARATHON_URL}/v2/apps`)).body).toContain('"id":"/web"');
    expect((await requestUrl(job.shell, await findUrl(job))).body).toMatch(/<html/i);
    expect((await requestUrl(job.shell, await findUrl(job, '/web'))).body).toBe(webPage);
  });

  it('carries bulk data in both directions on several connections at once', async () => {
    onTestFinished(async () => void (await job.devcluster.run('remove', '/echo', '--force', '--yes')));
    await job.devcluster.run('deploy', 'echo.json', '--json').json();
    const apps = await job.devcluster.run('apps', '--json').json<{ id: string; tasks: { ports: number[] }[] }[]>();
    const [port] = apps.find(({ id }) => id === '/echo')!.tasks[0]!.ports;
    const client = `
      const data = require('node:crypto').randomBytes(8e6);
      const exchange = () => require('node:stream/consumers').buffer(net.connect(${port}, '127.0.0.1').end(data));
      Promise.all(Array.from({ length: 8 }, exchange)).then((all) => console.log(all.every((each) => each.equals(data))));`;
    expect(await job.shell.run('node', '-e', client)).toMatchObject({ stdout: 'true\n', stderr: '' });
  });

  it('looks up an app with `dns`', async () => {
    const { code, stdout, stderr } = await job.devcluster.run('dns', '_web._tcp.marathon.mesos');
    expect({ code, stdout }, stderr).toEqual({ code: 0, stdout: expect.stringMatching(/SRV.*web-/) });
  });

  it("passes an app's requests to the command of `intercept`, until that ends", async () => {
    const url = await findUrl(job, '/web');
    const server = `http.createServer((request, response) =>
      response.end('a page from the job', () => request.url === '/exit' && process.exit())
    ).listen(process.env.PORT0)`;
    const interception = job.devcluster.spawn('intercept', '/web', '--', 'node', '-e', server);
    const fetchPage = async () => (await requestUrl(job.shell, url)).body;
    await expect.poll(fetchPage).toBe('a page from the job');
    await requestUrl(job.shell, new URL('/exit', url).href);
    const { code, stderr } = await interception;
    expect(code, stderr).toBe(0);
    await expect.poll(fetchPage).toBe(webPage);
  });

  it('ends its tunnel with `stop`, and has the same addresses after `start`', async () => {
    const url = await findUrl(job, '/web');
    await job.devcluster.run('stop', '--json').json();
    await expect.poll(() => listTunnels(job)).toEqual([]);
    expect(JSON.parse((await job.devcluster.run('status', '--json')).stdout)).toMatchObject({ state: 'stopped' });
    await job.devcluster.run('start', '--wait', '--json').json();
    await expect.poll(async () => (await requestUrl(job.shell, url)).body).toBe(webPage);
  });

  it("refuses another user in the job's container", async () => {
    for (const url of await listUrls()) {
      expect((await requestUrl(job.shell, url)).code, url).toBe(0);
      expect(refusals, url).toContain((await requestUrl(job.openShellAs(otherUser), url)).code);
    }
  });

  it("can't be reached from another container in the job's network", async () => {
    const listeners = parseListeners((await job.shell.run('cat', '/proc/net/tcp')).stdout, 'tcp');
    const { port } = new URL(await findUrl(job, 'marathon'));
    expect(listeners.map((listener) => String(listener.port))).toContain(port);
    expect(listeners.filter(({ address }) => !address.startsWith('127.'))).toEqual([]);
    // Docker may drop the packets between its networks, so that nothing ever responds.
    const limit = ['--connect-timeout', timeoutUnderTest('1')];
    const addresses = [job.address, await findNodeAddress(pipeline), await findNodeAddress(pipeline, 'port-forwarder')];
    const urls = addresses.map((address, i) => `http://${address}:${i === 1 ? 8080 : port}/ping`);
    const replies = await Promise.all(urls.map((url) => requestUrl(neighbour.shell, url, ...limit)));
    for (const { code } of replies) expect([...refusals, curlTimedOut]).toContain(code);
  });

  it("refuses connections from the daemon's machine to a node", async () => {
    const address = await findNodeAddress(pipeline);
    for (const url of [`http://${address}:8080/ping`, `http://${address}:5050/health`]) {
      expect((await job.devcluster.run('exec', 'node-1', '--', 'curl', '--fail', url)).code, url).toBe(0);
      expect(refusals, url).toContain((await requestUrl(daemonMachine, url)).code);
    }
  });

  it("publishes no port, and has no container in the network of the daemon's machine", async () => {
    const containers = await inspectContainers(pipeline.workspace.cluster);
    expect(containers.length).toBeGreaterThanOrEqual(3);
    for (const { Name, HostConfig, NetworkSettings } of containers) {
      expect(HostConfig.NetworkMode, Name).not.toBe('host');
      expect(Object.values(NetworkSettings.Ports ?? {}).filter(Boolean), Name).toEqual([]);
    }
  });

  it('shows a killed tunnel in `status`, and opens it again with the next command', async () => {
    await killTunnel();
    expect((await job.devcluster.run('status')).stdout).toContain("The tunnel through Docker's API has ended");
    const status: StatusDocument = JSON.parse((await job.devcluster.run('status', '--json')).stdout);
    expect(status).toMatchObject({ state: 'degraded', portForwarder: { tunnel: 'failed' } });

    const { stdout, stderr } = await job.devcluster.run('apps');
    expect(stdout, stderr).toContain('/web');
    expect(stderr).toContain('Opened the tunnel');
    expect(await job.devcluster.run('status', '--json').json()).toMatchObject({
      state: 'running',
      portForwarder: { tunnel: 'running', problems: [] },
    });
  });

  it('gets one tunnel from two commands that open it at once', async () => {
    await killTunnel();
    const lists = await Promise.all([1, 2].map(() => job.devcluster.run('apps', '--json').json()));
    expect(lists).toMatchObject([[{ id: '/web' }], [{ id: '/web' }]]);
    expect(await listTunnels(job)).toHaveLength(1);
    expect(await job.devcluster.run('status', '--json').json()).toMatchObject({ state: 'running' });
  });

  it('is left alone by a second job with the same state path and name', async () => {
    const { cluster } = pipeline.workspace;
    // The agent removes the containers of ended tasks after a minute.
    const ended = (await inspectContainers(cluster)).flatMap(({ Name, State }) =>
      State.Status === 'running' ? [] : Name,
    );
    const listLasting = async () => (await listClusterObjects(cluster)).filter((name) => !ended.includes(name)).sort();
    const readState = () => Promise.all([listRunningContainers(cluster), listLasting()]);
    const before = await readState();
    const error = await readError(neighbour.devcluster, 'up', '--runtime', 'docker');
    expect(error).toMatchObject({ code: 'NAME_IN_USE', hint: expect.stringContaining('DEVCLUSTER_NAME') });
    const run = ['run', '--config', 'no-apps.yml'];
    expect((await neighbour.devcluster.run(...run, '-c', cluster, '--', 'true')).stderr).toContain('another job');
    expect(await readState()).toEqual(before);
    for (const args of [
      ['down', '--delete-data'],
      ['prune', '--yes'],
      [...run, '--', 'true'],
    ]) {
      const { code, stderr } = await neighbour.devcluster.run(...args);
      expect(code, stderr).toBe(0);
      expect(await readState(), args[0]).toEqual(before);
    }
    expect((await pingMarathon(job)).status).toBe(200);
  });
});

describe.skipIf(none)('the clusters of a killed job', { tags: ['release'] }, () => {
  const config = { ...settings, runtime: 'docker' };

  it('stop if they are temporary, and the next run removes only those', async () => {
    const pipeline = await openPipeline({
      'devcluster.yml': config,
      'with-app.yml': { ...config, apps: ['web.json'] },
      'web.json': webApp,
    });
    const { cluster } = pipeline.workspace;
    const temporary = `${cluster}-run`;
    const [killed, next] = await Promise.all([pipeline.startJob(), pipeline.startJob()]);
    const command = ['sh', '-c', 'echo the tests run; exec sleep infinity'];
    const run = killed.devcluster.spawn('run', '-c', temporary, '--config', 'with-app.yml', '--', ...command);
    await Promise.all([run.waitForOutput('the tests run'), killed.devcluster.run('up', '--json').json()]);
    const lasting = await listRunningContainers(cluster);
    expect(await listRunningContainers(temporary)).toHaveLength(lasting.length + 1);

    await killed.kill();
    await expect.poll(() => listRunningContainers(temporary)).toEqual([]);
    expect(await listClusterObjects(temporary)).not.toEqual([]);
    const { code, stderr } = await next.devcluster.run('run', '--', 'true');
    expect(code, stderr).toBe(0);
    expect(await listClusterObjects(temporary)).toEqual([]);
    expect(await listRunningContainers(cluster)).toEqual(lasting);
  });

  it("give way to one of the next jobs' `up`, whose `down` leaves nothing", async () => {
    const pipeline = await openPipeline({ 'devcluster.yml': config });
    const [killed, ...others] = await Promise.all([pipeline.startJob(), pipeline.startJob(), pipeline.startJob()]);
    await killed.devcluster.run('up', '--json').json();
    await killed.kill();

    const [next] = await raceForCluster(others);
    expect((await pingMarathon(next)).status).toBe(200);
    expect(await listTunnels(next)).toHaveLength(1);
    await next.devcluster.run('down', '--delete-data', '--json').json();
    expect(await pipeline.workspace.remains()).toEqual([]);
    expect(await listTunnels(next)).toEqual([]);
  });
});

it.skipIf(none)('one of two jobs that start at once gets the cluster, and keeps its data while it runs', async () => {
  const pipeline = await openPipeline({ 'devcluster.yml': { ...settings, runtime: 'docker' } });
  const jobs = await Promise.all([pipeline.startJob(), pipeline.startJob()]);
  const [winner, loser] = await raceForCluster(jobs);
  expect((await pingMarathon(winner)).status).toBe(200);

  await winner.devcluster.run('down', '--keep-data', '--json').json();
  const kept = (await pipeline.workspace.remains()).sort();
  expect(await readError(loser.devcluster, 'up')).toMatchObject({ code: 'NAME_IN_USE' });
  for (const command of ['down', 'prune']) await loser.devcluster.run(command, '--yes', '--json').json();
  expect((await pipeline.workspace.remains()).sort()).toEqual(kept);
});

it.skipIf(none)("jobs leave alone a cluster of the daemon's machine with their state path and name", async () => {
  const pipeline = await openPipeline({ 'devcluster.yml': { ...settings, runtime: 'docker' } });
  const { workspace } = pipeline;
  await workspace.run('up', '--runtime', 'docker', '--nodes', '1', '--no-samples', '--json').json();
  const before = await listRunningContainers(workspace.cluster);
  for (const network of [undefined, 'host'] as const) {
    const { shell } = await pipeline.startJob(0, network);
    const run = (...args: string[]) =>
      shell.run('env', `XDG_STATE_HOME=${workspace.stateHome}`, 'node', '/package/bin/devcluster.js', ...args);
    for (const command of ['down', 'prune']) {
      const { code, stderr } = await run(command, '--yes');
      expect(await listRunningContainers(workspace.cluster), `${command} in ${network}`).toEqual(before);
      expect([code, stderr]).toEqual([0, expect.stringMatching(/daemon's own machine.*docker volume rm/s)]);
    }
    expect(JSON.parse((await run('up', '--json')).stdout).error).toMatchObject({ code: 'NAME_IN_USE' });
  }
  expect(await listRunningContainers(workspace.cluster)).toEqual(before);
});

it.skipIf(none)(
  'a rebuilt container keeps its cluster despite `prune` and `down`, until `up` takes it back',
  async () => {
    const pipeline = await openPipeline({ 'devcluster.yml': { ...settings, runtime: 'docker' } });
    const { cluster } = pipeline.workspace;
    const [former, rebuilt] = await Promise.all([pipeline.startJob(), pipeline.startJob()]);
    await former.devcluster.run('up', '--json').json();
    await former.remove();
    const before = await listRunningContainers(cluster);
    for (const command of ['prune', 'down']) {
      const { stderr } = await rebuilt.devcluster.run(command, '--yes');
      expect(await listRunningContainers(cluster), command).toEqual(before);
      expect(stderr).toContain(`down -c ${cluster} --delete-data`);
    }
    await rebuilt.devcluster.run('up', '--json').json();
    await rebuilt.devcluster.run('down', '--delete-data', '--json').json();
    expect(await listClusterObjects(cluster)).toEqual([]);
  },
);

it.skipIf(none)(
  'a job whose user has no home keeps its records in the temporary folder',
  { tags: ['release'] },
  async () => {
    const job = await (await openPipeline({})).startJob(jobUser);
    const run = (...args: string[]) => job.shell.run('env', 'HOME=/', 'node', '/package/bin/devcluster.js', ...args);
    await run('up', '--only', 'zookeeper', '--nodes', '1', '--json').json();
    expect((await job.shell.run('ls', `/tmp/devcluster-${jobUser}/devcluster`)).stdout).not.toBe('');
    expect(await run('down', '--delete-data', '--json').json()).toMatchObject({ removed: true });
  },
);

it.skipIf(none)('upstream programs serve a job through their gate, which refuses other hosts and clients', async () => {
  const { mesos, marathon } = testImages;
  await buildTestImages(new Docker(), [mesos, marathon]);
  const images = toImageSettings({ 'mesos-master': mesos, 'mesos-agent': mesos, marathon }, {});
  const pipeline = await openPipeline({ 'devcluster.yml': { ...oneNode, ...images } });
  const job = await pipeline.startJob();
  await job.devcluster.run('up', '--runtime', 'docker', '--json').json();
  expect((await pingMarathon(job)).status).toBe(200);
  expect((await pingMarathon(job, '--header', 'Host: other.test')).status).toBe(403);
  expect(refusals).toContain(
    (await requestUrl(daemonMachine, `http://${await findNodeAddress(pipeline)}:8080/ping`)).code,
  );
});

const recipes = 'the recipes of ci.md';
const lacksExample =
  none ||
  skipped(postgresVersion !== undefined, recipes, 'install postgresql') ||
  skipped(existsSync(driver), recipes, 'run `npm install --prefix test/runners`');

describe.skipIf(lacksExample)(`${recipes} on examples/stack`, () => {
  const withMock = { 'devcluster.yml': block('mockAlias'), 'payments.test.js': block('mockApp') };
  const githubCommands = listGithubCommands(parse(block('github')).jobs.test.steps);

  it("pass as the page's opening shows them", { tags: ['release'] }, async () => {
    const runner = await createRecipeRunner({});
    for (const { command, shown } of parseTranscript(block('testCommands')))
      expect((await runner.runScript([command])).replace(/ +/g, ' ')).toContain(
        shown.replace(/…/, '').replace(/ +/g, ' '),
      );
  });

  it("pass on GitHub's runner, with the manual's mock", { tags: ['release'] }, async () => {
    const runner = await createRecipeRunner(withMock);
    const output = await runner.runScript(githubCommands);
    expect(output).toMatch(/Tests +2 passed.*pass 1/s);
  });

  it("pass in a container on GitHub, with the manual's mock", async () => {
    const job = await createRecipeJob({ files: withMock, owner: 1001 });
    const output = await job.runScript([...listGithubCommands(parse(block('githubContainer'))), ...githubCommands]);
    expect(output).toMatch(/Tests +2 passed.*pass 1/s);
  });

  it('pass after the GitHub action', { tags: ['release'] }, async () => {
    const runner = await createRecipeRunner({});
    // fixture-action.test.ts runs the action's own script.
    const start = ['export DEVCLUSTER=$PWD/node_modules/.bin/devcluster', '"$DEVCLUSTER" up --no-samples'];
    expect(await runner.runScript([...start, ...listGithubCommands(parse(block('githubAction')))])).toContain('pass 1');
  });

  it("pass in GitLab's job with temporary clusters", { tags: ['release'] }, async () => {
    const { test } = parse(block('gitlab'));
    const job = await createRecipeJob({ owner: 0 });
    expect(await job.runScript([...test.before_script, ...test.script])).toMatch(/Tests +1 passed.*pass 1/s);
  });

  it("leave no cluster of `up` if GitLab's `after_script` runs `down`", { tags: ['release'] }, async () => {
    const { test } = parse(block('gitlab'));
    const [setName = '', _trap, ...script] = commandsOf(block('cleanUpAfterJob'));
    const job = await createRecipeJob({ owner: 0 });
    expect(await job.runScript([setName, ...test.before_script, ...script])).toContain('pass 1');
    expect(await listClusterObjects(`ci-${job.id}`)).not.toEqual([]);
    // None of the script's processes, such as the tunnel, is sure to last until `after_script`.
    await job.restart();
    await job.runScript([setName, 'npx --no -- devcluster down --delete-data']);
    expect(await listClusterObjects(`ci-${job.id}`)).toEqual([]);
  });

  it.skipIf(skipped(pytest !== undefined, 'the workflow for Python', 'install pytest'))(
    'pass in a project without Node.js',
    { tags: ['release'] },
    async () => {
      const runner = await createPythonRunner(pytest!);
      expect(await runner.runScript(commandsOf(block('pythonCommands')))).toContain('1 passed');
    },
  );

  it.for([
    { outcome: 'pass', files: {}, ending: /pass 1.*exit code 0/s },
    { outcome: 'fail', files: { 'notes.e2e.js': 'process.exit(1);' }, ending: /fail 1.*exit code 1/s },
  ])('leave no cluster of `up` if the tests $outcome', { tags: ['release'] }, async ({ files, ending }) => {
    const job = await createRecipeJob({ files: { ...files, 'job.sh': block('cleanUpAfterJob') }, owner: 0 });
    const output = await job.runScript([
      'apt-get install -y docker-cli',
      'sh -e job.sh && code=0 || code=$?',
      'echo "exit code $code"',
    ]);
    expect(output).toContain(`'ci-${job.id}' is removed`);
    expect(output).toMatch(ending);
    expect(await listClusterObjects(`ci-${job.id}`)).toEqual([]);
  });
});
