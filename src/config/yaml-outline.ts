/**
 * The outline of a YAML text, found without the parser, which takes a second and over 100 MB for each megabyte of data.
 * It tells a large file that was named by mistake from one that is worth parsing.
 */

/** From this many characters on, a text is outlined before it is parsed. */
export const largeYamlLength = 256 << 10;

/** A document or, if that is a list, one of its items. */
export interface OutlineEntry {
  isItem: boolean;
  /** The keys of interest that the entry may have. It may have fewer, but no others. */
  keys: ReadonlySet<string>;
}

const documentMarker = /(?:^|\n)(?:---|\.\.\.)(?=\s|$)/;
/** The first line that is neither empty, a comment nor a directive. Unlike JavaScript, YAML ends no line at U+2028. */
const firstLine = /(?<![^\n])([ \t]*)([^\s#%][^\n]*)/;
const simpleKey = /^(["']?)([^\s"'&*!?<{[\\][^"'\\]{0,1024}?)\1[ \t]{0,80}:(?:\s|$)/;
const alias = /(?:^|[\s,[{])\*\S/;

/** @param keysOfInterest the keys of interest, as plain words */
export function* outlineYaml(text: string, keysOfInterest: readonly string[]): Generator<OutlineEntry> {
  const words = new RegExp(`\\b(?:${keysOfInterest.join('|')})\\b`, 'g');
  const hasAnchors = /(?:^|[\s,[{])&\S/.test(text);
  const keysOf = (entry: string) => {
    const keys = blockKeys(entry, keysOfInterest);
    if (keys) return keys;
    if (hasAnchors && alias.test(entry)) return new Set(keysOfInterest);
    const mentioned = new Set<string>();
    for (const [word] of entry.matchAll(words)) mentioned.add(word);
    return mentioned;
  };
  // Each document may have a byte order mark, as when files were concatenated.
  for (const document of text.replaceAll('\n\ufeff', '\n').split(documentMarker)) {
    const first = firstLine.exec(document);
    if (!first) continue;
    const [, indent = '', line = ''] = first;
    if (!/^-(?:\s|$)/.test(line)) yield { isItem: false, keys: keysOf(document) };
    else for (const item of itemsOf(document, first.index, indent)) yield { isItem: true, keys: keysOf(item) };
  }
}

/** The items of the block list that begins at `start`, each with a space in place of its hyphen. */
function* itemsOf(document: string, start: number, indent: string): Generator<string> {
  const hyphen = new RegExp(`\\n {${indent.length}}-(?=\\s|$)`, 'g');
  hyphen.lastIndex = start + indent.length + 1;
  for (let isLast = false; !isLast; ) {
    const from = hyphen.lastIndex;
    const next = hyphen.exec(document);
    isLast = next === null;
    yield `${indent} ${document.slice(from, next?.index)}`;
  }
}

/**
 * Finds the keys of interest in a block map by their indentation: everything inside a value is indented further.
 * @returns undefined if only the parser can tell, as for flow style, tags and merge keys
 */
function blockKeys(entry: string, keysOfInterest: readonly string[]): Set<string> | undefined {
  const keys = new Set<string>();
  const first = firstLine.exec(entry);
  if (!first) return keys;
  const [, indent = '', content = ''] = first;
  if (!simpleKey.test(content)) return /^\w/.test(content) && !/:(?:\s|$)/.test(content) ? keys : undefined;
  for (let start = first.index, end = 0; end >= 0; start = end + 1) {
    end = entry.indexOf('\n', start);
    if (!entry.startsWith(indent, start) || entry[start + indent.length] === ' ') continue;
    const line = entry.slice(start + indent.length, end < 0 ? undefined : end);
    // The items of a list may be indented like the key above them.
    if (/^(?:$|[\s#\]}]|-(?:\s|$))/.test(line)) continue;
    const key = simpleKey.exec(line)?.[2];
    if (key === undefined) return undefined;
    if (keysOfInterest.includes(key)) keys.add(key);
  }
  return keys;
}
