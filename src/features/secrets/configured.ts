import { resolve } from 'node:path';
import { messageOf, systemCode } from '#support/errors';
import { readPlainFile } from '#support/files/text-file';
import { type SecretStore, secretPath } from '../../cluster/data/secret-store.ts';
import type { ConfiguredSecret } from '../../config/types.ts';
import { chooseValue, type KeepsStored, type SecretValue, toGivenOrigin } from './choose-value.ts';

/** The secrets that a configuration names. */
export interface SecretSources {
  sources: Readonly<Record<string, ConfiguredSecret>>;
  /** The base of relative paths: the configuration file's folder. */
  folder: string;
}

interface SecretEnvironment extends Pick<SecretSources, 'folder'> {
  env: Readonly<Record<string, string | undefined>>;
  warn?: (message: string) => void;
  /** See `chooseValue`. */
  keepsStored?: KeepsStored | undefined;
}

export interface StoredSecrets {
  changed: string[];
  /** A message for each secret whose source can't be read, unless its default is meant for that case. */
  problems: Map<string, string>;
  /** The secrets with whose stored value no task may start, such as one from a file that can't be read any more. */
  stale: string[];
}

/** Copies the configured secrets to the store, where agents find them. */
export async function storeConfiguredSecrets(
  store: SecretStore,
  configured: SecretSources['sources'],
  environment: SecretEnvironment,
): Promise<StoredSecrets> {
  const { changed, problems, stale }: StoredSecrets = { changed: [], problems: new Map(), stale: [] };
  for (const [name, secret] of Object.entries(configured)) {
    const { stored, choice, problem, warning } = await inspectSecret(store, name, secret, environment);
    if (warning !== undefined) problems.set(name, warning);
    if (choice === 'stale') stale.push(name);
    if (typeof choice === 'string') continue;
    const isChanged = !stored?.value.equals(choice.value);
    if (isChanged || stored?.origin.from !== choice.origin.from) await store.set(name, choice.value, choice.origin);
    if (!isChanged) continue;
    changed.push(name);
    if (choice.origin.from === 'default' && stored && stored.origin.from !== 'default')
      environment.warn?.(`${problem ?? `the secret '${name}' has no source`}; its default replaces the stored value`);
  }
  return { changed, problems, stale };
}

interface SecretState {
  stored: SecretValue | undefined;
  choice: ReturnType<typeof chooseValue>;
  /** Why the source gives no value. */
  problem: string | undefined;
  /** The problem and its consequence, unless the secret's default is meant for that case. */
  warning: string | undefined;
}

/** Reads a secret's source and its stored value, and chooses between them. It stores nothing. */
export async function inspectSecret(
  store: SecretStore,
  name: string,
  secret: ConfiguredSecret,
  environment: SecretEnvironment,
): Promise<SecretState> {
  const { read, problem, isAbsent } = await readSecret(name, secret, environment);
  const stored = await readStored(store, name);
  const choice = chooseValue(secret, { read, stored, keepsStored: environment.keepsStored });
  const isExpected = isAbsent && secret.default !== undefined && choice !== 'stale';
  const warning = problem === undefined || isExpected ? undefined : `${problem}${describeSubstitute(choice)}`;
  return { stored, choice, problem, warning };
}

function describeSubstitute(choice: ReturnType<typeof chooseValue>): string {
  if (typeof choice !== 'string') return '; its default is used';
  return choice === 'stored' ? '; its stored value is used' : '';
}

export async function readStored(store: SecretStore, name: string): Promise<SecretValue | undefined> {
  if (!(await store.has(name))) return undefined;
  return { value: await store.read(name), origin: await store.readOrigin(name) };
}

/** Stores a value that the user has given. */
export function storeGivenSecret(
  store: SecretStore,
  { sources }: Pick<SecretSources, 'sources'>,
  name: string,
  value: string | Buffer,
): Promise<void> {
  return store.set(name, value, toGivenOrigin(findSecret(sources, name)));
}

