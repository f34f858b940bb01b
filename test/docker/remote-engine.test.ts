// Jobs whose Docker daemon is on another machine, and is reached over TLS.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createWorkspace, type Workspace } from '../integration/workspace.ts';
import { listNamespacePorts } from '../support/listening-ports.ts';
import { skipped, skippedWithout } from '../support/skipped.ts';
import { refusals } from './ask-as.ts';
import { listClusterObjects } from './cluster.ts';
import {
  createPrefixedShell,
  oneNode,
  printWebPage,
  readError,
  readVariables,
  requestUrl,
  webApp,
  webPage,
  writeFiles,
} from './job-project.ts';
import { whyNoOwnEngine } from './own-engine.ts';
import { engineHost, type Machine, type RemoteEngine, startRemoteEngine } from './remote-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const title = 'jobs with a Docker daemon on another machine';
const reason = whyNoOwnEngine();
const none =
  skipped(reason === undefined, title, reason ?? '') ||
  ['openssl', 'curl', 'docker'].some((program) => skippedWithout(program, title));

const builtProject = {
  'devcluster.yml': { ...oneNode, apps: ['web.json'], build: [{ app: '/web', context: '.' }] },
  'web.json': { ...webApp, container: { ...webApp.container, docker: { image: 'registry.example.com/web:1' } } },
  Dockerfile: `FROM ${tinyImage}\nCOPY web.json /\n`,
};

const publishedProject = { 'devcluster.yml': { ...oneNode, network: { publish: engineHost.address, allowed: 'all' } } };

let engine: RemoteEngine;
beforeAll(async () => {
  if (!none) engine = await startRemoteEngine();
});
afterAll(() => engine?.close());

interface RemoteJob {
  machine: Machine;
  workspace: Workspace;
}

/** Starts a job on a machine of its own. The job names no runtime, and doesn't set CI. */
async function startJob(files: Record<string, unknown>, variables: Record<string, string> = {}): Promise<RemoteJob> {
  const machine = await engine.addMachine();
  const env = { ...engine.jobVariables, CI: '', DEVCLUSTER_RUNTIME: '', DEVCLUSTER_ENGINE: 'embedded', ...variables };
  const workspace = await createWorkspace({ env, prefix: machine.prefix });
  await writeFiles(workspace.folder, files);
  onTestFinished(() => workspace.close());
  return { machine, workspace };
}

async function pingMarathon({ machine, workspace }: RemoteJob) {
  return requestUrl(createPrefixedShell(machine.prefix), `${(await readVariables(workspace)).MARATHON_URL}/ping`);
}

/** Lists the daemon's containers, networks, volumes and images. */
async function listDaemonContent(): Promise<string[]> {
  const paths = ['/containers/json?all=1', '/networks', '/volumes', '/images/json?all=1'];
  const lists = paths.map(async (path) => {
    type Listed = { Id?: string; Name?: string }[];
    const { json } = await engine.api.call<Listed | { Volumes: Listed | null }>('GET', path);
    return (Array.isArray(json) ? json : (json.Volumes ?? [])).map(({ Id, Name }) => `${path} ${Id ?? Name}`);
  });
  return (await Promise.all(lists)).flat().sort();
}

