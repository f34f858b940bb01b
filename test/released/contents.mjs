// What people keep in a cluster: `fill` stores some of everything, and `missing` says what isn't there any more.
import { setTimeout as sleep } from 'node:timers/promises';
import zookeeper from 'node-zookeeper-client';

export const task = { cpus: 0.1, mem: 16 };
const { ACL, CreateMode, Id, Permission } = zookeeper;
// The digest of `ann:pass`.
const ann = new ACL(Permission.ALL, new Id('digest', 'ann:daNAg2SRdNdIcsIbxB9c3X+vhAQ='));

/** @param {(args: string[], input?: string) => Promise<any>} devcluster runs a command of some version */
export async function fill(devcluster) {
  await devcluster(['secret', 'set', 'PASSWORD'], 's3cret');
  const { MARATHON_URL: marathon, ZK_HOSTS: hosts } = await devcluster(['env']);
  await devcluster(['target', 'add', 'shared', marathon, '--user', 'ann'], 'pass');
  for (const version of ['1', '2', '3']) await change(marathon, 'PUT', '/v2/apps//shop/web', webApp(version));
  await change(marathon, 'POST', '/v2/apps', database);
  await change(marathon, 'POST', '/v2/pods', pod);
  await withZooKeeper(hosts, async (call) => {
    await call('create', '/mine', Buffer.from('first'), CreateMode.PERSISTENT);
    await call('setData', '/mine', Buffer.from('second'), -1);
    await call('create', '/mine/private', Buffer.from('secret'), [ann], CreateMode.PERSISTENT);
  });
  await until('running apps', async () => (await tasksOf(marathon)).length >= 4);
}

/** Only runs with the right secret. */
const webApp = (version) => ({
  ...task,
  cmd: 'echo $PASSWORD > seen && [ "$PASSWORD" = s3cret ] && exec sleep 1000',
  env: { VERSION: version, PASSWORD: { secret: 'password' } },
  secrets: { password: { source: 'PASSWORD' } },
});

const database = {
  ...task,
  id: '/shop/db',
  role: 'shop',
  cmd: 'echo kept >> data/rows && exec sleep 1000',
  container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] },
};

const pod = {
  id: '/shop/pod',
  containers: ['one', 'two'].map((name) => ({
    name,
    exec: { command: { shell: 'exec sleep 1000' } },
    resources: task,
  })),
};

/** @returns the ids of the running tasks, with those of pods */
export async function tasksOf(marathon) {
  const [{ tasks }, pods] = await Promise.all([
    request(`${marathon}/v2/tasks`),
    request(`${marathon}/v2/pods/::status`),
  ]);
  const running = tasks.filter(({ state }) => state === 'TASK_RUNNING').map(({ id }) => id);
  const containers = pods.flatMap(({ instances }) => instances.flatMap((instance) => instance.containers));
  return [
    ...running,
    ...containers.flatMap(({ status, containerId }) => (status === 'TASK_RUNNING' ? containerId : [])),
  ].sort();
}

/** @param devcluster the current version @throws the first thing that isn't as it was */
export async function check(devcluster) {
  const { MARATHON_URL: marathon, ZK_HOSTS: hosts } = await devcluster(['env']);
  const { versions } = await request(`${marathon}/v2/apps//shop/web/versions`);
  const env = async (version) => (await request(`${marathon}/v2/apps//shop/web/versions/${version}`)).env.VERSION;
  expect('versions of /shop/web', await Promise.all(versions.map(env)), ['3', '2', '1']);
  await until('all apps and pods', async () => {
    const { apps } = await request(`${marathon}/v2/apps`);
    const { status } = await request(`${marathon}/v2/pods//shop/pod::status`);
    return apps.every((app) => app.tasksRunning === app.instances) && status === 'STABLE';
  });
  const rows = await devcluster(['exec', '/shop/db', '--', 'cat', 'data/rows']);
  if (!/^(kept\n)+$/.test(rows)) throw new Error(`the volume has ${JSON.stringify(rows)}`);
  await withZooKeeper(hosts, async (call) => {
    expect('/mine', String(await call('getData', '/mine')), 'second');
    const refused = await call('getData', '/mine/private').catch((error) => error.getName());
    expect('/mine/private for others', String(refused), 'NO_AUTH');
  });
  expect(
    'targets',
    (await devcluster(['target', 'list'])).map(({ name }) => name),
    ['shared'],
  );
}

/**
 * Removes a filled cluster with the `down` of 0.15.0, which saves a snapshot and the secrets, and brings both back.
 * @throws the first thing that isn't as it was
 */
export async function checkSnapshotOfDown(old, current) {
  await old(['exec', database.id, '--', 'sh', '-c', 'echo precious > data/orders']);
  const { snapshot } = await old(['down']);
  await current(['up']);
  const { MARATHON_URL: marathon } = await current(['env']);
  await change(marathon, 'PUT', '/v2/apps//shop/web', webApp('1'));
  await change(marathon, 'POST', '/v2/apps', database);
  await current(['snapshot', 'restore', snapshot]);
  expect('the volume', await current(['exec', database.id, '--', 'cat', 'data/orders']), 'precious\n');
  expect('the secret', await current(['exec', '/shop/web', '--', 'cat', 'seen']), 's3cret\n');
}

function expect(what, found, wanted) {
  if (JSON.stringify(found) !== JSON.stringify(wanted))
    throw new Error(`${what}: ${JSON.stringify(found)} instead of ${JSON.stringify(wanted)}`);
}

/** Changes apps or pods and waits for the deployment. */
export async function change(marathon, method, path, definition) {
  await request(marathon + path, method, definition);
  await until('the deployment', async () => (await request(`${marathon}/v2/deployments`)).length === 0);
}

export async function request(url, method = 'GET', json = undefined) {
  const headers = { 'Content-Type': 'application/json' };
  const reply = await fetch(url, { method, headers, ...(json && { body: JSON.stringify(json) }) });
  const text = await reply.text();
  if (!reply.ok) throw new Error(`${method} ${url}: ${reply.status} ${text}`);
  return text && JSON.parse(text);
}

export async function until(what, holds) {
  let problem = '';
  for (let tries = 0; tries < 600; tries++) {
    try {
      if (await holds()) return;
      problem = '';
    } catch (error) {
      problem = `: ${error.message}`;
    }
    await sleep(100);
  }
  throw new Error(`waited in vain for ${what}${problem}`);
}

export async function withZooKeeper(hosts, work) {
  const client = zookeeper.createClient(hosts);
  client.connect();
  try {
    return await work(callsOf(client));
  } finally {
    client.close();
  }
}

/** The client's methods as functions that return promises: `call('getData', path)`. */
export function callsOf(client) {
  return (method, ...args) =>
    new Promise((done, failed) => client[method](...args, (error, result) => (error ? failed(error) : done(result))));
}
