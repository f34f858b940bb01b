import { expect, it } from 'vitest';
import { listUnstoredDefinitions } from '../../../../../src/features/watch/internal/run-rollout.ts';
import type { Attempt } from '../../../../../src/features/watch/internal/schedule.ts';

it("doesn't send a broken app's sibling again, unless its change may not have arrived", () => {
  const members = [
    { goal: 'deploy', sent: { definition: { id: '/changed' } } },
    { goal: 'confirm', sent: { definition: { id: '/unchanged' } } },
    { goal: 'follow', sent: { definition: { id: '/running' }, progress: 'up' } },
    { goal: 'follow', sent: { definition: { id: '/unobserved' } } },
  ] as Attempt[];
  expect(listUnstoredDefinitions(members)).toEqual([{ id: '/changed' }, { id: '/unobserved' }]);
});
