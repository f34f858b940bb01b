import { readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { fromStoredNames } from '../../../../src/cluster/state/stored-names.ts';
import { findNewPorts } from '../../../../src/runtime/allocation/new-ports.ts';
import type { Allocation, PortName } from '../../../../src/topology/types.ts';
import { skippedWithoutLoopbackRange } from '../../../support/loopback-addresses.ts';
import { allocationRequest, freePorts } from '../allocations.ts';

const noRange = skippedWithoutLoopbackRange('ports of newer components');

/** The allocation of a released version, with a second node beside its own. */
function allocationOf(release: string): Allocation {
  const file = new URL(`../../../fixtures/released/${release}/cluster.json`, import.meta.url);
  const { allocation } = fromStoredNames(JSON.parse(readFileSync(file, 'utf8'))) as PlannedRecord;
  const first = allocation.nodes[0]!;
  return { ...allocation, nodes: [first, { ...first, name: 'node-2', address: first.address.replace(/1$/, '2') }] };
}

describe.skipIf(noRange)('ports of components that are newer than a cluster', () => {
  const known = allocationOf('57d14b0');
  const request = allocationRequest('demo', { nodes: known.nodes.map(({ name }) => ({ name, control: true })) });
  const taken = { claims: [], listeners: [] };
  let standard: Record<PortName, number>;
  let server: Server | undefined;

  beforeEach(async () => {
    standard = await freePorts();
  });
  afterEach(() => {
    server?.close();
    server = undefined;
  });
  const occupy = (port: number, host: string) =>
    new Promise<void>((resolve) => {
      server = createServer().listen(port, host, resolve);
    });

  it('are the standard ones, the same on every node', async () => {
    const ports = { console: standard.console, 'load-balancer': standard['load-balancer'] };
    expect(Object.fromEntries((await findNewPorts(known, request, { standard, taken })).ports)).toEqual({
      'node-1': ports,
      'node-2': ports,
    });
  });

  it('leave out the components that it has', async () => {
    const found = await findNewPorts(allocationOf('b77af15'), request, { standard, taken });
    const ports = { 'load-balancer': standard['load-balancer'] };
    expect([...found.ports.values()]).toEqual([ports, ports]);
  });

  it('move on every node if the port is taken on one of them', async () => {
    await occupy(standard.console, known.nodes[1]!.address);
    const { ports, warnings } = await findNewPorts(known, request, { standard, taken });
    const [first, second] = ports.values();
    expect(first).toEqual(second);
    expect(warnings).toEqual([expect.stringContaining(`so it is ${first!.console} on every node`)]);
    expect(first!.console).toBeGreaterThanOrEqual(10_000);
  });

  it("don't move if nobody listens there: agents have no console", async () => {
    await occupy(standard.console, known.nodes[1]!.address);
    const nodes = request.nodes.map((node, i) => ({ ...node, control: i === 0 }));
    const [first] = (await findNewPorts(known, { ...request, nodes }, { standard, taken })).ports.values();
    expect(first).toEqual({ console: standard.console, 'load-balancer': standard['load-balancer'] });
  });

  it('are as configured, or an error if that port is taken', async () => {
    const fixed = { ...request, ports: { console: standard.marathon } };
    const [first] = (await findNewPorts(known, fixed, { standard, taken })).ports.values();
    expect(first).toEqual({ console: standard.marathon, 'load-balancer': standard['load-balancer'] });
    await occupy(standard.marathon, known.nodes[0]!.address);
    await expect(findNewPorts(known, fixed, { standard, taken })).rejects.toMatchObject({
      code: 'PORT_IN_USE',
      details: { name: 'console', port: standard.marathon },
    });
  });

  describe('where nodes share an address', () => {
    const nodes = known.nodes.map((node) => ({ ...node, address: known.nodes[0]!.address }));
    const blockOf = ({ name }: { name: string }) => {
      const begin = 19_700 + 100 * nodes.findIndex((node) => node.name === name);
      return { begin, end: begin + 99 };
    };
    const find = async (wanted = request) => {
      const { ports } = await findNewPorts({ ...known, nodes }, wanted, { standard, taken, blockOf });
      return [...ports.values()].map((each) => each.console!);
    };

    it('are in the block of each node, even if their usual port is taken', async () => {
      const [usual] = await find();
      await occupy(usual!, known.nodes[0]!.address);
      const [first, second] = await find();
      expect(first).not.toBe(usual);
      expect([first! - (first! % 100), second! - (second! % 100)]).toEqual([19_700, 19_800]);
    });

    it('are as configured on the first node only', async () => {
      const [first, second] = await find({ ...request, ports: { console: standard.marathon } });
      expect(first).toBe(standard.marathon);
      expect(second! - (second! % 100)).toBe(19_800);
    });
  });
});
