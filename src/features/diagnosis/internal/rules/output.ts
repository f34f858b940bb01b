// Quotes what a task wrote.

import { removedMarker } from '../../../../support/secrets/uri-credentials.ts';
import { findErrorLine } from '../../../../support/text/error-line.ts';
import { type ErrorSummary, summarizeError } from '../../../../support/text/stack-trace.ts';
import { sanitizeForTerminal } from '../../../../support/text/terminal-text.ts';
import { describeError, quote } from '../../observation.ts';
import type { RuleResult, Situation } from './types.ts';
import { nameField, nameSubject } from './wording.ts';

export function listOutput({ seen: { output } }: Situation): string[] {
  return output ? [...output.stdout, ...output.stderr] : [];
}

/** After this many further messages, a running program has got past its error. */
const maxLaterMessages = 12;

function findError({ cause, seen: { output } }: Situation): ErrorSummary | undefined {
  const summarize = (lines: readonly string[]) => {
    const messageIndexes = lines.flatMap((line, i) => (/^(\s|$|Caused by)/.test(line) ? [] : i));
    return summarizeError(cause.kind === 'ended' ? lines : lines.slice(messageIndexes.at(-maxLaterMessages)));
  };
  return output && (summarize(output.stderr) ?? summarize(output.stdout));
}

export function quoteError(situation: Situation): RuleResult {
  const { cause, task } = situation;
  const summary = findError(situation);
  if (!summary) return undefined;
  // The sentence of a crash quotes one line already, in which secrets are masked with other words.
  const [start = ''] = summary.error.split(removedMarker);
  const quoted = cause.kind === 'ended' ? findErrorLine(cause.lines) : undefined;
  const isQuoted =
    quoted !== undefined && sanitizeForTerminal(quoted, false).trim().startsWith(sanitizeForTerminal(start, false));
  const sentences = describeError(nameSubject(task), summary, (text) => isQuoted && text === summary.error);
  return sentences.length > 0 ? { fact: sentences.join(' ') } : undefined;
}

/** The order between the two streams isn't known, so the last line of each is quoted. */
export function quoteLastLines(situation: Situation): RuleResult {
  const { cause, task, seen } = situation;
  if (cause.kind === 'ended' || findError(situation)) return undefined;
  const [stdout, stderr] = [seen.output?.stdout, seen.output?.stderr].map((lines) =>
    lines?.findLast((line) => line.trim()),
  );
  if (stdout && stderr)
    return { fact: `${nameSubject(task)} last wrote: ${quote(stdout)} and to stderr: ${quote(stderr)}` };
  const line = stdout ?? stderr;
  return line === undefined ? undefined : { fact: `${nameSubject(task)} last wrote: ${quote(line)}` };
}

/** The messages of shells, of programs' own checks, of Python's `os.environ`, and of Spring. */
const missingVariablePatterns = [
  /\b([A-Z][A-Z\d_]{2,80}): (?:(?:parameter|\(removed\)) (?:null or )?not set|unbound variable)/,
  /\b([A-Z][A-Z\d]{0,40}_[A-Z\d_]{1,80})\W? (?:environment variable )?(?:is not set|must be set|is required|is missing)/,
  /^KeyError: '([A-Z][A-Z\d]{0,40}_[A-Z\d_]{1,80})'/,
  /Could not resolve placeholder '([A-Z][A-Z\d_]{2,80})'/,
];

export function findMissingVariable(situation: Situation): RuleResult {
  const { cause, task } = situation;
  if (cause.kind !== 'ended' || !task) return undefined;
  // An earlier line may be a mere warning about an optional variable.
  const { error = findErrorLine(cause.lines) ?? '', rootCause = error } = findError(situation) ?? {};
  const name = missingVariablePatterns.map((pattern) => pattern.exec(rootCause)?.[1]).find(Boolean);
  if (name === undefined || task.env[name]) return undefined;
  return { remedy: `Set ${name} in ${nameField(task, 'env')}; a task doesn't inherit your shell's variables.` };
}
