import { describe, expect, it } from 'vitest';
import {
  findInstancesBeforeScaling,
  findStoppedInstances,
} from '../../../../../src/features/app-lifecycle/internal/earlier-instances.ts';

/** Takes the instances by version, and returns the newest version first. */
const toHistory = (versions: Record<string, number>, configChangedAt?: string) =>
  Object.entries(versions)
    .map(([version, instances]) => ({ version, instances, configChangedAt }))
    .reverse();

describe('the number that `stop` has recorded', () => {
  const stoppedFrom = { version: 'v1', instances: 3 };

  it.each([
    ['holds after the stop', { v1: 3, v2: 0 }, 3],
    ['holds after an update of the stopped app', { v1: 3, v2: 0, v3: 0 }, 3],
    ['holds when Marathon has dropped the version that ran', { v2: 0, v3: 0 }, 3],
    ['is void after `scale 2` and `scale 0`', { v1: 3, v2: 0, v3: 2, v4: 0 }, undefined],
    ['is void for a new app with the same id', { v3: 0 }, undefined],
  ])('%s', (_, versions, expected) => {
    expect(findStoppedInstances({ stoppedFrom, versions: ['v2'] }, toHistory(versions))).toBe(expected);
  });

  it('holds if the command was killed before it learned its version', () => {
    expect(findStoppedInstances({ stoppedFrom, versions: [] }, toHistory({ v1: 3, v2: 0 }))).toBe(3);
  });

  it('is void after `remove`, also if Marathon keeps the old versions', () => {
    expect(findStoppedInstances({ versions: ['v2'] }, toHistory({ v1: 3, v2: 0, v3: 0 }))).toBeUndefined();
  });
});

describe('the number from before `scale 0`', () => {
  it("is the previous version's", () => {
    expect(findInstancesBeforeScaling(toHistory({ v1: 3, v2: 2, v3: 0 }, 'v1'))).toBe(2);
  });

  it('is unknown if the definition was deployed with 0 instances', () => {
    expect(findInstancesBeforeScaling(toHistory({ v1: 0 }, 'v1'))).toBeUndefined();
    expect(findInstancesBeforeScaling(toHistory({ v1: 3, v2: 0 }, 'v2'))).toBeUndefined();
  });
});
