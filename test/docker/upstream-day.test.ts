// A developer's day on the upstream programs: on their stand-ins, or on the images that `npm run test:real` is given.

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import Docker from 'dockerode';
import { execa } from 'execa';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { httpCall, httpJson } from '#support/http/client';
import { createRecordStore } from '../../src/cluster/state/record.ts';
import { observe, untilSlowly } from '../integration/observe.ts';
import { runWithPause } from '../integration/snapshot-fault-run.ts';
import { deadlineMs } from '../support/deadline.ts';
import { eventually } from '../support/eventually.ts';
import { countAdmitted, listNamespacePorts } from '../support/listening-ports.ts';
import { attemptTimeoutMs } from '../support/local-urls.ts';
import { skipped } from '../support/skipped.ts';
import { askAs, refusals } from './ask-as.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { type Flags, given, hasOneRole, type References, toImageSettings } from './given-images.ts';
import { makePostgresImage, postgresVersion, standInVersion } from './guide-images.ts';
import { runTaskFromHost } from './host-framework.ts';
import { buildTestImages } from './images/build.ts';
import { hasZooKeeper, testImages } from './images/definitions.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { httpServer, makeTinyImage, tinyImage } from './tiny-image.ts';

const title = "a developer's day on the upstream programs";
const none =
  skipped(await engineAnswers(), title, 'no Docker engine answers') ||
  skipped(postgresVersion !== undefined, title, 'install postgresql') ||
  skipped(given !== undefined || hasZooKeeper(), title, 'install zookeeper') ||
  skipped(!given || given['mesos-agent'] !== undefined, title, 'the given images have no Mesos');

const standIns: References = {
  zookeeper: testImages.zookeeper,
  'mesos-master': testImages.mesos,
  'mesos-agent': testImages.mesos,
  marathon: testImages.marathon,
  'mesos-dns': testImages.mesosDnsFork,
};
const oldStandIns: References = {
  'mesos-master': testImages.mesosOld,
  'mesos-agent': testImages.mesosOld,
  marathon: testImages.marathon,
};

const withoutOldMesos = skipped(!given || hasOneRole(given), 'roles on Mesos 1.7', 'the given images have none');
const withoutOtherUser = none || skipped(process.getuid?.() === 0, `another user in ${title}`, 'it needs root');
const otherUser = 54_321;

/** A busy machine may not run a program for seconds, but a killed node must soon count as unreachable. */
const timeouts: Flags = {
  'mesos-master': { agent_ping_timeout: '4secs', max_agent_ping_timeouts: 3 },
  'mesos-agent': { zk_session_timeout: '10secs' },
  marathon: { zk_session_timeout: 10_000 },
};

const postgres = { entry: 'postgres', options: { version: standInVersion } };
const database = '/catalog/postgres';
/** The stand-in for the image needs no password. */
const databaseUrl = 'postgres://postgres@postgres.catalog.marathon.mesos:5432/app';
const secret = 'a secret\nof two lines';
const web = {
  id: '/web',
  cpus: 0.1,
  mem: 64,
  env: { DATABASE_URL: '{{catalog.postgres.url}}', API_KEY: '{{secret.key}}' },
  networks: [{ mode: 'container/bridge' }],
  container: {
    type: 'DOCKER',
    docker: { image: 'web:1' },
    portMappings: [{ containerPort: 8000, hostPort: 0 }],
    volumes: [{ containerPath: '/keys/api', secret: '{{secret.key}}' }],
  },
  healthChecks: [{ protocol: 'MESOS_HTTP', path: '/', intervalSeconds: 1, delaySeconds: 0 }],
};
/** Without a health check, an app only counts as recovered from a crash when it has outlasted the crashed task. */
const worker = {
  id: '/worker',
  cmd: 'exec sleep 3600',
  instances: 3,
  cpus: 0.1,
  mem: 32,
  constraints: [['node', 'UNIQUE']],
};

const pod = {
  id: '/pod',
  containers: [{ name: 'main', resources: { cpus: 0.1, mem: 32 }, exec: { command: { shell: 'exec sleep 3600' } } }],
};

interface App {
  id: string;
  tasksRunning: number;
  tasks: { id: string; ports: number[] }[];
  incidents?: unknown[];
}

const slowly = { interval: 500 };

const write = ({ folder }: DockerWorkspace, file: string, content: string | object) =>
  writeFileSync(join(folder, file), typeof content === 'string' ? content : JSON.stringify(content));

