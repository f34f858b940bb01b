import { mkdir, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { formatShellLine } from '#support/processes/shell-quoting';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { startServices } from './cleanup.ts';
import type { Result } from './shell.ts';
import { bin, createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;

async function openWorkspace(): Promise<void> {
  workspace = await createWorkspace();
}

interface Failure {
  error: { code: string; message: string; hint: string; details: unknown };
}

/** What `--json` prints for an error: one document, on stdout. */
function failure({ stdout }: Result): Failure['error'] {
  return (JSON.parse(stdout) as Failure).error;
}

describe('before there is a cluster', () => {
  beforeEach(openWorkspace);
  afterEach(() => workspace.close());

  it('the version is printed, as text and as JSON', async () => {
    const { stdout } = await workspace.spawn('version');
    expect(stdout).toMatch(/^\d+\.\d+\.\d+\n$/);
    expect((await workspace.spawn('--version')).stdout).toBe(stdout);
    expect(await workspace.spawn('version', '--json').json()).toMatchObject({ version: stdout.trim() });
    expect(await workspace.spawn('-v', 'version', '--json').json()).toMatchObject({ version: stdout.trim() });
  });

  it("hints can be copied, while users' text and what is generated stay as they are", async () => {
    const run = (...args: string[]) => workspace.spawn('-c', 'shop', ...args);
    const value = 'Run `devcluster up` as a devcluster job';
    const file = join(workspace.folder, 'quoting.json');
    await writeFile(
      file,
      JSON.stringify({ id: '/quoting', container: { docker: { image: 'web' } }, env: { NOTE: value } }),
    );
    expect((await run('generate', 'kubernetes', file)).stdout).toContain(value);
    await writeFile(file, `{ ${value}`);
    const { stderr } = await run('generate', 'kubernetes', file);
    expect(stderr).toContain(`{ ${value}`);
    expect(stderr).toContain(`\`${formatShellLine([bin])} -c shop deploy\` takes`);
    expect(failure(await workspace.spawn('delete', '--json')).hint).toBe(
      `Here that is \`${formatShellLine([bin])} down\` (the cluster) or \`${formatShellLine([bin])} remove\`.`,
    );
    expect((await run('catalog', 'show', 'postgres')).stdout).toContain(
      `eval "$(${formatShellLine([bin])} -c shop env)"`,
    );
    expect((await run('completion', 'fish')).stdout).not.toContain(bin);
  });

  it('commands that run at once in one process each repeat their own -c in hints', async () => {
    const results = await Promise.all([workspace.run('-c', 'one', 'apps'), workspace.run('-c', 'two', 'apps')]);
    expect(results[0].stderr).toContain('`devcluster -c one up`');
    expect(results[1].stderr).toContain('`devcluster -c two up`');
  });

  it('suggests -- when the command of exec is read as an option', async () => {
    const { code, stderr } = await workspace.spawn('exec', '/web', 'ls', '-la');
    expect([code, stderr]).toEqual([2, expect.stringContaining(`${formatShellLine([bin])} exec /web -- ls -la`)]);
  });

  it('list is empty, and down has nothing to do', async () => {
    expect(await workspace.run('list', '--json').json()).toEqual([]);
    expect(await workspace.run('down', '--json').json()).toEqual({ name: workspace.cluster, removed: false });
    expect(await workspace.run('down', '--all', '--json').json()).toEqual({ removed: [] });
  });

  it('a fixed port that is in use has exit code 6, names the program, and leaves nothing behind', async () => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '0.0.0.0', resolve));
    const { port } = server.address() as { port: number };
    const file = join(workspace.folder, 'taken.yml');
    await writeFile(file, `nodes: 1\nports: { marathon: ${port} }\n`);
    const result = await workspace.spawn('up', '--config', 'taken.yml', '--json');
    server.close();
    expect([result.code, failure(result).code]).toEqual([6, 'PORT_IN_USE']);
    expect(failure(result).message).toContain(`Port ${port} of marathon`);
    expect(failure(result).message).toContain(`(process ${process.pid})`);
    expect(workspace.leftovers()).toEqual([]);
    expect(await workspace.run('list', '--json').json()).toEqual([]);
  });

  it('doctor checks the machine', async () => {
    const { healthy, checks } = await workspace
      .spawn('doctor', '--json')
      .json<{ healthy: boolean; checks: { name: string }[] }>();
    expect(healthy).toBe(true);
    expect(checks.map(({ name }) => name)).toEqual(expect.arrayContaining(['node', 'state', 'disk', 'docker']));
  });
});

