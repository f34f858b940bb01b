import { valueOr } from '#support/errors';
import { testWithinLimit } from '#support/text/bounded-match';
import { PatternError } from './reader.ts';
import { translatePattern } from './translate.ts';

/** Why the pattern of a LIKE or UNLIKE constraint doesn't work here as it does in upstream Marathon. */
export interface PatternProblem {
  /** `invalid`: Java rejects it. `untranslatable`: Java may accept it, but it has no translation. */
  code: PatternError['code'];
  /** Whether the pattern is valid in JavaScript, and so is matched with that meaning. */
  isAccepted: boolean;
  /** Completes a sentence about the pattern: "has the escape \y, which Java rejects". */
  reason: string;
}

/** Far longer than a list of host names. Translating a much longer pattern would stall Marathon. */
const maxLength = 20_000;

function compilePattern(pattern: string): { regExp: RegExp | undefined; problem?: PatternProblem } {
  try {
    if (pattern.length > maxLength) throw new PatternError('untranslatable', `more than ${maxLength} characters`);
    const regExp = new RegExp(`^(?:${translatePattern(pattern)})$`, 'v');
    // The engine compiles at the first use, and only then reports that a pattern is too large for it.
    testWithinLimit(regExp, '');
    return { regExp };
  } catch (error) {
    const { code, message } =
      error instanceof PatternError ? error : new PatternError('untranslatable', 'a size or a form');
    // The fallback reads the pattern as JavaScript's. It is compiled alone first, so that `a)(b` isn't valid once
    // wrapped.
    const regExp = valueOr(() => new RegExp(`^(?:${new RegExp(pattern).source})$`), undefined);
    const verdict = code === 'invalid' ? 'Java rejects' : "devcluster can't translate from Java";
    return { regExp, problem: { code, isAccepted: regExp !== undefined, reason: `has ${message}, which ${verdict}` } };
  }
}

/** A cache by pattern, since Marathon matches the same few patterns with each offer. */
const compiledPatterns = new Map<string, ReturnType<typeof compilePattern>>();
const maxCompiled = 200;

function getCompiled(pattern: string): ReturnType<typeof compilePattern> {
  const result = compiledPatterns.get(pattern) ?? compilePattern(pattern);
  if (compiledPatterns.size >= maxCompiled) compiledPatterns.clear();
  compiledPatterns.set(pattern, result);
  return result;
}

/** @returns undefined if the pattern means the same here as in Java */
export function findPatternProblem(pattern: string): PatternProblem | undefined {
  return getCompiled(pattern).problem;
}

/** Whether the pattern matches the whole value, like Java's `String.matches`. A rejected pattern matches nothing. */
export function matchesPattern(pattern: string, value: string): boolean {
  const { regExp } = getCompiled(pattern);
  return regExp !== undefined && valueOr(() => testWithinLimit(regExp, value), false);
}
