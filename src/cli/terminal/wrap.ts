/** The indentation of the continuation lines of a folded line. */
const hangingIndent = 4;

/**
 * Wraps a line to this many columns. It breaks at spaces and after commas, so that addresses stay whole if possible.
 * ANSI colours have no width.
 */
export function wrapLine(line: string, columns: number): string[] {
  const width = Math.max(1, columns);
  const folded: string[] = [];
  let current = '';
  let used = 0;
  let gap = '';
  const next = (needed: number) => {
    folded.push(current);
    // A part that wouldn't fit with the full indentation is indented less.
    used = Math.max(0, Math.min(hangingIndent, width - needed));
    current = ' '.repeat(used);
  };
  for (const [part] of line.matchAll(tokens)) {
    if (part.startsWith('\u001b')) current += part;
    else if (/^\s/.test(part)) gap = part;
    else {
      if (used + gap.length + part.length > width && used > 0) next(part.length);
      else {
        current += gap;
        used += gap.length;
      }
      gap = '';
      // Only a part that is longer than a line is broken in the middle.
      for (const character of part) {
        if (used >= width) next(part.length);
        current += character;
        used++;
      }
    }
  }
  return [...folded, current];
}

/** Colours, spaces, and words, which end with a comma if they have one. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the escape character is what is looked for
const tokens = /\u001b\[[0-9;]*m|\s+|[^\s,\u001b]*,|[^\s,\u001b]+/g;
