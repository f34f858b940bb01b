import { resolve } from 'node:path';
import { messageOf, systemCode } from '#support/errors';
import { readPlainFile } from '#support/files/text-file';
import { fallBackTo } from '#support/ignored-errors';
import { type SecretStore, secretPath } from '../../cluster/data/secret-store.ts';
import type { SecretSource } from '../../config/types.ts';

/** The secrets that a configuration names. */
export interface SecretSources {
  sources: Readonly<Record<string, SecretSource>>;
  /** The base of relative paths: the configuration file's folder. */
  folder: string;
}

interface SecretEnvironment extends Pick<SecretSources, 'folder'> {
  env: Readonly<Record<string, string | undefined>>;
  warn?: (message: string) => void;
}

export interface StoredSecrets {
  changed: string[];
  /** A message for each secret whose source can't be read. */
  problems: string[];
  /** The secrets whose file can't be read, and whose stored value wasn't given in its place. No app may start with one. */
  stale: string[];
}

/** Copies the configured secrets to the store, where agents find them. A source that can't be read changes nothing there. */
export async function storeConfiguredSecrets(
  store: SecretStore,
  configured: Readonly<Record<string, SecretSource>>,
  environment: SecretEnvironment,
): Promise<StoredSecrets> {
  const { changed, problems, stale }: StoredSecrets = { changed: [], problems: [], stale: [] };
  for (const [name, source] of Object.entries(configured)) {
    const value = await readSource(source, environment).catch(async (error: unknown) => {
      const isStored = await store.has(name);
      const isStale = isStored && 'file' in source && (await store.readOrigin(name)).replacedFile !== source.file;
      if (isStale) stale.push(name);
      const kept = isStored && !isStale ? '; its stored value is used' : '';
      problems.push(`the secret '${name}' can't be read: ${messageOf(error)}${kept}`);
      return undefined;
    });
    if (value === undefined) continue;
    const stored = (await store.has(name)) ? await store.read(name) : undefined;
    if (stored?.equals(value)) {
      // From now on, the value is the file's, and no longer stands in for it.
      if ('file' in source && (await store.readOrigin(name)).replacedFile !== undefined) await store.set(name, value);
      continue;
    }
    // The fallback may be another secret's variable, so it doesn't replace a value that the user has chosen.
    const isFallback = 'env' in source && environment.env[source.env] === undefined;
    if (isFallback && stored && !(await store.readOrigin(name)).isFallback) continue;
    await store.set(name, value, { isFallback });
    changed.push(name);
  }
  return { changed, problems, stale };
}

/** Stores a value that the user has given, which then stands in for the secret's configured file while that is missing. */
export function storeGivenSecret(
  store: SecretStore,
  { sources }: Pick<SecretSources, 'sources'>,
  name: string,
  value: string | Buffer,
): Promise<void> {
  const source = findSource(sources, name);
  return store.set(name, value, { replacedFile: source && 'file' in source ? source.file : undefined });
}

function findSource(sources: SecretSources['sources'], name: string): SecretSource | undefined {
  return Object.entries(sources).find(([each]) => secretPath(each) === secretPath(name))?.[1];
}

/** Lists the stored secrets that have no source, or whose source lacks their value. */
export async function listUnsourcedSecrets(
  store: SecretStore,
  storedNames: readonly string[],
  { sources, ...environment }: SecretSources & SecretEnvironment,
): Promise<string[]> {
  const names: string[] = [];
  for (const name of storedNames) {
    const source = findSource(sources, name);
    const copy = source && (await readSource(source, environment).catch(fallBackTo(undefined)));
    if (!copy?.equals(await store.read(name))) names.push(name);
  }
  return names;
}

async function readSource(source: SecretSource, { env, folder, warn }: SecretEnvironment): Promise<Buffer> {
  if ('env' in source) {
    const value = env[source.env] ?? env[source.fallbackEnv ?? source.env];
    if (value === undefined) throw new Error(`the ${describeSource(source)} is not set`);
    return Buffer.from(value);
  }
  try {
    const bytes = await readPlainFile(resolve(folder, source.file));
    return extractSecret(bytes, (message) => warn?.(`${source.file}: ${message}`));
  } catch (error) {
    const why = systemCode(error) === 'ENOENT' ? 'there is no such file' : (systemCode(error) ?? messageOf(error));
    throw new Error(`${source.file}: ${why}`);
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

export function describeSource(source: SecretSource): string {
  if (!('env' in source)) return `file ${source.file}`;
  return `variable ${source.env}${source.fallbackEnv ? ` or ${source.fallbackEnv}` : ''}`;
}
