/** @module-tag extended */
import { existsSync, mkdirSync, statSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { components } from '#protocols/devcluster/components';
import { overlaps } from '../../../../src/runtime/allocation/candidates.ts';
import { claimedPorts, readClaims, writeClaims } from '../../../../src/runtime/allocation/claims.ts';
import {
  type ReserveOptions,
  releaseAllocation,
  reserveAllocation,
} from '../../../../src/runtime/allocation/reserve.ts';
import { statePaths } from '../../../../src/runtime/paths.ts';
import { removeCluster } from '../../../../src/runtime/process/remove.ts';
import type { AllocationRequest } from '../../../../src/runtime/types.ts';
import type { Allocation, PortName, PortRange } from '../../../../src/topology/types.ts';
import { hasLoopbackRange } from '../../../support/loopback-addresses.ts';
import { skipped } from '../../../support/skipped.ts';
import { allocationRequest, freePorts } from '../allocations.ts';

/** Own addresses for each node exist on Linux only. */
const notLinux = skipped(
  hasLoopbackRange && existsSync('/proc/net/tcp'),
  'the allocation of addresses and ports',
  'it needs all of 127/8, and /proc',
);

let folder: string;
let standard: Record<PortName, number>;
const servers: Server[] = [];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'reserve-'));
  standard = await freePorts();
});
afterEach(async () => {
  await Promise.all(servers.splice(0).map((server) => new Promise((resolve) => server.close(resolve))));
  await rm(folder, { recursive: true, force: true });
});

const pathsOf = (cluster: string, home = 'state') =>
  statePaths({ XDG_STATE_HOME: join(folder, home) }).cluster(cluster);

function reserve(
  request: AllocationRequest,
  known?: Allocation,
  options: Partial<ReserveOptions> & { home?: string } = {},
) {
  return reserveAllocation(request, known, {
    paths: pathsOf(request.cluster, options.home),
    nodeBinary: process.execPath,
    samplesDir: '/samples',
    isRunning: async () => false,
    claimsFolder: join(folder, 'claims'),
    standard,
    ...options,
  });
}

async function listen(port: number, host: string): Promise<number> {
  const server = createServer();
  servers.push(server);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, host, resolve);
  });
  return (server.address() as { port: number }).port;
}

const taskPorts = (...allocations: Allocation[]) =>
  allocations.flatMap(({ nodes }) => nodes.map((node) => node.taskPorts));
function expectDisjoint(ranges: readonly PortRange[]) {
  for (const [i, range] of ranges.entries())
    for (const other of ranges.slice(i + 1)) expect(overlaps(range, other), JSON.stringify([range, other])).toBe(false);
}

