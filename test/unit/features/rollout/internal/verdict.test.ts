import { expect, it } from 'vitest';
import { type AppCheck, decideVerdict, type Goal } from '../../../../../src/features/rollout/internal/verdict.ts';
import { healthyApp } from '../../scripted-marathon.ts';

const goal = {
  result: { version: '2' },
  deadline: 10_000,
  confirm: { end: { state: 'success' }, stayUpMs: 1000 },
} as Goal;
const ours = { apps: [healthyApp('/web', { healthChecks: [] })], pods: [] };
const events = { end: undefined, broken: true, startCount: 2, endCount: 0, upMs: 1500 };

it.each([
  ['counts uptime from before the check', { upMs: 1000 }, 'done'],
  ["doesn't count uptime during the check", { upMs: 999 }, 'pending'],
  ["doesn't count the uptime of an earlier task", { upMs: 1000, startCount: 1 }, 'pending'],
])('after the event stream broke, the verdict %s', (_, before, kind) => {
  const check = { responses: ours, ours, diagnoses: [], blockingFindings: [], eventsBefore: { ...events, ...before } };
  expect(decideVerdict(goal, { now: 0, events, check: check as unknown as AppCheck }).kind).toBe(kind);
});
