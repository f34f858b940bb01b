import { readCharacter, translateRange } from './characters.ts';
import { PatternError, type PatternReader, take } from './reader.ts';

/**
 * Translates a pattern of `java.util.regex.Pattern` to the source of a `RegExp` with the flag `v`. Host names and
 * attributes are single lines of ASCII text, so the flags `d`, `m`, `s` and `u` change nothing. JavaScript has no
 * atomic groups and no bare `(?i)`, and its `(?i:…)` also folds letters outside ASCII, so these are rewritten.
 * Backreferences are rejected, because the two languages treat unmatched groups differently. A test compares generated
 * patterns with the JDK.
 * @throws PatternError
 */
export function translatePattern(pattern: string): string {
  // Text that is quoted by `\Q…\E` is replaced by one escape for each character.
  const rest = pattern.replace(/\\Q(.*?)(?:\\E|$)|\\./gsu, (whole, quoted?: string) =>
    quoted === undefined ? whole : quoted.replace(/./gsu, (each) => `\\x{${each.codePointAt(0)?.toString(16)}}`),
  );
  const reader: PatternReader = { rest, flags: '', groupNames: [], atomicGroups: 0, isLookbehind: false };
  const source = readAlternatives(reader);
  if (reader.rest !== '') throw new PatternError('invalid', 'a closing parenthesis without an opening one');
  return source;
}

function readAlternatives(reader: PatternReader): string {
  let source = '';
  while (!take(reader, /^(?=\)|$)/)) {
    if (readFlags(reader, /^\(\?([a-zA-Z]*)(?:-([a-zA-Z]*))?\)/)) continue;
    source += take(reader, /^\|/) ? '|' : readQuantifier(reader, readAtom(reader));
  }
  return source;
}

function readFlags(reader: PatternReader, token: RegExp): boolean {
  const [whole, on = '', off = ''] = take(reader, token) ?? [];
  if (/[^idmsuxUc]/.test(on + off)) throw new PatternError('invalid', 'an unknown flag');
  if (/[Uc]/.test(on)) throw new PatternError('untranslatable', `the flags (?${on})`);
  reader.flags = [...new Set(reader.flags + on)].filter((flag) => !off.includes(flag)).join('');
  return whole !== undefined;
}

function readAtom(reader: PatternReader): string {
  if (take(reader, /^\(/)) return readGroup(reader);
  if (take(reader, /^\[/)) return readClass(reader);
  if (take(reader, /^[*+?]/)) throw new PatternError('invalid', 'a quantifier with nothing to repeat');
  // Java applies such a quantifier to the empty text.
  if (take(reader, /^(?=\{)/)) return '';
  const [symbol] = take(reader, /^(?:[.^$]|\\[AGZzB]|\\b(?!\{g))/) ?? [];
  if (symbol) return symbol.replace(/\\[AG]/, '^').replace(/\\[Zz]/, '$');
  // A reference to a group that took no part in the match fails in Java, but succeeds in JavaScript.
  if (take(reader, /^\\(?:[1-9]|k<)/)) throw new PatternError('untranslatable', 'a backreference');
  const character = readCharacter(reader);
  return typeof character === 'string' ? character : `[${translateRange(character, character, reader.flags)}]`;
}

function readQuantifier(reader: PatternReader, atom: string): string {
  const [quantifier, min, max] = take(reader, /^(?:[*+?]|\{(\d+)(?:,(\d*))?\})/) ?? [];
  // `readAtom` returns '' only before a `{`, which must then begin a quantifier.
  const isInvalidRange = quantifier ? max && Number(max) < Number(min) : atom === '';
  if (isInvalidRange) throw new PatternError('invalid', 'a { that begins no range of repetitions');
  if (!quantifier) return atom;
  // `?` makes the quantifier lazy, and `+` makes it possessive.
  const [mode = ''] = take(reader, /^[?+]/) ?? [];
  const repeated = `(?:${atom})${quantifier}`;
  return mode === '+' ? makeAtomic(reader, repeated) : `${repeated}${mode}`;
}

/** JavaScript has no atomic groups, but it never backtracks into a lookahead. */
function makeAtomic(reader: PatternReader, source: string): string {
  if (reader.isLookbehind) throw new PatternError('untranslatable', 'an atomic match in a lookbehind');
  const name = `atomic${reader.atomicGroups++}`;
  return `(?=(?<${name}>${source}))\\k<${name}>`;
}

function readGroup(reader: PatternReader): string {
  const { flags, isLookbehind } = reader;
  const opening = readOpening(reader);
  reader.isLookbehind ||= /^\?<[=!]/.test(opening);
  const inside = readAlternatives(reader);
  if (!take(reader, /^\)/)) throw new PatternError('invalid', 'an unclosed group');
  // Flags that were set inside the group end with it.
  Object.assign(reader, { flags, isLookbehind });
  return opening === '?>' ? makeAtomic(reader, inside) : `(${opening}${inside})`;
}

/** Reads what follows a group's `(`. Without backreferences, no group needs to capture. */
function readOpening(reader: PatternReader): string {
  const [special] = take(reader, /^\?(?:<?[=!]|>)/) ?? [];
  if (special) return special;
  if (readFlags(reader, /^\?([a-zA-Z]*)(?:-([a-zA-Z]*))?:/)) return '?:';
  const [whole, name = ''] = take(reader, /^(?:\?<([a-zA-Z][a-zA-Z\d]*)>|(?!\?))/) ?? [];
  if (whole === undefined || reader.groupNames.includes(name))
    throw new PatternError('invalid', 'an unknown kind of group, or a name that is malformed or used twice');
  if (name) reader.groupNames.push(name);
  return '?:';
}

/** Reads a class after its `[`. A `]` at its start is an ordinary character, and `&&` intersects its parts. */
function readClass(reader: PatternReader): string {
  const [negation = ''] = take(reader, /^\^/) ?? [];
  const operands = [''];
  do {
    if (take(reader, /^&&/)) operands.push('');
    else operands[operands.length - 1] += take(reader, /^\[/) ? readClass(reader) : readRange(reader);
  } while (!take(reader, /^\]/));
  if (operands.includes('')) throw new PatternError('untranslatable', '&& without a class on each side');
  return `[${negation}${operands.map((operand) => `[${operand}]`).join('&&')}]`;
}

function readRange(reader: PatternReader): string {
  const first = readCharacter(reader);
  if (typeof first === 'string') return first;
  const last = take(reader, /^-(?![[\]])/) ? readCharacter(reader) : first;
  if (typeof last === 'string' || last < first) throw new PatternError('invalid', 'an illegal range of characters');
  return translateRange(first, last, reader.flags);
}
