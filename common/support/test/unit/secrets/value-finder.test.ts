import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { maskSecrets } from '../../../src/secrets/mask.ts';
import { mergeSpans, replaceSpans } from '../../../src/secrets/spans.ts';
import { createValueFinder } from '../../../src/secrets/value-finder.ts';

const runs = { seed: 1, numRuns: 1000 };
/** Few letters make values overlap, and contain each other. */
const createText = (minLength: number, maxLength: number) =>
  fc.string({ unit: fc.constantFrom(...'xxyé'), minLength, maxLength, size: 'max' });

/** Tries each value at each position. */
function findNaively(text: string, values: readonly string[]) {
  const findValue = (value: string) =>
    [...text].flatMap((_, start) => (text.startsWith(value, start) ? { start, end: start + value.length } : []));
  return mergeSpans(values.flatMap(findValue));
}

it('finds what a search for each value finds, also in further texts', async () => {
  const property = fc.property(fc.array(createText(1, 7)), fc.array(createText(0, 60)), (values, texts) => {
    const find = createValueFinder(values);
    for (const text of texts) expect(find(text)).toEqual(findNaively(text, values));
  });
  await fc.assert(property, runs);
});

it('masks in an encoded text what a search for each secret finds in the plain one', async () => {
  const escapeBytes = (character: string) => Buffer.from(character).toString('hex').replace(/../g, '%$&');
  const escapes = fc.array(fc.boolean(), { minLength: 60, maxLength: 60 });
  const property = fc.property(fc.array(createText(4, 7)), createText(0, 60), escapes, (known, text, isEscaped) => {
    const encoded = [...text].map((character, i) => (isEscaped[i] ? escapeBytes(character) : character)).join('');
    const expected = replaceSpans(text, findNaively(text, known), () => '(secret)');
    expect(decodeURIComponent(maskSecrets(encoded, { known, onlyKnown: true }))).toBe(expected);
  });
  await fc.assert(property, runs);
});
