import { expect, it } from 'vitest';
import type { MarathonClient } from '../../../../src/clients/marathon.ts';
import { withIdSuggestion } from '../../../../src/features/tasks/find-workload.ts';
import { DevclusterError } from '../../../../src/support/errors.ts';

const marathon = {
  apps: async () => [{ id: '/shop/web' }, { id: '/shop/worker' }],
  pods: async () => [],
} as unknown as MarathonClient;

it.each([
  ['/shop/wbe', 'Did you mean /shop/web?'],
  ['/worker', 'Did you mean /shop/worker?'],
  ['/something-else', 'See the list.'],
])('for %s, the hint is: %s', async (id, hint) => {
  const error = new DevclusterError('notFound', 'NO_SUCH_APP', 'There is none', { hint: 'See the list.' });
  expect(await withIdSuggestion(marathon, id, error)).toMatchObject({ code: 'NO_SUCH_APP', hint });
});
