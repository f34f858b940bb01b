import { expect, it } from 'vitest';
import { type MesosTask, pickMostRelevantTask, tasksOfApp } from '../../../../src/console/model/tasks.ts';
import { buildAppInfo } from '../../../support/builders.ts';

const uuid = '6e9074ef-fa65-11f1-9ec1-a7cdbc6ddc4f';
const id = (start: number, app = 'shop_web') => `${app}.instance-${uuid}._app.${start}`;

function remembered(taskId: string, state: string, from: number, to: number): MesosTask {
  const statuses = [
    { state: 'TASK_STARTING', timestamp: from },
    { state, timestamp: to },
  ];
  return { id: taskId, executor_id: '', slave_id: 'S0', state, statuses };
}

it('an app has its present tasks, then those that have ended, the newest first', () => {
  const now = { id: id(3), state: 'TASK_RUNNING', host: 'a', slaveId: 'S0', ports: [31000], healthCheckResults: [] };
  const app = buildAppInfo({ id: '/shop/web', tasks: [{ ...now, startedAt: '1970-01-01T00:00:30.000Z' }] });
  const rows = tasksOfApp(app, [
    remembered(id(1), 'TASK_FAILED', 10, 11),
    remembered(id(2), 'TASK_FAILED', 20, 21),
    remembered(id(3), 'TASK_RUNNING', 30, 30),
    remembered(id(1, 'shop_web-old'), 'TASK_FAILED', 1, 2),
    remembered(id(1, 'shop_web_inner'), 'TASK_FAILED', 1, 2),
  ]);
  expect(rows.map(({ name, live, startedAt, endedAt }) => [name, live, startedAt, endedAt])).toEqual([
    ['6e9074ef, 2 restarts', true, 30_000, undefined],
    ['6e9074ef, 1 restart', false, 20_000, 21_000],
    ['6e9074ef', false, 10_000, 11_000],
  ]);
});

it('shows a task as lost with its node after the node has returned', () => {
  const lost = remembered(id(1), 'TASK_FAILED', 10, 11);
  const message = 'Executor did not reregister within 2secs';
  const app = buildAppInfo({ id: '/shop/web', tasks: [] });
  const [row] = tasksOfApp(app, [{ ...lost, statuses: [{ state: 'TASK_FAILED', timestamp: 11, message }] }]);
  expect(row?.end).toBe('lost with its node');
});

const listed = { id: id(2), state: 'TASK_RUNNING', host: 'a', ports: [], healthCheckResults: [] };

it('an old task has its own version, and not the resources of the current one', () => {
  const [v1, v2] = ['2026-01-01T00:00:00.000Z', '2026-01-02T00:00:00.000Z'];
  const app = buildAppInfo({
    id: '/shop/web',
    mem: 64,
    versionInfo: { lastConfigChangeAt: v2, lastScalingAt: v2 },
    tasks: [{ ...listed, version: v1 }],
    lastTaskFailure: { taskId: id(1), version: v2 },
  });
  const rows = tasksOfApp(app, [remembered(id(1), 'TASK_FAILED', 10, 11)]);
  expect(rows.map(({ version, mem }) => [version, mem])).toEqual([
    [v1, undefined],
    [v2, undefined],
  ]);
});

it('picks an unreachable task only if there is no other', () => {
  const tasks = [
    { ...listed, id: 'a', state: 'TASK_UNREACHABLE' },
    { ...listed, id: 'b' },
  ];
  const rows = tasksOfApp(buildAppInfo({ id: '/shop/web', tasks }), []);
  expect(pickMostRelevantTask(rows, undefined)?.id).toBe('b');
  expect(pickMostRelevantTask(rows.slice(0, 1), undefined)?.id).toBe('a');
});
