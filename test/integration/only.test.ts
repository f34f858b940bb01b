import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { startCluster } from '../../src/fixture/index.ts';
import { withZooKeeper } from '../../src/fixture/reset/state.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;
beforeAll(async () => {
  workspace = await createWorkspace();
});
afterAll(() => workspace.close());

describe('a cluster of ZooKeeper alone', () => {
  it('has no other services, and commands that need them say so', async () => {
    const up = await workspace.spawn('up', '--only', 'zookeeper');
    expect(up.code, up.stderr).toBe(0);
    expect(up.stderr).toContain('no sample apps: the cluster has no Marathon');
    const { state, nodes, endpoints } = await workspace.run('status', '--json').json<StatusDocument>();
    expect(state).toBe('running');
    expect(nodes.map(({ services }) => services.map(({ component }) => component))).toEqual(
      Array(3).fill(['zookeeper']),
    );
    expect(await workspace.run('env', '--json').json()).toEqual({
      DEVCLUSTER_NAME: workspace.cluster,
      ZK_HOSTS: endpoints?.zookeeper,
    });
    const apps = await workspace.run('apps');
    expect([apps.code, apps.stderr]).toEqual([3, expect.stringContaining('is not part of this cluster')]);
    expect((await workspace.run('stop')).code).toBe(0);
    expect((await workspace.run('start')).code).toBe(0);
  });

  it('can be requested by a test, and is reset', async () => {
    await using cluster = await startCluster({ only: ['zookeeper'], nodes: 1, stateHome: workspace.stateHome });
    const { zookeeper } = cluster.endpoints;
    const never = new AbortController().signal;
    const children = () => withZooKeeper({ zookeeper }, never, (client) => client.getChildren('/'));
    await withZooKeeper({ zookeeper }, never, (client) => client.create('/mine', 'x'));
    expect(await children()).toContain('mine');
    await cluster.reset();
    expect(await children()).not.toContain('mine');
  });
});