describe.skipIf(notLinux)('addresses and ports of a cluster', () => {
  it('gain a port for the browsers of each load balancer when it is turned on, and keep all others', async () => {
    const before = await reserve(allocationRequest('balanced'));
    const allocation = await reserve({ ...allocationRequest('balanced'), components }, before);
    const ports = allocation.nodes.map((node) => node.ports['load-balancer-apps']);
    expect(allocation.nodes.map((node) => ({ ...node.ports, 'load-balancer-apps': 0 }))).toEqual(
      before.nodes.map((node) => node.ports),
    );
    const singles = [...ports, ...allocation.nodes.map((node) => node.ports['console-apps'])];
    expectDisjoint([...taskPorts(allocation), ...singles.map((port) => ({ begin: port, end: port }))]);
    expect(allocation.nodes.map(({ published }) => published['load-balancer-apps'])).toEqual(
      ports.map((port) => ({ host: '127.0.0.1', port })),
    );
    expect(await reserve({ ...allocationRequest('balanced'), components }, allocation)).toEqual(allocation);
  });

  it.each([true, false])(
    "leave a standard port to apps only in a worktree's cluster: %s",
    async (yieldsToFixedPorts) => {
      const { nodes } = await reserve(
        allocationRequest('fixed', { fixedPorts: [standard.marathon], yieldsToFixedPorts }),
      );
      expect(nodes[0]?.ports.marathon !== standard.marathon).toBe(yieldsToFixedPorts);
    },
  );

  it('are an address for each node with the standard ports, without warnings', async () => {
    const allocation = await reserve(allocationRequest('plain'));
    const [first] = allocation.nodes;
    expect(allocation.warnings).toEqual([]);
    expect(allocation.nodes.map(({ name }) => name)).toEqual(['node-1', 'node-2', 'node-3']);
    expect(new Set(allocation.nodes.map(({ address }) => address)).size).toBe(3);
    for (const node of allocation.nodes) {
      expect(node.address).toMatch(/^127\.(?!0\.[01]\.)/);
      expect(node.ports).toEqual({ ...standard, 'console-apps': expect.any(Number), 'load-balancer-apps': 0 });
      expect(node.published.marathon).toEqual({ host: node.address, port: standard.marathon });
      expect(node.taskPorts.end - node.taskPorts.begin + 1).toBe(20);
    }
    const forApps = allocation.nodes.map(({ published }) => published['console-apps']);
    expect(new Set(forApps.map(({ port }) => port)).size).toBe(3);
    expect(forApps.map(({ host }) => host)).toEqual(['127.0.0.1', '127.0.0.1', '127.0.0.1']);
    expect(first!.dataDir).toBe(join(pathsOf('plain').nodesDir, 'node-1/data'));
    expectDisjoint(taskPorts(allocation));
  });

  it('are the same again for the same name, and for an existing cluster', async () => {
    const allocation = await reserve(allocationRequest('again'));
    expect(await reserve(allocationRequest('again'), allocation)).toEqual(allocation);
    releaseAllocation(pathsOf('again'), join(folder, 'claims'));
    expect((await reserve(allocationRequest('again'))).nodes.map(({ address }) => address)).toEqual(
      allocation.nodes.map(({ address }) => address),
    );
  });

  it('leave out the fixed ports that apps name', async () => {
    const [usual] = taskPorts(await reserve(allocationRequest('fixed')));
    releaseAllocation(pathsOf('fixed'), join(folder, 'claims'));
    const port = usual!.begin + 1;
    const allocation = await reserve({ ...allocationRequest('fixed'), fixedPorts: [port] });
    expectDisjoint([...taskPorts(allocation), { begin: port, end: port }]);
  });

  it("aren't shared with another cluster", async () => {
    const allocations = await Promise.all(['one', 'two', 'three'].map((name) => reserve(allocationRequest(name))));
    const addresses = allocations.flatMap(({ nodes }) => nodes.map(({ address }) => address));
    expect(new Set(addresses).size).toBe(9);
    expectDisjoint(taskPorts(...allocations));
  });

  it('differ for two clusters with the same name in different state folders', async () => {
    const one = await reserve(allocationRequest('twin'));
    const two = await reserve(allocationRequest('twin'), undefined, { home: 'elsewhere' });
    expect(one.nodes[0]!.address).not.toBe(two.nodes[0]!.address);
    expectDisjoint(taskPorts(one, two));
  });

  it('are free again when they were released, or the cluster was removed by hand', async () => {
    // The name leads to the same addresses first, whatever the folder.
    const one = await reserve(allocationRequest('twin'));
    releaseAllocation(pathsOf('twin'), join(folder, 'claims'));
    const two = await reserve(allocationRequest('twin'), undefined, { home: 'second' });
    expect(two.nodes[0]!.address).toBe(one.nodes[0]!.address);
    await rm(pathsOf('twin', 'second').folder, { recursive: true });
    const three = await reserve(allocationRequest('twin'), undefined, { home: 'third' });
    expect(three.nodes[0]!.address).toBe(one.nodes[0]!.address);
  });

  it('stay reserved for a cluster that is removed except for its data', async () => {
    const kept = await reserve(allocationRequest('twin'));
    const options = { keepData: true, claimsFolder: join(folder, 'claims') };
    await removeCluster(join(folder, 'state/devcluster'), pathsOf('twin'), options);
    const other = await reserve(allocationRequest('twin'), undefined, { home: 'second' });
    expect(other.nodes[0]!.address).not.toBe(kept.nodes[0]!.address);
    expectDisjoint(taskPorts(kept, other));
  });

  it('leave no trace when they are released', async () => {
    await reserve(allocationRequest('one'));
    releaseAllocation(pathsOf('one'), join(folder, 'claims'));
    expect(existsSync(join(folder, 'claims'))).toBe(false);
  });

  it('can be claimed by every user', async () => {
    await reserve(allocationRequest('one'));
    expect(statSync(join(folder, 'claims')).mode & 0o7777).toBe(0o1777);
    expect(statSync(pathsOf('one').folder).mode & 0o777).toBe(0o700);
  });
});

