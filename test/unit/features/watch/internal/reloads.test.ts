import { describe, expect, it } from 'vitest';
import type { Incident } from '../../../../../src/features/incidents/types.ts';
import { isExcusedByReload } from '../../../../../src/features/watch/internal/reloads.ts';

describe('an incident around a live save at the second 100', () => {
  const refusal = { kind: 'requests', gatewayFailure: 'unreachable' };
  const recovered = { recoveredAt: 'later' };

  it.each<[string, object, lastAt: number, now: number, isExcused: boolean]>([
    ['a refused connection during the reload', refusal, 101, 102, true],
    ['a failed check during the reload', { kind: 'unhealthy' }, 101, 109, true],
    ['a refused connection that has ended', { ...refusal, ...recovered }, 101, 200, true],
    ['a failed check that has ended', { kind: 'unhealthy', ...recovered }, 101, 200, true],
    ['an error of the earlier code', { kind: 'requests' }, 90, 101, true],
    ['a refused connection of an app that stays down', refusal, 101, 111, false],
    ['a check that fails before and after', { kind: 'unhealthy' }, 90, 111, false],
    ['a later refused connection', { ...refusal, ...recovered }, 120, 121, false],
    ['an error of the new code', { kind: 'requests' }, 101, 102, false],
    ['a crash of the new code', { kind: 'ended' }, 101, 102, false],
  ])('%s', (_title, fields, lastAt, now, isExcused) => {
    const incident = { ...fields, lastAt: new Date(lastAt * 1000).toISOString() } as Incident;
    expect(isExcusedByReload(incident, 100_000, now * 1000)).toBe(isExcused);
    expect(isExcusedByReload(incident, undefined, now * 1000)).toBe(false);
  });
});