describe.skipIf(none)('a daemon on another machine', () => {
  it('is refused without CI, before anything is created or built there', async () => {
    // The images of other tests would hide a build.
    await engine.api.call('POST', `/images/prune?filters=${encodeURIComponent('{"dangling":["false"]}')}`);
    await makeTinyImage(engine.api);
    const before = await listDaemonContent();
    const { workspace } = await startJob(builtProject);
    for (const shell of [workspace, workspace.with({ env: { DEVCLUSTER_RUNTIME: 'docker' } })]) {
      const error = await readError(shell, 'up');
      expect(error).toMatchObject({ code: 'REMOTE_ENGINE', hint: expect.stringContaining('--runtime docker') });
    }
    expect((await workspace.run('run', '--', 'true')).stderr).toContain("may be production's");
    expect(await listDaemonContent()).toEqual(before);
  });

  it('builds and runs the app of `run` if CI is set', { tags: ['release'] }, async () => {
    await makeTinyImage(engine.api);
    const { workspace } = await startJob(builtProject, { CI: 'true' });
    const { code, stdout, stderr } = await workspace.run('run', '-c', workspace.cluster, ...printWebPage);
    expect({ code, stdout }, stderr).toEqual({ code: 0, stdout: webPage });
    expect(await listClusterObjects(workspace.cluster, engine.api)).toEqual([]);
  });

  it('serves the job of `up` if CI is set, but neither a neighbour nor another job', async () => {
    const files = { 'devcluster.yml': { ...oneNode, runtime: 'docker' } };
    const job = await startJob(files, { CI: 'true' });
    await job.workspace.run('up', '--json').json();
    expect((await pingMarathon(job)).status).toBe(200);

    const neighbour = createPrefixedShell((await engine.addMachine()).prefix);
    const listOpenPorts = (pid: number) => listNamespacePorts(pid).filter(({ address }) => !address.startsWith('127.'));
    expect(listOpenPorts(job.machine.pid)).toEqual([]);
    expect(listOpenPorts(engine.pid)).toMatchObject([{ port: engineHost.port }]);
    const { port } = new URL((await readVariables(job.workspace)).MARATHON_URL!);
    for (const address of [engineHost.address, job.machine.address])
      expect(refusals).toContain((await requestUrl(neighbour, `http://${address}:${port}/ping`)).code);
    const api = await requestUrl(neighbour, `https://${engineHost.name}:${engineHost.port}/_ping`, '--insecure');
    expect(api.status).toBe(0);

    const before = await listDaemonContent();
    const { workspace: other } = await startJob(files, { CI: 'true', DEVCLUSTER_NAME: job.workspace.cluster });
    const error = await readError(other, 'up');
    expect(error).toMatchObject({ code: 'NAME_IN_USE', message: expect.stringContaining('another job') });
    await other.run('down', '--delete-data', '--json').json();
    expect(await listDaemonContent()).toEqual(before);
    expect((await pingMarathon(job)).status).toBe(200);

    // A stopped cluster has no tunnel, so nothing shows whether its job has ended.
    await job.workspace.run('stop', '--json').json();
    const stopped = await listDaemonContent();
    const { code, hint } = await readError(other, 'up');
    expect(code).toBe('NAME_IN_USE');
    for (const command of ['down', 'prune']) await other.run(command, '--yes', '--json').json();
    expect(await listDaemonContent()).toEqual(stopped);

    const removal = hint.split('\n').filter((line) => line.startsWith('  docker '));
    const variables = Object.entries(engine.jobVariables).map(([name, value]) => `${name}=${value}`);
    await createPrefixedShell(job.machine.prefix).run('env', ...variables, 'sh', '-c', removal.join('\n'));
    await other.run('up', '--json').json();
  });

  it('is used without CI after --runtime docker, which later commands need not repeat', {
    tags: ['release'],
  }, async () => {
    const job = await startJob({ 'devcluster.yml': oneNode });
    const { workspace } = job;
    await workspace.run('up', '--runtime', 'docker', '--json').json();
    expect(await workspace.run('up', '--json').json()).toMatchObject({
      runtime: 'docker',
      portForwarder: { tunnel: 'running' },
    });
    expect((await pingMarathon(job)).status).toBe(200);
    await workspace.run('down', '--delete-data', '--json').json();
    expect(await listClusterObjects(workspace.cluster, engine.api)).toEqual([]);
    expect(listNamespacePorts(job.machine.pid)).toEqual([]);
  });

  it('publishes the ports with network.publish, and the servers accept its host name', async () => {
    const job = await startJob(publishedProject);
    await job.workspace.run('up', '--runtime', 'docker', '--json').json();
    expect(new URL((await readVariables(job.workspace)).MARATHON_URL!).hostname).toBe(engineHost.name);
    expect((await pingMarathon(job)).status).toBe(200);
  });

  it("keeps a cluster with network.publish from another job's `prune`, which says how to remove it", async () => {
    const job = await startJob(publishedProject);
    const { cluster } = job.workspace;
    await job.workspace.run('up', '--runtime', 'docker', '--json').json();
    const { workspace: other } = await startJob({}, { CI: 'true' });

    const { stderr } = await other.run('prune', '--yes');
    expect(stderr).toContain(`'${cluster}' is left alone`);
    expect(stderr).toContain(`down -c ${cluster} --delete-data`);
    expect((await pingMarathon(job)).status).toBe(200);

    await other.run('down', '-c', cluster, '--delete-data', '--json').json();
    expect(await listClusterObjects(cluster, engine.api)).toEqual([]);
  });
});
