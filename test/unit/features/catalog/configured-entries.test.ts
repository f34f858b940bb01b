import { expect, it } from 'vitest';
import { listEntryIds } from '../../../../src/features/catalog/configured-entries.ts';

it.each([
  ['postgres', '/catalog/postgres'],
  ['./entries/My_Search/', '/catalog/my-search'],
  ['.', '/catalog/shop'],
  ['https://example.com/team.git#main', '/catalog/team'],
  ['git@example.com:team.git#main:entries/queue', '/catalog/queue'],
])('gives the entry %s the id %s', (entry, id) => {
  expect(listEntryIds([entry, { entry, options: {} }], '/home/shop')).toEqual([id, id]);
});
