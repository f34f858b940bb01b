/** The indentation of the continuation lines of a folded line. */
const hangingIndent = 4;

/**
 * Wraps a line to this many columns. It breaks at spaces and after commas, so that addresses stay whole if possible.
 * ANSI colours have no width.
 */
export function wrapLine(line: string, columns: number): string[] {
  const width = Math.max(1, columns);
  const lines: string[] = [];
  let currentLine = '';
  let usedColumns = 0;
  let pendingSpace = '';
  const startNewLine = (neededColumns: number) => {
    lines.push(currentLine);
    // A part that wouldn't fit with the full indentation is indented less.
    usedColumns = Math.max(0, Math.min(hangingIndent, width - neededColumns));
    currentLine = ' '.repeat(usedColumns);
  };
  for (const [part] of line.matchAll(tokens)) {
    if (part.startsWith('\u001b')) currentLine += part;
    else if (/^\s/.test(part)) pendingSpace = part;
    else {
      if (usedColumns + pendingSpace.length + part.length > width && usedColumns > 0) startNewLine(part.length);
      else {
        currentLine += pendingSpace;
        usedColumns += pendingSpace.length;
      }
      pendingSpace = '';
      // Only a part that is longer than a line is broken in the middle.
      for (const character of part) {
        if (usedColumns >= width) startNewLine(part.length);
        currentLine += character;
        usedColumns++;
      }
    }
  }
  return [...lines, currentLine];
}

/** Colours, spaces, and words, which end with a comma if they have one. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the escape character is what is looked for
const tokens = /\u001b\[[0-9;]*m|\s+|[^\s,\u001b]*,|[^\s,\u001b]+/g;
