import { expect, it } from 'vitest';
import { listAppProgress } from '../../../../src/features/rollout/app-progress.ts';

type Observed = Parameters<typeof listAppProgress>[0];

const step = { actions: [{ action: 'ScaleApplication', app: '/web' }] };

it.each([
  ['up', 'runs', {}],
  ['starting', 'is slow', { diagnoses: [{ app: '/web', kind: 'starting' }] }],
  ['starting', "fails a check, but hasn't been killed", { diagnoses: [{ app: '/web', kind: 'unhealthy' }] }],
  ['broken', 'crashes', { diagnoses: [{ app: '/web', kind: 'ended' }] }],
  ['broken', "can't be placed", { diagnoses: [{ app: '/web', kind: 'unplaced' }] }],
  ['broken', 'is killed again and again', { killedIds: ['/web'] }],
  ['queued', 'is in a later step', { deployments: [{ steps: [{ actions: [] }, step], currentStep: 1 }] }],
  ['up', 'runs in the current step', { deployments: [{ steps: [step], currentStep: 1 }] }],
])('calls an app %s if it %s', (progress, _, fields) => {
  const observed = { workloads: [{ id: '/web', tasks: [] }], deployments: [], diagnoses: [], killedIds: [], ...fields };
  expect(listAppProgress(observed as unknown as Observed).get('/web')).toBe(progress);
});
