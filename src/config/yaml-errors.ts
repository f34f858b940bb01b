// Finds errors in YAML that the parser accepts, and rewords the parser's own errors for the author of a file.
import {
  type Document,
  isAlias,
  isCollection,
  isMap,
  isPair,
  isScalar,
  isSeq,
  type Node,
  type Pair,
  Scalar,
  type YAMLError,
} from 'yaml';

/** An error in a YAML text. */
export interface YamlError {
  offset: number;
  message: string;
}

export const maxYamlDepth = 100;
export const tooDeepMessage = `it is nested deeper than ${maxYamlDepth} levels`;
/** The maximum number of values that aliases may stand for in one document. */
const maxAliasValues = 100_000;
/** The maximum size of what aliases may stand for in all documents of a text. A character counts as one byte. */
const maxAliasMegabytes = 64;
/** Each value takes about this much memory besides its text, so many short values count too. */
const bytesPerValue = 32;

interface Resolving {
  text: string;
  faults: YamlError[];
  /** The last node with each anchor in the current document. */
  anchors: Map<string, Resolved>;
  /** The number of values that aliases stand for so far in the current document. */
  copiedValues: number;
  /** The size of the values that aliases stand for so far in all documents. */
  copiedBytes: number;
}

interface Resolved {
  node: unknown;
  /** The number of keys and values in the node; those behind aliases count each time. */
  values: number;
  /** The size of those keys and values. */
  bytes: number;
}

/**
 * Replaces aliases with their targets, and gives keys such as `1.10` the spelling that they have in the text.
 * @returns errors that the parser accepts: duplicate keys, too deep nesting, and aliases that contain themselves, or
 * that repeat so much that a small file would exhaust the memory
 */
export function resolveAliases(text: string, documents: readonly Document.Parsed[]): YamlError[] {
  const faults: YamlError[] = [];
  const resolving: Resolving = { text, faults, anchors: new Map(), copiedValues: 0, copiedBytes: 0 };
  try {
    for (const { contents } of documents) {
      resolving.anchors.clear();
      resolving.copiedValues = 0;
      resolve(resolving, contents, 0);
    }
  } catch (fault) {
    if (fault instanceof Error) throw fault;
    return [fault as YamlError];
  }
  return faults;
}

function resolve(resolving: Resolving, node: unknown, depth: number): Resolved {
  const fail = (message: string): never => {
    throw { offset: offsetOf(node), message } satisfies YamlError;
  };
  if (depth > maxYamlDepth) fail(tooDeepMessage);
  if (isAlias(node)) {
    const target =
      resolving.anchors.get(node.source) ??
      fail(`the alias *${node.source} refers to no anchor before it; text that begins with * needs quotes`);
    resolving.copiedValues += target.values;
    resolving.copiedBytes += target.bytes;
    if (resolving.copiedValues > maxAliasValues) fail(`aliases expand to more than ${maxAliasValues} values`);
    if (resolving.copiedBytes > maxAliasMegabytes << 20) fail(`aliases expand to more than ${maxAliasMegabytes} MB`);
    return target;
  }
  const total: Resolved = { node, values: 1, bytes: bytesPerValue + textLengthOf(node) };
  const inside = (inner: unknown) => {
    const resolved = resolve(resolving, inner, depth + 1);
    total.values += resolved.values;
    total.bytes += resolved.bytes;
    return resolved.node;
  };
  if (isCollection(node))
    node.items.forEach((item, i) => {
      if (isPair(item)) Object.assign(item, { key: asWritten(inside(item.key)), value: inside(item.value) });
      else node.items[i] = inside(item);
    });
  if (isMap(node)) resolving.faults.push(...findKeyErrors(resolving.text, node.items));
  const { anchor } = (node ?? {}) as { anchor?: string };
  if (anchor !== undefined) resolving.anchors.set(anchor, total);
  return total;
}

const textLengthOf = (node: unknown) => (isScalar(node) ? (node.source?.length ?? 0) : 0);

const offsetOf = (node: unknown) => (node as Node | null)?.range?.[0] ?? 0;

export const isMerge = (key: unknown) => isScalar(key) && key.type === 'PLAIN' && key.source === '<<';

/** Returns a key as text. The node is copied, since an alias may also use it as a value elsewhere. */
function asWritten(key: unknown): unknown {
  if (!isScalar(key) || typeof key.value === 'string' || isMerge(key)) return key;
  return Object.assign(new Scalar(key.source), { range: key.range, source: key.source });
}

