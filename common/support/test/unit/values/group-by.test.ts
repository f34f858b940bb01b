import { expect, test } from 'vitest';
import { groupByEach } from '../../../src/values/group-by.ts';

test('groups items by their key, in order', () => {
  expect([...Map.groupBy(['ab', 'c', 'de'], (word) => word.length)]).toEqual([
    [2, ['ab', 'de']],
    [1, ['c']],
  ]);
});

test('puts an item into the group of each of its keys', () => {
  expect(Object.fromEntries(groupByEach(['ab', '', 'b'], (word) => [...word]))).toEqual({ a: ['ab'], b: ['ab', 'b'] });
});