/** The built image is named after its context, by which it is removed in the end. */
const contextOf = ({ cluster }: DockerWorkspace) => `${cluster}-web`;

function writeProject(workspace: DockerWorkspace, images: References): void {
  const flags = {
    ...timeouts,
    marathon: { ...timeouts.marathon, ...(hasOneRole(images) && { mesos_role: 'catalog' }) },
  };
  write(workspace, 'devcluster.yml', {
    ...toImageSettings(images, flags),
    // The stand-ins' elections are tested in real-engine.test.ts, and ZooKeeper's in real-zookeeper.test.ts.
    nodes: [0, 1, 2].map((index) => ({ ports: 8, control: index === 0 || given !== undefined })),
    catalog: [postgres],
    secrets: { key: { file: 'key.txt' } },
    apps: ['web.json', 'worker.json'],
    build: [{ app: '/web', context: contextOf(workspace) }],
    prepare: [{ app: '/web', run: `psql "$DATABASE_URL" -c 'create table if not exists notes (text text)'` }],
  });
  write(workspace, 'key.txt', secret);
  write(workspace, 'web.json', web);
  write(workspace, 'worker.json', worker);
  mkdirSync(join(workspace.folder, contextOf(workspace)));
  const dockerfile = [
    `FROM postgres:${standInVersion}`,
    `COPY --from=${tinyImage} /usr /usr`,
    'COPY serve.sh /',
    'CMD ["sh", "/serve.sh"]',
  ];
  write(workspace, `${contextOf(workspace)}/Dockerfile`, dockerfile.join('\n'));
  writeServer(workspace, 'first');
}

const writeServer = (workspace: DockerWorkspace, response: string) =>
  write(workspace, `${contextOf(workspace)}/serve.sh`, httpServer(8000, response));

const findApp = async (workspace: DockerWorkspace, id: string) =>
  (await observe(workspace).apps<App>()).find((app) => app.id === id)!;

async function fetchPage(workspace: DockerWorkspace): Promise<string> {
  const { tasks } = await findApp(workspace, '/web');
  return (await httpCall(`http://127.0.0.1:${tasks[0]?.ports[0]}/`, { timeoutMs: attemptTimeoutMs })).body.toString();
}

async function queryFromJob(workspace: DockerWorkspace, sql: string): Promise<string> {
  const job = workspace.spawn('job', 'run', '--app', '/web', '--json', '--', 'psql', databaseUrl, '-Atc', sql);
  return (await job.json<{ stdout: string }>()).stdout.trim();
}

async function query(workspace: DockerWorkspace, sql: string): Promise<string> {
  const url = databaseUrl.replace('postgres.catalog.marathon.mesos', '127.0.0.1');
  const { code, stdout, stderr } = await workspace.spawn('exec', database, '--', 'psql', url, '-Atc', sql);
  expect(code, stderr).toBe(0);
  return stdout.trim();
}

const listNotes = async (workspace: DockerWorkspace) => (await query(workspace, 'select text from notes')).split('\n');
/** One note is written on each engine. */
const allNotes = ['embedded', 'upstream'];

async function startProject(workspace: DockerWorkspace): Promise<void> {
  await workspace.spawn('up', '--json').json();
  const running = Object.fromEntries((await observe(workspace).apps()).map((app) => [app.id, app.tasksRunning]));
  expect(running).toMatchObject({ '/samples/hello': 3, '/catalog/postgres': 1, '/web': 1, '/worker': 3 });
  await expect.poll(() => fetchPage(workspace), slowly).toBe('first');
  expect(await queryFromJob(workspace, "insert into notes values ('replaced')")).toBe('INSERT 0 1');
}

async function checkSecret(workspace: DockerWorkspace): Promise<void> {
  const print = ['sh', '-c', 'printf "%s|" "$API_KEY"; cat /keys/api'];
  expect((await workspace.spawn('exec', '/web', '--', ...print)).stdout).toBe(`${secret}|${secret}`);
  const fetchText = async (server: 'marathon' | 'mesos', path: string) =>
    (await httpJson(`${(await observe(workspace).status()).endpoints[server]}${path}`)).text;
  const sources = [
    () => fetchText('marathon', '/v2/apps/web'),
    () => fetchText('mesos', '/state'),
    async () => (await workspace.spawn('logs', '--tail', '10000')).stdout,
  ];
  for (const read of sources) {
    // A server that is changing its leader may not know the task yet.
    const text = await eventually(async () => {
      const text = await read();
      expect(text).toContain('web.instance-');
      return text;
    });
    expect(text).not.toContain('of two lines');
  }
}

