import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatPage } from '../../../../src/cli/terminal/page-text.ts';
import { formatList, formatTable } from '../../../../src/cli/terminal/table.ts';
import { wrapLine } from '../../../../src/cli/terminal/wrap.ts';

const word = fc.stringMatching(/^[a-h0-9:,.]{1,40}$/);
const columns = fc.integer({ min: 1, max: 100 });
const wordsOf = (text: string) => text.split(/\s+/).filter(Boolean);

describe('a line that is too long', () => {
  it('keeps all of its words whole and in order, and only a single word is wider than the window', async () => {
    await fc.assert(
      fc.property(fc.array(word), fc.nat(6), columns, (words, indent, width) => {
        const lines = wrapLine(' '.repeat(indent) + words.join(' '), width);
        expect(wordsOf(lines.join('\n'))).toEqual(words);
        for (const line of lines.filter((each) => each.length > width))
          expect(wordsOf(line).map(({ length }) => length > width)).toEqual([true]);
      }),
    );
  });

  it.each([
    ['Then run `devcluster scale /shop/web 0`, please', '`devcluster scale /shop/web 0`,'],
    ['Wrote the file. Next: npx devcluster -c demo up --nodes 1', 'npx devcluster -c demo up --nodes 1'],
    ['Pipe it in: printf %s "$VALUE" | devcluster secret set A', 'printf %s "$VALUE" | devcluster secret set A'],
    ['$ mvn --quiet --projects web package', '$ mvn --quiet --projects web package'],
    ['There is no /Users/anna/My Projects/shop/Dockerfile here', '/Users/anna/My Projects/shop/Dockerfile'],
    ['at 127.1.1.1:2181,127.1.1.2:2181,127.1.1.3:2181 now', '127.1.1.1:2181,127.1.1.2:2181,127.1.1.3:2181'],
  ])('keeps what is copied in one piece: %s', (line, copied) => {
    expect(wrapLine(line, 24).map((each) => each.trim())).toContain(copied);
  });

  it('is wrapped if it only mentions a program', () => {
    expect(wrapLine('devcluster only connects to sockets. Forward one', 24)[0]).toBe('devcluster only connects');
  });

  it('counts no columns for colours, and two for wide characters', () => {
    expect(wrapLine('\u001b[31mred\u001b[39m text', 8)).toHaveLength(1);
    expect(wrapLine('構築 構築', 8)).toEqual(['構築', '  構築']);
  });
});

describe('a table that is wider than the window', () => {
  it('loses no cell, and has no row that the window would break', async () => {
    const rows = fc.array(fc.array(fc.oneof(word, fc.constant('')), { maxLength: 6 }), { maxLength: 6 });
    await fc.assert(
      fc.property(rows, columns, (cells, width) => {
        const table = formatTable(cells, { columns: width });
        expect(wordsOf(table).sort()).toEqual(cells.flat().filter(Boolean).sort());
        for (const line of table.split('\n')) if (line.length > width) expect(wordsOf(line)).toHaveLength(1);
      }),
    );
  });

  it('keeps its indent when a cell is wrapped', () => {
    const table = formatTable([['/web', 'exited with 3 and waits for its next start']], { columns: 32 }, '  ');
    expect(table.split('\n')).toEqual(['  /web  exited with 3 and waits', '        for its next start']);
  });

  it('wraps the last cell within its column', () => {
    expect(formatTable([['/web', 'exited with 3 and waits for its next start']], { columns: 30 }).split('\n')).toEqual([
      '/web  exited with 3 and waits',
      '      for its next start',
    ]);
  });

  it('moves a last cell below its row if one of its words is too wide for the column', () => {
    const cell = `see ${'x'.repeat(26)}`;
    expect(formatTable([['/web', cell]], { columns: 30 })).toBe(`/web\n  ${cell}`);
  });

  it('moves a long cell below its row, and leaves the other rows alone', () => {
    const rows = [
      ['/web', '1/1', 'http://web.shop.dev-anna.localhost:21000/', 'deploying'],
      ['/db', '1/1', '10.0.0.1:5432', 'pod'],
    ];
    expect(formatTable(rows, { columns: 44 }).split('\n')).toEqual([
      '/web  1/1                 deploying',
      '  http://web.shop.dev-anna.localhost:21000/',
      '/db   1/1  10.0.0.1:5432  pod',
    ]);
  });
});

it('keeps a long first cell in its row if the table fits', () => {
  expect(formatTable([['/shop/frontend', '1/1']], { columns: 20 })).toBe('/shop/frontend  1/1');
});

it('continues a list below its first word after 80 columns', () => {
  const [a, b, c] = ['a'.repeat(35), 'b'.repeat(34), 'c'];
  expect(formatList('Apps:', [a, b, c])).toBe(`  Apps: ${a}, ${b},\n        ${c}`);
});

it('wraps a list only once in a window of fewer than 80 columns', () => {
  expect(formatList('Apps:', ['/shop/web', '/shop/api'], 20)).toBe('  Apps: /shop/web,\n        /shop/api');
});

it("wraps a page's paragraphs, but not its code and lists", () => {
  const verbatim = '    one two three\n\n- one two three\n- four';
  expect(formatPage(`one **two** three\n\n${verbatim}`, 8, { bold: String })).toBe(`one two\nthree\n\n${verbatim}`);
});

it.each([
  ['a combining accent', 'e\u0301', 1],
  ['an emoji among the symbols', '✅', 2],
  ['an emoji with a skin tone', '👍🏽', 2],
  ['joined emoji', '👩‍💻', 2],
  ['a flag', '🇸🇪', 2],
])('aligns the column after %s', (_, cell, width) => {
  expect(
    formatTable(
      [
        [cell, 'a'],
        ['wide', 'b'],
      ],
      { columns: 80 },
    ),
  ).toBe(`${cell}${' '.repeat(6 - width)}a\nwide  b`);
});
