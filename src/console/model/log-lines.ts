import { sanitizeForTerminal } from '#support/text/terminal-text';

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
  readonly partialLine: { readonly text: string; readonly cut: number };
  readonly next: number;
}

export const noLines: LogLines = { lines: [], partialLine: { text: '', cut: 0 }, next: 0 };

export function appendText(log: LogLines, text: string): LogLines {
  if (text === '') return log;
  const longer = addText(log, text);
  return { ...longer, lines: longer.lines.slice(-maxLines) };
}

/** Splits a text that doesn't grow, and drops none of its lines. */
export function splitLines(text: string): readonly LogLine[] {
  return allLines(addText(noLines, text));
}

function addText(log: LogLines, text: string): LogLines {
  const parts = text.split('\n');
  let partialLine = extend(log.partialLine, parts[0] ?? '');
  const added: LogLine[] = [];
  for (const part of parts.slice(1)) {
    added.push({ number: log.next + added.length, text: toDisplayText(partialLine.text), cut: partialLine.cut });
    partialLine = extend({ text: '', cut: 0 }, part);
  }
  return { lines: [...log.lines, ...added], partialLine, next: log.next + added.length };
}

/**
 * Merges a log with the lines that were read after reconnecting, which usually overlap its end.
 * @returns the log unchanged while the new lines only repeat it; only the new lines if there is a gap between the two
 */
export function mergeOverlappingLog(log: LogLines, resent: LogLines): LogLines {
  const overlapStart = log.lines.findIndex((_, i) =>
    resent.lines.every(({ text }, k) => i + k >= log.lines.length || log.lines[i + k]?.text === text),
  );
  if (overlapStart < 0) return resent;
  const overlapLength = log.lines.length - overlapStart;
  if (resent.lines.length < overlapLength) return log;
  const added = resent.lines.slice(overlapLength).map((line, i) => ({ ...line, number: log.next + i }));
  return {
    lines: [...log.lines, ...added].slice(-maxLines),
    partialLine: resent.partialLine,
    next: log.next + added.length,
  };
}

/** All lines, including the incomplete last one. */
export function allLines({ lines, partialLine, next }: LogLines): readonly LogLine[] {
  return partialLine.text === ''
    ? lines
    : [...lines, { number: next, text: toDisplayText(partialLine.text), cut: partialLine.cut }];
}

function extend(line: { text: string; cut: number }, more: string): { text: string; cut: number } {
  const capacity = Math.max(0, maxLineLength - line.text.length);
  return { text: line.text + more.slice(0, capacity), cut: line.cut + Math.max(0, more.length - capacity) };
}

function toDisplayText(text: string): string {
  return sanitizeForTerminal(text, false).replaceAll('\t', '    ');
}

/** Indexes of the lines that contain the text, ignoring case. */
export function findLines(lines: readonly LogLine[], searchText: string): number[] {
  const needle = searchText.toLowerCase();
  if (needle === '') return [];
  return lines.flatMap(({ text }, i) => (text.toLowerCase().includes(needle) ? [i] : []));
}

/** Splits a text so that the parts at odd indexes are the matches. */
export function splitMatches(text: string, searchText: string): string[] {
  if (searchText === '') return [text];
  const [inText, needle] = [text.toLowerCase(), searchText.toLowerCase()];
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
