import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { sanitizeForTerminal } from '../../../src/text/terminal-text.ts';

describe('text for a terminal', () => {
  it.each([
    ['a title', 'a\x1b]0;owned\x07b', 'ab'],
    ['the clipboard', 'a\x1b]52;c;cm0gLXJm\x1b\\b', 'ab'],
    ['a link', '\x1b]8;;http://evil\x1b\\text\x1b]8;;\x1b\\', 'text'],
    ['a moved cursor', 'safe\x1b[1A\x1b[2K\x1b[10Dfake', 'safefake'],
    ['another screen', '\x1b[?1049h\x1bcx', 'x'],
    ['8-bit controls', 'a\x9b2Jb\x9d0;owned\x9cc\x85d', 'abcM-^Ed'],
    ['a device string', 'a\x1bP$q"p\x1b\\b', 'ab'],
    ['a string without an end', 'a\x1b]0;the rest\nnext', 'a0;the rest\nnext'],
    ['a line written over', 'rm -rf /\rls      ', 'rm -rf /^Mls      '],
    ['a line end of Windows', 'a\r\nb\r', 'a\nb'],
    ['backspaces, bells and zeros', 'a\bb\x07\x00\x7f', 'a^Hb^G^@^?'],
    ['sequences within sequences', '\x1b\x1b[K[2J', '^[[2J'],
    ['tabs and other languages', 'a\tb ü 語 🙂', 'a\tb ü 語 🙂'],
  ])('has only the readable part of %s', (_, text, shown) => {
    expect(sanitizeForTerminal(text, true)).toBe(shown);
  });

  it('keeps colours if requested, and resets them', () => {
    expect(sanitizeForTerminal('\x1b[1;31mred\n', true)).toBe('\x1b[1;31mred\x1b[0m\n');
    expect(sanitizeForTerminal('\x1b[1;31mred\n', false)).toBe('red\n');
  });

  it('never has control characters except colours', async () => {
    const piece = fc.constantFrom(
      '\x1b',
      '[',
      ']',
      '\x9b',
      '\x9d',
      '\x07',
      '\\',
      '2J',
      '31m',
      ';',
      'P',
      '\r',
      '\n',
      'x',
      '\x90',
    );
    // biome-ignore lint/suspicious/noControlCharactersInRegex: the escape character is what is looked for
    const color = /\x1b\[[0-9;:]*m/g;
    await fc.assert(
      fc.property(fc.array(piece), (pieces) => {
        const rest = sanitizeForTerminal(pieces.join(''), true).replaceAll(color, '');
        expect(rest).not.toMatch(/(?![\t\n])\p{Cc}/u);
      }),
    );
  });

  it('takes time in proportion to its length', () => {
    for (const piece of ['\x9d', '\x1b]', '\x1b[', '\x1b[1;', '\x90a'])
      expect(sanitizeForTerminal(piece.repeat(20_000), true)).toEqual(expect.any(String));
  });
});
