import { expect, it } from 'vitest';
import type { ConsoleCluster, ConsoleNode } from '#protocols/devcluster/console';
import {
  findLeaders,
  hideUnseenServices,
  isIsolated,
  judgeAgent,
  listLeaderChanges,
  listNodeChanges,
  nodeServing,
  outageOf,
} from '../../../../src/console/model/cluster.ts';

function cluster(leader: string | undefined, states: Record<string, ConsoleNode['state']>): ConsoleCluster {
  return {
    name: 'dev',
    version: '1',
    consoles: [],
    faults: true,
    nodes: Object.entries(states).map(([name, state]) => ({
      name,
      address: '10.0.0.1',
      control: true,
      ...(state ? { state } : {}),
      services: [
        {
          component: 'marathon',
          address: '10.0.0.1:8080',
          engine: 'embedded',
          version: '1',
          ...(leader === name ? { leader: true } : {}),
        },
      ],
    })),
  };
}

const between = (before: ConsoleCluster, after: ConsoleCluster) =>
  listNodeChanges(before, after).map(({ tone, text }) => `${tone}: ${text}`);

it('reports that a node has failed, and that it runs again', () => {
  const well = cluster('a', { a: 'running', b: 'running' });
  const failed = cluster(undefined, { a: 'failed', b: 'running' });
  expect(between(well, well)).toEqual([]);
  expect(between(well, failed)).toEqual(['bad: a has failed']);
  expect(between(failed, well)).toEqual(['good: a runs again']);
});

it('reports a change of leader only when another node leads', () => {
  const listChangesTo = (leader: string | undefined) =>
    listLeaderChanges(
      { marathon: 'a' },
      findLeaders(cluster(leader, { a: 'running', b: 'running' })),
      () => 'Marathon',
    );
  expect(listChangesTo(undefined)).toEqual([]);
  expect(listChangesTo('a')).toEqual([]);
  expect(listChangesTo('b')).toEqual([{ tone: 'good', text: 'Marathon: b leads, after a' }]);
});

it('nothing is reported about unknown states', () => {
  expect(between(cluster('a', { a: 'running' }), cluster('a', { a: undefined }))).toEqual([]);
});

it('reports whether a node responds if its state is unknown', () => {
  const unknown = cluster(undefined, { a: undefined });
  const nodes = unknown.nodes.map((node) => ({
    ...node,
    services: node.services.map((service) => ({ ...service, state: 'down' as const })),
  }));
  expect(between(unknown, { ...unknown, nodes })).toEqual(['bad: a doesn’t answer']);
  expect(between({ ...unknown, nodes }, unknown)).toEqual(['good: a answers again']);
});

it('a console is isolated if it reaches none of the nodes that should be running', () => {
  const node = (name: string, state: 'running' | 'down', more: Partial<ConsoleNode> = {}): ConsoleNode => ({
    name,
    address: name,
    control: true,
    services: [
      { component: 'console', state, address: '', url: `http://${name}:8300`, engine: 'embedded', version: '1' },
    ],
    ...more,
  });
  const alone = (...nodes: ConsoleNode[]) => isIsolated({ ...cluster(undefined, {}), nodes }, 'http://a:8300');
  expect(alone(node('a', 'running'), node('b', 'down'), node('c', 'down'))).toBe(true);
  expect(alone(node('a', 'running'), node('b', 'down'), node('c', 'running'))).toBe(false);
  expect(alone(node('a', 'running'), node('b', 'down', { state: 'failed' }))).toBe(false);
  expect(alone(node('a', 'running'))).toBe(false);
  const inDocker = {
    ...cluster(undefined, {}),
    nodes: [node('b', 'running'), node('a', 'running', { address: '172.17.0.2' })],
  };
  expect(nodeServing(inDocker, 'http://a:8300')?.address).toBe('172.17.0.2');
});

function buildNode(name: string, state: ConsoleNode['state'], seen: 'running' | 'down'): ConsoleNode {
  const service = { state: seen, address: '', url: `http://${name}:8300`, engine: 'embedded', version: '1' } as const;
  const services = (['console', 'zookeeper', 'mesos-agent'] as const).map((component) => ({ ...service, component }));
  return { name, address: name, control: true, ...(state && { state }), services };
}

it('a partitioned console takes the services of running nodes for unknown, and not for down', () => {
  const nodes = [
    buildNode('a', 'failed', 'down'),
    buildNode('b', 'partitioned', 'running'),
    buildNode('c', 'running', 'down'),
  ];
  const reported = { ...cluster(undefined, {}), nodes };
  const shown = hideUnseenServices(reported, 'http://b:8300');
  expect(shown.nodes.map(({ services }) => services[0]?.state)).toEqual(['down', 'running', undefined]);
  expect(outageOf(shown)).toMatchObject({ down: ['a', 'b'], message: expect.stringContaining('no quorum') });
  expect(hideUnseenServices(reported, 'http://c:8300')).toBe(reported);
});

it.each([
  ['active', 'good', buildNode('a', 'running', 'running'), { active: true }, true],
  ['checking', 'checking', buildNode('a', 'running', 'running'), { active: true }, false],
  ['partitioned', 'bad', buildNode('a', 'partitioned', 'running'), { active: true }, true],
  ['failed', 'bad', buildNode('a', 'failed', 'down'), undefined, false],
  ['doesn’t answer', 'bad', buildNode('a', undefined, 'down'), { active: true }, true],
  ['down', 'bad', buildNode('a', 'running', 'down'), { active: true }, true],
  ['not registered', 'bad', buildNode('a', 'running', 'running'), undefined, true],
  ['lost', 'bad', undefined, { active: false }, true],
])('calls an agent "%s"', (text, tone, node, agent, isCurrent) => {
  expect(judgeAgent(node, agent, isCurrent)).toEqual({ text, tone });
});
