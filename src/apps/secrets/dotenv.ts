import { DevclusterError } from '../../support/errors.ts';

/**
 * Parses the assignments of a .env file: `NAME=value`, optionally after `export`, and `# comments`. Values in single
 * quotes are literal; those in double quotes may contain \n, \r, \t, \", \$, \`, \\ and several lines. Before all other
 * characters, a backslash is one.
 * @param source the file's name, for errors, which never quote a value
 * @param warn is told of references to variables, such as `${HOME}`, and of typographic quotes, which stay as they are
 * @throws DevclusterError usage with the line
 */
export function parseDotenv(
  text: string,
  source: string,
  warn: (sentence: string) => void = () => {},
): Map<string, string> {
  const values = new Map<string, string>();
  const check = (name: string, value: string, index: number) => {
    const variable = variableIn(value);
    if (variable === undefined) return;
    const what = `${name} holds \${${variable}} itself, not that variable's value`;
    warn(`${source}:${index + 1}: ${what}; single quotes around it say that this is meant`);
  };
  const lines = text.replace(/^\ufeff/, '').split(/\r\n|\n|\r/);
  for (let i = 0; i < lines.length; i++) {
    const line = lines[i]!;
    if (/^\s*(#|$)/.test(line)) continue;
    const match = /^\s*(?:export\s+)?([A-Za-z_][A-Za-z0-9_.-]*)\s*=(.*)$/.exec(line);
    if (!match) throw wrongLine(source, i, 'is no NAME=value');
    const [, name = '', given = ''] = match;
    const rest = given.trimStart();
    const quote = rest[0];
    if (quote !== '"' && quote !== "'") {
      // As in a shell, `#` begins a comment only after a space.
      const value = given.replace(/(^#(?=\s|$)|\s#).*$/, '').trim();
      if (/(;|&&)\s*export\s+[A-Za-z_]/.test(value)) throw wrongLine(source, i, 'has a second export');
      check(name, value, i);
      if (/^[“”„‘’]/.test(value))
        warn(`${source}:${i + 1}: ${name} begins with ${value[0]}, which is part of its value; quotes are " and '`);
      values.set(name, value);
      continue;
    }
    const begun = i;
    let raw = rest.slice(1);
    let end = closing(raw, quote);
    while (end < 0 && i + 1 < lines.length) {
      const next = lines[++i]!;
      const found = closing(next, quote);
      if (found >= 0) end = raw.length + 1 + found;
      raw += `\n${next}`;
    }
    if (end < 0) throw wrongLine(source, begun, `has no closing ${quote}`);
    if (!/^\s*(#.*)?$/.test(raw.slice(end + 1))) {
      // The quote that closes it was most likely to open another value.
      if (i > begun) throw wrongLine(source, begun, `has no closing ${quote} before that of line ${i + 1}`);
      throw wrongLine(source, i, `goes on behind the closing ${quote}`);
    }
    const inner = raw.slice(0, end);
    if (quote === '"') check(name, inner, begun);
    values.set(name, quote === "'" ? inner : withoutEscapes(inner));
  }
  return values;
}

/** The first variable that a shell would fill in. Behind a backslash, a dollar sign is meant as such. */
const variableIn = (value: string) => /(?<!\\)(?:\\\\)*\$\{([A-Za-z_]\w*)/.exec(value)?.[1];

function closing(text: string, quote: string): number {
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

function wrongLine(source: string, index: number, what: string): DevclusterError {
  return new DevclusterError('usage', 'NOT_DOTENV', `${source}:${index + 1}: the line ${what}`, {
    hint: 'A .env file has lines like NAME=value, NAME="several words" and # comments, with one value each.',
  });
}
