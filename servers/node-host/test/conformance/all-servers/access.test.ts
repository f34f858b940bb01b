// Each embedded server applies the guards of docs/cluster/access.md at each of its ports.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { start as startMarathon } from '#marathon/index';
import { argumentsOf, contextOf } from '#marathon/test/conformance/harness';
import { start as startAgent } from '#mesos/agent/index';
import { start as startMaster } from '#mesos/master/index';
import { start as startDns } from '#mesos-dns/index';
import { openTunnel } from '#protocols/marathon/interception';
import { errorCodes } from '#protocols/zookeeper/constants';
import { httpCall } from '#support/http/client';
import { createNetwork } from '#support/net/network';
import { createPeerKeys } from '#support/net/peer-keys';
import { freePorts } from '#test/support/free-ports';
import { openRaw } from '#test/support/raw-zookeeper-client';
import { start as startZooKeeper } from '#zookeeper/index';
import { cleanUp, cleanUps, startConsole } from '../console/harness.ts';
import { startBalancer } from '../load-balancer/harness.ts';

const host = '127.0.0.1';
const credentials = { user: 'devcluster', password: 'open-sesame' };
const loginWith = (password: string) => ({ authorization: `Basic ${btoa(`${credentials.user}:${password}`)}` });
const login = loginWith(credentials.password);

/** The HTTP servers, each with a path that it serves. */
const paths = {
  master: '/version',
  agent: '/version',
  marathon: '/ping',
  dnsApi: '/v1/version',
  zooKeeperAdmin: '/commands/ruok',
  console: '/api/cluster',
  balancerStatus: '/health',
};
type HttpServerName = keyof typeof paths;
const httpServers = Object.keys(paths) as HttpServerName[];
const otherPorts = ['zooKeeper', 'dns', 'consoleApps', 'balancerHttp', 'balancerBrowsers'] as const;

let ports: Record<HttpServerName | (typeof otherPorts)[number], number>;
/** The result of the check of users, for all connections of the tests. The servers know each other by their keys. */
let isAdmitted = true;

beforeAll(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'access-'));
  cleanUps.push(() => rm(folder, { recursive: true, force: true }));
  const keys = createPeerKeys(join(folder, 'keys'));
  const createGuardedNetwork = () => ({
    ...createNetwork(undefined, async () => isAdmitted, keys, credentials),
    domain: 'shop.test',
  });
  const run = async (start: typeof startMaster, argv: string[]) => {
    const network = createGuardedNetwork();
    const service = await start({ ...contextOf(argv, 'server').context, network });
    cleanUps.push(() => service.stop().then(network.close));
    await service.ready;
  };
  const write = (name: string, text: string) => writeFile(join(folder, name), text).then(() => join(folder, name));
  const [zooKeeper = 0, zooKeeperAdmin = 0, master = 0, agent = 0, marathon = 0, dns = 0, dnsApi = 0] =
    await freePorts(7);
  const zooKeeperSettings = [
    ...['tickTime=500', 'forceSync=no', `dataDir=${folder}/zk`, `clientPort=${zooKeeper}`, `clientPortAddress=${host}`],
    ...['admin.enableServer=true', `admin.serverAddress=${host}`, `admin.serverPort=${zooKeeperAdmin}`],
  ];
  await run(startZooKeeper, [await write('zoo.cfg', zooKeeperSettings.join('\n'))]);
  const masterAddress = `${host}:${master}`;
  const flagsFor = (port: number) => [
    `--ip=${host}`,
    `--hostname=${host}`,
    `--port=${port}`,
    `--work_dir=${folder}/${port}`,
  ];
  await run(startMaster, flagsFor(master));
  await run(startAgent, [...flagsFor(agent), `--master=${masterAddress}`, '--containerizers=mesos']);
  await run(startMarathon, argumentsOf({ address: `${host}:${zooKeeper}` }, masterAddress, marathon));
  const dnsSettings = {
    listener: host,
    HTTPListener: host,
    port: dns,
    httpPort: dnsApi,
    resolvers: [],
    externalOn: false,
  };
  await run(startDns, [
    `-config=${await write('dns.json', JSON.stringify({ ...dnsSettings, masters: [masterAddress] }))}`,
  ]);
  const { url, appsPort } = await startConsole({}, { network: createGuardedNetwork() });
  const network = createGuardedNetwork();
  cleanUps.push(network.close);
  const { ports: balancer, setApps } = await startBalancer({}, { network });
  // The balancer opens its HTTP port only after it has read the apps.
  await setApps();
  ports = {
    ...{ zooKeeper, zooKeeperAdmin, master, agent, marathon, dns, dnsApi },
    console: Number(new URL(url).port),
    consoleApps: appsPort,
    balancerStatus: balancer.statusPort,
    balancerHttp: balancer.http,
    balancerBrowsers: balancer.browsers,
  };
});
beforeEach(() => {
  isAdmitted = true;
});
afterAll(cleanUp);

