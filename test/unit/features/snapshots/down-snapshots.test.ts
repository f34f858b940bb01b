import { describe, expect, it } from 'vitest';
import { selectObsoleteSnapshots } from '../../../../src/features/snapshots/down-snapshots.ts';

describe('the snapshots that a run of `down` replaces', () => {
  const own = { cluster: 'shop', isAutomatic: false, undo: { folder: '/main' } };
  const shared = { cluster: 'shop', isAutomatic: true };
  type Kind = typeof shared & { undo?: { folder?: string } };
  const at = (day: number, kind: Kind) => ({ name: `down-${day}`, createdAt: `2026-01-0${day}`, ...kind });
  /** Returns what is obsolete if `oldest` is followed by three runs of the kind `newer`. */
  const select = (oldest: Kind, newer: Kind) =>
    selectObsoleteSnapshots(
      [at(1, oldest), ...[2, 3, 4].map((day) => at(day, newer))],
      at(4, newer),
      (folder) => folder !== '/gone',
    ).map(({ name }) => name);

  it.each<[string, Kind, Kind]>([
    ['an undo of the same cluster', own, own],
    ['an undo from a folder that is gone', { ...own, undo: { folder: '/gone' } }, own],
    ['an undo of a cluster without a file', { ...own, undo: {} }, { ...own, undo: {} }],
    ['a snapshot for another checkout, by more of those', shared, shared],
  ])('include %s', (_, oldest, newer) => {
    expect(select(oldest, newer)).toEqual(['down-1']);
  });

  it.each<[string, Kind, Kind]>([
    ['a snapshot for another checkout', shared, own],
    ['an undo, by snapshots for another checkout', own, shared],
    ['the undo of another clone', { ...own, undo: { folder: '/clone' } }, own],
    ["the user's own snapshot", { cluster: 'shop', isAutomatic: false }, own],
  ])('spare %s', (_, oldest, newer) => {
    expect(select(oldest, newer)).toEqual([]);
  });

  it('count the trash with its run, and never include the new run', () => {
    const trash = (day: number) => ({ ...at(day, own), name: `down-${day}-trash-a` });
    const snapshots = [1, 2, 3, 4].flatMap((day) => [at(day, own), trash(day)]);
    const obsolete = selectObsoleteSnapshots(snapshots, at(1, own), () => true);
    expect(obsolete.map(({ name }) => name)).toEqual(['down-2', 'down-2-trash-a']);
  });
});
