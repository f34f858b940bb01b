// Keeps secrets out of texts and JSON documents. Mask a text before you cut or store it, since a part of a secret isn't
// recognised. `maskValues` replaces only the values that it is given; `redact` also looks for others.
import { sanitizeForTerminal } from '../text/terminal-text.ts';
import { findCommandSecrets, splitCommandLines } from './command-secrets.ts';
import { findPatternSecrets, isSecretName } from './patterns.ts';
import { createEncodingFinder } from './percent-encoding.ts';
import { findOccurrences, mergeSpans, replaceSpans, type Span } from './spans.ts';
import { hideUriCredentials, removedMarker } from './uri-credentials.ts';
import { toWords } from './words.ts';

const secretMarker = '(secret)';
/** A shorter value is a part of too many other texts. */
const minPartLength = 4;
/** A value of this length isn't a part of another word by chance. */
export const minDistinctLength = 8;
/** Shorter remains of a value, such as `postgresql://`, are parts of harmless texts too. */
const minRemainderLength = 14;
/** A secret that has been removed, also as the last word of a command that a sentence quotes. */
const removedPattern = /^\(removed\)(?:`[:,.]?)?$/;

/** Where a key or a scalar stands in a JSON value. */
interface LeafPosition {
  name: string;
  /** The parts of an item that the other items of its list mark as secret. */
  argumentSecrets?: readonly Span[] | undefined;
}

/** Whether a text has this value. A very short value only counts where it stands alone. */
export function containsValue(text: string, value: string): boolean {
  return value.length < minPartLength ? text === value : text.includes(value);
}

/** Lists the longer lines of a value, which are masked too, because a program may print it line by line. */
export function listLongLines(value: string): string[] {
  return value.split(/\r?\n/).filter((line) => line.length >= minDistinctLength);
}

/**
 * Lists values together with what a server may have left of them. An agent doesn't know the values from a user's shell,
 * so it removes only control characters or a password from the middle of one, and the rest must not show either.
 */
export function addRemainders(values: readonly string[]): string[] {
  return values.flatMap((value) => {
    const plain = sanitizeForTerminal(value, false).trim();
    const others = values.filter((other) => other.length < plain.length && plain.includes(other));
    const redacted = redact(plain, others);
    const remainders = redacted.split(removedMarker).filter(({ length }) => length >= minRemainderLength);
    return [...new Set([value, plain, redacted, ...remainders])];
  });
}

/** Lists values also in lowercase, as they appear in a host name. */
export function listAddressSpellings(values: readonly string[]): string[] {
  return values.flatMap((value) => [value, value.toLowerCase()]);
}

/** Replaces these values by `(secret)` in a text, or in all texts of a JSON value. */
export function maskValues<T>(content: T, values: readonly string[]): T {
  if (values.length === 0) return content;
  const spellings = listSpellings(values);
  const maskText = (text: string) =>
    listValuesIn(text, spellings).reduce((rest, value) => rest.replaceAll(value, secretMarker), text);
  return mapLeaves(content, (leaf) => (typeof leaf === 'string' ? maskText(leaf) : leaf));
}

/**
 * Replaces secrets by `(removed)`: the known ones, values whose name marks them as secret, and values in the typical
 * positions of commands, addresses and headers.
 * @param context a document that tells which other values are secret, such as a task's variables
 */
export function redact<T>(content: T, known: readonly string[] = [], context?: unknown): T {
  return redactAll([content, context], known)[0]!.content as T;
}

/** Redacts a value whose name may mark it as a secret. */
export function redactNamedValue<T>(name: string, value: T): T {
  return redact({ name, value }).value;
}

/** Redacts documents, and counts the values removed from each. A secret that is found in one is removed from all. */
export function redactAll<T>(contents: readonly T[], known: readonly string[]): { content: T; removed: number }[] {
  const secrets = new Set([...known.filter((value) => value.length >= minPartLength), ...findSecrets(contents)]);
  const spellings = listSpellings([...secrets]);
  return contents.map((content) => {
    let count = 0;
    const redacted = removeSecrets(content, spellings, () => count++);
    return { content: redacted, removed: count };
  });
}

/** Lists the secrets that `redact` recognises in documents, if they are distinctive enough to be masked everywhere. */
export function findSecrets(contents: readonly unknown[]): string[] {
  const secrets = new Set<string>();
  const learn = (leaf: unknown, position: LeafPosition) => {
    for (const { start, end } of findLeafSecrets(leaf, position)) {
      const part = String(leaf).slice(start, end);
      if (!removedPattern.test(part)) secrets.add(part.replace(/^(\\{0,7}["'])(.*)\1$/s, '$2'));
    }
    return leaf;
  };
  for (const content of contents) mapLeaves(content, learn, findArgumentSecrets);
  return [...secrets].filter(isDistinctive);
}

/** Whether a secret can be removed wherever it appears. Plain words and numbers may be parts of something harmless. */
function isDistinctive(value: string): boolean {
  return value.length >= minDistinctLength && !/^(?:[a-z]+|[A-Z]+|[\d.:]+)$/.test(value);
}

/** Lists values as they are, and as JSON and errors quote them. The longest come first. */
function listSpellings(values: readonly string[]): string[] {
  const toJson = (value: string) => JSON.stringify(value).slice(1, -1);
  const spellings = values.flatMap((value) => [value, toJson(value), hideUriCredentials(value)]);
  return [...new Set(spellings)].filter(Boolean).sort((a, b) => b.length - a.length);
}

/** Lists the values that a text has, in every percent-encoding too. */
function listValuesIn(text: string, values: readonly string[]): string[] {
  if (values.length === 0) return [];
  const findEncodings = createEncodingFinder(text);
  return values
    .flatMap((value) => [...new Set([...(value.length < minPartLength ? [] : findEncodings(value)), value])])
    .filter((value) => containsValue(text, value));
}

/** All secrets are located before any is replaced, so that removing one can't keep another from being recognised. */
function removeSecrets<T>(content: T, known: readonly string[], onSecret: () => void): T {
  const hide = (secret: string): string => {
    if (removedPattern.test(secret)) return secret;
    onSecret();
    return removedMarker;
  };
  const redactLeaf = (leaf: unknown, position: LeafPosition): unknown => {
    const text = String(leaf);
    const values = typeof leaf === 'string' ? listValuesIn(text, known) : [];
    const spans = [...findLeafSecrets(leaf, position), ...values.flatMap((value) => findOccurrences(text, value))];
    return spans.length === 0 ? leaf : replaceSpans(text, spans, hide);
  };
  return mapLeaves(content, redactLeaf, findArgumentSecrets);
}

function findLeafSecrets(leaf: unknown, { name, argumentSecrets = [] }: LeafPosition): Span[] {
  if ((typeof leaf !== 'string' && typeof leaf !== 'number') || leaf === '') return [];
  if (isSecretName(name)) return [{ start: 0, end: String(leaf).length }];
  if (typeof leaf === 'number') return [];
  const commandSecrets = Array.from(splitCommandLines(leaf), findCommandSecrets).flat();
  return [...argumentSecrets, ...mergeSpans(commandSecrets), ...findPatternSecrets(leaf)];
}

/** Reads a list as the arguments of a program, and returns the secrets in each item. */
function findArgumentSecrets(items: readonly unknown[], program: string): Span[][] {
  const words = toWords([program, ...items.map((item) => (typeof item === 'string' ? item : ''))]);
  const secrets = words.map((): Span[] => []);
  let i = 0;
  for (const { start, end } of mergeSpans(findCommandSecrets(words))) {
    while (words[i]!.end < end) i++;
    secrets[i]!.push({ start: start - words[i]!.start, end: end - words[i]!.start });
  }
  return secrets.slice(1);
}

/** Copies a JSON value with changed keys and scalars. */
function mapLeaves<T>(
  content: T,
  change: (leaf: unknown, position: LeafPosition) => unknown,
  findInList?: typeof findArgumentSecrets,
): T {
  const visit = (value: unknown, position: LeafPosition, program = ''): unknown => {
    if (Array.isArray(value)) {
      const secrets = findInList?.(value, program);
      return value.map((item, i) => visit(item, { name: position.name, argumentSecrets: secrets?.[i] }));
    }
    if (value === null || typeof value !== 'object') return change(value, position);
    // Mesos has variables and labels as lists of {name, value} and {key, value}, and commands as {value, arguments}.
    const { name: entryName, key = entryName, value: entryValue } = value as Record<string, unknown>;
    return Object.fromEntries(
      Object.entries(value).map(([member, inner]) => [
        change(member, { name: '' }),
        visit(
          inner,
          { name: member === 'value' && typeof key === 'string' ? key : member },
          typeof entryValue === 'string' ? entryValue : '',
        ),
      ]),
    );
  };
  return visit(content, { name: '' }) as T;
}