describe('up', () => {
  beforeEach(openWorkspace);
  afterEach(() => workspace.close());

  const up = (...options: string[]) => workspace.run('up', '--no-samples', ...options, '--json').json<StatusDocument>();

  it('changes nothing when it is repeated, and prints no progress with --quiet', async () => {
    const status = await up('--nodes', '1');
    await expect.poll(() => workspace.run('status', '--json').json()).toEqual(status);
    const quiet = await workspace.run('up', '--no-samples', '-q');
    expect([quiet.stderr, quiet.stdout]).toEqual(['', expect.stringContaining('nothing had to be changed')]);
  });

  it('with other control nodes is refused, and with more agents adds them', async () => {
    await up('--nodes', '1');
    const refused = await workspace.run('up', '--nodes', '3', '--json');
    expect([refused.code, failure(refused).code]).toEqual([6, 'CLUSTER_DIFFERS']);
    const grown = await up('--nodes', '2');
    expect(grown.nodes[1]?.services.map(({ component }) => component)).toEqual(['mesos-agent', 'mesos-dns']);
    expect(grown.mesos?.agents).toBe(2);
    // The flag still holds for a plain `up`; with another value, the agent is removed.
    expect((await up()).nodes).toHaveLength(2);
    expect((await up('--nodes', '1')).nodes).toHaveLength(1);
  });
});