const readPlan = async ({ environment, cluster }: DockerWorkspace) =>
  (await createRecordStore(environment).read(cluster))!.plan!;

/** Another user tries every TCP port in the nodes, including those of executors. Only apps may respond. */
async function checkOtherUser(workspace: DockerWorkspace): Promise<void> {
  const { nodes, endpoints, portForwarder } = await readPlan(workspace);
  if (withoutOtherUser || !portForwarder) return;
  expect(refusals).toContain(await askAs(otherUser, `${endpoints.marathon[0]}/ping`));
  for (const { name, allocation } of nodes) {
    const { address, taskPorts, ports } = allocation;
    const listeners = listNamespacePorts((await workspace.inspect(name)).State.Pid)
      .filter(({ protocol, port }) => protocol === 'tcp' && (port < taskPorts.begin || port > taskPorts.end))
      .map(({ port }) => ({ address, port }));
    expect(listeners).toContainEqual({ address, port: ports['mesos-agent'] });
    const counts = await countAdmitted(otherUser, listeners, 2);
    expect(listeners.filter((_, index) => counts[index] !== 0)).toEqual([]);
  }
}

async function checkWebPages(workspace: DockerWorkspace): Promise<void> {
  const { nodes, endpoints, portForwarder } = await readPlan(workspace);
  if (skipped(portForwarder !== undefined, `the gate in ${title}`, 'Docker publishes the ports')) return;
  const { address, ports } = nodes[0]!.allocation;
  const fetchStatus = async (url: string, headers: Record<string, string>) => (await httpCall(url, { headers })).status;
  const agent = `http://${address}:${ports['mesos-agent']}`;
  for (const url of [`${endpoints.marathon[0]}/ping`, `${endpoints.mesos[0]}/health`, `${agent}/health`]) {
    expect(await fetchStatus(url, { Host: 'rebound.test' }), url).toBe(403);
    expect(await fetchStatus(url, { Host: 'leader.mesos' }), url).toBe(200);
  }
  expect(await fetchStatus(`${agent}/state?jsonp=show`, { Referer: `${endpoints.mesos[0]}/` })).toBe(200);
  expect(await fetchStatus(`${agent}/state?jsonp=show`, { Referer: 'https://page.test/' })).toBe(403);
}

async function runFrameworks(workspace: DockerWorkspace): Promise<void> {
  const { endpoints, portForwarder } = await readPlan(workspace);
  if (skipped(portForwarder !== undefined, `frameworks in ${title}`, "the nodes' addresses are out of reach")) return;
  // All masters but one redirect the framework.
  for (const master of endpoints.mesos) expect(await runTaskFromHost(master)).toBe('TASK_FINISHED');
  const python = process.env.PYTHON2;
  if (!given || skipped(python !== undefined, `libmesos in ${title}`, 'PYTHON2 is not set')) return;
  const { stdout: variables } = await workspace.spawn('env', '--shell', 'bash');
  const scheduler = join(import.meta.dirname, '../frameworks/libmesos.py');
  const command = `${variables}\nexec "$0" "$1" "$MESOS_MASTER"`;
  const { stdout } = await execa('bash', ['-c', command, python!, scheduler], { timeout: deadlineMs });
  expect(stdout).toContain('10 TASK_FINISHED');
}

async function upgradeAndRollBack(workspace: DockerWorkspace): Promise<void> {
  writeServer(workspace, 'second');
  await workspace.spawn('deploy', 'web.json', '--json').json();
  await expect.poll(() => fetchPage(workspace), slowly).toBe('second');
  await workspace.spawn('rollback', '/web', '--json').json();
  await expect.poll(() => fetchPage(workspace), slowly).toBe('first');
}

async function crashWebApp(workspace: DockerWorkspace): Promise<void> {
  const docker = new Docker();
  const containers = await docker.listContainers({ filters: { label: [`devcluster.cluster=${workspace.cluster}`] } });
  await docker.getContainer(containers.find(({ Command }) => Command.includes('/serve.sh'))!.Id).kill();
  await expect.poll(async () => (await workspace.run('apps')).stderr, slowly).toContain('/web: exited with 137');
  await expect.poll(() => fetchPage(workspace), slowly).toBe('first');
}

