import { expect, it } from 'vitest';
import type { GroupInfo } from '#protocols/marathon/types';
import { describeDependents } from '../../../../src/console/model/dependents.ts';

const root = {
  id: '/',
  apps: [{ id: '/web', dependencies: ['/data/db'] }],
  groups: [
    { id: '/data', apps: [{ id: '/data/db' }, { id: '/data/db-2' }] },
    { id: '/shop', dependencies: ['/data'] },
  ],
} as unknown as GroupInfo;

it.each([
  ['/data/db', '/shop, /web depend on /data/db.'],
  ['/data/db-2', '/shop depends on /data/db-2.'],
  ['/web', undefined],
])('names the apps and groups that depend on %s', (id, expected) => {
  expect(describeDependents(root, id)).toBe(expected);
});
