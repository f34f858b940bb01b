import { expect, it } from 'vitest';
import { timeoutUnderTest } from '#test/support/deadline';
import { chooseProbeTimeout, planFirstProbe, planNextProbe } from '../../../src/async/probe-schedule.ts';

it('lets no extra probe of a server that never responds postpone the regular one, or use up its delay', () => {
  const checkMs = timeoutUnderTest(20_000);
  const waits: number[] = [];
  let probe = planFirstProbe(0, 15_000, true);
  for (; probe.isExtra; probe = planNextProbe(probe, probe.at + waits.at(-1)!, 60_000, true))
    waits.push(chooseProbeTimeout(probe, checkMs));
  expect(waits.slice(0, 3)).toEqual([1000, 1113, 2304]);
  expect(probe.at).toBeCloseTo(15_000, -1);
  expect(chooseProbeTimeout(probe, checkMs)).toBe(checkMs);
});
