import { expect, it } from 'vitest';
import { describeRemovals } from '../../../../src/cli/cluster/down-text.ts';

it('`down --all` speaks of one cluster in the singular', () => {
  expect(describeRemovals({ names: ['a'], removed: ['a'], leftBehind: [], keepsData: false })).toBe(
    'Removed a. Its data is deleted.',
  );
  expect(describeRemovals({ names: ['a', 'b'], removed: ['a', 'b'], leftBehind: [], keepsData: true })).toBe(
    'Removed a, b. Their data is kept for the next `up`.',
  );
});
