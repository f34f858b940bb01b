/** @module-tag extended */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { activityPath } from '#protocols/marathon/activity';
import { exitCodes } from '#support/errors';
import { printLifecycleResult } from '../../../../src/cli/status/lifecycle.ts';
import { explainLookupFailure } from '../../../../src/cluster/dns/look-up.ts';
import { clusterdTags } from '../../../../src/components/image-sets.ts';
import { catalogLabels } from '../../../../src/features/catalog/installed.ts';
import { summarizeActivity } from '../../../../src/features/reports/internal/activity.ts';
import { writePins } from '../../../../src/runtime/docker/images/lock-file.ts';
import { stubMachineLoad } from '../../../support/machine-load.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { fakeRuntime } from '../../cluster/fakes.ts';
import { createProject } from '../recorded-cluster.ts';
import { respondWith, runCommand, runningApp, setTerminal, stubCluster } from '../stubbed-cluster.ts';

describe('`dns`', () => {
  /** A DNS server on TCP that returns each query as a response with this code. */
  async function startDnsServer(rcode: number): Promise<string> {
    const server = createServer((socket) =>
      socket
        .on('error', () => {})
        .once('data', (query: Buffer) => {
          query.writeUInt16BE(0x8180 | rcode, 4);
          socket.end(query);
        }),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }
  const noTask = 'No app with a running task has this name. See `devcluster apps`.\n';

  it.each([
    ['web.marathon.mesos', 3, 'NXDOMAIN: web.marathon.mesos A\n', noTask],
    ['web.marathon.mesos', 0, 'NOERROR: web.marathon.mesos has no A record\n', ''],
    ['web.spark.mesos', 3, 'NXDOMAIN: web.spark.mesos A\n', ''],
  ])('explains %s with the code %i', async (name, rcode, stdout, stderr) => {
    const project = await createProject();
    const dns = [await startDnsServer(rcode)];
    await stubCluster(project, {}, ({ plan }) => Object.assign(plan.endpoints, { dns }));
    expect(await runCommand(project, ['dns', name])).toMatchObject({ stdout, stderr });
  });

  it("doesn't wait for the timeout of a paused server", async () => {
    // The clock stops before the timeout, so a command that waits for it never finishes.
    const paused = createServer((socket) => socket.once('data', () => vi.advanceTimersByTime(300)));
    await once(paused.listen(0, '127.0.0.1'), 'listening');
    const project = await createProject();
    const dns = [`127.0.0.1:${(paused.address() as AddressInfo).port}`, await startDnsServer(3)];
    await stubCluster(project, {}, ({ plan }) => Object.assign(plan.endpoints, { dns }));
    stubMachineLoad();
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => {
      vi.useRealTimers();
      paused.close();
    });
    expect((await runCommand(project, ['dns', 'web.spark.mesos'])).stdout).toBe('NXDOMAIN: web.spark.mesos A\n');
  });
});

describe('`init`', () => {
  it.each(['--build', '--accept-proposals'])('rejects %s without --from', async (option) => {
    const { code, stderr } = await runCommand(await createProject(), ['init', option]);
    expect(stderr).toContain(`${option} needs --from`);
    expect(code).toBe(exitCodes.usage);
  });

  it('names the file that it has written', async () => {
    const { stdout } = await runCommand(await createProject(), ['init', '--yes']);
    expect(stdout).toBe('Wrote devcluster.yml. Next: devcluster up\n');
  });

  it('prints what to add to an existing file', async () => {
    setTerminal(process.stdin, false);
    const project = await createProject({ 'marathon.json': { id: '/web', cmd: 'serve' } });
    const { code, stdout, stderr } = await runCommand(project, ['init', '--from', project.cwd]);
    expect(stdout + stderr).toMatch(/under the keys that it has already:\s+apps: \[marathon\.json]\n/);
    expect(code).toBe(exitCodes.conflict);
  });
});

