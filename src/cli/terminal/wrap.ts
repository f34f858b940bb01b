import { measureWidth } from './width.ts';

const commandStart = String.raw`(?:\$|(?:npx )?[\w./@+-]*devcluster(?:\.js)?|eval|printf|ssh|sudo|kubectl) `;
/** A command line ends with its line, its clause or its cell of a table. A sentence's comma or full stop rules it out. */
const commandLine = String.raw`${commandStart}(?:(?!\w[.,:](?: |$)).)*?(?:(?=  )|[;&](?= )|$)`;
const word = String.raw`(?:\`[^\`]*\`|/[^\s/]+ (?=[^\s/]+/)|\S)+`;

/**
 * Spaces, and the parts between which a line may break. A command line, a text in backticks and a path with a space are
 * each one part, so that they can be copied.
 */
const parts = new RegExp(String.raw`\s+|${commandLine}|${word}`, 'g');

/**
 * Wraps a line between its words, and indents the continuation. A part that is wider than the window gets a line of its
 * own, where the terminal wraps it without adding a line break. ANSI colours have no width.
 */
export function wrapLine(line: string, columns: number, hangingIndent = 2): string[] {
  if (measureWidth(line) <= columns) return [line];
  const indent = ' '.repeat(Math.min(line.search(/\S|$/) + hangingIndent, columns >> 1));
  const lines = [''];
  let usedColumns = 0;
  let space = '';
  for (const [part] of line.matchAll(parts)) {
    if (/^\s/.test(part)) {
      space = part;
      continue;
    }
    const width = measureWidth(part);
    const startsLine = usedColumns > 0 && usedColumns + measureWidth(space) + width > columns;
    if (startsLine) {
      lines.push('');
      usedColumns = 0;
    }
    // A part that fits in the window only without the full indentation is indented less.
    const gap = (startsLine ? indent : space).slice(0, width <= columns ? columns - width : undefined);
    lines[lines.length - 1] += gap + part;
    usedColumns += measureWidth(gap) + width;
    space = '';
  }
  return lines;
}

/** Wraps each line of a text. */
export function wrapText(text: string, columns: number, hangingIndent?: number): string {
  if (columns === Infinity) return text;
  return text
    .split('\n')
    .flatMap((line) => wrapLine(line, columns, hangingIndent))
    .join('\n');
}
