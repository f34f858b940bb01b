import { chmod, readFile, rm, rmdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, systemCode } from '#support/errors';
import { makeFolder, readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import { listTree } from '#support/files/list-tree';
import { publishIgnoredError } from '#support/ignored-errors';
import { listLongLines } from '#support/secrets/mask';
import { recordPastValue } from './secret-history.ts';

/** What may be shown of a secret: everything but its value. */
export interface SecretInfo {
  name: string;
  changedAt: string;
}

/** The parts of a secret's configuration that a value can come from. `fallback` stands for `fallbackEnv`. */
const suppliers = ['source', 'fallback', 'default'] as const;
const markerKinds = [...suppliers, 'replaces'] as const;

/** What is known about where a stored value has come from. */
export interface SecretOrigin {
  /** Without it, the value counts as one that the user has given. */
  from?: (typeof suppliers)[number] | undefined;
  /** The configured `file` in whose place the user has given it. */
  replacedFile?: string | undefined;
}

/** A cluster's secrets: a folder of mode 0700 with a file of mode 0600 for each, which the agents read. */
export interface SecretStore {
  list(): Promise<SecretInfo[]>;
  has(name: string): Promise<boolean>;
  /** @throws DevclusterError usage for an invalid name */
  set(name: string, value: string | Buffer, origin?: SecretOrigin): Promise<void>;
  readOrigin(name: string): Promise<SecretOrigin>;
  /** @throws DevclusterError notFound */
  read(name: string): Promise<Buffer>;
  /** @returns whether the secret existed */
  remove(name: string): Promise<boolean>;
}

const segmentPattern = /^(?!.*\.tmp$)[A-Za-z0-9_-][A-Za-z0-9_.-]{0,127}$/;

/** `/db/password` and `db/password` are the same secret: the file `password` in the subfolder `db`. */
export function secretPath(name: string): string {
  return name.split('/').filter(Boolean).join('/');
}

const isSecretPath = (path: string) => path.split('/').every((segment) => segmentPattern.test(segment));

/** @param folder the store's folder, which is created when the first secret is set */
export function createSecretStore(folder: string): SecretStore {
  const fileOf = (name: string) => join(folder, checkSecretName(name));
  const markerOf = (name: string, kind: (typeof markerKinds)[number]) =>
    join(dirname(fileOf(name)), `.${basename(fileOf(name))}.${kind}`);
  const writeMarker = (file: string, text: string | undefined) =>
    text === undefined ? rm(file, { force: true }) : writeFileAtomic(file, text, 0o600);
  const has = async (name: string) => (await readModifiedTime(fileOf(name))) !== undefined;
  const list = async (): Promise<SecretInfo[]> => {
    const names = (await listTree(folder)).map(({ path }) => path);
    const infos = await Promise.all(
      names
        .filter(isSecretPath)
        .sort()
        .map(async (name) => ({ name, time: await readModifiedTime(join(folder, name)) })),
    );
    return infos.flatMap(({ name, time }) => (time ? [{ name, changedAt: time.toISOString() }] : []));
  };
  return {
    has,
    list,
    async readOrigin(name) {
      const times = await Promise.all(suppliers.map((kind) => readModifiedTime(markerOf(name, kind))));
      return {
        from: suppliers.find((_, i) => times[i] !== undefined),
        replacedFile: await readTextIfExists(markerOf(name, 'replaces')),
      };
    },
    async set(name, value, origin) {
      const file = fileOf(name);
      if (process.platform === 'darwin') assertNoCaseConflict(secretPath(name), await list());
      await makeFolder(folder, 0o700);
      await chmod(folder, 0o700);
      try {
        await makeFolder(dirname(file), 0o700);
        // An unchanged secret isn't rewritten, so that its file's time shows since when it has its value.
        const stored = await readFile(file).catch(() => undefined);
        if (!stored?.equals(Buffer.from(value))) {
          if (stored) await recordPastValue(folder, secretPath(name)).catch(publishIgnoredError);
          await writeFileAtomic(file, value, 0o600);
        }
        for (const kind of suppliers) await writeMarker(markerOf(name, kind), origin?.from === kind ? '' : undefined);
        await writeMarker(markerOf(name, 'replaces'), origin?.replacedFile);
      } catch (error) {
        if (!['EEXIST', 'ENOTDIR', 'EISDIR'].includes(systemCode(error) ?? '')) throw error;
        throw new DevclusterError('conflict', 'SECRET_IN_THE_WAY', `'${name}' can't be both a secret and a folder`, {
          hint: adaptCommands('See `devcluster secret list`; remove what is in the way, or choose another name.'),
          cause: error,
        });
      }
    },
    async read(name) {
      try {
        return await readFile(fileOf(name));
      } catch (error) {
        if (['ENOENT', 'ENOTDIR', 'EISDIR'].includes(systemCode(error) ?? '')) throw noSuchSecret(name);
        throw error;
      }
    },
    async remove(name) {
      const existed = await has(name);
      if (existed) {
        await recordPastValue(folder, secretPath(name)).catch(publishIgnoredError);
        for (const file of [fileOf(name), ...markerKinds.map((kind) => markerOf(name, kind))])
          await rm(file, { force: true });
      }
      await removeEmptyParents(fileOf(name), folder);
      return existed;
    },
  };
}

/** Copies the secrets that the destination lacks. A default counts as no value, on either side. @returns their names */
export async function copyMissingSecrets(source: SecretStore, destination: SecretStore): Promise<string[]> {
  const hasValue = async (store: SecretStore, name: string) =>
    (await store.has(name)) && (await store.readOrigin(name)).from !== 'default';
  const copied: string[] = [];
  for (const { name } of await source.list()) {
    if (!(await hasValue(source, name)) || (await hasValue(destination, name))) continue;
    await destination.set(name, await source.read(name), await source.readOrigin(name));
    copied.push(name);
  }
  return copied;
}

/** Removes the empty folders between a file and `root`, because they would block secrets with their names. */
async function removeEmptyParents(file: string, root: string): Promise<void> {
  try {
    for (let path = dirname(file); path !== root; path = dirname(path)) await rmdir(path);
  } catch {
    // This folder has other secrets or doesn't exist, so the folders above it stay.
  }
}

/** On most Macs, names that differ only in their case are one file. */
function assertNoCaseConflict(path: string, others: readonly SecretInfo[]): void {
  const conflicting = others.find(({ name }) => name !== path && name.toLowerCase() === path.toLowerCase());
  if (conflicting)
    throw new DevclusterError('conflict', 'SECRET_IN_THE_WAY', `There is already a secret '${conflicting.name}'`, {
      hint: `On a Mac, '${path}' would be the same file. Choose a name that differs in more than its case.`,
    });
}

export function noSuchSecret(name: string): DevclusterError {
  return new DevclusterError('notFound', 'NO_SUCH_SECRET', `There is no secret '${name}'`, {
    hint: adaptCommands`Set it with \`devcluster secret set ${name}\`; \`devcluster secret list\` shows the others.`,
  });
}

/** @returns its path in the store @throws DevclusterError usage */
export function checkSecretName(name: string): string {
  const path = secretPath(name);
  if (isSecretPath(path)) return path;
  throw new DevclusterError('usage', 'BAD_SECRET_NAME', 'That is not a valid secret name', {
    hint: 'A name has letters, digits, dots, hyphens and underscores, for instance DB_PASSWORD, and may have slashes, as in db/password. The value is never an argument.',
  });
}

async function readModifiedTime(file: string): Promise<Date | undefined> {
  try {
    const stats = await stat(file);
    return stats.isFile() ? stats.mtime : undefined;
  } catch (error) {
    if (systemCode(error) === 'ENOENT' || systemCode(error) === 'ENOTDIR') return undefined;
    throw error;
  }
}

/** Lists the texts to redact from output: all values, and their lines. */
export async function storedValues(store: SecretStore, onUnreadable = publishIgnoredError): Promise<string[]> {
  const names = (await store.list().catch(onUnreadable)) ?? [];
  const values = await Promise.all(
    names.map(async ({ name }) => (await store.read(name).then(String, onUnreadable)) ?? ''),
  );
  return values.flatMap((value) => [value, ...listLongLines(value)]);
}
