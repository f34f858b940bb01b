import type { Style } from '../table/spec.ts';
import { measureWidth } from './width.ts';
import { wrapLine } from './wrap.ts';

type Rows = readonly (readonly string[])[];

const columnGap = 2;
/** In a narrower column, wrapped text would be hard to read. */
const minWrappedWidth = 24;

/**
 * Formats rows in columns as wide as their widest cell; a row's last cell may be longer. ANSI colours have no width.
 * A cell that doesn't fit in the window moves to an indented line below its row.
 */
export function formatTable(rows: Rows, { columns }: Pick<Style, 'columns'>, indent = ''): string {
  const unlimited = layOutTable(rows, Infinity, indent);
  if (fitsWidth(unlimited, columns)) return unlimited;
  // A long first cell gets a line of its own, so that it doesn't push all other cells out of the window.
  const splitRows = rows.flatMap(([first = '', ...others]) =>
    measureWidth(first) > columns * 0.6 && others.length > 0 ? [[first], ['', ...others]] : [[first, ...others]],
  );
  return layOutTable(splitRows, columns, indent);
}

/** Whether each row fits on one line of the window. */
export function fitsWindow(rows: Rows, { columns }: Pick<Style, 'columns'>): boolean {
  return fitsWidth(layOutTable(rows, Infinity, ''), columns);
}

function fitsWidth(text: string, columns: number): boolean {
  return text.split('\n').every((line) => measureWidth(line) <= columns);
}

function layOutTable(rows: Rows, columns: number, indent: string): string {
  const laidOut = rows.map((cells) => ({ cells, line: indent, overflow: [] as string[] }));
  for (let i = 0, offset = indent.length; rows.some((row) => i < row.length); i++) {
    const freeColumns = columns - offset;
    let columnWidth = 0;
    for (const row of laidOut.filter(({ cells }) => measureWidth(cells[i] ?? '') > 0)) {
      const cell = row.cells[i]!;
      const isLast = i === row.cells.length - 1;
      const lines = isLast && freeColumns >= minWrappedWidth ? wrapLine(cell, freeColumns, 0) : [cell];
      const fits = lines.every((line) => measureWidth(line) <= freeColumns);
      if (fits || i === 0) row.line = pad(row.line, offset) + lines.join(`\n${' '.repeat(offset)}`);
      else row.overflow.push(cell);
      if (fits && !isLast) columnWidth = Math.max(columnWidth, measureWidth(cell));
    }
    offset += columnWidth + columnGap;
  }
  return laidOut
    .flatMap(({ line, overflow }) => [line, ...overflow.map((cell) => `${indent}  ${cell}`)])
    .map((line) => line.trimEnd())
    .join('\n');
}

function pad(text: string, columns: number): string {
  return text + ' '.repeat(Math.max(0, columns - measureWidth(text)));
}

/** Words separated by commas, in lines of at most 80 columns, or fewer in a narrower window. */
export function formatList(heading: string, words: readonly string[], columns = Infinity): string {
  const indent = '  ';
  const lines: string[] = [];
  let line = `${indent}${heading}`;
  for (const [i, word] of words.entries()) {
    const text = i < words.length - 1 ? `${word},` : word;
    if (measureWidth(line) + 1 + measureWidth(text) > Math.min(columns, 80)) {
      lines.push(line);
      line = `${indent}${' '.repeat(measureWidth(heading))}`;
    }
    line += ` ${text}`;
  }
  return [...lines, line].join('\n');
}
