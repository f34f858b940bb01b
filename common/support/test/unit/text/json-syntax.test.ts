import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatCodeFrame, offsetToPosition } from '../../../src/text/code-frame.ts';
import { findJsonSyntaxError } from '../../../src/text/json-syntax.ts';

describe('a syntax error in JSON', () => {
  it('is found in exactly the texts that JSON.parse rejects', async () => {
    const agrees = (text: string) => {
      let valid = true;
      try {
        JSON.parse(text);
      } catch {
        valid = false;
      }
      const fault = findJsonSyntaxError(text);
      // Only the engine takes the last of two.
      if (fault && /^duplicate/.test(fault.what)) return;
      expect(fault === undefined, text).toBe(valid);
    };
    await fc.assert(fc.property(fc.string(), agrees));
    await fc.assert(fc.property(fc.json(), agrees));
    await fc.assert(
      fc.property(fc.json(), fc.nat(), fc.string({ maxLength: 1 }), (text, at, put) => {
        const i = at % (text.length + 1);
        agrees(text.slice(0, i) + put + text.slice(i + 1));
      }),
    );
  });

  it.each([
    ['{\n "a": 1,\n}', 2, 8, /comma before '}'/],
    ['{"a": 1 "b": 2}', 1, 9, /a comma or '}' is missing before '"'/],
    ['{"a": [1, 2', 1, 7, /closing ']' for this is missing/],
    ["{'a': 1}", 1, 2, /write " instead of '/],
    ['{a: 1}', 1, 2, /double quotes/],
    ['{"a": “b”}', 1, 7, /write " instead of “/],
    ['<html>', 1, 1, /a web page/],
    ['{}\n{}', 2, 1, /put them into a list/],
    ['{"a": tru}', 1, 7, /a value is expected/],
    ['{"a": "x', 1, 7, /no closing "/],
    ['{} x', 1, 4, /more text after the end/],
    ['{ // no', 1, 3, /no comments/],
    ['', 1, 1, /the end of the text/],
    ['{"a": {"b": 1},\n "\\u0061": 2}', 2, 2, /duplicate key 'a'/],
    ['{\n<<<<<<< HEAD\n "a": 1\n=======\n "a": 2\n>>>>>>> b\n}', 2, 1, /unresolved merge conflict/],
    ['{"a": 1,\n "b": 2\n>>>>>>> b\n}', 3, 1, /unresolved merge conflict/],
    ['{\u00a0"a": 1}', 1, 2, /U\+00A0/],
  ])('%j is reported with its position', (text, line, column, what) => {
    const fault = findJsonSyntaxError(text)!;
    expect([offsetToPosition(text, fault.offset), fault.what]).toEqual([{ line, column }, expect.stringMatching(what)]);
  });
});

describe('a code frame', () => {
  it('shows the lines around a position', () => {
    expect(formatCodeFrame('one\ntwo\nthree\nfour\nfive', { line: 3, column: 4 })).toBe(
      ['  1 | one', '  2 | two', '> 3 | three', '    |    ^', '  4 | four', '  5 | five'].join('\n'),
    );
  });

  it('keeps the position in a long line visible', () => {
    const lines = formatCodeFrame(`${'a'.repeat(500)}X${'b'.repeat(500)}`, { line: 1, column: 501 }).split('\n');
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(80);
    expect(lines[0]![lines[1]!.indexOf('^')]).toBe('X');
  });
});