/** @returns the source whose value would replace the stored one, if it were read now */
export async function findOverridingSource(
  store: SecretStore,
  name: string,
  { sources, ...environment }: SecretSources & SecretEnvironment,
): Promise<string | undefined> {
  const secret = findSecret(sources, name);
  if (!secret) return undefined;
  const { stored, choice } = await inspectSecret(store, name, secret, environment);
  return typeof choice === 'string' || stored?.value.equals(choice.value) ? undefined : describeSource(secret);
}

export function findSecret(sources: SecretSources['sources'], name: string): ConfiguredSecret | undefined {
  return Object.entries(sources).find(([each]) => secretPath(each) === secretPath(name))?.[1];
}

/** Lists the stored secrets that are no defaults, and have no source or one that lacks their value. */
export async function listUnsourcedSecrets(
  store: SecretStore,
  storedNames: readonly string[],
  { sources, ...environment }: SecretSources & SecretEnvironment,
): Promise<string[]> {
  const names: string[] = [];
  for (const name of storedNames) {
    if ((await store.readOrigin(name)).from === 'default') continue;
    const secret = findSecret(sources, name);
    const copy = secret && (await readSecret(name, secret, environment)).read;
    if (!copy?.value.equals(await store.read(name))) names.push(name);
  }
  return names;
}

interface SourceReading {
  read?: SecretValue;
  /** Why the source gives no value. */
  problem?: string;
  /** Whether the variable isn't set, or the file doesn't exist. */
  isAbsent?: boolean;
}

/** Reads a secret's variable or file, if it has one. */
export async function readSecret(
  name: string,
  secret: ConfiguredSecret,
  { env, folder, warn }: SecretEnvironment,
): Promise<SourceReading> {
  const prefix = `the secret '${name}' can't be read`;
  if ('env' in secret) {
    // CI services pass a secret that they lack as an empty variable, which must not hide the default.
    const readVariable = (variable: string) =>
      secret.default === undefined ? env[variable] : env[variable] || undefined;
    const value = readVariable(secret.env) ?? readVariable(secret.fallbackEnv ?? secret.env);
    if (value === undefined) return { problem: `${prefix}: the ${describeSource(secret)} is not set`, isAbsent: true };
    const from = readVariable(secret.env) === undefined ? 'fallback' : 'source';
    return { read: { value: Buffer.from(value), origin: { from } } };
  }
  if (!('file' in secret)) return {};
  try {
    const bytes = await readPlainFile(resolve(folder, secret.file));
    const value = extractSecret(bytes, (message) => warn?.(`${secret.file}: ${message}`));
    return { read: { value, origin: { from: 'source' } } };
  } catch (error) {
    const isAbsent = systemCode(error) === 'ENOENT';
    const why = isAbsent ? 'there is no such file' : (systemCode(error) ?? messageOf(error));
    return { problem: `${prefix}: ${secret.file}: ${why}`, isAbsent };
  }
}

/**
 * Extracts a secret from the content of a file or standard input. A single line of text loses UTF-8's byte order mark
 * and the newline that editors and `echo` add. Several lines, such as a key, and binary data are kept byte for byte.
 */
export function extractSecret(bytes: Buffer, warn?: (message: string) => void): Buffer {
  // A random key may begin with the same bytes, so they aren't decoded.
  if (['fffe', 'feff'].includes(bytes.toString('hex', 0, 2))) {
    warn?.('the value begins like UTF-16, and is stored byte for byte; if it is text, save it in UTF-8');
    return bytes;
  }
  // Latin-1 has one character for each byte.
  const [, line] = /^(?:\xef\xbb\xbf)?([ -~\x80-\xff]*)(?:\r*\n|\r)?$/.exec(bytes.toString('latin1')) ?? [];
  return line === undefined ? bytes : Buffer.from(line, 'latin1');
}

export function describeSource(secret: ConfiguredSecret): string {
  if ('env' in secret) return `variable ${secret.env}${secret.fallbackEnv ? ` or ${secret.fallbackEnv}` : ''}`;
  return 'file' in secret ? `file ${secret.file}` : 'default';
}
