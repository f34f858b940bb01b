// Keeps the lines that messages quote readable. `logs` and `--verbose` have them whole.

/** The reason of a Go or Java error often comes last, after a chain of several hundred characters. */
export const maxQuotedLength = 500;

/** Ends a line that has been cut. */
export const cutMarker = '…';

/** Cuts a line to at most `limit` characters. Mask its secrets first. */
export function cutLine(line: string, limit = maxQuotedLength): string {
  if (line.length <= limit) return line;
  // The cut may fall between the two halves of a character.
  return line.slice(0, limit - cutMarker.length).replace(/[\ud800-\udbff]$/, '') + cutMarker;
}
