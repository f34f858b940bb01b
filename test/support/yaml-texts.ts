import * as fc from 'fast-check';
import { unicodeText } from './unicode-text.ts';

const joined = (...parts: string[]) => fc.string({ unit: fc.constantFrom(...parts), maxLength: 6 });

/** Any text, but mostly what readers of YAML take for something else. */
export const anyText = fc.oneof(
  unicodeText(),
  fc.string(),
  joined(...'0179_.+-:eExXoObBF'),
  joined(...'a \n\n\t\r\x7f\x85\xa0\u2028\u2029\ufeff\uffff\x1b#:?-,"\'\\%|>{[', '---', '...'),
  fc.constantFrom('y', 'No', 'on', '~', 'null', '<<', '=', '.inf', '.NaN', '2001-01-01', '2001-1-1 1:2:3', '0X1F'),
);

/** A document with the text as a key, a value, an item, and in a list whose items take one line. */
export const inEveryPlace = (text: string) => ({
  map: { [text]: text },
  list: [text],
  env: [{ name: text, value: text }],
  last: text,
});
