import { expect, it } from 'vitest';
import { buildTextFilter } from '../../../src/text/word-filter.ts';

it.each([
  ['', true],
  ['REFUSED connection', true],
  ['refused -db', false],
  ['-', true],
  ['"connection refused"', true],
  ["'connection refused' db", true],
  ['"refused connection"', false],
  ['-"connection refused"', false],
  ['"connection ref', true],
  ['"host":"db"', true],
  ['"host":"web"', false],
  ['"-db"', false],
])('the filter %s gives %s', (filter, isMatch) => {
  expect(buildTextFilter(filter)('Connection refused - {"host":"db"}')).toBe(isMatch);
});
