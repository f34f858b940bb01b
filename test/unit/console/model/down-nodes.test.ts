import { expect, it } from 'vitest';
import type { ConsoleNode } from '#protocols/devcluster/console';
import type { Task } from '#protocols/marathon/types';
import {
  createNodeFinder,
  markLostTasks,
  mayHideTasks,
  toNodeState,
} from '../../../../src/console/model/down-nodes.ts';
import { diagnoseLostNode } from '../../../../src/features/diagnosis/lost-nodes.ts';
import { buildAppInfo } from '../../../support/builders.ts';

const node = (name: string, address: string, more: Partial<ConsoleNode> = {}): ConsoleNode => ({
  name,
  address,
  control: true,
  services: [],
  ...more,
});
const task = (host: string, slaveId: string) =>
  ({ host, slaveId, state: 'TASK_RUNNING', healthCheckResults: [{ alive: true }] }) as unknown as Task;
const app = (...tasks: Task[]) => buildAppInfo({ id: '/web', instances: 2, tasks, tasksRunning: 2, tasksHealthy: 2 });

it('shows the tasks of a dead node as lost before Marathon does, and names the node as the cause', () => {
  const places = [node('a', '10.0.0.1', { state: 'failed' }), node('b', '10.0.0.2', { state: 'running' })].map(
    toNodeState,
  );
  const find = createNodeFinder(places, new Map());
  const web = app(task('10.0.0.1', 'S1'), task('10.0.0.2', 'S2'));
  const seen = markLostTasks(web, find);
  expect(seen).toMatchObject({ tasksRunning: 1, tasksHealthy: 1 });
  expect(seen.tasks?.map(({ state }) => state)).toEqual(['TASK_UNREACHABLE', 'TASK_RUNNING']);
  expect(diagnoseLostNode(web, undefined, find)?.sentence).toBe(
    'waiting for its task to be rescheduled: a is unreachable',
  );
  const bound = app({
    ...task('10.0.0.1', 'S1'),
    localVolumes: [{ runSpecId: '/web', containerPath: 'data' }],
  } as never);
  expect(diagnoseLostNode(bound, undefined, find)?.sentence).toBe('waiting for a, which is unreachable');
  // Marathon counts tasks as healthy that Mesos can't reach.
  const gone = { ...task('10.0.0.1', 'S1'), state: 'TASK_UNREACHABLE' };
  expect(markLostTasks(app(gone, task('10.0.0.2', 'S2')), () => undefined)).toMatchObject({ tasksHealthy: 1 });
  const well = app(task('10.0.0.2', 'S2'));
  expect([markLostTasks(well, find), diagnoseLostNode(well, undefined, find)]).toEqual([well, undefined]);
});

it('nodes that share an address are told apart by their agents', () => {
  const places = [node('a', '127.0.0.1', { state: 'failed' }), node('b', '127.0.0.1', { state: 'running' })].map(
    toNodeState,
  );
  const find = createNodeFinder(places, new Map([['S2', 'b']]));
  expect([find('127.0.0.1', 'S2')?.name, find('127.0.0.1', 'S1')]).toEqual(['b', undefined]);
});

it('a node whose state is unknown is down when none of its services answers', () => {
  const service = { component: 'marathon', address: '', engine: 'embedded', version: '1' } as const;
  const down = { ...service, state: 'down' } as const;
  const isDown = (...services: ConsoleNode['services']) => toNodeState(node('a', '', { services })).down;
  expect([isDown(down), isDown(down, { ...service, state: 'running' }), isDown()]).toEqual([true, false, false]);
});

it.each([
  ['running', 'running', false],
  ['failed', 'down', false],
  ['partitioned', 'running', true],
  ['paused', 'down', true],
  ['running', 'down', true],
  [undefined, 'down', true],
] as const)('knows whether a node that is %s, with an agent that is %s, may hide tasks', (state, agent, expected) => {
  const services = [{ component: 'mesos-agent', state: agent }];
  expect(mayHideTasks(node('a', '10.0.0.1', { state, services } as Partial<ConsoleNode>))).toBe(expected);
});
