// Reads the level that a line of a program's output states. Many programs write ordinary lines to stderr, so the stream
// says nothing about that.

export type LogLevel = 'error' | 'warning';

/** A level stands near the start of a line, after its time and its logger's name. */
const searchedLength = 200;

const levelWords = 'trace|debug|info|notice|warn(?:ing)?|err(?:or)?|severe|fatal|crit(?:ical)?|panic|emerg';
/** These match `ERROR`, `[error]`, `level=error`, `"level":"error"` and `error:` at the start. */
const statedLevels = [
  new RegExp(`\\b(${levelWords.toUpperCase()})\\b`),
  new RegExp(`(?:\\[|\\b(?:level|lvl|severity)"?[=:] ?"?)(${levelWords})\\b`, 'i'),
  new RegExp(`^(?:npm )?(${levelWords})\\b[:! ]`, 'i'),
];
/** These match the numeric levels of pino and Bunyan, and glog's first letter. */
const codedLevels = { error: /"level":[56]0\b|^[EF]\d{4} /, warning: /"level":40\b|^W\d{4} / };
const exceptionStart = /^(Traceback \(most recent|Exception in thread|Caused by: |[\w.$]*(Error|Exception)\b(:| \[|$))/;
const stackFrame = /^\s+at \S.*:\d+\)?$/;

/** @param previous the level of the line before, which the frames of a stack trace share */
export function readLogLevel(line: string, previous?: LogLevel): LogLevel | undefined {
  const start = line.slice(0, searchedLength);
  if (previous && /^\s+\S/.test(start)) return previous;
  if (exceptionStart.test(start) || stackFrame.test(start) || codedLevels.error.test(start)) return 'error';
  if (codedLevels.warning.test(start) || /^(\(\w+:\d+\) )?\w*Warning: /.test(start)) return 'warning';
  const matches = statedLevels.map((pattern) => pattern.exec(start)).filter((match) => match !== null);
  const word = matches.sort((a, b) => a.index - b.index)[0]?.[1]?.toLowerCase() ?? 'info';
  if (word.startsWith('warn')) return 'warning';
  return /^(trace|debug|info|notice)$/.test(word) ? undefined : 'error';
}
