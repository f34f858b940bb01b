import { expect, it } from 'vitest';
import { type AgentState, findPrepareTasks } from '../../../../../src/features/jobs/internal/prepare-tasks.ts';

const task = (state?: string, app = '/web') => ({
  id: 'job.1',
  framework_id: 'f1',
  ...(state && { state }),
  labels: [{ key: 'devcluster.job.prepare', value: app }],
});
const running = { tasks: [task('TASK_RUNNING')] };
const finished = { completed_tasks: [task('TASK_FINISHED')] };
const agentWith = (executor: object): AgentState => ({ frameworks: [{ executors: [executor] }] });

it.each<[string, object[], AgentState, number]>([
  ['counts a task that only the master lists', [running], {}, 1],
  ['counts a task on an unreachable agent', [{ unreachable_tasks: [task('TASK_UNREACHABLE')] }], {}, 1],
  ['counts a task that outlives its framework', [], agentWith(running), 1],
  ['counts a queued task', [], agentWith({ queued_tasks: [task()] }), 1],
  ['counts a task once', [running], agentWith(running), 1],
  ['believes an agent that the task has ended', [running], agentWith(finished), 0],
  ['ignores a task of an ended executor', [running], { frameworks: [{ completed_executors: [running] }] }, 0],
  ["ignores another app's job", [{ tasks: [task('TASK_RUNNING', '/web/api')] }], {}, 0],
])('%s', (_, frameworks, agent, count) => {
  expect(findPrepareTasks('/web', { frameworks }, [agent]).running).toHaveLength(count);
});

it('lists the framework of an ended job', () => {
  expect(findPrepareTasks('/web', { frameworks: [finished] }, [])).toEqual({ running: [], frameworkIds: ['f1'] });
});
