// Splits a command into words. The command may stand anywhere in a line of a log, in any number of quotes, and after a
// stray one, so no reading of the quotes is trusted to hide a word: a quoted word is followed by the words within it.
import type { Span } from './spans.ts';

/** A shell word. Its span includes its quotes, except in a list such as `["a", "b"]`, which must stay a list. */
export interface Word extends Span {
  /** The word without its outer quotes, if it starts with one. */
  text: string;
  textStart: number;
  /** The word up to its first quote. Unlike the texts of words, their heads never overlap. A phrase has no head. */
  head: string;
  /** Whether the word is an item of an array and has spaces, so that it may also be a script or a line of a log. */
  isPhrase: boolean;
  /** Whether no shell expands the word, because it is an item of a list or stands in single quotes. */
  isLiteral: boolean;
  /** Whether the word may be the value of the word before it. It isn't after an operator, or within a longer word. */
  isArgument: boolean;
  /** Whether the word follows the one before it without a space. */
  isJoined: boolean;
  /** The number of open quotes and command substitutions around the word. */
  depth: number;
  /** The depth of the outermost `;`, `|`, `&` or line break since the word before, or Infinity. */
  separatorDepth: number;
}

interface Token extends Span {
  /** An escaped space, `\n` or `\t` separates the words of a command in JSON, but may also be a part of a password. */
  kind: 'text' | 'quote' | 'space' | 'escaped-space' | 'operator';
  text: string;
  depth: number;
  /** Whether the token is a quote that closes an open one, and has no more of its word after it. */
  isClosing: boolean;
  /** The next quote that could close this one. */
  partner: Token | undefined;
  /** Where a word that starts with this token ends. */
  wordEnd: number;
  next: Token | undefined;
}

/** What decides whether a command goes on after a line break. */
interface LineState {
  start: number;
  endsWithOption: boolean;
  /** The positions of the quotes that may have their partner in a later line, by their names. */
  unpairedQuotes: Map<string, number>;
}

/** The groups are a space, a quote, an escaped space and an operator. The rest is text. */
const tokenPattern =
  /(\s+)|(\\*["'])|(\\+(?:\r\n|[\snt]))|(>&|[;&|<>])|(?:[^\s\\"';&|<>]+|\\+[;&|<>]|\\+(?![\\\s"'nt]))+/g;
