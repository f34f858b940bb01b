// An observation is what a rule has found about a task. Incidents and failed jobs quote a task in the same words.

import { cutLine } from '#support/text/cut-line';
import type { ErrorSummary } from '#support/text/stack-trace';
import { sanitizeForTerminal } from '#support/text/terminal-text';

/** What a rule has found. JSON output has these in a diagnosis' `observations`. */
export interface Observation {
  /** The rule's name, which is stable. */
  rule: string;
  /** A sentence that says what was seen, and what is expected. It is absent if the diagnosis' sentence says that. */
  fact?: string | undefined;
  /** The edit that would fix it. It is left out while the task may still be starting. */
  remedy?: string | undefined;
  /** The edit for a task that may still be starting, but has taken long. */
  conditionalRemedy?: string | undefined;
}

/** Puts a program's or a user's text into backticks, as one line without control characters. */
export function quote(text: string): string {
  const line = sanitizeForTerminal(text, false)
    .replace(/[\s\p{Bidi_Control}]+/gu, ' ')
    .replaceAll('`', "'")
    .trim();
  return `\`${cutLine(line)}\``;
}

/** Returns a sentence each for an error and its root cause, unless the user sees that text already. */
export function describeError(
  subject: string,
  { error, rootCause = error }: ErrorSummary,
  isShown: (text: string) => boolean,
): string[] {
  return [
    ...(isShown(error) ? [] : [`${subject} wrote: ${quote(error)}`]),
    ...(rootCause === error || isShown(rootCause) ? [] : [`Root cause: ${quote(rootCause)}`]),
  ];
}
