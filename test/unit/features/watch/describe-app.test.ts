import { expect, it } from 'vitest';
import type { WorkloadState } from '../../../../src/features/app-state/judge.ts';
import type { Incident } from '../../../../src/features/incidents/types.ts';
import { describeDeployed } from '../../../../src/features/watch/describe-app.ts';

const app = { workload: { id: '/web' }, runtime: 'running', isCertain: true } as WorkloadState;
const refusal = { kind: 'refused', sentence: 'its connection was refused', count: 1 } as Incident;
const failure = { kind: 'requests', sentence: 'GET / returned 500', count: 1 } as Incident;

it("doesn't call an app degraded for a refused connection", () => {
  expect(describeDeployed(app, [refusal], 0)).toEqual({ state: 'running' });
  expect(describeDeployed(app, [failure, refusal], 0)).toEqual({ state: 'degraded', detail: failure.sentence });
});
