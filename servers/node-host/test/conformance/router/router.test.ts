// The router's program on the real kernel, without Docker.
import { describe, expect, it } from 'vitest';
import { nameserver } from '#test/support/mock-production';
import { skipped } from '#test/support/skipped';
import { canRouteNetworks, type RoutedNetwork, routerAddress, startRoutedNetwork } from './routed-network.ts';

const none = skipped(canRouteNetworks(), "an isolated cluster's router", 'it needs root, Linux, iproute2 and Perl');
const [reached, refused] = ['reached', 'ECONNREFUSED'];

async function expectOutcomes(network: RoutedNetwork, expected: Record<string, string>): Promise<void> {
  expect(await network.connect(...Object.keys(expected))).toEqual(expected);
}

describe.skipIf(none)("an isolated cluster's router", () => {
  it('refuses names and addresses with an empty list, and logs what was meant', async () => {
    const network = await startRoutedNetwork([]);
    await expectOutcomes(network, {
      'tcp:db.prod.example.com:5432': refused,
      'udp:db.prod.example.com:443': refused,
      'tcp:192.0.2.11:443': refused,
      'udp:192.0.2.11:5432': refused,
      'tcp:unknown.example.com:443': 'ENOTFOUND',
      'tcp:host.docker.internal:443': reached,
    });
    await expect.poll(network.readLog).toMatch(/port=5432 protocol=udp host=192\.0\.2\.11/);
    expect(network.readLog()).toMatch(/client=10\.9\.0\.130 port=5432 protocol=tcp host=db\.prod\.example\.com/);
  });

  it('opens only the listed names, subnets and ports', async () => {
    const network = await startRoutedNetwork(['API.example.org:443', '*.staging.example.com', '192.0.2.64/30:5432']);
    await expectOutcomes(network, {
      'tcp:192.0.2.10:5432': refused,
      'tcp:db.staging.example.com:5432': reached,
      'udp:db.staging.example.com:443': reached,
      'tcp:db.prod.example.com:5432': refused,
      'tcp:api.example.org:443': reached,
      'udp:api.example.org:443': reached,
      'tcp:api.example.org:5432': refused,
      'udp:api.example.org:5432': refused,
      'tcp:192.0.2.66:5432': reached,
      'tcp:partner.example.net:5432': reached,
      'tcp:partner.example.net:443': refused,
      'tcp:192.0.2.200:5432': refused,
    });
  });

  it('opens no address beside a listed one, also in a list that takes several transactions', async () => {
    const others = Array.from({ length: 250 }, (_, i) => `198.51.100.${i}`);
    await expectOutcomes(await startRoutedNetwork([...others, '192.0.2.11']), {
      'tcp:192.0.2.11:443': reached,
      'tcp:192.0.2.10:443': refused,
      'tcp:192.0.2.66:443': refused,
    });
  });

  it.each([
    ['tcp', 'ECONNRESET'],
    ['udp', refused],
  ] as const)('keeps a connection over %s until its host leaves the list', async (protocol, error) => {
    const network = await startRoutedNetwork(['192.0.2.11']);
    const send = await network.holdConnection(protocol, '192.0.2.11');
    expect(await send()).toBe(reached);
    for (const allowed of [['192.0.2.10', '192.0.2.11'], ['192.0.2.0/24']]) {
      await network.changeList(allowed);
      expect(await send()).toBe(reached);
    }
    await network.changeList(['192.0.2.10']);
    expect(await send()).toBe(error);
  });

  it("applies a new list to the addresses that tasks have got, and closes a removed name's", async () => {
    const network = await startRoutedNetwork(['api.example.org:443']);
    await expectOutcomes(network, { 'tcp:api.example.org:443': reached });
    await network.changeList(['api.example.org:5432']);
    await expectOutcomes(network, { 'tcp:192.0.2.11:443': refused, 'tcp:192.0.2.11:5432': reached });
    await network.changeList([]);
    await expectOutcomes(network, { 'tcp:192.0.2.11:443': refused, 'tcp:192.0.2.11:5432': refused });
  });

  it('restarts with the last list that it has applied', async () => {
    const network = await startRoutedNetwork(['192.0.2.10']);
    await network.changeList(['192.0.2.11']);
    await network.restartRouter();
    await expectOutcomes(network, { 'tcp:192.0.2.10:443': refused, 'tcp:192.0.2.11:443': reached });
  });

  it('logs only a few of many refusals', async () => {
    const network = await startRoutedNetwork([]);
    await network.connect(...Array.from({ length: 40 }, (_, i) => `tcp:192.0.2.10:${i + 1}`));
    await network.changeList(['192.0.2.11']);
    await expect.poll(network.readLog).toContain('entries=1');
    expect(network.readLog().match(/was refused/g)).toHaveLength(20);
  });

  it("opens Docker's host-gateway", async () => {
    const network = await startRoutedNetwork([], { hostGateway: '192.0.2.66' });
    await expectOutcomes(network, { 'tcp:192.0.2.66:443': reached, 'tcp:192.0.2.11:443': refused });
  });

  it('filters look-ups over TCP too', async () => {
    const network = await startRoutedNetwork(['*.staging.example.com']);
    const lookUp = 'dns.lookup(process.argv[1], { family: 4 }, (error, address) => console.log(address))';
    const lookUpByTcp = (name: string) =>
      network.run('task', 'env', 'RES_OPTIONS=use-vc', process.execPath, '-e', lookUp, name);
    expect(await lookUpByTcp('db.prod.example.com')).toMatch(/^240\./);
    expect(await lookUpByTcp('db.staging.example.com')).toBe('192.0.2.10\n');
    await expectOutcomes(network, { 'tcp:192.0.2.10:443': reached, [`tcp:${nameserver}:443`]: refused });
  });

  it('never tells a task to go around it', async () => {
    const network = await startRoutedNetwork(['192.0.2.11:443']);
    await expectOutcomes(network, { 'udp:192.0.2.11:443': reached, 'udp:192.0.2.11:5432': refused });
    const counters = (await network.run('task', 'grep', '^Icmp:', '/proc/net/snmp')).split('\n');
    const [names, values] = counters.map((line) => line.split(' '));
    expect(values![names!.indexOf('InRedirects')]).toBe('0');
  });

  it("accepts no connection from Docker's machine, whose other users could read the refusals", async () => {
    const network = await startRoutedNetwork([]);
    // The kernel would refuse a closed port at once, so a connection without any response shows that it was dropped.
    const connect = `net.connect(1, '${routerAddress}').on('error', ({ code }) => console.log(code))`;
    const withOneAttempt = 'echo 1 >/proc/sys/net/ipv4/tcp_syn_retries; exec "$@"';
    const tryFrom = (place: 'task' | 'machine') =>
      network.run(place, 'sh', '-c', withOneAttempt, 'sh', process.execPath, '-e', connect);
    expect([await tryFrom('task'), await tryFrom('machine')]).toEqual(['ECONNREFUSED\n', 'ETIMEDOUT\n']);
  });

  it('gives up if Docker has ignored the gateway', async () => {
    const { status } = await startRoutedNetwork([], { defaultRoute: '10.9.0.1' });
    expect(status).toEqual({
      problem: "Docker routes the cluster's containers through 10.9.0.1 instead of the router",
      cause: 'gateway',
    });
  });
});
