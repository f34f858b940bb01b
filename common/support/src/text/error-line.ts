// Chooses the line that states why a program, a request or a build has failed.

import { cutLine } from './cut-line.ts';
import { isMessage, readAccessStatus } from './output-lines.ts';
import { continuesBelow, type ErrorSummary, isLoggedError, readHeading, summarizeError } from './stack-trace.ts';

const npmError = /^npm (error|ERR!)/;
const npmMessage = /^npm (error|ERR!) (?!code|syscall|path|errno|command|signal)\S+ \S/;
/** The records of a JSON logger, and lines with these levels, say themselves that they are no errors. */
const harmless = /^\{"|\b(TRACE|DEBUG|INFO|NOTICE|WARN|WARNING)\b|(level=|\[|^)(debug|info|notice|warn)|Warning: /;
/** Such a line only repeats the response's status. */
const statusPhrase = /^Internal Server Error\W*(\/\S*)?$/;
const failureWords =
  /(error|exception)\b|\b(fail(s|ed|ure)?|fatal|panic|cannot|can't|could not|couldn't|unable|missing|invalid|refused|denied|timed out|no such|not (found|set))\b/i;

function mayBeError(lines: readonly string[], index: number): boolean {
  const line = lines[index] ?? '';
  return isMessage(lines, index) && !harmless.test(line) && !statusPhrase.test(line) && !readAccessStatus(line);
}

const summarizeLine = (lines: readonly string[], index: number): ErrorSummary | undefined =>
  index < 0 ? undefined : { error: readHeading(lines, index), index };

/** Finds an error's heading, or else the last message whose words say that something has failed. */
export function summarizeFailure(lines: readonly string[]): ErrorSummary | undefined {
  const saysFailure = (line: string, i: number) => failureWords.test(line) && mayBeError(lines, i);
  return summarizeError(lines) ?? summarizeLine(lines, lines.findLastIndex(saysFailure));
}

/** Finds the error with which a program has ended. Many have no heading for it, and just say it last. */
export function summarizeEnd(lines: readonly string[]): ErrorSummary | undefined {
  const last = lines.findLastIndex((line, i) => isMessage(lines, i) || /^[{[}\]]/.test(line));
  return (
    summarizeError(lines) ??
    summarizeLine(
      lines,
      lines.findIndex((line) => npmMessage.test(line)),
    ) ??
    (mayBeError(lines, last) ? summarizeLine(lines, last) : summarizeFailure(lines))
  );
}

/** After this many further messages, a program has got past its error. */
const maxLaterMessages = 12;

/**
 * Leaves out the lines that a program has evidently got past: it has served a request since, or said many other things.
 * This stands in where the times of the lines aren't known.
 */
export function dropOutdatedLines(lines: readonly string[]): readonly string[] {
  const messages = lines.flatMap((line, i) =>
    isMessage(lines, i) && !isLoggedError(lines, i) && !npmError.test(line) ? i : [],
  );
  const lastServed = messages.findLast((i) => (readAccessStatus(lines[i]!) ?? 500) < 400);
  return lines.slice(Math.max(messages.at(-maxLaterMessages) ?? 0, lastServed ?? 0));
}

/** By default, an error is looked for among this many last messages, however long their traces are. */
const searchedMessages = 40;

function selectLastMessages(lines: readonly string[]): readonly string[] {
  return lines.slice(lines.flatMap((_, i) => (isMessage(lines, i) ? i : [])).at(-searchedMessages));
}

/**
 * Returns the last `count` lines. If the error's heading is further up, it comes first, followed by `…` for a gap.
 * @param searched the last lines that may have the error
 */
export function tailWithErrorLine(
  lines: readonly string[],
  count: number,
  searched = selectLastMessages(lines),
): string[] {
  const { index = searched.length } = summarizeEnd(searched) ?? {};
  const above = searched.slice(index, Math.max(0, searched.length - count));
  const heading = above.slice(0, continuesBelow(searched, index) ? 2 : 1);
  return [...heading, ...(above.length > heading.length ? ['…'] : []), ...lines.slice(-count)];
}

/** These patterns match the errors of build tools, of exceptions, of compilers, and of Go's compiler. */
const buildErrors = [
  /^(\[(error|fatal)\]|(error|fatal|panic)[: []|e: |npm (error|ERR!)|\* What went wrong)/i,
  /^(Exception in thread|[\w.$]*(Error|Exception)(:|$))/,
  /[:-] (fatal )?error( \w+)?:/,
  /^\S+\.go:\d+:\d+: /,
];
/** An error's first line is often only a heading. */
const firstErrorLines = 3;
const searchedLength = 1000;
const buildKitPrefix = /^#\d+ [\d.]+ /;
// biome-ignore lint/suspicious/noControlCharactersInRegex: Maven prints colours even into a pipe.
const colour = /\x1b\[[\d;]*m/g;

/** Quotes a build's first error, unless its `last` lines have it, and then those. */
export function quoteBuildLog(lines: readonly string[], last: readonly string[]): string {
  const start = lines.findIndex((line) => {
    const text = line.slice(0, searchedLength).replace(colour, '').replace(buildKitPrefix, '').trim();
    return buildErrors.some((pattern) => pattern.test(text));
  });
  const first = start < 0 || last.includes(lines[start]!) ? [] : lines.slice(start, start + firstErrorLines);
  const quote = (heading: string, part: readonly string[]) =>
    part.length > 0 ? [[heading, ...part.map((line) => cutLine(line.replace(colour, '')))].join('\n  ')] : [];
  return [...quote('Its first error:', first), ...quote('Its last lines:', last)].join('\n');
}
