import type { Json } from '../template.ts';

/** The values of these fields are shell commands. */
const commandKeys = new Set(['cmd', 'shell', 'value']);
/** Below these fields, users choose the names, or `value` isn't for a shell. */
const otherKeys = new Set(['env', 'environment', 'labels', 'parameters']);
/** Matches escaped characters and complete quoted strings. A quote that remains after removing them is still open. */
const closedQuotes = /\\.|'[^']*'|"(?:\\.|[^"\\])*"/gs;

/**
 * Replaces `{{folder}}` in commands such as `cd {{folder}} && …` by the quoted folder. A path like `/home/anna/My Shop`
 * then stays one word, and the shell executes no part of it. Quotes around the placeholder are respected.
 */
export function quoteFolder(document: Json, folder: string): Json {
  // A path without special characters needs no quotes.
  if (/^[\p{L}\p{N}/_.,:@%+=-]*$/u.test(folder)) return document;
  const inSingle = folder.replaceAll("'", "'\\''");
  const inDouble = folder.replace(/[\\"$`]/g, '\\$&');
  const quoteAfter = (before: string) => {
    const [openQuote] = /['"]/.exec(before.replace(closedQuotes, '')) ?? [];
    if (openQuote) return openQuote === '"' ? inDouble : inSingle;
    // Choose quotes that need no escapes where possible, because `mentionsFolder` searches definitions for the plain path.
    return folder.includes("'") ? `"${inDouble}"` : `'${folder}'`;
  };
  const replacePlaceholders = (text: string) =>
    text.replace(/(?<!\\)\{\{\{?\s*folder\s*\}?\}\}/g, (_, at: number) =>
      quoteAfter(text.slice(0, at)).replaceAll('{{', '\\{{'),
    );
  const visit = (value: Json, key: string): Json => {
    if (typeof value === 'string') return commandKeys.has(key) ? replacePlaceholders(value) : value;
    if (Array.isArray(value))
      // The argument after an option such as `-c` or `-ec` is a shell command, as in `["sh", "-c", "…"]`.
      return value.map((element, i) => visit(element, /^-\w*c$/.test(String(value[i - 1])) ? 'shell' : ''));
    if (value === null || typeof value !== 'object') return value;
    const entries = Object.entries(value).map(([name, member]) => [
      name,
      otherKeys.has(name) ? member : visit(member, name),
    ]);
    return Object.fromEntries(entries);
  };
  return visit(document, '');
}