const separatorPattern = /^[;&|]$|\n/;
const afterClosingQuotePattern = /^(?:[\s,:;&|<>)\]}`]|$)/;
const contractionPattern = /^[a-z]{2}'[st] $/;
const optionPattern = /^-|=-/;
/** Nested and escaped quotes, or the indentation of a list, take at most this many characters. */
const maxQuotingLength = 40;

/**
 * Splits the line at a position into words, together with the lines that belong to its command.
 * @param earliest where the lines end that have been split already
 */
export function splitLine(source: string, position: number, earliest: number): { words: Word[]; end: number } {
  const tokens = splitTokens(source, findLineStart(source, position, earliest), position);
  linkPartners(tokens);
  markWordEnds(tokens);
  const words: Word[] = [];
  let gap: Token[] = [];
  for (const [i, token] of tokens.entries()) {
    if (startsWord(tokens, i)) {
      words.push(createWord(source, token, gap));
      gap = [];
    } else gap.push(token);
  }
  addSubstitutionDepths(words);
  return { words, end: tokens.at(-1)!.end };
}

/** Makes a word of each argument, with its position in the arguments joined by spaces. */
export function toWords(args: readonly string[]): Word[] {
  let next = 0;
  return args.map((text) => {
    const [start, end] = [next, next + text.length];
    next = end + 1;
    const isPhrase = /\s/.test(text);
    return {
      start,
      end,
      text,
      textStart: start,
      head: isPhrase ? '' : text,
      isPhrase,
      isLiteral: true,
      isArgument: true,
      isJoined: false,
      depth: 0,
      separatorDepth: Infinity,
    };
  });
}

/** Goes back to the start of a line, or of the first line that a backslash continues. */
function findLineStart(source: string, position: number, earliest: number): number {
  let start = position;
  while (
    start > earliest &&
    (source[start - 1] !== '\n' || /\\\r?\n$/.test(source.slice(Math.max(0, start - 3), start)))
  )
    start--;
  return start;
}

/** Reads past a position, up to the first line break at which no quote awaits its partner, and no option its value. */
function splitTokens(source: string, lineStart: number, position: number): Token[] {
  const tokens: Token[] = [];
  const openQuotes: string[] = [];
  const line: LineState = { start: lineStart, endsWithOption: false, unpairedQuotes: new Map() };
  tokenPattern.lastIndex = lineStart;
  for (let match = tokenPattern.exec(source); match; match = tokenPattern.exec(source)) {
    const [kind, text, start, depth] = [classifyToken(match), match[0], match.index, openQuotes.length];
    const end = start + text.length;
    const token: Token = {
      kind,
      text,
      start,
      end,
      depth,
      isClosing: false,
      partner: undefined,
      wordEnd: end,
      next: undefined,
    };
    if (kind === 'quote') trackQuote(openQuotes, token, source);
    if (start > lineStart) tokens.at(-1)!.next = token;
    tokens.push(token);
    trackLine(line, token, source);
    if (end > position && line.start === end && !line.endsWithOption && line.unpairedQuotes.size === 0) break;
  }
  return tokens;
}

/** A quote may enclose a line break, unless it evidently closes another or is the apostrophe of `couldn't`. */
function trackLine(line: LineState, { kind, text, start, end, isClosing }: Token, source: string): void {
  if (kind === 'space' && text.includes('\n')) line.start = end;
  if (kind === 'text' && text !== ',') line.endsWithOption = optionPattern.test(text);
  if (kind !== 'quote' || contractionPattern.test(source.slice(Math.max(0, start - 2), end + 2))) return;
  const name = nameQuote(text);
  const endsEarlierLine = (line.unpairedQuotes.get(name) ?? start) < line.start;
  if (isClosing || endsEarlierLine || !source.includes(name[0]!, end)) line.unpairedQuotes.delete(name);
  else line.unpairedQuotes.set(name, start);
}

/** Counts `$(…)` like a quote, since a separator within it doesn't end the command around it. */
function addSubstitutionDepths(words: readonly Word[]): void {
  let depth = 0;
  for (const word of words) {
    word.separatorDepth += depth;
    for (const parenthesis of word.head.match(/\$?\(|\)/g) ?? [])
      if (depth > 0 || parenthesis === '$(') depth += parenthesis === ')' ? -1 : 1;
    word.depth += depth;
  }
}

function classifyToken([, space, quote, escapedSpace, operator]: RegExpMatchArray): Token['kind'] {
  if (space) return 'space';
  if (quote) return 'quote';
  if (escapedSpace) return 'escaped-space';
  return operator ? 'operator' : 'text';
}

/** Opens or closes a quote. An apostrophe opens none within a word, or if it is escaped. */
function trackQuote(openQuotes: string[], quote: Token, source: string): void {
  const [name, before, after] = [nameQuote(quote.text), source.charAt(quote.start - 1), source.charAt(quote.end)];
  const openAt = openQuotes.indexOf(name);
  if (openAt >= 0) {
    openQuotes.length = openAt;
    quote.isClosing = afterClosingQuotePattern.test(after) || (quote.text.startsWith('\\') && after === '"');
  } else if (/\S/.test(after) && !/\w/.test(before) && !quote.text.endsWith("\\'")) openQuotes.push(name);
}

/** Gives quotes that can close each other one name. Each level of JSON doubles a quote's backslashes and adds one. */
function nameQuote(text: string): string {
  if (text.endsWith("'")) return "'";
  let level = 0;
  for (let backslashes = text.length - 1; backslashes % 2 === 1; backslashes >>= 1) level++;
  return `"${level}`;
}

