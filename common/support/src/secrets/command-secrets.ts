// Finds the secrets among the words of a command. Every rule judges every word as it was written, so a word that one
// rule takes for a secret is still an option to the others.
import { isHarmlessOptionValue, isSecretName, isSecretOption } from './patterns.ts';
import type { Span } from './spans.ts';
import type { Word } from './words.ts';

/** A word that may be an option, with its surroundings. */
interface Candidate {
  word: Word;
  /** The word before it in its command. */
  previous: Word | undefined;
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
const punctuation = '[`,:)\\]]*';
/** A port, a mapping of ports, or one of Marathon's variables for a port. No port has six digits. */
const portPattern = new RegExp(
  String.raw`^(?:(?!\d{6})[\d.:]{1,200}(?:/(?:tcp|udp))?|\$PORT\d*|\$\{PORT\d*\})${punctuation}$`,
);
const userAndGroupIdsPattern = new RegExp(String.raw`^\d+:\d+${punctuation}$`);
const assignmentPattern = /^[\w.-]{1,200}(?==)/;
const userOptionPattern = /^(?:-u|--(?:proxy-)?user)/i;
/** Operators and quotes split a user's name into at most this many words. */
const maxFollowingWords = 8;

const rules: readonly Rule[] = [
  findSecretOptionValue,
  findAssignedSecret,
  findShortOptionPassword,
  findClientPassword,
  findUserPassword,
];

/** Whether any rule could apply to a text. Most lines of a log fail this test, and needn't be split. */
export function mayHaveCommandSecret(text: string): boolean {
  return /-[apu]/i.test(text) || isSecretName(text);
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
      previous: word.separatorDepth === Infinity ? findPreviousWord(words, i) : undefined,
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
function findPreviousWord(words: readonly Word[], i: number): Word | undefined {
  return words[words[i - 1]?.textStart === words[i]!.start ? i - 2 : i - 1];
}

/** Finds the secret in `--password X`. */
function findSecretOptionValue({ word, value }: Candidate): Span | undefined {
  if (!value || !isSecretOption(word.head)) return undefined;
  return isHarmlessOptionValue(word.head, value.text) ? undefined : unlessCredentialOption(value);
}

/** Finds the secret in `--password=X` and `PASSWORD=X`, which lasts to the end of the word. */
function findAssignedSecret({ word }: Candidate): Span | undefined {
  const name = assignmentPattern.exec(word.text)?.[0];
  if (!name || !isSecretName(name)) return undefined;
  return isHarmlessOptionValue(name, word.text.slice(name.length + 1)) ? undefined : sliceWord(word, name.length + 1);
}

/** Finds the password in `-p X`, but not a port, and not the folder of `mkdir -p`. */
function findShortOptionPassword({ word, previous, value }: Candidate): Span | undefined {
  if (!value || word.head.toLowerCase() !== '-p' || previous?.head.endsWith('mkdir')) return undefined;
  return isUnquoted(value) && portPattern.test(value.text) ? undefined : unlessCredentialOption(value);
}

/** Finds the password in `mysql -pX` and `redis-cli -a X`. */
function findClientPassword({ word, value, clientOptions }: Candidate): Span | undefined {
  const option = word.text.slice(0, 2).toLowerCase();
  if (!clientOptions.includes(option)) return undefined;
  if (option === '-p') return sliceWord(word, option.length);
  return word.head.toLowerCase() === option ? value : undefined;
}

/** Finds the password in `-u user:X` and `--user=user:X`, but not the group of `docker run -u 1000:1000`. */
function findUserPassword({ word, following }: Candidate): Span | undefined {
  const option = userOptionPattern.exec(word.text)?.[0];
  if (!option) return undefined;
  const isSeparate = /^=?$/.test(word.head.slice(option.length)) && word.head !== '' && !following[0]?.isJoined;
  const parts = isSeparate ? following : [word, ...following];
  const partCount = parts.findIndex(({ isJoined }, i) => i > 0 && !isJoined);
  for (const part of partCount < 0 ? parts : parts.slice(0, partCount)) {
    const user = /^[^:]{0,500}:/.exec(part.text)?.[0];
    if (user === undefined) continue;
    const credentials = part === word ? part.text.slice(option.length).replace(/^=/, '') : part.text;
    if (isUnquoted(part) && userAndGroupIdsPattern.test(credentials)) return undefined;
    const { start, end } = sliceWord(part, user.length);
    const [quote, ...otherQuotes] = user.match(/\\*["']|\\+/g)?.filter((each) => !each.endsWith('\\')) ?? [];
    return { start, end: quote && otherQuotes.length === 0 && part.text.endsWith(quote) ? end - quote.length : end };
  }
  return undefined;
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
