// A project's devcluster.yml as the fixture of its tests, in the library and under `run`.
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createRecordStore } from '../../src/cluster/state/record.ts';
import { startRun } from '../../src/fixture/global-setup.ts';
import { type Cluster, startCluster } from '../../src/fixture/index.ts';
import { deadlineMs } from '../support/deadline.ts';
import { skipped } from '../support/skipped.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

const server = `require('http').createServer((_, r) => r.setHeader('connection', 'close').end(process.env.TEXT)).listen(process.env.PORT0 ?? process.env.ENDPOINT_HTTP, process.env.HOST)`;
const cmd = `exec ${process.execPath} -e "${server}"`;
const webApp = (id: string, text: string) => ({ id, cmd, cpus: 0.1, mem: 64, env: { TEXT: text } });
const loggingApp = (end: string) => ({
  id: '/logging',
  cmd: `echo error $((6 * 7)) for $DB_PASSWORD >&2; seq 60 >&2; ${end}`,
  cpus: 0.1,
  mem: 16,
  env: { DB_PASSWORD: 'sw0rd-f1sh-93' },
});
const maskedLine = '/stderr error 42 for (removed)\n';
const fetchText = async (url: string) => (await fetch(url)).text();

let workspace: Workspace;
beforeAll(async () => {
  workspace = await createWorkspace();
});
afterAll(() => workspace.close());

async function writeProject(name: string, apps: object[], settings: object = {}): Promise<string> {
  const file = join(workspace.folder, `${name}.yml`);
  await writeFile(join(workspace.folder, `${name}.json`), JSON.stringify(apps));
  // The apps use this machine's Node.js and folders.
  const config = { name: 'shop', runtime: 'process', nodes: 1, apps: [`${name}.json`], ...settings };
  await writeFile(file, JSON.stringify(config));
  return file;
}

describe('a cluster from a configuration file', () => {
  let cluster: Cluster;
  let url: string;
  const mountingApp = (id: string, path: string, mode: string) => ({
    id,
    cmd: 'sleep 1000',
    instances: 0,
    portDefinitions: [],
    container: { type: 'MESOS', volumes: [{ containerPath: 'data', hostPath: join(workspace.folder, path), mode }] },
  });
  beforeAll(async () => {
    const apps = [webApp('/web', '{{FIRST}} {{SECOND}}'), mountingApp('/db', 'data', 'RW')];
    const config = await writeProject('shop', apps, { variables: { FIRST: 'file', SECOND: 'file' } });
    cluster = await startCluster({ config, stateHome: workspace.stateHome, variables: { SECOND: 'option' } });
    url = await cluster.url('/web');
  });
  afterEach(() => cluster.reset());
  afterAll(() => cluster.stop());

  it("ignores the file's name, and lets options override its settings", async () => {
    expect([cluster.name, cluster.nodes.length]).toEqual([expect.stringMatching(/^test-/), 1]);
    expect(await fetchText(url)).toBe('file option');
  });

  it("keeps an app's URL through a deployment and a reset", async () => {
    await cluster.deploy(webApp('/web', 'changed'));
    expect(await fetchText(url)).toBe('changed');
    await cluster.reset();
    expect([await cluster.url('web'), await fetchText(url)]).toEqual([url, 'file option']);
  });

  it("has a URL for a pod, whose removal by a reset leaves the project's tasks running", async () => {
    const tasks = await cluster.marathon.tasks();
    const container = {
      name: 'web',
      resources: { cpus: 0.1, mem: 64 },
      exec: { command: { shell: cmd } },
      endpoints: [{ name: 'http', hostPort: 0 }],
    };
    await cluster.deploy({ id: '/pod', environment: { TEXT: 'pod' }, containers: [container] });
    expect(await fetchText(await cluster.url('/pod'))).toBe('pod');
    await cluster.reset();
    expect(await cluster.marathon.tasks()).toMatchObject(tasks.map(({ id }) => ({ id })));
  });

  it('has no URL for an unknown app, or one without a port', async () => {
    await expect(cluster.url('/other')).rejects.toMatchObject({ code: 'MARATHON_NOT_FOUND' });
    await expect(cluster.url('/db')).rejects.toMatchObject({ code: 'NO_ADDRESS' });
  });

  it.skipIf(skipped(process.getuid?.() === 0, "another user's request", 'needs root'))(
    "resets other users' connections to a URL",
    async () => {
      const request = promisify(execFile)('curl', ['-sS', '--noproxy', '*', url], { uid: 65534, cwd: '/' });
      await expect(request).rejects.toThrow(/reset/);
    },
  );

  it("gives run's command the URLs, and warns of a shared variable and a shared mount", async () => {
    const config = await writeProject('beside', [
      webApp('/shop/web', 'second'),
      webApp('/shop-web', 'first'),
      mountingApp('/writer', 'data/rows', 'RW'),
      mountingApp('/reader', 'data', 'RO'),
      mountingApp('/neighbour', 'data2', 'RW'),
    ]);
    const script = 'fetch(process.env.DEVCLUSTER_URL_SHOP_WEB).then((r) => r.text()).then(console.log)';
    const { stdout, stderr } = await workspace.spawn('run', '--config', config, '--', process.execPath, '-e', script);
    expect(stdout, stderr).toBe('first\n');
    expect(stderr).toContain('/shop-web and /shop/web both have the variable DEVCLUSTER_URL_SHOP_WEB');
    expect(stderr.match(/\S+(?= can write to .* and \/db of the running cluster)/g)).toEqual(['/writer']);
  });

  it("warns of a secret's placeholder in an object", async () => {
    const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    onTestFinished(() => stderr.mockRestore());
    await cluster.deploy({ ...webApp('/object', '{{secret.KEY}}'), instances: 0 });
    expect(stderr).toHaveBeenCalledWith(expect.stringContaining('/object: {{secret.KEY}} stays text'));
  });

  it("adds the apps' masked output to a support bundle only on request", async () => {
    await cluster.deploy(loggingApp('exec sleep 1000'));
    const readBundle = async (file: string, ...options: string[]) => {
      await workspace.spawn('support-bundle', '-c', cluster.name, '-o', file, ...options);
      return gunzipSync(await readFile(join(workspace.folder, file))).toString();
    };
    await cluster.waitFor(
      async () => {
        for await (const { text } of cluster.logs('app:logging')) if (text === '60') return true;
        return false;
      },
      { timeoutMs: deadlineMs },
    );
    expect(await readBundle('plain.tgz')).not.toContain('error 42');
    expect(await readBundle('full.tgz', '--app-output')).toContain(maskedLine);
  });

  it('closes the URLs when it is stopped', async () => {
    const config = await writeProject('stopped', [webApp('/web', 'running')]);
    await using own = await startCluster({ config, stateHome: workspace.stateHome });
    const ownUrl = await own.url('/web');
    expect(await fetchText(ownUrl)).toBe('running');
    await own.stop();
    await expect(fetch(ownUrl)).rejects.toMatchObject({ cause: { code: 'ECONNREFUSED' } });
  });
});

