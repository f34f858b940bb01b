import type { Json } from '#support/values/map-strings';

/** The values of these fields are shell commands. */
const commandKeys = new Set(['cmd', 'shell', 'value']);
/** Below these fields, users choose the names, or `value` isn't for a shell. */
const otherKeys = new Set(['env', 'environment', 'labels', 'parameters']);
/** The argument after an option such as `-c` or `-ec` is a shell command, as in `["sh", "-c", "…"]`. */
const commandOption = /^-\w*c$/;
const pathWithoutSpecialCharacters = /^[\p{L}\p{N}/_.,:@%+=-]*$/u;
/** Matches `{{folder}}` and `{{{folder}}}`, unless a backslash escapes them. */
const folderPlaceholder = /(?<!\\)\{\{\{?\s*folder\s*\}?\}\}/g;
/** Matches escaped characters and complete quoted strings. A quote that remains after removing them is still open. */
const closedQuotes = /\\.|'[^']*'|"(?:\\.|[^"\\])*"/gs;

/**
 * Replaces `{{folder}}` in commands such as `cd {{folder}} && …` by the quoted folder. A path like `/home/anna/My Shop`
 * then stays one word, and the shell executes no part of it. Quotes around the placeholder are respected.
 */
export function quoteFolder(document: Json, folder: string): Json {
  if (pathWithoutSpecialCharacters.test(folder)) return document;
  return mapCommands(document, (command) =>
    command.replace(folderPlaceholder, (_, offset: number) => {
      const openQuote = findOpenQuote(command.slice(0, offset));
      return escapeForHandlebars(quoteForShell(folder, openQuote));
    }),
  );
}

/** Whether a definition that isn't rendered yet has `{{folder}}`. */
export function hasFolderPlaceholder(definition: object): boolean {
  return JSON.stringify(definition).search(folderPlaceholder) >= 0;
}

/** Applies `change` to each string that a shell will run. */
function mapCommands(document: Json, change: (command: string) => string): Json {
  const visit = (value: Json, isCommand: boolean): Json => {
    if (typeof value === 'string') return isCommand ? change(value) : value;
    if (Array.isArray(value)) return value.map((item, i) => visit(item, commandOption.test(String(value[i - 1]))));
    if (value === null || typeof value !== 'object') return value;
    const entries = Object.entries(value).map(([key, member]) => [
      key,
      otherKeys.has(key) ? member : visit(member, commandKeys.has(key)),
    ]);
    return Object.fromEntries(entries);
  };
  return visit(document, false);
}

function findOpenQuote(commandStart: string): string | undefined {
  return /['"]/.exec(commandStart.replace(closedQuotes, ''))?.[0];
}

/** @param openQuote the quote that the command has already opened where the path is inserted */
function quoteForShell(path: string, openQuote: string | undefined): string {
  if (openQuote === "'") return path.replaceAll("'", "'\\''");
  if (openQuote === '"') return escapeInDoubleQuotes(path);
  // Choose quotes that need no escapes where possible, because `mentionsFolder` searches definitions for the plain path.
  return path.includes("'") ? `"${escapeInDoubleQuotes(path)}"` : `'${path}'`;
}

function escapeInDoubleQuotes(text: string): string {
  return text.replace(/[\\"$`]/g, '\\$&');
}

/** The command is rendered afterwards, and braces in the folder's name must not become an expression. */
function escapeForHandlebars(text: string): string {
  return text.replaceAll('{{', '\\{{');
}
