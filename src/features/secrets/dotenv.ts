// `util.parseEnv` would corrupt secrets silently: it cuts `A=pa#ss` to `pa`, and accepts an unclosed quote.
import { DevclusterError } from '#support/errors';

/**
 * Parses a .env file: `NAME=value`, optionally after `export`, and `# comments`. Values in single quotes are literal.
 * Values in double quotes may have escapes for a newline, a carriage return, a tab, `"`, `$`, a backtick and a
 * backslash; any other backslash is literal. Quoted values may span several lines.
 * @param text as `readTextFile` returns it
 * @param source the file's name, for errors, which never quote a value
 * @param warn called for references such as `${HOME}` and for typographic quotes, which both stay in the value
 * @throws DevclusterError usage with the line number
 */
export function parseDotenv(
  text: string,
  source: string,
  warn: (sentence: string) => void = () => {},
): Map<string, string> {
  const values = new Map<string, string>();
  const file: DotenvFile = { source, warn, lines: text.split('\n') };
  for (let index = 0; index < file.lines.length; index++) {
    const line = file.lines[index]!;
    if (/^\s*(#|$)/.test(line)) continue;
    const match = /^\s*(?:export\s+)?([A-Za-z_][A-Za-z0-9_.-]*)\s*=(.*)$/.exec(line);
    if (!match) throw dotenvError(source, index, 'is no NAME=value');
    const [, name = '', rest = ''] = match;
    const assignment = { name, rest, index };
    if (/^\s*["']/.test(rest)) {
      const { value, lastIndex } = readQuotedValue(file, assignment);
      values.set(name, value);
      index = lastIndex;
    } else values.set(name, readUnquotedValue(file, assignment));
  }
  return values;
}

interface DotenvFile {
  source: string;
  lines: readonly string[];
  warn: (sentence: string) => void;
}

interface Assignment {
  name: string;
  /** The rest of the line after the equals sign. */
  rest: string;
  /** The index of the line on which the assignment starts. */
  index: number;
}

function readUnquotedValue(file: DotenvFile, assignment: Assignment): string {
  const { source, warn } = file;
  const { name, rest, index } = assignment;
  // As in a shell, `#` begins a comment only after a space.
  const value = rest.replace(/(^#(?=\s|$)|\s#).*$/, '').trim();
  if (/(;|&&)\s*export\s+[A-Za-z_]/.test(value)) throw dotenvError(source, index, 'has a second export');
  warnAboutVariable(file, assignment, value);
  if (/^[“”„‘’]/.test(value))
    warn(`${source}:${index + 1}: ${name} begins with ${value[0]}, which is part of its value; quotes are " and '`);
  return value;
}

/** Reads a value up to its closing quote, which may be on a later line. `lastIndex` is the index of that line. */
function readQuotedValue(file: DotenvFile, assignment: Assignment): { value: string; lastIndex: number } {
  const { source, lines } = file;
  const { rest, index } = assignment;
  const quoted = rest.trimStart();
  const quote = quoted[0]!;
  let raw = quoted.slice(1);
  let end = findClosingQuote(raw, quote);
  let lastIndex = index;
  while (end < 0 && lastIndex + 1 < lines.length) {
    const next = lines[++lastIndex]!;
    const found = findClosingQuote(next, quote);
    if (found >= 0) end = raw.length + 1 + found;
    raw += `\n${next}`;
  }
  if (end < 0) throw dotenvError(source, index, `has no closing ${quote}`);
  if (!/^\s*(#.*)?$/.test(raw.slice(end + 1))) {
    // A quote on a later line that is followed by text was most likely meant to open another value.
    if (lastIndex > index)
      throw dotenvError(source, index, `has no closing ${quote} before that of line ${lastIndex + 1}`);
    throw dotenvError(source, index, `goes on behind the closing ${quote}`);
  }
  const inner = raw.slice(0, end);
  if (quote === "'") return { value: inner, lastIndex };
  warnAboutVariable(file, assignment, inner);
  return { value: withoutEscapes(inner), lastIndex };
}

function warnAboutVariable({ source, warn }: DotenvFile, { name, index }: Assignment, value: string): void {
  const variable = variableIn(value);
  if (variable === undefined) return;
  const what = `${name} holds \${${variable}} itself, not that variable's value`;
  warn(`${source}:${index + 1}: ${what}; single quotes around it say that this is meant`);
}

/** Returns the first variable that a shell would expand. An escaped dollar sign doesn't count. */
const variableIn = (value: string) => /(?<!\\)(?:\\\\)*\$\{([A-Za-z_]\w*)/.exec(value)?.[1];

/** Returns the index of the closing quote, or -1 if the text has none. */
function findClosingQuote(text: string, quote: string): number {
  for (let i = 0; i < text.length; i++) {
    if (text[i] === '\\' && quote === '"') i++;
    else if (text[i] === quote) return i;
  }
  return -1;
}

const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

function withoutEscapes(text: string): string {
  return text.replace(/\\([nrt"\\$`])/g, (_, char: string) => escapes[char] ?? char);
}

function dotenvError(source: string, index: number, what: string): DevclusterError {
  return new DevclusterError('usage', 'NOT_DOTENV', `${source}:${index + 1}: the line ${what}`, {
    hint: 'A .env file has lines like NAME=value, NAME="several words" and # comments, with one value each.',
  });
}