describe('a failed start', () => {
  const crashing = { ...loggingApp('exit 127'), healthChecks: [{ protocol: 'TCP' }] };
  const readReport = (path: string) => readFile(join(workspace.folder, path), 'utf8');
  const runAndKeep = async (...options: string[]) => {
    const { code } = await workspace
      .with({ env: { DEVCLUSTER_KEEP: '1' } })
      .spawn('run', '-c', workspace.cluster, ...options, '--', 'true');
    onTestFinished(async () => void (await workspace.run('down', '--delete-data')));
    return { code, record: await createRecordStore(workspace.environment).read(workspace.cluster) };
  };

  it("leaves a report in the library, which the error's hint names", async () => {
    const artifacts = join(workspace.folder, 'reports');
    const config = await writeProject('crash', [crashing]);
    await expect(startRun({ config, artifacts, stateHome: workspace.stateHome })).rejects.toMatchObject({
      code: 'DEPLOYMENT_FAILED',
      hint: `The report in ${artifacts} has the apps' output. With DEVCLUSTER_KEEP=1, a cluster that fails isn't removed.`,
      message: expect.not.stringContaining('cluster.logs'),
    });
    expect(await readReport('reports/startCluster/start/tasks.log')).toContain(maskedLine);
  });

  it('leaves a report under run, and the cluster with DEVCLUSTER_KEEP=1', async () => {
    const { code, record } = await runAndKeep('--config', await writeProject('crash', [crashing]));
    expect([code, record?.phase, record?.owner]).toEqual([7, 'up', undefined]);
    expect(await readReport('test-results/devcluster/devcluster-run/start/tasks.log')).toContain(maskedLine);
    expect(await readReport('test-results/devcluster/devcluster-run/start/error.txt')).toContain('/logging');
  });

  it("leaves nodes that aren't ready with DEVCLUSTER_KEEP=1", async () => {
    const components = { 'mesos-master': { flags: { http_heartbeat_interval: 'never' } } };
    const { record } = await runAndKeep('--config', await writeProject('unready', [crashing], { components }));
    expect([record?.phase, record?.owner]).toEqual(['creating', undefined]);
  });
});