function linkPartners(tokens: readonly Token[]): void {
  const latest = new Map<string, Token>();
  for (const quote of tokens.filter(({ kind }) => kind === 'quote')) {
    const name = nameQuote(quote.text);
    const previous = latest.get(name);
    if (previous) previous.partner = quote;
    latest.set(name, quote);
  }
}

/** Works backwards, so that the rest of a word is read once, however many words share it. */
function markWordEnds(tokens: readonly Token[]): void {
  for (const token of tokens.toReversed()) {
    // An escaped quote is a character to a shell, but a quote within JSON, so the longer reading counts.
    const asCharacter = !token.partner || token.text.length > 1 ? findEndAfter(token) : 0;
    token.wordEnd = Math.max(asCharacter, token.partner ? findEndAfter(token.partner) : 0);
  }
}

function findEndAfter({ end, next }: Token): number {
  if (!next || next.kind === 'space' || next.kind === 'operator' || next.isClosing) return end;
  const isStrayQuote = next.kind === 'quote' && next.text.length === 1 && !next.partner && next.next?.kind !== 'text';
  return isStrayQuote ? end : next.wordEnd;
}

function startsWord(tokens: readonly Token[], i: number): boolean {
  const [{ kind, depth, next }, previous] = [tokens[i]!, tokens[i - 1]?.kind];
  if (kind !== 'quote') return kind === 'text' && !isListComma(tokens, i);
  const isOpening = next !== undefined && next.depth > depth;
  return isOpening || (previous !== 'text' && previous !== 'quote') || isListComma(tokens, i - 1);
}

function isListComma(tokens: readonly Token[], i: number): boolean {
  return tokens[i]?.text === ',' && tokens[i - 1]?.kind === 'quote';
}

/** @param gap the tokens between the first one of the word before and the first one of this word */
function createWord(source: string, first: Token, gap: readonly Token[]): Word {
  const role = findListRole(source, first);
  const start = role === 'item' ? first.end : first.start;
  const end = role === 'item' ? first.partner!.start : first.wordEnd;
  const whole = source.slice(start, end);
  const [textStart, textEnd] = first.kind === 'quote' && role !== 'item' ? findQuotedPart(whole) : [0, whole.length];
  const hasSpace = gap.some(({ kind }) => kind === 'space' || kind === 'escaped-space');
  const hasOperator = gap.some(({ kind }) => kind === 'operator');
  const isSeparator = ({ kind, text }: Token) => kind !== 'escaped-space' && separatorPattern.test(text);
  return {
    start,
    end,
    text: whole.slice(textStart, textEnd),
    textStart: start + textStart,
    head: first.kind === 'text' ? first.text : '',
    isPhrase: false,
    isLiteral: role === 'item' || whole.slice(0, textStart).includes("'"),
    isArgument: role === 'item' || (hasSpace && !hasOperator && role !== 'key'),
    isJoined: !hasSpace && role === undefined,
    depth: first.depth,
    separatorDepth: gap.filter(isSeparator).reduce((least, { depth }) => Math.min(least, depth), Infinity),
  };
}

/** Tells whether a quote opens an item of a list, or a further key of an object. */
function findListRole(source: string, { start, partner }: Token): 'item' | 'key' | undefined {
  if (!partner || !/(?:["'],|\[)\s*$/.test(source.slice(Math.max(0, start - maxQuotingLength), start)))
    return undefined;
  const after = source.charAt(partner.end);
  if (after === ':') return 'key';
  return /[\s,\])]|^$/.test(after) ? 'item' : undefined;
}

function findQuotedPart(word: string): [start: number, end: number] {
  const opening = /^(?:\\*["'])+/.exec(word.slice(0, maxQuotingLength))?.[0] ?? '';
  const closing = /(?:\\*["'])+$/.exec(word.slice(opening.length).slice(-maxQuotingLength))?.[0] ?? '';
  return [opening.length, word.length - closing.length];
}
