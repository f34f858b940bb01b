import { expect, it } from 'vitest';
import { removeTaskQuotes } from '../../../../../src/features/reports/internal/task-quotes.ts';

const filter = { isSelected: (id: string) => id === 'old', hasSelected: (app: string) => app === '/old' };

it.each<[string, (id: string) => unknown]>([
  ['output', (taskId) => ({ taskId, stream: 'stderr', text: 'quoted' })],
  ['a crash', (taskId) => ({ app: '/web', taskId, sentence: 'quoted', lines: ['quoted'], finalLines: ['quoted'] })],
  ['a diagnosis of an app', (id) => ({ app: `/${id}`, sentence: 'quoted', observations: [{ fact: 'quoted' }] })],
  ['a last failure', (taskId) => ({ id: '/web', lastTaskFailure: { appId: '/web', taskId, message: 'quoted' } })],
  ['a health check', (id) => ({ id, appId: '/web', healthCheckResults: [{ lastFailureCause: 'quoted' }] })],
  ['a readiness check', (taskId) => ({ taskId, lastResponse: { body: 'quoted' } })],
  ["Mesos' state", (id) => ({ id, statuses: [], container: { docker: { parameters: [{ value: 'quoted' }] } } })],
  ["an agent's log", (id) => `task ended task=${id} state=TASK_FAILED message="no quoted"`],
])('removes what %s quotes of a selected task, and of no other', (_, create) => {
  expect(JSON.stringify(removeTaskQuotes(create('old'), filter))).not.toContain('quoted');
  expect(removeTaskQuotes(create('new'), filter)).toEqual(create('new'));
});