describe('a running cluster', () => {
  let firstUp: Result;
  let status: StatusDocument;
  beforeAll(async () => {
    await openWorkspace();
    firstUp = await workspace.spawn('up', '--no-samples');
    status = await workspace.run('up', '--no-samples', '--json').json<StatusDocument>();
  });
  afterAll(() => workspace.close());

  it('was announced on stdout, with the progress on stderr', () => {
    const { code, stdout, stderr } = firstUp;
    expect(code, stderr).toBe(0);
    expect(stdout).toContain(`Cluster '${workspace.cluster}' is ready`);
    expect(stdout).toContain('Try next:');
    expect(stdout).toMatch(/Marathon +http:\/\/127\.\d+\.\d+\.\d+:\d+ +led by node-\d/);
    expect(stderr).toMatch(/^Using the embedded servers$/m);
    expect(stderr).toMatch(/^✔ ZooKeeper led by node-\d$/m);
    expect(stdout + stderr).not.toContain('\u001b');
  });

  it('has three nodes with ready services, and one leader of each kind', () => {
    expect(status).toMatchObject({
      name: workspace.cluster,
      state: 'running',
      runtime: 'process',
      engine: 'embedded',
      mesos: { agents: 3, frameworks: 1, tasksRunning: 0 },
      marathon: { apps: 0, deployments: 0 },
    });
    expect(status.nodes.map(({ name, state }) => [name, state])).toEqual([
      ['node-1', 'running'],
      ['node-2', 'running'],
      ['node-3', 'running'],
    ]);
    for (const component of ['zookeeper', 'mesos-master', 'marathon']) {
      const services = status.nodes.flatMap((node) => node.services.filter((each) => each.component === component));
      expect(services.map(({ ready }) => ready)).toEqual([true, true, true]);
      expect(services.filter(({ leader }) => leader)).toHaveLength(1);
    }
  });

  it('is listed', async () => {
    expect(await workspace.run('list', '--json').json()).toMatchObject([
      { name: workspace.cluster, state: 'running', nodes: 3 },
    ]);
  });

  it('prints its addresses for a shell', async () => {
    const variables = await workspace.run('env', '--json').json<Record<string, string>>();
    expect(Object.keys(variables)).toEqual([
      'DEVCLUSTER_NAME',
      'ZK_HOSTS',
      'MESOS_MASTER_URL',
      'MARATHON_URL',
      'MESOS_DNS_SERVER',
      'MESOS_DNS_URL',
      'MESOS_MASTER',
      'LIBPROCESS_IP',
    ]);
    expect(variables.MESOS_MASTER).toBe(`zk://${variables.ZK_HOSTS}/mesos`);
    expect((await fetch(`${variables.MARATHON_URL}/v2/info`)).status).toBe(200);
    expect((await fetch(`${variables.MESOS_MASTER_URL}/state-summary`, { redirect: 'manual' })).status).toBe(200);
    expect((await workspace.run('env', '--shell', 'sh')).stdout).toContain(
      `export MARATHON_URL='${variables.MARATHON_URL}'`,
    );
    expect((await workspace.run('env', '--shell', 'fish')).stdout).toContain('set -gx ZK_HOSTS');
  });

  it('answers DNS queries', async () => {
    const { rcode, answers } = await workspace
      .run('dns', 'master.mesos', '--json')
      .json<{ rcode: string; answers: { data: string }[] }>();
    expect(rcode).toBe('NOERROR');
    // Nodes that share an address have one record together.
    const { nodes } = await workspace.run('status', '--json').json<StatusDocument>();
    const addresses = new Set(nodes.map(({ address }) => address));
    expect(answers.map(({ data }) => data).sort()).toEqual([...addresses].sort());
    expect((await workspace.run('dns', 'nobody.mesos')).code).toBe(5);
    expect((await workspace.run('dns', 'leader.mesos', 'NONSENSE')).code).toBe(2);
  });

  it('shows the logs of a service, a node and a component', async () => {
    const lines = async (...args: string[]) =>
      (await workspace.run('logs', ...args, '--json')).stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as { source: string; text: string });
    const ofService = await lines('node-1/marathon', '--tail', '1');
    expect(ofService).toHaveLength(1);
    expect(new Set(ofService.map(({ source }) => source))).toEqual(new Set(['node-1/marathon']));
    expect(new Set((await lines('zookeeper')).map(({ source }) => source))).toEqual(
      new Set(['node-1/zookeeper', 'node-2/zookeeper', 'node-3/zookeeper']),
    );
    expect((await workspace.run('logs', 'node-9')).code).toBe(5);
    expect((await workspace.run('logs', '--since', 'whenever')).code).toBe(2);
  });

  it('follows logs until Ctrl-C', async () => {
    const { child, ended } = workspace.spawn('logs', '-f', 'node-1/marathon');
    await new Promise<void>((resolve) => child.stdout?.once('data', () => resolve()));
    child.kill('SIGINT');
    expect((await ended).code).toBe(130);
  });

  it("isn't disturbed by a reader that closes the pipe", async () => {
    const { child, ended } = workspace.spawn('logs', '-f');
    await new Promise<void>((resolve) => child.stdout?.once('data', () => resolve()));
    child.stdout?.destroy();
    // Something has to be written once more before the command can notice.
    const stopped = workspace.run('restart', 'node-3/mesos-dns');
    const result = await ended;
    expect([result.code, result.stderr]).toEqual([0, '']);
    expect((await stopped).code).toBe(0);
  });

  it("runs commands with a node's environment, and returns their exit codes", async () => {
    const { stdout } = await workspace.spawn('exec', 'node-2', '--', 'sh', '-c', 'echo $DEVCLUSTER_NODE $MARATHON_URL');
    expect(stdout).toMatch(/^node-2 http:\/\//);
    expect((await workspace.spawn('exec', 'node-2', '--', 'sh', '-c', 'exit 42')).code).toBe(42);
    expect(await workspace.spawn('exec', 'node-2', '--', 'no-such-program-here')).toMatchObject({
      code: 3,
      stderr: expect.stringContaining("There is no program 'no-such-program-here' on the PATH"),
    });
  });

  it('refuses a fault of an unknown node with exit code 5', async () => {
    expect((await workspace.run('node', 'kill', 'node-9')).code).toBe(5);
  });

  it('stops and starts single services and nodes', async () => {
    onTestFinished(() => startServices(workspace));
    expect((await workspace.run('stop', 'node-2/marathon')).code).toBe(0);
    const stopped = await workspace.run('status', '--json').json<StatusDocument>();
    expect(stopped.state).toBe('degraded');
    const marathon = stopped.nodes[1]?.services.find(({ component }) => component === 'marathon');
    expect(marathon).toMatchObject({ state: 'stopped', ready: false });
    expect((await workspace.run('start', 'node-2/marathon', '--json').json<StatusDocument>()).state).toBe('running');
    expect((await workspace.run('stop', 'node-3', '--json').json<StatusDocument>()).nodes[2]?.state).toBe('stopped');
    expect((await workspace.run('start', 'node-3', '--json').json<StatusDocument>()).nodes[2]?.state).toBe('running');
    const unknown = await workspace.run('stop', 'node-2/maraton', '--json');
    expect([unknown.code, failure(unknown).hint]).toEqual([5, 'Did you mean node-2/marathon?']);
  });

  it('is found by the configuration above the current folder', async () => {
    await writeFile(join(workspace.folder, 'devcluster.yml'), `name: ${workspace.cluster}\n`);
    onTestFinished(() => rm(join(workspace.folder, 'devcluster.yml')));
    const below = join(workspace.folder, 'a', 'b');
    await mkdir(below, { recursive: true });
    const there = workspace.with({ folder: below, env: { DEVCLUSTER_NAME: '' } });
    expect(await there.run('status', '--json').json()).toMatchObject({ name: workspace.cluster, state: 'running' });
  });
});