function openConnection(port: number) {
  const socket = connect(port, host);
  onTestFinished(() => void socket.destroy());
  return socket;
}

/** Sends a request on a new connection. @returns the response's first line, or the code of the connection's error */
function sendRaw(port: number, request: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    openConnection(port)
      .once('data', (data) => resolve(String(data).split('\r\n')[0]))
      .once('error', ({ code }: NodeJS.ErrnoException) => resolve(code))
      .once('end', () => resolve('closed'))
      .write(request);
  });
}

async function fetchStatus(server: HttpServerName, headers: Record<string, string>, method = 'GET') {
  return (await httpCall(`http://${host}:${ports[server]}${paths[server]}`, { method, headers })).status;
}

it.each([...httpServers, ...otherPorts])("the port %s resets another user's connection", async (name) => {
  isAdmitted = false;
  const request = name === 'zooKeeper' ? 'srvr' : 'GET / HTTP/1.0\r\n\r\n';
  expect(await sendRaw(ports[name], request)).toBe('ECONNRESET');
});

describe.each(httpServers)('the HTTP server %s', (server) => {
  it("requires the cluster's credentials", async () => {
    const statuses = await Promise.all([{}, loginWith('wrong'), login].map((headers) => fetchStatus(server, headers)));
    expect(statuses).toEqual([401, 401, 200]);
  });

  it("accepts all of the cluster's host names", async () => {
    for (const Host of ['localhost', '[::1]:80', hostname(), 'leader.mesos', 'shop.test', 'Leader.Shop.Test:80'])
      expect(await fetchStatus(server, { ...login, Host }), Host).toBe(200);
  });

  it.each([
    ['a foreign host name', 'GET', { Host: 'evil.example' }],
    ['a host name that only ends like the domain', 'GET', { Host: 'workshop.test' }],
    ['a change', 'POST', { Origin: 'http://evil.example' }],
    ['a script or an image', 'GET', { 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Mode': 'no-cors' }],
  ])("refuses a web page's request for %s", async (_what, method, headers) => {
    expect(await fetchStatus(server, { ...login, ...headers }, method)).toBe(403);
  });
});

describe("the cluster's credentials", () => {
  it('are required to open a shell in the console', async () => {
    const address = `${host}:${ports.console}`;
    const headers = `Host: ${address}\r\nOrigin: http://${address}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n`;
    const request = `GET /api/tasks/web/shell HTTP/1.1\r\n${headers}\r\n`;
    expect(await sendRaw(ports.console, request)).toBe('HTTP/1.1 401 Unauthorized');
  });

  it('are required to intercept an app', async () => {
    const hold = { action: 'hold', app: '/missing', runtime: 'process' } as const;
    const intercept = (headers = {}) => openTunnel(openConnection(ports.marathon), 'token', hold, headers);
    await expect(intercept()).rejects.toMatchObject({ result: { status: 401 } });
    await expect(intercept(loginWith('wrong'))).rejects.toMatchObject({ result: { status: 401 } });
    await expect(intercept(login)).rejects.toMatchObject({ result: { status: 404 } });
  });

  it.each([
    ['no login', undefined, errorCodes.authFailed],
    ['a wrong password', 'wrong', errorCodes.authFailed],
    ['the right password', credentials.password, errorCodes.ok],
  ])('decide whether ZooKeeper serves a client with %s', async (_what, password, code) => {
    const client = await openRaw(ports.zooKeeper);
    onTestFinished(() => client.drop());
    if (password)
      await client.call('auth', { type: 0, scheme: 'digest', credentials: Buffer.from(`devcluster:${password}`) }, -4);
    expect(await client.code('exists', { path: '/', watch: false })).toBe(code);
  });
});
