import { expect, it } from 'vitest';
import { describeData, hasStateChanged } from '../../../../../src/features/jobs/internal/prepare-state.ts';
import { buildAppInfo } from '../../../../support/builders.ts';

const volumeOf = (app: string, digit: number) => `data_${app}#data#${String(digit).repeat(36)}`;

function createState({ cache = {}, live = ['cache.1'], volumes = [volumeOf('db', 1)] } = {}) {
  const app = buildAppInfo({
    id: '/cache',
    instances: 1,
    tasksRunning: 1,
    tasks: [{ id: 'cache.1' }],
    ...cache,
  });
  const listed = volumes.map((id) => ({ id, isInUse: true, isOnRootDisk: true }));
  return { app: 'same', ...describeData([app], listed, new Set(live)) };
}

const isDue = (present: Parameters<typeof createState>[0]) => hasStateChanged(createState(), createState(present));

it('is due if a dependency without a volume has restarted, even while Marathon lists its old task', () => {
  expect([isDue({}), isDue({ live: [] })]).toEqual([false, true]);
});

it("isn't due because a dependency lacks one of its instances", () => {
  expect(isDue({ cache: { instances: 2 } })).toBe(false);
});

it("isn't due because a dependency without a volume keeps crashing", () => {
  const cache = { tasks: [], tasksRunning: 0, lastTaskFailure: { state: 'TASK_FAILED', version: '2026' } };
  expect(isDue({ cache, live: [] })).toBe(false);
});

it("is due if any app's volume is created anew, but not for the first volume of another app", () => {
  expect(isDue({ volumes: [volumeOf('db', 2)] })).toBe(true);
  expect(isDue({ volumes: [volumeOf('db', 1), volumeOf('uploads', 2)] })).toBe(false);
});
