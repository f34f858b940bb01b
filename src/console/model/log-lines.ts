import { sanitizeForTerminal } from '../../support/text/terminal-text.ts';

/** Longer lines are cut on the screen; the file has them whole. */
const maxLineLength = 4000;
/** When there are more lines, the oldest are dropped. */
const maxLines = 100_000;

export interface LogLine {
  /** Counted from the first line that was read; it doesn't change when older lines are dropped. */
  readonly number: number;
  readonly text: string;
  /** The number of characters that aren't shown. */
  readonly cut: number;
}

/** The lines of a growing text, free of control characters. */
export interface LogLines {
  readonly lines: readonly LogLine[];
  /** The last line, until it is complete. */
  readonly open: { readonly text: string; readonly cut: number };
  readonly next: number;
}

export const noLines: LogLines = { lines: [], open: { text: '', cut: 0 }, next: 0 };

export function appendText(log: LogLines, text: string): LogLines {
  if (text === '') return log;
  const parts = text.split('\n');
  let open = extend(log.open, parts[0] ?? '');
  const added: LogLine[] = [];
  for (const part of parts.slice(1)) {
    added.push({ number: log.next + added.length, text: toDisplayText(open.text), cut: open.cut });
    open = extend({ text: '', cut: 0 }, part);
  }
  return { lines: [...log.lines, ...added].slice(-maxLines), open, next: log.next + added.length };
}

/**
 * Merges a log with the lines that were read after reconnecting, which usually overlap its end.
 * @returns the log unchanged while the new lines only repeat it; only the new lines if there is a gap between the two
 */
export function mergeOverlappingLog(log: LogLines, again: LogLines): LogLines {
  const from = log.lines.findIndex((_, i) =>
    again.lines.every(({ text }, k) => i + k >= log.lines.length || log.lines[i + k]?.text === text),
  );
  if (from < 0) return again;
  const repeated = log.lines.length - from;
  if (again.lines.length < repeated) return log;
  const added = again.lines.slice(repeated).map((line, i) => ({ ...line, number: log.next + i }));
  return { lines: [...log.lines, ...added].slice(-maxLines), open: again.open, next: log.next + added.length };
}

/** All lines, including the incomplete last one. */
export function allLines({ lines, open, next }: LogLines): readonly LogLine[] {
  return open.text === '' ? lines : [...lines, { number: next, text: toDisplayText(open.text), cut: open.cut }];
}

function extend(line: { text: string; cut: number }, more: string): { text: string; cut: number } {
  const capacity = Math.max(0, maxLineLength - line.text.length);
  return { text: line.text + more.slice(0, capacity), cut: line.cut + Math.max(0, more.length - capacity) };
}

function toDisplayText(text: string): string {
  return sanitizeForTerminal(text, false).replaceAll('\t', '    ');
}

/** Indexes of the lines that contain the text, ignoring case. */
export function findLines(lines: readonly LogLine[], searched: string): number[] {
  const needle = searched.toLowerCase();
  if (needle === '') return [];
  return lines.flatMap(({ text }, i) => (text.toLowerCase().includes(needle) ? [i] : []));
}

/** Splits a text so that the parts at odd indexes are the matches. */
export function splitMatches(text: string, searched: string): string[] {
  if (searched === '') return [text];
  const [inText, needle] = [text.toLowerCase(), searched.toLowerCase()];
  // Some letters change their length with their case, and then offsets don't match.
  if (inText.length !== text.length) return [text];
  const parts: string[] = [];
  let from = 0;
  for (let at = inText.indexOf(needle); at >= 0; at = inText.indexOf(needle, from)) {
    parts.push(text.slice(from, at), text.slice(at, at + needle.length));
    from = at + needle.length;
  }
  return [...parts, text.slice(from)];
}
