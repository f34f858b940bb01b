import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { skippedWithout } from '#test/support/skipped';
import { validateConstraint } from '../../../../src/marathon/definition/constraint-errors.ts';
import { findPatternProblem, matchesPattern } from '../../../../src/marathon/patterns/match.ts';

const r = String.raw;
const errorsOf = (pattern: string) => validateConstraint(['rack', 'LIKE', pattern]);

/** A pattern, a value that it matches, and one that it doesn't. */
const examples = [
  ['(?i)GPU-.*', 'gpu-1', 'cpu-1'],
  ['a(?i)b|c', 'C', 'Ab'],
  ['(?i:a)b', 'Ab', 'AB'],
  ['(?i)[^a-c]', 'D', 'B'],
  ['(?x) a b # a comment', 'ab', 'a b'],
  [r`node-\p{Digit}+`, 'node-12', 'node-p{Digit}'],
  [r`[\p{Alpha}_]\P{Alnum}`, '_-', 'a1'],
  [r`\Q10.0.\E\d+`, '10.0.7', '10x0.7'],
  [r`\Qa.b`, 'a.b', 'axb'],
  ['a*+b|c++c', 'aab', 'cc'],
  ['(?>a|ab)c', 'ac', 'abc'],
  ['[a-z&&[^b]]', 'a', 'b'],
  ['[]a]', ']', 'b'],
  [r`\Aa\-b\z`, 'a-b', 'Aa-bz'],
] as const;

describe('patterns of constraints', () => {
  it.each([
    [r`(\d+)+x`, '1'.repeat(60), '1x'],
    [r`(\d+)+x\y`, '1'.repeat(60), '1xy'],
    ['x|(|){60}y', '', 'x'],
  ])('gives up on %s where it backtracks without end, and still matches other values', (pattern, endless, value) => {
    expect(matchesPattern(pattern, endless)).toBe(false);
    expect(matchesPattern(pattern, value)).toBe(true);
  });

  it.each(examples)('reads %s as Java does', (pattern, matching, other) => {
    expect(errorsOf(pattern)).toEqual([]);
    expect(findPatternProblem(pattern)).toBeUndefined();
    expect([matchesPattern(pattern, matching), matchesPattern(pattern, other)]).toEqual([true, false]);
  });

  it.each([
    ['a{', 'a{', 'invalid'],
    ['[^]', 'x', 'invalid'],
    [r`\y`, 'y', 'invalid'],
    [r`(a)\1`, 'aa', 'untranslatable'],
  ])('keeps the JavaScript meaning of %s, and reports it', (pattern, value, code) => {
    expect(errorsOf(pattern)).toEqual([]);
    expect(matchesPattern(pattern, value)).toBe(true);
    expect(findPatternProblem(pattern)).toMatchObject({ code, isAccepted: true });
  });

  it.each(['(', 'a)(b', '*', '(?z)a', '[b-a]'])("rejects %s with upstream's message", (pattern) => {
    expect(errorsOf(pattern)).toEqual(['is not a valid regular expression']);
  });

  it('names what it cannot translate', () => {
    expect(errorsOf(r`(?i)\p{InGreek}`)).toEqual([
      r`has the class \p{InGreek}, which devcluster can't translate from Java`,
    ]);
    expect(errorsOf(`(?i)${'a'.repeat(20_000)}`)).toEqual([expect.stringContaining('more than 20000 characters')]);
  });

  it.skipIf(skippedWithout('javac', 'patterns against the JDK'))(
    'agrees with the JDK',
    { tags: ['slow'] },
    async () => {
      const tokens =
        r`a b A 1 - _ . * + ? *+ ++ ( ) ) (?: (?i) (?i: (?-i) (?x) (?> (?= (?! [ [^ ] ] a-z &&[^b] ^ $ {2} {1,2} {
      \d \W \s \h \b \A \z \Q \E \p{Digit} \p{Lower} \P{Alpha} \p{Lu} \pL \p{Punct} \x41 \0141 \. \y #`.split(/\s+/);
      const generated = fc
        .array(fc.constantFrom(...tokens, ' '), { minLength: 1, maxLength: 7 })
        .map((each) => each.join(''));
      const patterns = [
        ...examples.map(([pattern]) => pattern),
        ...(await fc.sample(generated, { numRuns: 3000 })),
      ].filter((pattern) => findPatternProblem(pattern)?.code !== 'untranslatable');
      const values = ['', ...'abAB1-_. ]^', 'aa', 'aA', 'a1', '11', ...examples.flatMap(([, ...both]) => both)];
      const program = join(import.meta.dirname, '../../../../../../test/support/MatchPatterns.java');
      const results = execFileSync('java', [program, ...values], {
        input: patterns.join('\n'),
        encoding: 'utf8',
      }).split('\n');
      const evaluate = (pattern: string) =>
        findPatternProblem(pattern)
          ? 'invalid'
          : values.map((value) => Number(matchesPattern(pattern, value))).join('');
      expect(patterns.filter((pattern, i) => evaluate(pattern) !== results[i])).toEqual([]);
    },
  );
});
