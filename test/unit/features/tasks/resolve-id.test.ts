import { expect, it } from 'vitest';
import { indexIds, resolveId, workloadKinds } from '../../../../src/features/tasks/resolve-id.ts';

const index = indexIds(['/shop/web', '/shop/worker', '/billing/api'], ['/pair']);

it.each([
  ['/shop/web', 'app'],
  ['/pair', 'pod'],
  ['/shop', 'group'],
  ['/', 'unknown'],
])('resolves %s as %s', (id, kind) => {
  expect(resolveId(index, id)).toEqual({ kind });
});

it.each([
  ['/shpo', undefined, '/shop'],
  ['/shpo', workloadKinds, undefined],
  ['/piar', workloadKinds, '/pair'],
  ['/piar', ['app'], undefined],
  ['/bi', undefined, '/billing/api'],
  ['/billing', workloadKinds, '/billing/api'],
] as const)('for %s and the kinds %j, suggests %s', (id, kinds, suggestion) => {
  expect(resolveId(index, id, kinds)).toEqual({ kind: 'unknown', suggestion });
});
