import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { startCluster } from '../../src/fixture/index.ts';
import { withZooKeeper } from '../../src/fixture/reset/state.ts';
import { createWorkplace, type Workplace } from './devcluster.ts';

let place: Workplace;
beforeAll(async () => {
  place = await createWorkplace();
});
afterAll(() => place.close());

describe('a cluster of ZooKeeper alone', () => {
  it('has no other services, and commands that need them say so', async () => {
    const up = await place.spawn('up', '--only', 'zookeeper');
    expect(up.code, up.stderr).toBe(0);
    expect(up.stderr).toContain('no sample apps: the cluster has no Marathon');
    const { state, nodes, endpoints } = await place.run('status', '--json').json<StatusDocument>();
    expect(state).toBe('running');
    expect(nodes.map(({ services }) => services.map(({ component }) => component))).toEqual(
      Array(3).fill(['zookeeper']),
    );
    expect(await place.run('env', '--json').json()).toEqual({ DEVCLUSTER_NAME: place.cluster, ZK_HOSTS: endpoints?.zookeeper });
    const apps = await place.run('apps');
    expect([apps.code, apps.stderr]).toEqual([3, expect.stringContaining('is not part of this cluster')]);
    expect((await place.run('stop')).code).toBe(0);
    expect((await place.run('start')).code).toBe(0);
  });

  it('is refused if a component that needs others is added', async () => {
    const { code, stderr } = await place.run('up', '-c', 'other', '--only', 'zookeeper', '--only', 'marathon');
    expect([code, stderr]).toEqual([2, expect.stringContaining('marathon needs mesos-master, which is left out')]);
  });

  it('can be requested by a test, and is reset', async () => {
    await using cluster = await startCluster({ only: ['zookeeper'], nodes: 1, stateHome: place.stateHome });
    const { zookeeper } = cluster.endpoints;
    const never = new AbortController().signal;
    const children = () => withZooKeeper({ zookeeper }, never, (client) => client.getChildren('/'));
    await withZooKeeper({ zookeeper }, never, (client) => client.create('/mine', 'x'));
    expect(await children()).toContain('mine');
    await cluster.reset();
    expect(await children()).not.toContain('mine');
  });
});
