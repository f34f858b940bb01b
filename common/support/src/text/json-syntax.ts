// Finds syntax errors in JSON. `jsonc-parser` would report curly quotes, a code fence and a no-break space all as an
// invalid symbol. It also accepts duplicate keys, and overflows the stack on deep nesting.

/** The first syntax error in a JSON text. */
export interface JsonSyntaxError {
  offset: number;
  /** What is wrong, as a part of a sentence. */
  what: string;
}

/** More levels could overflow the stack of recursive functions. */
const maxJsonDepth = 500;
export const jsonTooDeep = `it is nested deeper than ${maxJsonDepth} levels`;

/** The message for a Markdown code fence, which users copy along with a definition from a web page or a chat. */
export const codeFenceMessage = 'remove the code fence (```), here and at the end';

/** Finds the marker of an unresolved git conflict. Call it only for a text that has a syntax error. */
export function findMergeConflict(text: string): JsonSyntaxError | undefined {
  const mark = /^(?:<{7}|\|{7}|={7}|>{7})(?=\s|$)/m.exec(text);
  return mark ? { offset: mark.index, what: 'this is an unresolved merge conflict' } : undefined;
}

/**
 * Finds the first syntax error in a JSON text (RFC 8259), or a name that an object has twice; undefined if there is
 * none. Node.js' own messages differ between its versions and often have no position, and it takes the last of two
 * members with the same name.
 * @param onTrailingComma is given each comma before a closing bracket, which then is no error
 */
export function findJsonSyntaxError(
  text: string,
  onTrailingComma?: (comma: JsonSyntaxError) => void,
): JsonSyntaxError | undefined {
  let at = 0;
  const fail = (what: string, offset = at): never => {
    throw { offset, what } satisfies JsonSyntaxError;
  };
  const skipSpace = () => {
    while (at < text.length && ' \t\r\n'.includes(text[at]!)) at++;
    if (text.startsWith('```', at)) fail(codeFenceMessage);
    if (text.startsWith('//', at) || text.startsWith('/*', at)) fail('JSON has no comments');
  };
  const describeNextChar = () => describeChar(text, at);

  /** Word processors and chats change quotes, and Python prints single ones. */
  const rejectWrongQuote = () => {
    if (/^['`\u2018\u2019\u201c-\u201e]/.test(text.slice(at, at + 1))) fail(`write " instead of ${text[at]}`);
  };
  const skipEscape = () => {
    if (!/^\\(["\\/bfnrt]|u[0-9a-fA-F]{4})/.test(text.slice(at, at + 6))) fail('a string contains an unknown escape');
    at += text[at + 1] === 'u' ? 6 : 2;
  };
  const parseString = () => {
    const start = at++;
    while (text[at] !== '"') {
      const char = text[at];
      if (char === undefined || char === '\n')
        fail('a string has no closing " on its line; a new line in it is written \\n', start);
      else if (char < ' ') fail('a string contains a control character');
      else if (char === '\\') skipEscape();
      else at++;
    }
    at++;
  };
  /** Parses the members of an object or array up to its closing bracket. */
  const parseMembers = (close: string, parseMember: () => void) => {
    const start = at++;
    skipSpace();
    if (text[at] === close) return void at++;
    for (;;) {
      parseMember();
      skipSpace();
      if (text[at] === close) return void at++;
      if (at >= text.length) fail(`the closing '${close}' for this is missing`, start);
      if (text[at] !== ',') fail(`a comma or '${close}' is missing before ${describeNextChar()}`);
      const comma = at++;
      skipSpace();
      if (text[at] !== close) continue;
      const what = `there is a comma before '${close}'`;
      at++;
      return onTrailingComma ? onTrailingComma({ offset: comma, what }) : fail(what, comma);
    }
  };
  const parseName = (seenNames: Set<string>) => {
    rejectWrongQuote();
    if (text[at] !== '"') fail(`a name in double quotes is expected, not ${describeNextChar()}`);
    const start = at;
    parseString();
    const key = JSON.parse(text.slice(start, at)) as string;
    if (seenNames.has(key)) fail(`duplicate key '${key}'`, start);
    seenNames.add(key);
  };
  const parseValue = (depth: number) => {
    skipSpace();
    if (depth > maxJsonDepth) fail(jsonTooDeep);
    const char = text[at];
    if (char === '{') {
      const seenNames = new Set<string>();
      return parseMembers('}', () => {
        parseName(seenNames);
        skipSpace();
        if (text[at] !== ':') fail(`a colon is missing before ${describeNextChar()}`);
        at++;
        parseValue(depth + 1);
      });
    }
    if (char === '[') return parseMembers(']', () => parseValue(depth + 1));
    if (char === '"') return parseString();
    rejectWrongQuote();
    if (char === '<') fail('this is a web page or XML, such as the error of a server');
    const word = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)(?![\w.+-])/.exec(
      text.slice(at, at + 400),
    );
    if (!word) fail(`a value is expected, not ${describeNextChar()}`);
    else at += word[0].length;
  };

  try {
    parseValue(0);
    skipSpace();
    if (text[at] === '{') fail('a second object begins here: put them into a list, [{…}, {…}]');
    if (at < text.length) fail(`there is more text after the end: ${describeNextChar()}`);
    return undefined;
  } catch (fault) {
    if (fault instanceof Error) throw fault;
    return findMergeConflict(text) ?? (fault as JsonSyntaxError);
  }
}

function describeChar(text: string, at: number): string {
  if (at >= text.length) return 'the end of the text';
  const char = String.fromCodePoint(text.codePointAt(at)!);
  // Invisible characters are named by their code point, since a no-break space looks like an ordinary one.
  return /[\p{C}\p{Z}]/u.test(char)
    ? `the character U+${char.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}`
    : `'${char}'`;
}
