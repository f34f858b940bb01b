import { expect, test } from 'vitest';
import { reportDeployments } from '../../../../src/cli/deploying/change-apps.ts';
import type { CommandContext } from '../../../../src/cli/table/spec.ts';

test('a removal that completes the upgrade of another app names only what it removed', () => {
  let printed = '';
  const output = { result: (_: unknown, text: string) => (printed = text) };
  const outcome = { id: 'd', version: '', seconds: 1, state: 'success' as const, apps: ['/shop/api', '/shop/web'] };
  reportDeployments({ output } as unknown as CommandContext, [outcome], { removedRoots: ['/shop/api'] });
  expect(printed).toBe('removed: /shop/api');
});
