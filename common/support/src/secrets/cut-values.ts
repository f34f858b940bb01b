// Finds what is left of a value at the end of a line that has been cut. A server masks a line before it cuts and stores
// it, but only the command knows the values from the user's shell.
import { cutMarker, maxQuotedLength } from '../text/cut-line.ts';
import type { Span } from './spans.ts';
import type { ValueFinder } from './value-finder.ts';

/** @param minLength how much of a value must be left, since a shorter part is in too many other texts */
export function createCutValueFinder(values: readonly string[], minLength: number): ValueFinder {
  let valuesByStart: Map<string, string[]> | undefined;
  const findEnding = (text: string, from: number, end: number): Span[] => {
    valuesByStart ??= Map.groupBy(values, (value) => value.slice(0, minLength));
    for (let start = Math.max(from, end - maxQuotedLength); start <= end - minLength; start++) {
      const candidates = valuesByStart.get(text.slice(start, start + minLength));
      if (candidates?.some((value) => value.startsWith(text.slice(start, end)))) return [{ start, end }];
    }
    return [];
  };
  return (text) => {
    const spans: Span[] = [];
    for (let from = 0, end = text.indexOf(cutMarker); end >= 0; from = end + 1, end = text.indexOf(cutMarker, from))
      spans.push(...findEnding(text, from, end));
    return spans;
  };
}
