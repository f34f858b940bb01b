// Reads the level that a line of a program's output states. Many programs write ordinary lines to stderr, so the stream
// says nothing about that.

export type LogLevel = 'error' | 'warning';

/** A level stands near the start of a line, after its time and its logger's name. */
const searchedLength = 200;

const levelWords = 'trace|debug|info|notice|warn(?:ing)?|err(?:or)?|severe|fatal|crit(?:ical)?|panic|emerg';
/** Each pattern captures a level. The one that stands first in a line counts. */
const statedLevels = [
  new RegExp(`(?<!=)\\b(${levelWords.toUpperCase()})\\b(?!$)`),
  // This matches `[error]`, `level=error` and `"level":"error"`.
  new RegExp(`(?:\\[|\\b(?:level|lvl|severity)"?[=:] ?"?)(${levelWords})\\b`, 'i'),
  new RegExp(`^(${levelWords})[:!]`, 'i'),
  // This matches `Error connecting to db: refused` and `Fatal error: …`, but not `Error count: 0`.
  /^(error|fatal) (?:\w+ing .*|(?:\w+ )?error): /i,
  // npm and Yarn write the level in lowercase, and without a colon.
  new RegExp(`^(?:npm )?(${levelWords}) (?!(?:count|rate): )`),
  // Runtimes write `DeprecationWarning:` after the place in the code.
  /(?<=^\S+ |^)\w*(Warning): /,
];
/** These match the numeric levels of pino and Bunyan, and glog's first letter. */
const codedLevels = { error: /"level":[56]0\b|^[EF]\d{4} /, warning: /"level":40\b|^W\d{4} / };
const exceptionStart =
  /^(Traceback \(most recent|Exception in thread|Caused by: |[\w.$]*(Error|Exception|Throwable)\b(:| \[|$))/;
/** These messages come from a shell or the system. */
const systemError = /^(Segmentation fault|\S*sh: .*(not found|Permission denied|No such file or directory)$)/;
const stackFrame = /^\s+at \S.*:\d+\)?$/;

/** A logger of JSON may write the level after a long message. */
const jsonLevel = new RegExp(`^\\{.*?"(?:level|severity)": ?"(${levelWords})"`, 'i');
const paddedLevel = new RegExp(`^ +([\\d:.-]+ )*\\[?(${levelWords.toUpperCase()})\\b`);

/** @param previous the level of the line before, which the frames of a stack trace share */
export function readLogLevel(line: string, previous?: LogLevel): LogLevel | undefined {
  const start = line.slice(0, searchedLength);
  const word = (jsonLevel.exec(line)?.[1] ?? findLevelWord(start))?.toLowerCase();
  if (previous && /^\s+\S/.test(start) && !paddedLevel.test(start)) return previous;
  if ([exceptionStart, stackFrame, systemError, codedLevels.error].some((pattern) => pattern.test(start)))
    return 'error';
  if (codedLevels.warning.test(start) || word?.startsWith('warn')) return 'warning';
  return /^(trace|debug|info|notice)$/.test(word ?? 'info') ? undefined : 'error';
}

function findLevelWord(text: string): string | undefined {
  const matches = statedLevels.map((pattern) => pattern.exec(text)).filter((match) => match !== null);
  return matches.sort((a, b) => a.index - b.index)[0]?.[1];
}
