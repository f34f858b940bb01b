// Keeps secrets out of texts and JSON documents, in time that is linear in their size plus that of the secrets. Mask a
// text before you cut or store it, since most parts of a secret aren't recognised. Never mask what is sent to Marathon.
import { sanitizeForTerminal } from '../text/terminal-text.ts';
import { isObject } from '../values/is-object.ts';
import { findCommandSecrets, splitCommandLines } from './command-secrets.ts';
import { createCutValueFinder } from './cut-values.ts';
import { findPatternSecrets, isSecretName } from './patterns.ts';
import { createEncodingFinder } from './percent-encoding.ts';
import { mergeSpans, replaceSpans, type Span } from './spans.ts';
import { hideUriCredentials, removedMarker } from './uri-credentials.ts';
import { createValueFinder, type ValueFinder } from './value-finder.ts';
import { toWords } from './words.ts';

const secretMarker = '(secret)';
/** A shorter value is a part of too many other texts. */
const minPartLength = 4;
/** A value of this length isn't a part of another word by chance. */
export const minDistinctLength = 8;
/** Shorter remains of a value, such as `postgresql://`, are parts of harmless texts too. */
const minRemainderLength = 14;
/** A secret that has been removed, also as the last word of a command that a sentence quotes. */
const removedPattern = /^\((?:removed|secret)\)(?:`[:,.]?)?$/;
/** These stay whole: the markers, a command that a hint quotes, and the name that is also the password of old catalog data. */
const ownWordsPattern = /\((?:removed|secret)\)|`(?:npx )?devcluster [a-z-]+|devcluster/g;
/** An id or an image such as `auth:1.2` only looks like a password after its name. */
const identifier = { name: /^(?:id|image)$/, value: /^(?!.*:.*@(?!sha256:))[\w./:@-]+$/ };

interface MaskOptions {
  /** Values that are secret wherever they appear, also as JSON or a URL spells them, and line by line. */
  known?: readonly string[];
  /** A document that tells which other values are secret, such as a task's variables. */
  context?: unknown;
  /** Leaves all other values alone. It is for devcluster's own sentences, in which a word after `secret:` is none. */
  onlyKnown?: boolean;
}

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

/**
 * Copies a text or a JSON value with `(removed)` in place of its secrets: the known ones, values whose name marks them as
 * secret, and values in the typical positions of commands, addresses and headers. A secret that is recognised in one
 * place is removed from all. With `onlyKnown`, the marker is `(secret)`.
 */
export function maskSecrets<T>(content: T, { known = [], context, onlyKnown = false }: MaskOptions = {}): T {
  if (onlyKnown && known.length === 0) return content;
  const findKnown = createSecretFinder(known);
  const findLearned = createSecretFinder(onlyKnown ? [] : findSecrets({ content, context }));
  const shortValues = new Set(onlyKnown ? known.filter((value) => value && value.length < minPartLength) : []);
  const marker = onlyKnown ? secretMarker : removedMarker;
  // All secrets are located before any is replaced, so that removing one can't keep another from being recognised.
  const maskLeaf = (leaf: unknown, position: LeafPosition): unknown => {
    const text = typeof leaf === 'string' ? leaf : '';
    if (shortValues.has(text)) return marker;
    const isGuessing = !onlyKnown && !isIdentifier(leaf, position);
    const spans = [findKnown(text), ...(isGuessing ? [findLearned(text), findLeafSecrets(leaf, position)] : [])].flat();
    if (spans.length === 0) return leaf;
    return replaceSpans(String(leaf), spans, (secret) => (removedPattern.test(secret) ? secret : marker));
  };
  return mapLeaves(content, maskLeaf, onlyKnown ? undefined : findArgumentSecrets);
}

/** Lists the secrets that `maskSecrets` recognises in a document, if they are distinctive enough to be masked everywhere. */
export function findSecrets(content: unknown): string[] {
  const secrets = new Set<string>();
  const learn = (leaf: unknown, position: LeafPosition) => {
    for (const { start, end } of isIdentifier(leaf, position) ? [] : findLeafSecrets(leaf, position)) {
      const part = String(leaf).slice(start, end);
      if (!removedPattern.test(part)) secrets.add(part.replace(/^(\\{0,7}["'])(.*)\1$/s, '$2'));
    }
    return leaf;
  };
  mapLeaves(content, learn, findArgumentSecrets);
  return [...secrets].filter(isDistinctive);
}

/** Lists those of the values that these texts have, as they are spelled there. */
export function listValuesIn(texts: readonly string[], values: readonly string[]): string[] {
  const find = createSecretFinder(values);
  const wholeValues = new Set(values);
  return texts.flatMap((text) =>
    wholeValues.has(text) ? text : find(text).map(({ start, end }) => text.slice(start, end)),
  );
}

/** Whether a secret can be removed wherever it appears. Plain words and numbers may be parts of something harmless. */
function isDistinctive(value: string): boolean {
  return value.length >= minDistinctLength && !/^(?:[a-z]+|[A-Z]+|[\d.:]+)$/.test(value);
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
  const find = createValueFinder(values.filter(({ length }) => length >= minPartLength));
  return values.flatMap((value) => {
    const plain = sanitizeForTerminal(value, false).trim();
    // Any other value that this one contains is also in it without its first or its last character.
    const others = [plain.slice(1), plain.slice(0, -1)].flatMap((part) =>
      find(part).map(({ start, end }) => part.slice(start, end)),
    );
    const masked = maskSecrets(plain, { known: others });
    const remainders = masked.split(removedMarker).filter(({ length }) => length >= minRemainderLength);
    return [...new Set([value, plain, masked, ...remainders])];
  });
}

/** Lists values also in lowercase, as they appear in a host name. */
export function listAddressSpellings(values: readonly string[]): string[] {
  return values.flatMap((value) => [value, value.toLowerCase()]);
}

/** Returns a function that finds the values in all their spellings. */
function createSecretFinder(values: readonly string[]): ValueFinder {
  const spellings = [...new Set(values.flatMap((value) => [value, value.trim(), ...listLongLines(value)]))]
    .filter(({ length }) => length >= minPartLength)
    .flatMap((value) => [...new Set([value, JSON.stringify(value).slice(1, -1), hideUriCredentials(value)])]);
  const finders = [
    createValueFinder(spellings),
    createEncodingFinder(spellings),
    createCutValueFinder(spellings, minPartLength),
  ];
  return (text) => dropOwnWords(text, mergeSpans(finders.flatMap((find) => find(text))));
}

/** @param spans sorted, and without overlaps */
function dropOwnWords(text: string, spans: Span[]): Span[] {
  if (spans.length === 0) return spans;
  const words = Array.from(
    text.matchAll(ownWordsPattern),
    ({ 0: word, index }) => [index, index + word.length] as const,
  );
  let i = 0;
  return spans.filter(({ start, end }) => {
    while (i < words.length && words[i]![1] < end) i++;
    return start < end && start < (words[i]?.[0] ?? Infinity);
  });
}

function isIdentifier(leaf: unknown, { name }: LeafPosition): boolean {
  return identifier.name.test(name) && String(leaf).length < 500 && identifier.value.test(String(leaf));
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
  // An app lists the names of its secrets, and a variable or a volume refers to one as {secret: NAME}.
  const secretNames = new Set<unknown>();
  const visit = (value: unknown, position: LeafPosition, program = ''): unknown => {
    if (Array.isArray(value)) {
      const secrets = findInList?.(value, program);
      return value.map((item, i) => visit(item, { name: position.name, argumentSecrets: secrets?.[i] }));
    }
    if (!isObject(value)) return change(value, position);
    // Mesos has variables and labels as lists of {name, value} and {key, value}, and commands as {value, arguments}.
    const { name: entryName, key = entryName, value: entryValue, secrets } = value;
    for (const [name, secret] of isObject(secrets) ? Object.entries(secrets) : [])
      if (isObject(secret) && 'source' in secret) secretNames.add(name);
    const nameMember = (member: string, inner: unknown) => {
      if (member === 'secret' && secretNames.has(inner)) return '';
      return member === 'value' && typeof key === 'string' ? key : member;
    };
    return Object.fromEntries(
      Object.entries(value).map(([member, inner]) => [
        // A plain word is the name of a field, even if a secret happens to be the same word.
        /^[a-z][a-zA-Z_]*$/.test(member) ? member : change(member, { name: '' }),
        visit(inner, { name: nameMember(member, inner) }, typeof entryValue === 'string' ? entryValue : ''),
      ]),
    );
  };
  return visit(content, { name: '' }) as T;
}
