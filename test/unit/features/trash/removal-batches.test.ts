import { expect, it } from 'vitest';
import type { VolumeLoss } from '../../../../src/features/trash/notices.ts';
import { planRemovalBatches } from '../../../../src/features/trash/removal-batches.ts';

/** Apps whose names begin with `db` have data. */
function planBatches(names: readonly string[], isInTurn = false): string[][] {
  const requests = names.map((name) => {
    const losses: VolumeLoss[] = name.startsWith('db') ? [{ app: `/${name}`, outcome: 'trash', volumes: ['v'] }] : [];
    return { name, losses };
  });
  return planRemovalBatches(requests, { isInTurn }).map((batch) => batch.map(({ name }) => name));
}

it('gives each removal of data a batch of its own, and keeps the order', () => {
  expect(planBatches(['a', 'b', 'db1', 'db2', 'c', 'd'])).toEqual([['a', 'b'], ['db1'], ['db2'], ['c', 'd']]);
});

it('gives every removal a batch of its own if they go in turn', () => {
  expect(planBatches(['a', 'b'], true)).toEqual([['a'], ['b']]);
});

it('limits the size of a batch', () => {
  const names = Array.from({ length: 40 }, (_, i) => `app-${i}`);
  expect(planBatches(names).map(({ length }) => length)).toEqual([32, 8]);
});