describe('two clusters', () => {
  beforeEach(openWorkspace);
  afterEach(async () => {
    await workspace.run('down', '--all', '--delete-data');
    await workspace.close();
  });

  it('run at the same time, and down --all removes both', async () => {
    await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
    const second = await workspace
      .run('up', '-c', 'second', '--nodes', '1', '--no-samples', '--json')
      .json<StatusDocument>();
    expect(second.state).toBe('running');
    expect((await workspace.run('status', '--json').json<StatusDocument>()).state).toBe('running');
    expect((await workspace.run('list', '--json').json<{ name: string }[]>()).map(({ name }) => name)).toEqual([
      'second',
      workspace.cluster,
    ]);
    const { removed } = await workspace.spawn('down', '--all', '--json').json<{ removed: string[] }>();
    expect(removed.sort()).toEqual(['second', workspace.cluster]);
    expect(workspace.leftovers()).toEqual([]);
  });

  it('up deploys the apps of the configuration', async () => {
    await writeFile(join(workspace.folder, 'sleeper.json'), '{"id":"/sleeper","cmd":"sleep 1000","cpus":0.1,"mem":16}');
    await writeFile(join(workspace.folder, 'apps.yml'), 'nodes: 1\nsamples: false\napps: [sleeper.json]\n');
    const status = await workspace.run('up', '--config', 'apps.yml', '--json').json<StatusDocument>();
    expect(status).toMatchObject({ state: 'running', mesos: { tasksRunning: 1 }, marathon: { apps: 1 } });
    expect((await workspace.run('down')).code).toBe(0);
    expect(workspace.leftovers()).toEqual([]);
  });

  it('down --keep-data keeps the apps for the next up', async () => {
    const first = await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json<StatusDocument>();
    const app = { id: '/kept', cmd: 'sleep 1000', instances: 0 };
    const headers = { 'content-type': 'application/json' };
    const url = `${first.endpoints!.marathon}/v2/apps`;
    expect((await fetch(url, { method: 'POST', headers, body: JSON.stringify(app) })).status).toBe(201);
    expect((await workspace.run('down', '--keep-data')).code).toBe(0);
    expect((await workspace.run('status')).code).toBe(5);
    const again = await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json<StatusDocument>();
    expect(again.marathon?.apps).toBe(1);
    expect(again.endpoints).toEqual(first.endpoints);
    expect(await workspace.run('down', '--json').json()).toEqual({ name: workspace.cluster, removed: true });
  });
});