function findKeyErrors(text: string, pairs: readonly Pair[]): YamlError[] {
  const seen = new Set<unknown>();
  return pairs.flatMap(({ key, value }): YamlError[] => {
    const offset = offsetOf(key);
    if (isMerge(key)) {
      const sources = isSeq(value) ? value.items : [value];
      return sources.every(isMap) ? [] : [{ offset, message: "'<<' takes a map or a list of maps" }];
    }
    if (!isScalar(key))
      return [findLikelyCause(text, offset) ?? { offset, message: 'a key has to be text, not a list or a map' }];
    const misspaced = /^[^\x20-\x7e]/.test(String(key.value)) && findLikelyCause(text, offset);
    if (misspaced) return [misspaced];
    if (!seen.has(key.value)) {
      seen.add(key.value);
      return [];
    }
    return [{ offset, message: `duplicate key '${String(key.value)}'` }];
  });
}

/** Spaces that look like ordinary ones, as in texts copied from web pages. */
const oddSpace = '[\\u00a0\\u2000-\\u200b\\u202f\\u3000]';
const lineWithOddSpace = new RegExp(`^([ -]*(?:[^\\s'"#]+:)? *)${oddSpace}`);
const lineWithoutQuotes = /^( *(?:- +)*(?:[^\s'"#][^'"#]*?: +)?)(\{\{.*?\}\}.*?)\s*$/;

const noTabs = 'indent with spaces, not with tabs';
const noColon = "a colon and a space are missing, as in 'name: value'";

/** What the parser's messages mean to somebody who writes a file. */
const meanings: readonly [RegExp, string][] = [
  [/^Tabs are not allowed/, noTabs],
  [/^Flow .* sufficiently indented/, 'the closing bracket is missing before this'],
  [/^Implicit (map keys need to be followed|keys need to be on)/, noColon],
  [
    /^All .* items must start at the same column|^Sequence item without/,
    'the indentation fits none of the lines above',
  ],
  [/^Unexpected .* at node end/, 'the value ends before this: put all of it in quotes'],
  [/^Unexpected (scalar|flow-\w+) token/, 'a comma is missing before this'],
];

/** Rewords a syntax error of the parser for the author of the file. */
export function explainParserError(text: string, { code, message, pos: [offset] }: YAMLError): YamlError {
  const rest = text.slice(offset);
  const [, quote] = /^Missing closing (["'])/.exec(message) ?? [];
  // The parser reports the end of the text, so the last quote before that is the opening one.
  if (quote) return { offset: text.lastIndexOf(quote, offset), message: `the closing ${quote} for this is missing` };
  if (code === 'BAD_SCALAR_START' || code === 'BAD_ALIAS' || code === 'TAG_RESOLVE_FAILED')
    return { offset, message: `a value that begins with ${rest[0]} needs quotes` };
  if (code === 'BAD_DQ_ESCAPE') {
    const found = rest.slice(0, 2);
    return { offset, message: `${found} means nothing in double quotes: use single ones, or write \\${found}` };
  }
  if (code === 'BLOCK_AS_IMPLICIT_KEY')
    return {
      offset,
      message: /^.*:(?:\s|$)/.test(rest)
        ? "text with ': ' needs quotes"
        : 'the next line is indented, as if it belonged to this value',
    };
  if (/^Block scalar/.test(message) && rest.startsWith('\t')) return { offset, message: noTabs };
  const meaning = meanings.find(([pattern]) => pattern.test(message))?.[1] ?? message;
  const isBlock = meaning === noColon && /[|>][+-]?[ \t]*\n$/.test(text.slice(0, offset));
  return { offset, message: isBlock ? 'indent the text that belongs to the line above' : meaning };
}

/** The cause of a syntax error, if the line shows one that the parser doesn't know. */
export function findLikelyCause(text: string, offset: number): YamlError | undefined {
  const start = text.lastIndexOf('\n', offset - 1) + 1;
  const [line = ''] = text.slice(start).split('\n', 1);
  const templateTagOffset = line.indexOf('{%');
  if (templateTagOffset >= 0)
    return {
      offset: start + templateTagOffset,
      message: '{% … %} is for another program, such as Jinja, which has to fill it in first',
    };
  const odd = lineWithOddSpace.exec(line);
  if (odd) return { offset: start + odd[1]!.length, message: 'a no-break space is here instead of a space' };
  const [, before = '', value] = lineWithoutQuotes.exec(line) ?? [];
  if (value === undefined) return undefined;
  // In a map or list on one line, the value ends before the next one.
  const isInBrackets = /[[{][^\]}]*$/.test(before);
  const [unquotedValue] = (isInBrackets && /^\{\{(?:\{.*?\})?.*?\}\}[^,\]}]*/.exec(value)) || [value];
  return {
    offset: start + before.length,
    message: `a value that begins with {{ needs quotes: '${unquotedValue.trimEnd()}'`,
  };
}
