import { mkdtempDisposable, readdir, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { DevclusterError, messageOf } from '#support/errors';
import { packageRoot } from '#support/package/package-root';
import { findClosestWord } from '#support/text/closest-word';
import { isFolder, isInRepository } from '../../config/entry-names.ts';
import { cloneRepository } from '../checkout/run-git.ts';
import { type CatalogEntry, nameEntryInFolder, readEntry } from './entry.ts';

const builtInFolder = () => join(packageRoot(), 'templates', 'catalog');

/** Names of the entries that come with devcluster. */
export async function entryNames(): Promise<string[]> {
  return (await readdir(builtInFolder())).sort();
}

/** Whether an entry comes with devcluster. */
export function isBuiltIn({ name, folder }: Pick<CatalogEntry, 'name' | 'folder'>): boolean {
  return folder === join(builtInFolder(), name);
}

/** Reads the built-in entry of that name, if there is one. */
export async function findBuiltInEntry(name: string): Promise<CatalogEntry | undefined> {
  return (await entryNames()).includes(name) ? readEntry(join(builtInFolder(), name)) : undefined;
}

/** Where to look for an entry. */
export interface EntrySearchOptions {
  /** The base of relative paths. */
  cwd: string;
  signal: AbortSignal;
  /**
   * The folder for temporary clones, which a killed process leaves behind. The default is the system's temporary
   * folder.
   */
  scratch?: string;
}

/**
 * Reads an entry and calls `use` with it. `text` is the name of a built-in entry, the path of a folder, or a git URL
 * such as `https://host/repository.git#branch:folder`. A clone is removed afterwards.
 * @throws DevclusterError notFound
 */
export async function withEntry<T>(
  text: string,
  search: EntrySearchOptions,
  use: (entry: CatalogEntry) => Promise<T>,
): Promise<T> {
  if (isInRepository(text)) return withClone(text, search, use);
  if (isFolder(text)) return use(await readEntry(await assertFolder(resolve(search.cwd, text), text)));
  const builtInEntry = await findBuiltInEntry(text);
  if (builtInEntry) return use(builtInEntry);
  const names = await entryNames();
  const suggestion = findClosestWord(text, names);
  throw new DevclusterError('notFound', 'NO_CATALOG_ENTRY', `The catalog has no '${text}'`, {
    hint: suggestion
      ? `Did you mean ${suggestion}?`
      : `It has ${names.join(', ')}. An entry of your own is named by its folder: ./${text}`,
  });
}

/** Returns the name of the entry that `withEntry` would read, without reading or fetching it. */
export function deriveEntryName(text: string, cwd: string): string {
  if (!isInRepository(text)) return nameEntryInFolder(resolve(cwd, text));
  const { name, folder } = parseRepositoryEntry(text);
  return nameEntryInFolder(join(name, folder));
}

function parseRepositoryEntry(text: string): { url: string; name: string; branch: string; folder: string } {
  const [url = '', fragment = ''] = text.split('#');
  const [branch = '', folder = ''] = fragment.split(':');
  return { url, name: url.replace(/(\.git)?\/*$/, '').replace(/.*[/:]/, '') || 'entry', branch, folder };
}

async function assertFolder(path: string, displayName: string): Promise<string> {
  const stats = await stat(path).catch(() => undefined);
  if (stats?.isDirectory()) return path;
  throw new DevclusterError('notFound', 'NO_CATALOG_ENTRY', `There is no folder ${displayName}`, {
    hint: 'An entry is a folder with Marathon definitions; docs/data/catalog.md shows one.',
  });
}

async function withClone<T>(
  text: string,
  { signal, scratch = tmpdir() }: EntrySearchOptions,
  use: (entry: CatalogEntry) => Promise<T>,
): Promise<T> {
  const { url, name, branch, folder } = parseRepositoryEntry(text);
  await using cloneParent = await mkdtempDisposable(join(scratch, 'devcluster-catalog-'));
  const target = join(cloneParent.path, name);
  const args = ['--quiet', '--depth', '1', ...(branch ? ['--branch', branch] : []), '--', url, target];
  await cloneRepository(args, signal).catch((cause: { stderr?: string }) => {
    signal.throwIfAborted();
    throw new DevclusterError('notFound', 'GIT_FAILED', `git can't fetch ${url}: ${cause.stderr || messageOf(cause)}`, {
      hint: 'Name it as git does, with a branch and a folder if need be: https://example.com/team.git#main:kafka',
      cause,
    });
  });
  return await use({ ...(await readEntry(await assertFolder(join(target, folder), text))), isCopy: true });
}
