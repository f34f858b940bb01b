import { expect, test } from 'vitest';
import {
  defaultRemoval,
  type LocatedTrashEntry,
  removalsOf,
  replacementTime,
} from '../../../../src/features/trash/removals.ts';

function entry(removedAt: number, more: Partial<LocatedTrashEntry> = {}): LocatedTrashEntry {
  const volume = `db#data#${'0'.repeat(36)}`;
  const id = `${removedAt}`;
  return { id, node: 'node-1', volume, instance: id, reason: 'removed', removedAt, trashedAt: 0, volumes: 1, ...more };
}

test('repeating a restore that replaced an empty volume takes no older removal', () => {
  const removals = removalsOf([entry(1), entry(3, { reason: 'replaced', bytes: 0 })]);
  expect(defaultRemoval(removals, '/db')).toBeUndefined();
});

test('what a restore replaces is the newest removal, and joins an earlier attempt only if that has moved data', () => {
  const timeOf = (only: LocatedTrashEntry, now: number) =>
    replacementTime(removalsOf([only])[0]!, removalsOf([only]), now);
  const restore = { startedAt: 20, instances: 1 };
  expect(timeOf(entry(10), 5)).toBe(11);
  expect(timeOf(entry(10, { restore }), 30)).toBe(30);
  expect(timeOf(entry(10, { restore: { ...restore, into: 'volume' } }), 30)).toBe(20);
});

test('an empty removal is restored, unless one with data has come since the last restore', () => {
  const chosen = (...entries: LocatedTrashEntry[]) => defaultRemoval(removalsOf(entries), '/db')?.removedAt;
  const empty = entry(5, { bytes: 0 });
  expect(chosen(empty)).toBe(5);
  expect(chosen(entry(1), empty)).toBe(1);
  expect(chosen(entry(1), entry(3, { reason: 'replaced' }), empty)).toBe(5);
});
