import { resolve } from 'node:path';
import type { SecretSource } from '../../config/types.ts';
import { messageOf, systemCode } from '../../support/errors.ts';
import { decodeText, readPlainFile } from '../../support/text-file.ts';
import type { SecretStore } from './store.ts';

/** The secrets that a configuration names. */
export interface SecretSources {
  sources: Readonly<Record<string, SecretSource>>;
  /** The base of relative paths: the configuration file's folder. */
  folder: string;
}

interface SecretSurroundings extends Pick<SecretSources, 'folder'> {
  env: Readonly<Record<string, string | undefined>>;
}

/**
 * Copies the configured secrets to the store, where agents find them.
 * @returns the names of those that changed, and a sentence for each one that couldn't be read, which keeps its stored
 *   value
 */
export async function storeConfiguredSecrets(
  store: SecretStore,
  configured: Readonly<Record<string, SecretSource>>,
  surroundings: SecretSurroundings,
): Promise<{ changed: string[]; problems: string[] }> {
  const changed: string[] = [];
  const problems: string[] = [];
  for (const [name, source] of Object.entries(configured)) {
    const value = await readSource(source, surroundings).catch(async (error: unknown) => {
      const kept = (await store.has(name)) ? '; it keeps its value' : '';
      problems.push(`the secret '${name}' can't be read: ${messageOf(error)}${kept}`);
      return undefined;
    });
    if (value === undefined) continue;
    // Unchanged ones aren't written, so that their file times show when they changed.
    const stored = (await store.has(name)) ? await store.read(name) : undefined;
    if (stored?.equals(value)) continue;
    await store.set(name, value);
    changed.push(name);
  }
  return { changed, problems };
}

async function readSource(source: SecretSource, { env, folder }: SecretSurroundings): Promise<Buffer> {
  if ('env' in source) {
    const value = env[source.env];
    if (value === undefined) throw new Error(`the variable ${source.env} is not set`);
    return Buffer.from(value);
  }
  try {
    return secretIn(await readPlainFile(resolve(folder, source.file)));
  } catch (error) {
    const why = systemCode(error) === 'ENOENT' ? 'there is no such file' : (systemCode(error) ?? messageOf(error));
    throw new Error(`${source.file}: ${why}`);
  }
}

/**
 * What a file or standard input means as a secret: one line of text without the byte order mark and the newline that
 * editors and `echo` add. Several lines, such as a key, and binary data stay as they are, byte for byte.
 */
export function secretIn(bytes: Buffer): Buffer {
  const isUtf16 = ['fffe', 'feff'].includes(bytes.toString('hex', 0, 2));
  let text: string;
  try {
    // Other encodings keep their bytes.
    text = isUtf16 ? decodeText(bytes) : bytes.toString('latin1');
  } catch {
    return bytes;
  }
  // Random bytes may begin like UTF-16 too, but then hold other characters than those of Latin script.
  const [, line] = /^(?:\xef\xbb\xbf)?([ -~\x80-\u024f]*)(?:\r*\n|\r)?$/.exec(text) ?? [];
  return line === undefined ? bytes : Buffer.from(line, isUtf16 ? 'utf8' : 'latin1');
}

export function describeSource(source: SecretSource): string {
  return 'env' in source ? `variable ${source.env}` : `file ${source.file}`;
}
