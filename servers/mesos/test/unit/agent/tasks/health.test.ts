import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { evaluateRegularProbe, type HealthCheckState, readHealthSettings } from '../../../../src/agent/tasks/health.ts';

/** The reports for a series of probes, one per second, with a grace period of 10. */
function tell(series: string, maxFailures = 3): string[] {
  let health: HealthCheckState = { graceUntil: 10_000, initializing: true, failures: 0, reported: undefined };
  return [...series].map((probe, second) => {
    const verdict = evaluateRegularProbe(health, probe === '+', second * 1000, maxFailures);
    health = verdict.health;
    return `${verdict.healthy ?? ''}${verdict.kill ? ' kill' : ''}`;
  });
}

describe('health', () => {
  test('is reported at the first success, and then only when it changes', () => {
    expect(tell('+++')).toEqual(['true', '', '']);
  });

  test('is reported for every failure, and once for the next success', () => {
    expect(tell('+--++')).toEqual(['true', 'false', 'false', 'true', '']);
  });

  test("isn't affected by failures within the grace period, until the first success", () => {
    expect(tell('------+')).toEqual(['', '', '', '', '', '', 'true']);
    expect(tell('--+--', 2)).toEqual(['', '', 'true', 'false', 'false kill']);
  });

  test('ends the task after so many failures in a row once the grace period is over', () => {
    expect(tell('-'.repeat(14)).slice(10)).toEqual(['', 'false', 'false', 'false kill']);
    expect(tell('+--+---')).toEqual(['true', 'false', 'false', 'true', 'false', 'false', 'false kill']);
  });

  test('with no failures allowed ends the task at the first', () => {
    expect(tell('+-', 0)).toEqual(['true', 'false kill']);
  });

  test('never kills the task before that many failures in a row', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom('+', '-') }), fc.integer({ min: 1, max: 5 }), (series, max) => {
        const first = tell(series, max).findIndex((told) => told.endsWith('kill'));
        if (first >= 0) expect(series.slice(first - max + 1, first + 1)).toBe('-'.repeat(max));
      }),
    );
  });

  test('has the defaults of Mesos', () => {
    expect(readHealthSettings({})).toEqual({
      delayMs: 15_000,
      intervalMs: 10_000,
      timeoutMs: 20_000,
      graceMs: 10_000,
      maxFailures: 3,
    });
  });
});