/** The leading master's node is spared, since its successor would wait ten minutes for the agent. */
async function loseNode(workspace: DockerWorkspace): Promise<void> {
  const { leader, status } = observe(workspace);
  const leaders = [await leader('mesos-master'), await leader('marathon')];
  const { nodes, endpoints } = await status();
  const { name } = nodes.find((node) => !leaders.includes(node.name))!;
  await workspace.run('node', 'kill', name, '--json').json();
  await untilSlowly(
    () => httpJson<{ unreachable_slaves?: number }>(`${endpoints.mesos}/state`),
    ({ json }) => json?.unreachable_slaves === 1,
  );
  await workspace.spawn('start', name, '--json').json();
  await expect.poll(() => findApp(workspace, '/worker'), slowly).toMatchObject({ tasksRunning: 3 });
  expect((await findApp(workspace, '/worker')).incidents ?? []).toEqual([]);
}

async function stopAndStart(workspace: DockerWorkspace): Promise<void> {
  await workspace.spawn('stop', '--json').json();
  await workspace.spawn('start', '--json').json();
  await expect.poll(() => queryFromJob(workspace, 'select text from notes'), slowly).toBe(allNotes.join('\n'));
}

async function interruptRestore(workspace: DockerWorkspace): Promise<void> {
  await workspace.spawn('snapshot', 'save', '--file', 'noon.tar', '--json').json();
  await query(workspace, "insert into notes values ('mistake')");
  const restore = ['snapshot', 'restore', '--file', 'noon.tar'];
  await runWithPause({ workspace }, restore, { step: 'swap 1', onPause: (command) => command.kill('SIGKILL') });
  expect(await findApp(workspace, database)).toMatchObject({ tasksRunning: 0 });
  await workspace.spawn('start', '--json').json();
  await expect.poll(() => listNotes(workspace), slowly).toEqual(allNotes);
}

async function removeAndRestoreDatabase(workspace: DockerWorkspace): Promise<void> {
  await workspace.spawn('trash', 'empty', '--json').json();
  await workspace.spawn('remove', database, '--yes', '--json').json();
  expect(await findApp(workspace, database)).toBeUndefined();
  const restored = await workspace.spawn('trash', 'restore', database);
  expect([restored.code, restored.stderr]).toEqual([0, expect.not.stringContaining('after a crash')]);
  // The volume on which the restore has first started PostgreSQL isn't offered.
  const { stderr } = await workspace.spawn('trash', 'restore', database);
  expect(stderr).toContain('lists what it has.');
  expect(await listNotes(workspace)).toEqual(allNotes);
  expect(await workspace.spawn('status', database, '--json').json()).toMatchObject({
    volumes: [{ node: expect.stringMatching(/^node-/), bytes: expect.any(Number) }],
  });
}

async function deployGroupWithoutDatabase(workspace: DockerWorkspace): Promise<void> {
  write(workspace, 'group.json', { id: '/catalog', apps: [{ id: 'other', cmd: 'true', instances: 0 }] });
  await workspace.spawn('deploy', 'group.json', '--yes', '--json').json();
  expect(await listNotes(workspace)).toEqual(allNotes);
}

async function restartPod(workspace: DockerWorkspace): Promise<void> {
  const listTaskIds = async () => (await findApp(workspace, pod.id)).tasks.map(({ id }) => id);
  write(workspace, 'pod.json', pod);
  await workspace.spawn('deploy', 'pod.json', '--json').json();
  const [before] = await listTaskIds();
  await workspace.spawn('restart-app', pod.id, '--json').json();
  const after = await listTaskIds();
  expect(after).toHaveLength(1);
  expect(after).not.toContain(before);
}

async function startOnEmbeddedServers(workspace: DockerWorkspace): Promise<void> {
  write(workspace, 'devcluster.yml', { nodes: [{ ports: 4 }], samples: false, catalog: [postgres] });
  await workspace.spawn('up', '--engine', 'embedded', '--json').json();
}

async function saveOnEmbeddedServers(workspace: DockerWorkspace): Promise<void> {
  await startOnEmbeddedServers(workspace);
  await query(workspace, "create table notes (text text); insert into notes values ('embedded')");
  await workspace.spawn('snapshot', 'save', 'morning', '--json').json();
  await removeCluster(workspace);
}

async function restoreOnUpstreamPrograms(workspace: DockerWorkspace): Promise<void> {
  await workspace.spawn('snapshot', 'restore', 'morning', '--json').json();
  await query(workspace, "insert into notes values ('upstream')");
  expect(await listNotes(workspace)).toEqual(allNotes);
}