describe('`catalog show`', () => {
  it("prints an entry's page, and its options", async () => {
    const { stdout } = await runCommand(await createProject(), ['catalog', 'show', 'postgres'], { isTerminal: true });
    expect(stdout).toMatch(/\n\nOptions, with their defaults\n {2}--set \w+=/);
  });

  it.each([
    [{ database: 'shop' }, /^With this project's options, .*@postgres\.catalog\.marathon\.mesos:5432\/shop\n$/],
    [{}, /^$/],
  ])("adds the URL for the project's options %j if it differs", async (options, note) => {
    const project = await createProject({ 'devcluster.yml': { catalog: [{ entry: 'postgres', options }] } });
    expect((await runCommand(project, ['catalog', 'show', 'postgres'])).stderr).toMatch(note);
  });

  it('adds the URL of an entry that runs under another name', async () => {
    const project = await createProject();
    const url = 'redis://cache.catalog.marathon.mesos:6380';
    const labels = { [catalogLabels.entry]: 'redis', [catalogLabels.url]: url };
    await stubCluster(project, { '/v2/apps': { apps: [runningApp('/catalog/cache', { labels })] } });
    const { stderr } = await runCommand(project, ['catalog', 'show', 'redis']);
    expect(stderr).toBe(`In the cluster 'test', apps connect to /catalog/cache at ${url}\n`);
  });

  it('prints the page although the configuration is invalid', async () => {
    const project = await createProject({ 'devcluster.yml': 'nodes: [' });
    expect(await runCommand(project, ['catalog', 'show', 'redis'])).toMatchObject({ code: 0, stderr: '' });
  });

  it('wraps the page at 100 columns in a wider terminal', async () => {
    const words = (count: number) => Array(count).fill('abcd').join(' ');
    const project = await createProject({
      'own/README.md': `# Own\n\nA summary.\n\n${words(30)}\n`,
      'own/process.yml': 'id: own\ncmd: serve\n',
    });
    const { stdout, stderr } = await runCommand(project, ['catalog', 'show', './own'], { isTerminal: true });
    expect(stdout, stderr).toBe(`Own\n\nA summary.\n\n${words(20)}\n${words(10)}\n`);
  });
});

describe('`generate`', () => {
  it('prints manifests for kubernetes', async () => {
    const container = { type: 'DOCKER', docker: { image: 'web:1' } };
    const project = await createProject({ 'web.json': { id: '/web', container } });
    const { stdout, stderr } = await runCommand(project, ['generate', 'kubernetes', join(project.cwd, 'web.json')]);
    expect(stdout, stderr).toContain('kind: Deployment');
  });

  it('converts the production example for kubernetes', async () => {
    const folder = join(import.meta.dirname, '../../../../examples/production/marathon');
    const { stdout, stderr } = await runCommand(await createProject(), ['generate', 'kubernetes', folder]);
    expect(stdout.match(/^kind: (Deployment|StatefulSet)$/gm), stderr).toHaveLength(3);
  });
});

it.each([
  [false, false],
  [true, expect.objectContaining({ name: 'test', state: 'stopped' })],
])('`stop` prints its text, and with --json (%s) the status', async (json, document) => {
  const { record } = await stubCluster(await createProject());
  const results: unknown[] = [];
  const context = { output: { json, result: (...args: unknown[]) => results.push(args) } };
  await printLifecycleResult(context as never, { record, runtime: fakeRuntime(), seconds: 1 } as never, 'Stopped.');
  expect(results).toEqual([[document, 'Stopped.']]);
});

it('`status` prints the state of a cluster', async () => {
  const project = await createProject();
  await stubCluster(project);
  const status = JSON.parse((await runCommand(project, ['status', '--json'])).stdout);
  expect(status).toMatchObject({ name: 'test', state: 'stopped' });
});

it.each([
  [['/web'], true],
  [['/web', '/new'], true],
  [['/new'], false],
])('`deploy` of %j lists the changes before it sends them: %s', async (ids, isListed) => {
  setTerminal(process.stdin, false);
  const app = runningApp('/web');
  const url = await startStubServer(
    respondWith({
      '/v2/apps': { apps: [app] },
      '/v2/apps/web': { app },
      '/v2/groups': { id: '/', apps: [app], groups: [], pods: [] },
      '/v2/groups/': { id: '/', apps: [app], groups: [], pods: [] },
      '/v2/info': { version: '1.11.30', marathon_config: { features: [] } },
    }),
  );
  const project = await createProject({
    'apps.json': ids.map((id) => ({ id, cmd: 'serve --fast', cpus: 0.1, mem: 32 })),
  });
  const { stderr } = await runCommand(project, [
    'deploy',
    join(project.cwd, 'apps.json'),
    '--no-wait',
    '--target',
    url,
  ]);
  const [listing] = stderr.split(`on ${url}\n`);
  expect(listing).toMatch(
    isListed ? /^~ \/web changes\n +replaces 1 task, .*\n +~ cmd: "serve" → "serve --fast"\n/ : /^$/,
  );
});

it("a test's report lists what happened to its own apps since it began", async () => {
  const project = await createProject();
  const entry = (app: string, second: number) => ({
    type: 'crash',
    revision: second,
    count: 1,
    version: 'v1',
    taskId: 'task.1',
    message: 'Command exited with status 3',
    app,
    at: new Date(second * 1000),
  });
  const entries = [entry('/own/early', 1), entry('/own/web', 3), entry('/other/web', 4)];
  const { record } = await stubCluster(project, { [activityPath]: { entries } });
  const isOwn = (id: string) => id.startsWith('/own/');
  expect(await summarizeActivity({ record, env: project.env, isOwn } as never, 2000)).toEqual([
    'what happened:',
    expect.stringMatching(/ \/own\/web .*exited with 3/),
  ]);
});

describe("`images list` shows clusterd's image", () => {
  async function listImages(project: Awaited<ReturnType<typeof createProject>>) {
    const info = { Version: '27.1.0', ApiVersion: '1.46', MinAPIVersion: '1.24', Os: 'linux', OSType: 'linux' };
    const url = await startStubServer((path) =>
      path.includes('/images/')
        ? { status: 404, json: { message: 'No such image' } }
        : { json: { ...info, Arch: 'amd64', CgroupVersion: '2' } },
    );
    const env = { ...project.env, DOCKER_HOST: url.replace('http', 'tcp') };
    const { code, stdout } = await runCommand({ ...project, env }, ['images', 'list', '--json']);
    expect(code, stdout).toBe(exitCodes.ok);
    return stdout.match(/"avhost\/mesos-mini:([^"]+)"/)?.[1];
  }

  it("with the tag that the project's lock file pins", async () => {
    const project = await createProject();
    await writePins(join(project.cwd, 'devcluster.lock'), { 'avhost/mesos-mini:latest': `sha256:${'0'.repeat(64)}` });
    expect(await listImages(project)).toBe('latest');
  });

  it('with the tag of an existing cluster, and otherwise with the tested one', async () => {
    const project = await createProject();
    expect(await listImages(project)).toBe(clusterdTags[0]);
    await stubCluster(project, {}, ({ allocation }) => Object.assign(allocation, { imageSet: 'clusterd' }));
    expect(await listImages(project)).toBe('latest');
  });

  it('only if the engine is not the embedded one', async () => {
    expect(await listImages(await createProject({ 'devcluster.yml': { engine: 'embedded' } }))).toBeUndefined();
  });
});

it('`dns` names the pattern that blocks a name', async () => {
  const project = await createProject({
    'devcluster.yml': { name: 'test', nodes: 1, network: { blocked: ['*.test'] } },
  });
  const { record } = await stubCluster(project);
  expect(explainLookupFailure(record, 'db.test', 'NXDOMAIN')).toBe(
    'db.test is blocked by `*.test` in `network.blocked`.',
  );
});
