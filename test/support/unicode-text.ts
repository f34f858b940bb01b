import * as fc from 'fast-check';

const surrogates = { first: 0xd800, count: 0x800 };

const character = fc.nat(0x10ffff - surrogates.count).map(
  (index) => String.fromCodePoint(index < surrogates.first ? index : index + surrogates.count),
  (text) => {
    const code = typeof text === 'string' && /^\P{Cs}$/u.test(text) ? text.codePointAt(0) : undefined;
    if (code === undefined) throw new Error('not one character');
    return code < surrogates.first ? code : code - surrogates.count;
  },
);

/** The values of `fc.string({ unit: 'binary' })`, which first spends over a second on a table of all characters. */
export const unicodeText = (limits: { maxLength?: number } = {}) => fc.string({ unit: character, ...limits });
