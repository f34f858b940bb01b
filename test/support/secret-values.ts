// Generates secrets of the forms that masking has to cope with, and finds their remains in output.
import * as fc from 'fast-check';

export interface Secret {
  value: string;
  /** The random words in the value. No part of them may show. */
  words: string[];
}

/** No output has a run of these letters by chance. */
const word = fc.string({ unit: fc.constantFrom(...'GHJKQVWXZgjkqvwxz'), minLength: 16, maxLength: 24 });
const minVisibleLength = 6;

const forms: readonly ((first: string, second: string) => string)[] = [
  (first, second) => `${first}${second}`,
  // JSON and URLs escape these characters.
  (first, second) => `${first}"\\ &é${second}`,
  // An agent removes the password or token from these by its position, even if it doesn't know the value.
  (first, second) => `https://bob:${first}@hooks.example/${second}`,
  (first, second) => `Account=${first};token=${second}`,
  // A program may print this line by line.
  (first, second) => `${first}\n${second}`,
];

/** One secret of each form. */
export const secretsOfAllForms: fc.Arbitrary<Secret[]> = fc.tuple(
  ...forms.map((form) => fc.tuple(word, word).map((words) => ({ value: form(...words), words }))),
);

/** Lists the lines of an output that show a part of one of the secrets. */
export function findLeaks(output: string, secrets: readonly Secret[]): string[] {
  const listParts = (text: string) =>
    Array.from({ length: text.length - minVisibleLength + 1 }, (_, i) => text.slice(i, i + minVisibleLength));
  const parts = secrets.flatMap(({ words }) => words).flatMap(listParts);
  return output.split('\n').filter((line) => parts.some((part) => line.includes(part)));
}
