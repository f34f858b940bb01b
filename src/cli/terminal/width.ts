import { stripVTControlCharacters } from 'node:util';
import measureTruncated from 'fast-string-truncated-width';

/** ASCII and devcluster's own marks take one column each. Such text skips the library, whose patterns compile slowly. */
const narrowText = /^[ -~✔✖…–·→×]*$/;

/** How many columns a text takes. ANSI colours and combining accents take none, emoji and East Asian characters two. */
export function measureWidth(text: string): number {
  const visible = stripVTControlCharacters(text);
  return narrowText.test(visible) ? visible.length : measureTruncated(visible).width;
}

/** Cuts a line to at most `limit` columns, of which the last is then an ellipsis. */
export function truncate(line: string, limit: number): string {
  const { truncated, index: end } = measureTruncated(line, { limit, ellipsis: '…' });
  return truncated ? `${line.slice(0, end)}…` : line;
}