describe.skipIf(notLinux)('a port that is taken', () => {
  it('moves on every node, and a warning names the port, its holder and the remedy', async () => {
    await listen(standard.marathon, '0.0.0.0');
    const allocation = await reserve(allocationRequest('shifted'));
    const { 'console-apps': _, 'load-balancer-apps': __, ...atNodes } = standard;
    for (const node of allocation.nodes)
      expect(node.ports).toMatchObject({ ...atNodes, marathon: standard.marathon + 10_000 });
    expect(allocation.warnings).toHaveLength(1);
    expect(allocation.warnings[0]).toContain(`Port ${standard.marathon} (marathon) is in use by`);
    expect(allocation.warnings[0]).toContain(`(process ${process.pid})`);
    expect(allocation.warnings[0]).toContain(`${standard.marathon + 10_000} on every node`);
  });

  it('moves further when the first alternative is taken too', async () => {
    await listen(standard.marathon, '0.0.0.0');
    await listen(standard.marathon + 10_000, '0.0.0.0');
    const allocation = await reserve(allocationRequest('shifted'));
    expect(allocation.nodes[0]!.ports.marathon).toBe(standard.marathon + 10_100);
  });

  it('moves past what another port has moved to', async () => {
    // As the standard 2888 and 3888, which would both end up at 13888.
    const moved = { ...standard, marathon: standard.zookeeper + 100 };
    for (const port of [moved.zookeeper, moved.marathon, moved.zookeeper + 10_000]) await listen(port, '0.0.0.0');
    const allocation = await reserve(allocationRequest('shifted'), undefined, { standard: moved });
    const ports = Object.values(allocation.nodes[0]!.ports);
    expect(new Set(ports).size).toBe(ports.length);
  });

  it('is an error when the user asked for it', async () => {
    const port = await listen(0, '0.0.0.0');
    await expect(reserve(allocationRequest('fixed', { ports: { marathon: port } }))).rejects.toMatchObject({
      kind: 'conflict',
      code: 'PORT_IN_USE',
      message: expect.stringMatching(new RegExp(`^Port ${port} of marathon at 127\\S+ is in use by .*${process.pid}`)),
      hint: expect.stringContaining('ports.marathon'),
      details: { port, name: 'marathon' },
    });
    expect(existsSync(pathsOf('fixed').folder)).toBe(false);
  });

  it('is used if the user configures it and it is free', async () => {
    const other = await freePorts();
    const allocation = await reserve(allocationRequest('fixed', { ports: { marathon: other.marathon } }));
    expect(allocation.nodes.map(({ ports }) => ports.marathon)).toEqual([
      other.marathon,
      other.marathon,
      other.marathon,
    ]);
  });

  it('on the address of an existing cluster is an error unless its own node has it', async () => {
    const allocation = await reserve(allocationRequest('known'));
    await listen(standard.marathon, allocation.nodes[1]!.address);
    await expect(reserve(allocationRequest('known'), allocation)).rejects.toMatchObject({
      kind: 'conflict',
      message: expect.stringContaining('which node-2 had before'),
    });
    expect(
      await reserve(allocationRequest('known'), allocation, { isRunning: async (node) => node === 'node-2' }),
    ).toEqual(allocation);
  });

  it('is not given to tasks', async () => {
    const { nodes } = await reserve(allocationRequest('before'));
    releaseAllocation(pathsOf('before'), join(folder, 'claims'));
    const busy = nodes[1]!.taskPorts.begin + 3;
    await listen(busy, '127.0.0.1');
    const allocation = await reserve(allocationRequest('after'));
    for (const range of taskPorts(allocation)) expect(overlaps(range, { begin: busy, end: busy })).toBe(false);
  });
});

describe('a block of ports', () => {
  const request = (cluster: string, options: Partial<AllocationRequest> = {}) =>
    allocationRequest(cluster, { addresses: 'port-blocks', ...options });

  it('is used for each node if they all share an address', async () => {
    const allocation = await reserve(request('blocks'));
    expect(allocation.nodes.map(({ address }) => address)).toEqual(['127.0.0.1', '127.0.0.1', '127.0.0.1']);
    const ports = allocation.nodes.flatMap((node) => Object.values(node.ports).filter(Boolean));
    expect(new Set(ports).size).toBe(33);
    expectDisjoint(taskPorts(allocation));
    expect(await reserve(request('blocks'), allocation)).toEqual(allocation);
  });

  it("isn't shared with another cluster", async () => {
    const allocations = await Promise.all(['one', 'two', 'three'].map((name) => reserve(request(name))));
    const ports = allocations.flatMap(({ nodes }) =>
      nodes.flatMap((node) => Object.values(node.ports).filter(Boolean)),
    );
    expect(new Set(ports).size).toBe(99);
  });

  it('is skipped when one of its ports is taken', async () => {
    const before = await reserve(request('busy'));
    releaseAllocation(pathsOf('busy'), join(folder, 'claims'));
    const { ports } = before.nodes[0]!;
    await listen(ports.marathon, '127.0.0.1');
    const after = await reserve(request('busy'));
    expect(after.nodes.flatMap((node) => Object.values(node.ports).filter(Boolean))).not.toContain(ports.marathon);
  });

  it('has the fixed ports only for the first node', async () => {
    const other = await freePorts();
    const allocation = await reserve(request('fixed', { ports: { marathon: other.marathon } }));
    expect(allocation.nodes[0]!.ports.marathon).toBe(other.marathon);
    expect(allocation.nodes[1]!.ports.marathon).not.toBe(other.marathon);
    expect(allocation.warnings[0]).toContain('only node-1 has the fixed ports (marathon)');
    expect(await reserve(request('fixed', { ports: { marathon: other.marathon } }), allocation)).toEqual(allocation);
    const apps = await reserve(request('apps', { ports: { 'console-apps': other['console-apps'] } }));
    expect(apps.nodes[0]!.ports['console-apps']).toBe(other['console-apps']);
    expect(apps.warnings).toEqual([]);
  });

  it('is at the address that the user publishes', async () => {
    const allocation = await reserve(allocationRequest('published', { publish: '127.0.0.1' }));
    expect(allocation.nodes[0]!.published.marathon.host).toBe('127.0.0.1');
    await expect(reserve(allocationRequest('nowhere', { publish: '192.0.2.1' }))).rejects.toMatchObject({
      kind: 'missing',
    });
  });
});

