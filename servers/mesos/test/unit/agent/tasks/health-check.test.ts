import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { createManualClock } from '#test/support/manual-clock';
import { startHealthCheck } from '../../../../src/agent/tasks/health-check.ts';
import type { TaskProbeResult } from '../../../../src/agent/tasks/probe.ts';

const seconds = { delay_seconds: 0, interval_seconds: 1, timeout_seconds: 2, grace_period_seconds: 60 };

/** A health check that kills its task after two failures, and whose probes end when the test says so. */
function watch(start: Parameters<typeof startHealthCheck>[2]) {
  const clock = createManualClock();
  const reports: string[] = [];
  let answer = Promise.withResolvers<TaskProbeResult>();
  const running = startHealthCheck(
    { type: 'TCP', tcp: { port: 1 }, consecutive_failures: 2, ...seconds },
    { clock, prober: { probe: () => answer.promise }, environment: {}, directory: '/sandbox' },
    start,
    (healthy, kill) => reports.push(`${healthy ? 'healthy' : 'unhealthy'}${kill ? ', kill' : ''}`),
  );
  onTestFinished(() => running?.stop());
  /** Lets the next probe begin, and end after `ms`. @returns what was reported for it */
  return async (connected: boolean, ms = 0) => {
    answer = Promise.withResolvers();
    clock.advance(1000);
    clock.sleep(ms);
    answer.resolve({ kind: 'tcp', connected });
    await setImmediate();
    return reports.splice(0);
  };
}

test('a probe that fails long after its timeout, as when the machine was suspended, is not counted', async () => {
  const probe = watch({ last: undefined, runningForMs: 0 });
  expect(await probe(true)).toEqual(['healthy']);
  expect(await probe(false, 600_000)).toEqual([]);
  expect(await probe(false, 2000)).toEqual(['unhealthy']);
  expect(await probe(true, 600_000)).toEqual(['healthy']);
});

test.each([
  ['never healthy', undefined, []],
  ['healthy', true, ['unhealthy']],
  ['unhealthy', false, ['unhealthy, kill']],
])('a restarted agent grants the rest of the grace period only to a starting task: %s', async (_, last, reports) => {
  const probe = watch({ last, runningForMs: 5000 });
  expect(await probe(false)).toEqual(reports);
});
