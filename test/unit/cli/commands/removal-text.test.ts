import { expect, it } from 'vitest';
import { describeRemovals } from '../../../../src/cli/cluster/down-text.ts';
import { notInTrashHint } from '../../../../src/cli/commands/trash.ts';
import type { Removal } from '../../../../src/features/trash/removals.ts';

it('`down --all` speaks of one cluster in the singular', () => {
  expect(describeRemovals(['a'], false)).toBe('Removed a. Its data is deleted.');
  expect(describeRemovals(['a', 'b'], true)).toBe('Removed a, b. Their data is kept for the next `up`.');
});

it('`trash restore` suggests the catalog entry of that name if the trash has it', () => {
  const removals = [{ app: '/catalog/postgres', bytes: 1 } as Removal];
  expect(notInTrashHint(removals, '/postgres')).toBe('Did you mean `devcluster trash restore /catalog/postgres`?');
  expect(notInTrashHint(removals, '/redis')).toBe('`devcluster trash` lists what it has.');
  expect(notInTrashHint(removals, '/catalog/postgres')).toContain('choose with --id');
});
