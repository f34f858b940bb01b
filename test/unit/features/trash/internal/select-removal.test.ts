import { expect, it } from 'vitest';
import { findRemoval, notInTrashHint } from '../../../../../src/features/trash/internal/select-removal.ts';
import type { Removal } from '../../../../../src/features/trash/removals.ts';

it('`trash restore` suggests the catalog entry of that name if the trash has it', () => {
  const removals = [{ app: '/catalog/postgres', bytes: 1, entries: [{}] } as Removal];
  expect(notInTrashHint(removals, '/postgres')).toBe('Did you mean `devcluster trash restore /catalog/postgres`?');
  expect(notInTrashHint(removals, '/redis')).toBe('`devcluster trash` lists what it has.');
  expect(notInTrashHint(removals, '/catalog/postgres')).toContain('choose with --id');
});

it('finds no empty removal by its id', () => {
  const removals = [{ id: 'empty', app: '/db', bytes: 0, missing: 0 } as Removal];
  const choice = { app: '/db', id: 'empty', target: '/db' };
  expect(findRemoval(removals, choice)).toBeUndefined();
});

it("doesn't suggest a volume that a restore has created", () => {
  const removals = [
    { id: 'new', app: '/db', bytes: 1, entries: [{ isPlaceholder: true }] },
    { id: 'mixed', app: '/db', bytes: 1, entries: [{ isPlaceholder: true }, {}] },
  ] as Removal[];
  expect(notInTrashHint(removals, '/db')).toContain('--id mixed');
});
