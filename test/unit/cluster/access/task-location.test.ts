import { describe, expect, it } from 'vitest';
import { locateTask } from '../../../../src/cluster/access/task-location.ts';
import type { ClusterPlan, RuntimeKind } from '../../../../src/topology/types.ts';

/** Nodes by their addresses in the cluster, with the hosts at which the laptop reaches their agents. */
function planOf(runtime: RuntimeKind, addresses: readonly [address: string, published: string][]): ClusterPlan {
  const nodes = addresses.map(([address, host], i) => ({
    name: `node-${i + 1}`,
    units: [],
    allocation: {
      address,
      taskPorts: { begin: 100 * i + 100, end: 100 * i + 199 },
      published: { 'mesos-agent': { host, port: 5051 } },
    },
  }));
  return { runtime, nodes } as unknown as ClusterPlan;
}

describe('the address of a task on the host machine', () => {
  const local = planOf('docker', [
    ['10.210.0.11', '127.1.1.1'],
    ['10.210.0.12', '127.1.1.2'],
  ]);
  const connected = () => '10.210.0.1';
  const apart = () => undefined;

  it("is the node's own address where that can be reached", () => {
    expect(locateTask(local, '10.210.0.12', [], connected)).toEqual({ host: '10.210.0.12', node: 'node-2' });
    const processes = planOf('process', [['127.1.1.1', '127.1.1.1']]);
    expect(locateTask(processes, '127.1.1.1', [], apart)).toEqual({ host: '127.1.1.1', node: 'node-1' });
  });

  it('is where Docker publishes the ports if the engine runs elsewhere; the node is still named', () => {
    expect(locateTask(local, '10.210.0.12', [], apart)).toEqual({ host: '127.0.0.1', node: 'node-2' });
    const remote = planOf('docker', [['10.210.0.11', 'build-server']]);
    expect(locateTask(remote, '10.210.0.11', [], connected)).toEqual({ host: 'build-server', node: 'node-1' });
  });

  it('has the node with its ports if all share an address, and none if the host is not of the cluster', () => {
    const sharing = planOf('process', [
      ['127.0.0.1', '127.0.0.1'],
      ['127.0.0.1', '127.0.0.1'],
    ]);
    expect(locateTask(sharing, '127.0.0.1', [223])).toEqual({ host: '127.0.0.1', node: 'node-2' });
    expect(locateTask(sharing, '127.0.0.1', [])).toEqual({ host: '127.0.0.1' });
    expect(locateTask(local, 'elsewhere', [], connected)).toEqual({ host: 'elsewhere' });
  });
});
