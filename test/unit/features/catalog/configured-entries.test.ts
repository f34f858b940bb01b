import { expect, it } from 'vitest';
import { isConfiguredEntry } from '../../../../src/features/catalog/configured-entries.ts';

it.each([
  ['postgres', '/catalog/postgres', true],
  ['postgres', '/catalog/postgres-2', false],
  ['postgres', '/postgres', false],
  ['kafka', '/catalog/kafka/broker', true],
  ['./entries/My_Search/', '/catalog/my-search', true],
  ['.', '/catalog/shop', true],
  ['https://example.com/team.git#main', '/catalog/team', true],
  ['git@example.com:team.git#main:entries/queue', '/catalog/queue', true],
])('tells whether the entry %s has the app %s', (entry, id, expected) => {
  expect(isConfiguredEntry({ id }, [entry], '/home/shop')).toBe(expected);
  expect(isConfiguredEntry({ id }, [{ entry, options: {} }], '/home/shop')).toBe(expected);
});
