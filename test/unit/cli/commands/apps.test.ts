import { expect, test } from 'vitest';
import { formatAppsTable } from '../../../../src/cli/commands/apps.ts';
import { createStyle } from '../../../../src/cli/terminal/style.ts';
import type { ListedTask } from '../../../../src/features/app-state/listing.ts';
import type { WorkloadState } from '../../../../src/features/app-state/state.ts';

const createState = (running: number, desired: number, hasHealthChecks: boolean, unseenTaskIds: string[] = []) =>
  ({
    state: 'running',
    counts: { running, desired },
    hasHealthChecks,
    isCertain: true,
    unseenTaskIds,
  }) as WorkloadState;

const task = (host: string, state: string): ListedTask => ({
  id: `web.${host}`,
  host,
  ports: [8000],
  state,
  healthy: undefined,
});

test('the table of apps names no address on an unreachable node', () => {
  const tasks = [
    task('10.0.0.1', 'TASK_UNREACHABLE'),
    task('10.0.0.2', 'TASK_RUNNING'),
    task('10.0.0.3', 'TASK_RUNNING'),
  ];
  const counts = { instances: 3, tasksRunning: 2, tasksHealthy: 0, tasksUnhealthy: 0 };
  const document = { id: '/web', state: 'running' as const, ...counts, version: undefined, deployments: [], tasks };
  const apps = [{ document, state: createState(2, 3, false) }];
  expect(formatAppsTable(apps, false, createStyle(false)).split('\n')[1]).toMatch(/10\.0\.0\.2:8000 \+1$/);
});

test('the table of apps leads with the address of a running task, and leaves out those on a lost node', () => {
  const tasks = [
    { ...task('10.0.0.1', 'TASK_RUNNING'), node: 'node-1' },
    task('10.0.0.2', 'TASK_STAGING'),
    task('10.0.0.3', 'TASK_RUNNING'),
  ];
  const counts = { instances: 3, tasksRunning: 2, tasksHealthy: 0, tasksUnhealthy: 0 };
  const document = { id: '/web', state: 'running' as const, ...counts, version: undefined, deployments: [], tasks };
  const apps = [{ document, state: createState(1, 3, false, ['web.10.0.0.1']) }];
  expect(formatAppsTable(apps, false, createStyle(false)).split('\n')[1]).toMatch(/10\.0\.0\.3:8000 \+1$/);
});

const url = 'http://api.shop.samples.dev-alexandra.localhost:21000/';

function formatSample(columns: number, withTasks = false): string[] {
  const counts = { instances: 1, tasksRunning: 1, tasksHealthy: 1, tasksUnhealthy: 0 };
  const tasks = [{ ...task('10.0.0.2', 'TASK_RUNNING'), node: 'node-2' }];
  const document = {
    id: '/samples/shop/api',
    state: 'running' as const,
    ...counts,
    version: undefined,
    deployments: [],
    tasks,
  };
  const style = { ...createStyle(false), columns };
  return formatAppsTable([{ document, state: createState(1, 1, true), url }], withTasks, style, true).split('\n');
}

test.each([80, 90])("URLs that don't fit in %i columns follow in a table of their own", (columns) => {
  expect(formatSample(columns)).toEqual([
    'APP                RUNNING  HEALTH     WHERE',
    '/samples/shop/api  1/1      1 healthy  10.0.0.2:8000',
    '',
    'APP                URL',
    `/samples/shop/api  ${url}`,
  ]);
});

test('a URL that just fits stays in its row', () => {
  expect(formatSample(93).slice(1)).toEqual([`/samples/shop/api  1/1      1 healthy  ${url}`]);
});

test("a URL doesn't push a task's node out of its row", () => {
  expect(formatSample(93, true)[2]).toMatch(/10\.0\.0\.2:8000 {2}node-2$/);
});
