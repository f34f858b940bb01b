import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import {
  applyCoverage,
  describeInstanceCount,
  describeLargeGrowth,
  formatUpCount,
  secondsLeft,
  summarizeWorkload,
} from '../../../../src/console/model/workloads.ts';
import type { MarathonResponses } from '../../../../src/features/diagnosis/cause.ts';
import { diagnoseApps } from '../../../../src/features/diagnosis/diagnose.ts';
import { createFakeEvidence } from '../../features/fake-evidence.ts';

/** Answers of a Marathon whose apps fail in all possible ways. */
const recorded = JSON.parse(
  readFileSync(new URL('../../../fixtures/marathon/troubles.json', import.meta.url), 'utf8'),
) as MarathonResponses;
const troubles = await diagnoseApps(recorded, createFakeEvidence());
const troubleOf = (id: string) => troubles.find(({ app }) => app === id);

it('an app that does not run is shown as crashing, unhealthy, waiting or starting, by the reason', () => {
  const conditions = recorded.apps.map((app) => [
    app.id,
    summarizeWorkload(app, { diagnosis: troubleOf(app.id) }).condition,
  ]);
  expect(Object.fromEntries(conditions)).toMatchObject({
    '/crash': 'crashing',
    '/sick': 'unhealthy',
    '/shop/db': 'waiting',
    '/shop/web': 'waiting',
    '/young': 'starting',
  });
});

it('the time to the next try counts down to zero between two updates', () => {
  expect([0, 3.4, 60].map((seconds) => secondsLeft(troubleOf('/crash')!, seconds))).toEqual([33, 30, 0]);
});

it('keeps the problem of an app, but not its counts, while the page is out of date', () => {
  const sick = summarizeWorkload(recorded.apps.find(({ id }) => id === '/sick')!, { diagnosis: troubleOf('/sick') });
  const stale = applyCoverage(sick, { isUpToDate: false, hasDiagnosis: false, hasIncidents: true });
  expect([stale.condition, formatUpCount(stale), describeInstanceCount(stale)]).toEqual([
    'unhealthy',
    '? of 1',
    '? of 1 running',
  ]);
});

it('warns only of a scaling that adds very many instances', () => {
  const app = { id: '/web', instances: 200, cpus: 0.1, mem: 32 };
  expect([0, 250].map((desired) => describeLargeGrowth(app, desired))).toEqual([undefined, undefined]);
  expect(describeLargeGrowth(app, 300)).toMatch(/100 more instances, which need 10 cpu/);
});
