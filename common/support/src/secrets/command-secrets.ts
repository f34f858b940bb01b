// Finds the secrets among the words of a command. Every rule judges every word as it was written, so a word that one
// rule takes for a secret is still an option to the others.
import { isHarmlessOptionValue, isSecretName, isSecretOption, secretNamePattern } from './patterns.ts';
import type { Span } from './spans.ts';
import { splitLine, type Word } from './words.ts';

/** A word that may be an option, with its surroundings. */
interface Candidate {
  word: Word;
  /** The word before it in its command. */
  previous: Word | undefined;
  /** Whether the word before it is the program of its command. */
  followsProgram: boolean;
  /** The word after it, if that may be its value. */
  value: Word | undefined;
  /** The next few words. */
  following: readonly Word[];
  /** The options for a password that the programs in its command have. */
  clientOptions: readonly string[];
}

type Rule = (candidate: Candidate) => Span | undefined;

/** Programs whose option for a password means something else to others. */
const clients: readonly { program: RegExp; option: string }[] = [
  { program: /mysql|mariadb|sshpass/i, option: '-p' },
  { program: /(?:redis|valkey|keydb)-(?:cli|benchmark)/i, option: '-a' },
];

/** A sentence that quotes a command may go on right after its last word. */
const punctuation = '["\']?[`,:)\\]]*';
const portVariable = String.raw`\$\{?(?:PG|[A-Z\d_]{1,60}_)?PORT\d*(?:_[A-Z\d_]+)?\}?`;
/** A port, or a mapping of ports. No port has six digits. */
const port = String.raw`(?!\d{6})[\d.:]{1,200}(?:/(?:tcp|udp))?`;
const portPattern = new RegExp(`^${port}${punctuation}$`);
const portVariablePattern = new RegExp(`^${portVariable}${punctuation}$`);
const attachedPortPattern = new RegExp(`^-P"?(?:${port}|${portVariable})${punctuation}$`);
/** A variable, or the start of `$(cat file)`. The group is a name without braces. */
const referencePattern = new RegExp(String.raw`^\$(?:([A-Z][A-Z\d_]*)|\{\w+\}|\(cat)${punctuation}$`);
/** A URL that has only a host, a port and the number of a database. */
const plainUrlPattern = new RegExp(
  String.raw`^(?:rediss?|valkeys?|https?)://[\w.$\{\}-]+(?::(?:\d{1,5}|${portVariable}))?(?:/\d{0,2})?${punctuation}$`,
);
const userAndGroupIdsPattern = new RegExp(String.raw`^\d+:\d+${punctuation}$`);
const assignmentPattern = /^[\w.-]{1,200}(?==)/;
/** Flags of curl may precede the `u`, as in `-su`. */
const userOptionPattern = /^(?:-u|-[fiklsv]{1,6}u(?![^"'])|--(?:proxy-)?user)/i;
/** Words such as these start a sentence, as in `-user not found: …`. */
const sentencePattern = /^-u[^\s:"'\\]*:?\s/i;
/** After these words, and after another variable, an item such as `NAME=two words` is one variable. */
const variableOptionPattern = /^(?:-e|--env|--build-arg|--set|(?:\S*\/)?env|[A-Z_][A-Z\d_]*=\S*)$/;
/** The next word after these is a program. An array without a program starts with an empty word. */
const commandPrefixPattern = /^`?(?:|if|then|while|until|do|exec|!|CMD)$/;
/** A process ID or a path follows the `-p` of these programs. */
const inspectingProgramPattern = /(?:^|[`(/])(?:ps|test|\[\[?)$/;
/** Every word that a rule can apply to matches this pattern. */
const candidatePattern = new RegExp(
  [
    String.raw`-(?<=(?:^|[\s"';&|<>=]|\\[nt])-)(?:[ap]|[a-z]{0,6}u|-(?:proxy-)?user|[\w.-]*?(?:${secretNamePattern.source}))`,
    String.raw`(?:${secretNamePattern.source})[\w.-]{0,200}=`,
  ].join('|'),
  'i',
);
/** A client counts too, since a quoted line break may separate it from its option. */
const commandLineSource = [candidatePattern, ...clients.map(({ program }) => program)]
  .map(({ source }) => source)
  .join('|');
/** Operators and quotes split a user's name into at most this many words. */
const maxFollowingWords = 8;

const rules: readonly Rule[] = [
  findSecretOptionValue,
  findAssignedSecret,
  findShortOptionPassword,
  findClientPassword,
  findUserPassword,
];

/** Yields the words of each line that a rule could apply to. Most lines of a log needn't be split. */
export function* splitCommandLines(text: string): Generator<Word[]> {
  if (!candidatePattern.test(text)) return;
  const pattern = new RegExp(commandLineSource, 'gi');
  let earliest = 0;
  for (let match = pattern.exec(text); match; match = pattern.exec(text)) {
    const { words, end } = splitLine(text, match.index, earliest);
    earliest = end;
    pattern.lastIndex = end;
    yield words;
  }
}

/** Finds what to hide in the words of one or several commands. The spans may overlap. */
export function findCommandSecrets(words: readonly Word[]): Span[] {
  const spans: Span[] = [];
  const depthsByOption = new Map<string, number>();
  for (const [i, word] of words.entries()) {
    trackClients(depthsByOption, word);
    if (!word.text.startsWith('-') && !assignmentPattern.test(word.text)) continue;
    const following = words.slice(i + 1, i + 1 + maxFollowingWords);
    const candidate: Candidate = {
      word,
      previous: word.separatorDepth === Infinity ? words[findPreviousIndex(words, i)] : undefined,
      followsProgram: startsCommand(words, findPreviousIndex(words, i)),
      value: following[0]?.isArgument ? following[0] : undefined,
      following,
      clientOptions: [...depthsByOption.keys()],
    };
    for (const rule of rules) {
      const span = rule(candidate);
      if (span && span.start < span.end) spans.push(span);
    }
  }
  return spans;
}

/** Records the clients that the current command names. A separator within a quoted argument doesn't end the command. */
function trackClients(depthsByOption: Map<string, number>, { head, depth, separatorDepth }: Word): void {
  for (const { program, option } of clients) {
    const clientDepth = depthsByOption.get(option);
    if (clientDepth !== undefined && separatorDepth > clientDepth)
      depthsByOption.set(option, Math.min(clientDepth, depth));
    else if (program.test(head)) depthsByOption.set(option, depth);
    else depthsByOption.delete(option);
  }
}

/** A quoted option is listed twice, with and without its quotes. */
function findPreviousIndex(words: readonly Word[], i: number): number {
  return words[i - 1]?.textStart === words[i]!.start ? i - 2 : i - 1;
}

/** Whether a word is a program, and not an argument such as the user in `-u test` or `-u "test"`. */
function startsCommand(words: readonly Word[], i: number): boolean {
  const [before, word] = [words[i - 1], words[i]];
  if (!before || !word || word.separatorDepth < Infinity || /[`(]/.test(word.head)) return true;
  return word.isArgument ? commandPrefixPattern.test(before.text) : before.text.startsWith(`${word.head} `);
}

/** Finds the secret in `--password X` and `OPTS=--password X`. */
function findSecretOptionValue({ word, value }: Candidate): Span | undefined {
  const option = word.head.replace(/^[\w.-]+=/, '');
  if (!value || !isSecretOption(option) || isReference(value)) return undefined;
  return isHarmlessOptionValue(option, value.text) ? undefined : unlessCredentialOption(value);
}

/**
 * Finds the secret in `--password=X` and `PASSWORD=X`, which lasts to the end of the word. A script or a line of a log
 * may start with a variable too, and is left to the rules for its own words.
 */
function findAssignedSecret({ word, previous }: Candidate): Span | undefined {
  const name = assignmentPattern.exec(word.text)?.[0];
  if (!name || !isSecretName(name)) return undefined;
  if (word.isPhrase && !name.startsWith('-') && !variableOptionPattern.test(previous?.text ?? '')) return undefined;
  return isHarmlessOptionValue(name, word.text.slice(name.length + 1)) ? undefined : sliceWord(word, name.length + 1);
}

/** Finds the password in `-p X`, but not a port, and not the argument of `mkdir -p`, `ps -p` or `test -p`. */
function findShortOptionPassword(candidate: Candidate): Span | undefined {
  const { word, previous, followsProgram, value } = candidate;
  if (!value || word.head.toLowerCase() !== '-p' || previous?.head.endsWith('mkdir')) return undefined;
  if (isReference(value) || portVariablePattern.test(value.text)) return undefined;
  if (followsProgram && inspectingProgramPattern.test(previous?.head ?? '') && /^[$./]/.test(value.text))
    return undefined;
  // People quote a password, but seldom a port.
  const mayBePort = isUnquoted(value) || word.head === '-P';
  return mayBePort && portPattern.test(value.text) ? undefined : unlessCredentialOption(value);
}

/** Finds the password in `mysql -pX` and `redis-cli -a X`, but not the port in `mysql -P3306`. */
function findClientPassword({ word, value, clientOptions }: Candidate): Span | undefined {
  const option = word.text.slice(0, 2).toLowerCase();
  if (!clientOptions.includes(option)) return undefined;
  if (option === '-p') return attachedPortPattern.test(word.text) ? undefined : sliceWord(word, option.length);
  return word.head.toLowerCase() === option && value && !isReference(value) ? value : undefined;
}

/** Finds the password in `-u user:X` and `--user=user:X`, but not the group in `-u 1000:1000`, or a plain URL. */
function findUserPassword({ word, following }: Candidate): Span | undefined {
  const option = userOptionPattern.exec(word.text)?.[0];
  if (!option || sentencePattern.test(word.text)) return undefined;
  const isSeparate = /^=?$/.test(word.head.slice(option.length)) && word.head !== '' && !following[0]?.isJoined;
  const rest = isSeparate ? following : [word, ...following];
  const partCount = rest.findIndex(({ isJoined }, i) => i > 0 && !isJoined);
  const parts = partCount < 0 ? rest : rest.slice(0, partCount);
  for (const part of parts) {
    const user = /^[^:]{0,500}:/.exec(part.text)?.[0];
    if (user === undefined) continue;
    const credentials = part === word ? part.text.slice(option.length).replace(/^=/, '') : part.text;
    if (isUnquoted(part) && userAndGroupIdsPattern.test(credentials)) return undefined;
    if (plainUrlPattern.test(credentials) && !parts.some(({ head }) => head.includes('@'))) return undefined;
    return slicePassword(part, user);
  }
  return undefined;
}

/** Takes the rest of a word after `user:`, without the partner of a quote in the user's name. */
function slicePassword(word: Word, user: string): Span {
  const { start, end } = sliceWord(word, user.length);
  const [quote, ...otherQuotes] = user.match(/\\*["']|\\+/g)?.filter((each) => !each.endsWith('\\')) ?? [];
  return { start, end: quote && otherQuotes.length === 0 && word.text.endsWith(quote) ? end - quote.length : end };
}

/**
 * Whether a word only refers to a value. A log may show the password `$ECRET1` without its quotes, so a name without
 * braces must look like a variable's.
 */
function isReference({ text, isLiteral }: Word): boolean {
  const match = isLiteral ? null : referencePattern.exec(text);
  const name = match?.[1];
  return name ? name.includes('_') || isSecretName(name) : match !== null;
}

/** Any other word with a dash may be a password, but these options only show where one has been removed. */
function unlessCredentialOption(value: Word): Span | undefined {
  return /^-[apu]$/.test(value.text) ? undefined : value;
}

function isUnquoted({ start, textStart }: Word): boolean {
  return start === textStart;
}

function sliceWord({ text, textStart }: Word, offset: number): Span {
  return { start: textStart + offset, end: textStart + text.length };
}