describe.skipIf(notLinux)('an existing cluster', () => {
  it('that grows gets addresses for its new nodes, and keeps the others', async () => {
    for (const addresses of ['per-node', 'port-blocks'] as const) {
      const grown = allocationRequest(`grow-${addresses}`, { addresses });
      const small = { ...grown, nodes: grown.nodes.slice(0, 2) };
      const allocation = await reserve(small);
      const larger = await reserve(grown, allocation);
      expect(larger.nodes.slice(0, 2)).toEqual(allocation.nodes);
      const own = ({ address, ports }: (typeof larger.nodes)[number]) => `${address}:${ports.marathon}`;
      expect(new Set(larger.nodes.map(own)).size).toBe(3);
      expectDisjoint(taskPorts(larger));
    }
  });

  it("doesn't get other ports than it was created with", async () => {
    const allocation = await reserve(allocationRequest('fixed'));
    const { marathon } = await freePorts();
    await expect(reserve(allocationRequest('fixed', { ports: { marathon } }), allocation)).rejects.toMatchObject({
      code: 'SITE_CHANGED',
      kind: 'conflict',
    });
  });

  it('whose claim was lost gets it back, unless another cluster has its ports now', async () => {
    const allocation = await reserve(allocationRequest('lost'));
    await rm(join(folder, 'claims'), { recursive: true });
    expect(await reserve(allocationRequest('lost'), allocation)).toEqual(allocation);
    await rm(join(folder, 'claims'), { recursive: true });
    await reserve(allocationRequest('lost'), undefined, { home: 'elsewhere' });
    await expect(reserve(allocationRequest('lost'), allocation)).rejects.toMatchObject({
      code: 'ADDRESS_IN_USE',
      message: expect.stringContaining("'lost'"),
    });
  });
});

describe('an existing cluster whose task ports another one has claimed', () => {
  it('keeps them while it is running, and is refused when it has to start', async () => {
    const request = allocationRequest('older');
    const allocation = await reserve(request);
    const { begin, end } = allocation.nodes[1]!.taskPorts;
    const rival = join(folder, 'rival');
    mkdirSync(rival);
    await writeClaims(join(folder, 'claims'), rival, [{ begin: end, end: end + 100 }]);
    expect(await reserve(request, allocation, { isRunning: async () => true })).toEqual(allocation);
    await expect(reserve(request, allocation)).rejects.toMatchObject({
      code: 'TASK_PORTS_IN_USE',
      message: `Task ports ${begin}-${end} of node-2 now belong to the cluster 'rival'`,
    });
  });
});

describe.each(['auto', 'port-blocks'] as const)('a node dropped from a cluster with the addresses %s', (addresses) => {
  const request = allocationRequest('shrunk', { addresses });
  const shrunk = { ...request, nodes: request.nodes.slice(0, 1) };
  const listClaimedPorts = () => claimedPorts(readClaims(join(folder, 'claims')));

  it('keeps its claims, since its data needs the same task ports when it returns', async () => {
    const allocation = await reserve(request);
    const before = new Set(listClaimedPorts());
    await reserve(shrunk, await reserve(shrunk, allocation));
    expect(new Set(listClaimedPorts())).toEqual(before);
  });

  it("doesn't renew a lost claim, since a stopped cluster may have taken those ports", async () => {
    const allocation = await reserve(request);
    await rm(join(folder, 'claims'), { recursive: true });
    await reserve(shrunk, allocation);
    expect(listClaimedPorts().filter((range) => overlaps(range, allocation.nodes[1]!.taskPorts))).toEqual([]);
  });
});

describe('running out of addresses and ports', () => {
  it('is an error with a hint', async () => {
    const ephemeralPorts = { begin: 20_010, end: 65_535 };
    const request = allocationRequest('tight');
    await expect(
      reserve({ ...request, nodes: [{ name: 'node-1', control: true, taskPorts: 50_000 }] }, undefined, {
        ephemeralPorts,
      }),
    ).rejects.toMatchObject({ code: 'NO_PORTS_LEFT', kind: 'conflict' });
  });
});
