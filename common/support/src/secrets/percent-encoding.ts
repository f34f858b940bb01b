// Finds a value in a text however it is percent-encoded. Each client escapes other bytes, so the encodings can't be
// listed. Instead, the text and the value are both reduced to their bytes, and those are compared.
import { createValueFinder, type ValueFinder } from './value-finder.ts';

/** Each pattern matches what isn't its own byte. The second also undoes repeated encoding, as in a redirect's URL. */
const encodedOnce = /%[\da-fA-F]{2}|[+\u{80}-\u{10ffff}]/gu;
const encodedRepeatedly = /%(?:25){0,3}[\da-fA-F]{2}|[+\u{80}-\u{10ffff}]/gu;
const unencoded = /[+\u{80}-\u{10ffff}]/gu;

/** Returns a function that finds the encoded spellings of the values. Its spans may overlap. */
export function createEncodingFinder(values: readonly string[]): ValueFinder {
  let findBytes: ValueFinder | undefined;
  return (text) => {
    if (values.length === 0 || !/[%+]/.test(text)) return [];
    // A value may have escapes of its own, which a client leaves as they are or escapes once more.
    findBytes ??= createValueFinder(
      values.flatMap((value) => [toBytes(value, unencoded), toBytes(value, encodedOnce)]),
    );
    return (text.includes('%25') ? [encodedOnce, encodedRepeatedly] : [encodedOnce]).flatMap((pattern) => {
      const spans = findBytes!(toBytes(text, pattern));
      const offsets = spans.length > 0 ? listOffsets(text, pattern) : [];
      return spans.map(({ start, end }) => ({ start: offsets[start]!, end: offsets[end]! }));
    });
  };
}

/** Returns one character for each byte. A plus becomes a space, since it may stand for one. */
function toBytes(text: string, pattern: RegExp): string {
  return text.replace(pattern, decodeUnit);
}

function decodeUnit(unit: string): string {
  const bytes = unit.startsWith('%') ? [Number.parseInt(unit.slice(-2), 16)] : new TextEncoder().encode(unit);
  return String.fromCharCode(...bytes).replace('+', ' ');
}

/** Lists where each byte starts in the text, and where the last one ends. */
function listOffsets(text: string, pattern: RegExp): number[] {
  const offsets: number[] = [];
  let next = 0;
  for (const { 0: unit, index } of text.matchAll(pattern)) {
    while (next < index) offsets.push(next++);
    offsets.push(...Array.from(decodeUnit(unit), () => index));
    next += unit.length;
  }
  while (next <= text.length) offsets.push(next++);
  return offsets;
}
