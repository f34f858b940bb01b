import { measureWidth } from './width.ts';

/** Matches a shell's prompt, or a program that devcluster's messages tell users to run. */
const commandStart = /^(?:\$|(?:npx )?[\w./@+-]*devcluster(?:\.js)?|eval|printf|ssh|sudo|kubectl) /;
/** A clause ends at a sentence's punctuation, before a table's next cell, at a shell's `;` or `&`, or with its line. */
const firstClause = /^.*?(?:\w[.,:](?= |$)|(?= {2})|[;&](?= )|$)/;
const sentencePunctuation = /\w[.,:]$/;
/** A word includes the spaces between backticks, and the space in a folder's name such as `/My Shop/`. */
const firstWord = /^(?:`[^`]*`|\/[^\s/]+ (?=[^\s/]+\/)|\S)+/;

/**
 * Wraps a line between its words, and indents the continuation. A part that is wider than the window gets a line of its
 * own, where the terminal wraps it without adding a line break. ANSI colours have no width.
 */
export function wrapLine(line: string, columns: number, hangingIndent = 2): string[] {
  if (measureWidth(line) <= columns) return [line];
  const indent = ' '.repeat(Math.min(line.search(/\S|$/) + hangingIndent, columns >> 1));
  const lines = [''];
  let usedColumns = 0;
  for (const { space, text } of splitIntoParts(line)) {
    const width = measureWidth(text);
    const startsLine = usedColumns > 0 && usedColumns + measureWidth(space) + width > columns;
    if (startsLine) {
      lines.push('');
      usedColumns = 0;
    }
    const gap = shortenGap(startsLine ? indent : space, columns - width);
    lines[lines.length - 1] += gap + text;
    usedColumns += measureWidth(gap) + width;
  }
  return lines;
}

/** Indents a part less if that makes it fit in the window. A part that can never fit keeps its indentation. */
function shortenGap(gap: string, spareColumns: number): string {
  return spareColumns < 0 ? gap : gap.slice(0, spareColumns);
}

/**
 * Lists the parts between which a line may break, each with the space before it. A command line is one part, so that it
 * can be copied.
 */
function* splitIntoParts(line: string): Generator<{ space: string; text: string }> {
  let rest = line;
  while (/\S/.test(rest)) {
    const trimmed = rest.trimStart();
    const text = readCommandLine(trimmed) ?? firstWord.exec(trimmed)![0];
    yield { space: rest.slice(0, -trimmed.length), text };
    rest = trimmed.slice(text.length);
  }
}

/** Returns the command line at the start of a text. A sentence such as "devcluster needs Docker." isn't one. */
function readCommandLine(text: string): string | undefined {
  const program = commandStart.exec(text)?.[0];
  if (program === undefined) return undefined;
  const args = firstClause.exec(text.slice(program.length))?.[0];
  return args === undefined || sentencePunctuation.test(args) ? undefined : program + args;
}

/** Wraps each line of a text. */
export function wrapText(text: string, columns: number, hangingIndent?: number): string {
  if (columns === Infinity) return text;
  return text
    .split('\n')
    .flatMap((line) => wrapLine(line, columns, hangingIndent))
    .join('\n');
}
