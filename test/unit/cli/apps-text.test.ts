import { expect, test } from 'vitest';
import type { AppListing, ListedTask } from '../../../src/apps/listing.ts';
import { formatAppsTable } from '../../../src/cli/commands/apps.ts';
import { createStyle } from '../../../src/cli/terminal/style.ts';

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
  const document = { id: '/web', ...counts, version: undefined, deployments: [], tasks };
  const apps: AppListing[] = [{ document, instancesRunning: 2, checked: false }];
  expect(formatAppsTable(apps, false, createStyle(false)).split('\n')[1]).toMatch(/10\.0\.0\.2:8000 \+1$/);
});
