// Records when a secret had which value, as salted digests that never leave this module. The file lies beside the folder
// of secrets, since agents and their containers get everything inside that folder.
import { createHmac, randomUUID } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { writeFileAtomic } from '#support/files/file-io';
import { fallBackTo } from '#support/ignored-errors';

/** Each value has both of its times, because earlier releases replace secrets without a record. */
interface PastValue {
  path: string;
  from: number;
  until: number;
  salt: string;
  digest: string;
}

/** Says until when a secret had a value that was then replaced or removed. */
export type SecretReplacement = Pick<PastValue, 'path' | 'until'>;

const maxPastValues = 1000;
/** A search takes one hash for each word and each past value, so it is limited to the newest values. */
const maxSearchedValues = 20;
/** These match a value that stands alone, in quotes or brackets, after a name, and between any punctuation. */
const wordPatterns = [/\S{4,}/g, /[^\s"'`,;()[\]{}<>]{4,}/g, /(?<=[=:])[^\s"'`,;&]{4,}/g, /[\w-]{4,}/g];

const historyFileOf = (folder: string) => `${folder}-history.json`;
const hashValue = (value: Buffer, salt: string) => createHmac('sha256', salt).update(value).digest('base64');

async function readHistory(folder: string): Promise<PastValue[]> {
  const history = await readFile(historyFileOf(folder), 'utf8').then(JSON.parse).catch(fallBackTo([]));
  return Array.isArray(history) ? history : [];
}

/** Records the value of a secret that is about to be replaced or removed. */
export async function recordPastValue(folder: string, path: string): Promise<void> {
  const file = join(folder, path);
  const [value, { mtimeMs }, history] = await Promise.all([readFile(file), stat(file), readHistory(folder)]);
  const salt = randomUUID();
  history.push({ path, from: mtimeMs, until: Date.now(), salt, digest: hashValue(value, salt) });
  await writeFileAtomic(historyFileOf(folder), JSON.stringify(history.slice(-maxPastValues)), 0o600);
}

/** Whether a secret is known to have had its present value at each of these times before its last change. */
export async function hadSameValueAt(folder: string, path: string, times: readonly number[]): Promise<boolean> {
  const [value, history] = await Promise.all([readFile(join(folder, path)), readHistory(folder)]);
  const periods = history.filter((past) => past.path === path && past.digest === hashValue(value, past.salt));
  return times.every((time) => periods.some(({ from, until }) => from <= time && time <= until));
}

export async function listReplacements(folder: string): Promise<SecretReplacement[]> {
  return (await readHistory(folder)).map(({ path, until }) => ({ path, until }));
}

/** Lists the texts, and the words in them, that have been the value of a secret. */
export async function findPastValues(folder: string, texts: readonly string[]): Promise<string[]> {
  const history = (await readHistory(folder)).slice(-maxSearchedValues);
  if (history.length === 0) return [];
  const listWords = (text: string) => [text, ...wordPatterns.flatMap((pattern) => text.match(pattern) ?? [])];
  const isPastValue = (value: Buffer) => history.some(({ salt, digest }) => hashValue(value, salt) === digest);
  return [...new Set(texts.flatMap(listWords))].filter((word) => isPastValue(Buffer.from(word)));
}