async function returnToEmbeddedServers(workspace: DockerWorkspace): Promise<void> {
  await workspace.spawn('snapshot', 'save', 'evening', '--json').json();
  await removeCluster(workspace);
  await startOnEmbeddedServers(workspace);
  await workspace.spawn('snapshot', 'restore', 'evening', '--json').json();
  expect(await listNotes(workspace)).toEqual(allNotes);
}

async function removeCluster(workspace: DockerWorkspace): Promise<void> {
  await workspace.spawn('down', '--delete-data', '--json').json();
  expect(await workspace.remains()).toEqual([]);
  expect(existsSync(join(workspace.stateHome, 'devcluster', workspace.cluster))).toBe(false);
}

async function openWorkspace(): Promise<DockerWorkspace> {
  const workspace = await createDockerWorkspace({ DEVCLUSTER_ENGINE: 'mesos' });
  onTestFinished(async () => {
    await workspace.close();
    const format = '--format={{.Repository}}:{{.Tag}}';
    const images = `${execFileSync('docker', ['images', format, `devcluster/${contextOf(workspace)}`])}`.match(/\S+/g);
    if (images) execFileSync('docker', ['rmi', ...images]);
  });
  return workspace;
}

// A day consists of many waits, each of which may take until the deadline.
describe.skipIf(none)(title, { timeout: 10 * deadlineMs }, () => {
  beforeAll(async () => {
    if (!given)
      await buildTestImages(new Docker(), Object.values({ ...standIns, old: testImages.mesosOld }) as string[]);
    await makePostgresImage(testEngine);
    await makeTinyImage(testEngine);
  });

  it('builds, migrates, upgrades, rolls back, survives failures, keeps its data, and leaves nothing', async () => {
    const workspace = await openWorkspace();
    await saveOnEmbeddedServers(workspace);
    writeProject(workspace, given ?? standIns);
    await startProject(workspace);
    await checkOtherUser(workspace);
    await checkWebPages(workspace);
    await runFrameworks(workspace);
    await checkSecret(workspace);
    await restoreOnUpstreamPrograms(workspace);
    await upgradeAndRollBack(workspace);
    await crashWebApp(workspace);
    await loseNode(workspace);
    await stopAndStart(workspace);
    await interruptRestore(workspace);
    await removeAndRestoreDatabase(workspace);
    await deployGroupWithoutDatabase(workspace);
    await restartPod(workspace);
    await checkOtherUser(workspace);
    await returnToEmbeddedServers(workspace);
    await removeCluster(workspace);
  });

  it.skipIf(withoutOldMesos)(
    'refuses a role on Mesos 1.7, and runs it there with the embedded Marathon',
    { tags: ['release'] },
    async () => {
      const workspace = await openWorkspace();
      const { marathon, 'mesos-master': master, 'mesos-agent': agent, 'docker-cli': cli } = given ?? oldStandIns;
      const mesos = { 'mesos-master': master, 'mesos-agent': agent, 'docker-cli': cli } as References;
      const configure = (images: References) =>
        write(workspace, 'devcluster.yml', {
          ...toImageSettings(images, timeouts),
          nodes: [{ ports: 4 }],
          samples: false,
        });
      write(workspace, 'api.json', { id: '/shop/api', role: 'shop', cmd: 'exec sleep 3600', cpus: 0.1, mem: 32 });

      configure({ ...mesos, marathon: marathon! });
      await workspace.spawn('up', '--json').json();
      write(workspace, 'web.json', { id: '/shop/web', cmd: 'exec sleep 3600', cpus: 0.1, mem: 32, instances: 0 });
      await workspace.spawn('deploy', 'web.json', '--json').json();
      const update = 'update /shop/web --set role=shop --set instances=1';
      for (const command of ['deploy api.json', 'catalog add postgres', update]) {
        const { code, stdout } = await workspace.spawn(...command.split(' '), '--json');
        expect({ code, ...JSON.parse(stdout) }, command).toMatchObject({
          code: 2,
          error: { code: 'UNSUPPORTED_BY_MARATHON', hint: expect.stringContaining('components.marathon.engine') },
        });
      }
      expect(await observe(workspace).apps()).toMatchObject([{ id: '/shop/web', instances: 0 }]);

      await workspace.spawn('down', '--delete-data', '--json').json();
      configure(mesos);
      await workspace.spawn('up', '--json').json();
      await workspace.spawn('deploy', 'api.json', '--json').json();
      expect(await findApp(workspace, '/shop/api')).toMatchObject({ tasksRunning: 1 });
    },
  );
});
