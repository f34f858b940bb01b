import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  allLines,
  appendText,
  findLines,
  mergeOverlappingLog,
  noLines,
  splitLines,
  splitMatches,
} from '../../../../src/console/model/log-lines.ts';

const linesOf = (...pieces: string[]) => allLines(pieces.reduce(appendText, noLines)).map(({ text }) => text);

describe('output on the page', () => {
  it('has the same lines however it is split into chunks', async () => {
    const text = fc.string({ unit: fc.constantFrom('a', 'ü', '\n', ' '), maxLength: 40 });
    await fc.assert(
      fc.property(fc.array(text), (pieces) => {
        expect(linesOf(...pieces)).toEqual(linesOf(pieces.join('')));
      }),
    );
  });

  it('is plain text, whatever it contains', () => {
    expect(linesOf('<b>bold</b>\n\x1b[2J\x1b[31mred\x1b[0m\n\x1b]0;title\x07a\rb\n')).toEqual([
      '<b>bold</b>',
      'red',
      'a^Mb',
    ]);
  });

  it('cuts an endless line, and says how much is missing', () => {
    const piece = 'x'.repeat(65_536);
    const [line] = allLines(Array.from({ length: 160 }, () => piece).reduce(appendText, noLines));
    expect(line?.text).toHaveLength(4000);
    expect(line?.cut).toBe(160 * 65_536 - 4000);
  });

  it('drops the oldest lines without renumbering the others', () => {
    const log = appendText(appendText(noLines, 'a\n'.repeat(100_000)), 'b\n');
    expect(log.lines).toHaveLength(100_000);
    expect([log.lines[0]?.number, log.lines.at(-1)?.number]).toEqual([1, 100_000]);
  });

  it('keeps the beginning of a file, however many lines it has', () => {
    const lines = splitLines(`first\n${'a\n'.repeat(100_000)}last`);
    expect([lines[0]?.text, lines.at(-1)?.text]).toEqual(['first', 'last']);
  });

  it('continues after reconnecting without missing or repeating a line', async () => {
    const text = 'a\na\nb\na\nc\nd\ne\nf';
    await fc.assert(
      fc.property(fc.nat(12), fc.nat(5), fc.array(fc.nat(text.length)), (read, since, cuts) => {
        const log = appendText(noLines, text.slice(0, read));
        // The end of the log, from some line that was complete.
        const from = log.lines.slice(0, since).reduce((sum, line) => sum + line.text.length + 1, 0);
        fc.pre(since < log.lines.length);
        const ends = [...cuts.filter((cut) => cut > from), text.length].sort((a, b) => a - b);
        let joined = log;
        let again = noLines;
        ends.forEach((end, i) => {
          const piece = text.slice(ends[i - 1] ?? from, end);
          again = appendText(again, piece);
          joined = joined === log ? mergeOverlappingLog(log, again) : appendText(joined, piece);
        });
        expect(joined).toEqual(appendText(noLines, text));
      }),
    );
    const later = appendText(noLines, 'x\ny\n');
    expect(mergeOverlappingLog(appendText(noLines, text), later), 'what was between is gone').toBe(later);
  });

  it('is searched ignoring case, with highlighted matches', () => {
    const lines = allLines(appendText(noLines, 'one\nError: two\nno error, ERROR\n'));
    expect(findLines(lines, 'error')).toEqual([1, 2]);
    expect(splitMatches('no error, ERROR', 'Error')).toEqual(['no ', 'error', ', ', 'ERROR', '']);
    expect(splitMatches('İx', 'x').join('')).toBe('İx');
  });
});
