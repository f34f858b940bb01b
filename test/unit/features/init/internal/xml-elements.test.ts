import { expect, test } from 'vitest';
import {
  extractElements,
  hasElement,
  listAllTexts,
  listElements,
  listTexts,
  removeClosedElements,
  removeComments,
  removeElements,
  removeTexts,
} from '../../../../../src/features/init/internal/xml-elements.ts';

test('removes comments, also one that never ends', () => {
  expect(removeComments('<a><!-- <b>\n --></a><!-- <c>')).toBe('<a></a>');
});

test('extracts elements by their whole names, with their children', () => {
  expect(extractElements('<ab>0</ab><a>\n<b>1</b></a><b>2</b>', 'a', 'b')).toEqual(['<a>\n<b>1</b></a>', '<b>2</b>']);
});

test('lets an unclosed element run to the end', () => {
  expect(extractElements('<r><a>1<b>2</b>', 'a')).toEqual(['<a>1<b>2</b>']);
  expect(removeElements('<r><a>0</a><a>1<b>2</b>', 'a')).toBe('<r>');
});

test('keeps an unclosed element when it removes the closed ones', () => {
  expect(removeClosedElements('<r><a>0</a><a>1<b>2</b>', 'a')).toBe('<r><a>1<b>2</b>');
});

test('lists the elements at all depths, with their text as it is written', () => {
  expect(listElements('<a><b.c-d> x &amp; y </b.c-d></a>')).toEqual([
    { name: 'a', text: '' },
    { name: 'b.c-d', text: ' x &amp; y ' },
  ]);
});

test('skips self-closing elements and those with attributes', () => {
  expect(listTexts('<a/><a b="c">1</a><a>2</a><ab>3</ab>', 'a')).toEqual(['2']);
  expect(hasElement('<a/><a b="c">1</a>', 'a')).toBe(false);
  expect(hasElement('<a></a>', 'a')).toBe(true);
});

test('lists the text after every kind of tag', () => {
  expect(listAllTexts('<a b="c">1<d/>2</a>3')).toEqual(['1', '2', '3']);
});

test('removes the text of chosen elements', () => {
  expect(removeTexts('<a>1</a><a>2</a>', ({ name, text }) => name === 'a' && text === '2')).toBe('<a>1</a><a></a>');
});
