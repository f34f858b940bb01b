import { createHash } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { sourceLabels } from '../../protocols/marathon/source-labels.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { mapApps } from '../definitions/labels.ts';
import { manyFiles } from './file-hashes.ts';
import { gitIn } from './run-git.ts';

/** Labels the apps that run from a folder with its content, so that `rollback` can tell whether their code differs. */
export async function labelFiles<D extends Definitions>(file: D, path: string): Promise<D> {
  const folderOf = (app: Record<string, unknown>) => (app.labels as Record<string, string>)?.[sourceLabels.folder];
  const [folder] = allApps(file).flatMap(({ definition }) => folderOf(definition) ?? []);
  const label = folder && (await hashFiles(folder, relative(folder, path)).catch(() => undefined));
  const addLabel = (labels: unknown) => ({ ...(labels as object), [sourceLabels.files]: label });
  return mapApps(file, (app) => (label && folderOf(app) === folder ? { ...app, labels: addLabel(app.labels) } : app));
}

/**
 * Computes that label, which is the same whether or not the files are committed. There is none if git's index doesn't
 * tell their content, as with symbolic links, submodules and files that `git status` skips.
 */
export async function hashFiles(folder: string, excluded: string): Promise<string | undefined> {
  const git = gitIn(folder);
  const list = async (...args: string[]) => `${await git(['ls-files', '-z', ...args])}`.split('\0').filter(Boolean);
  const [index, changed] = await Promise.all([list('--stage', '-v'), list('-m', '--others', '--exclude-standard')]);
  if (changed.length > manyFiles || index.some((entry) => !entry.startsWith('H 100'))) return undefined;
  const objects = new Map(index.map((entry) => [entry.slice(entry.indexOf('\t') + 1), entry.split(' ', 3).join(' ')]));
  const existing = changed.filter((name) => existsSync(join(folder, name)));
  const hashes = await git(['hash-object', '--stdin-paths'], existing.map((name) => join(folder, name)).join('\n'));
  for (const name of changed) objects.delete(name);
  for (const [i, hash] of `${hashes}`.split('\n', existing.length).entries())
    objects.set(existing[i]!, `H ${statSync(join(folder, existing[i]!)).mode & 0o100 ? 100755 : 100644} ${hash}`);
  objects.delete(excluded);
  const hash = createHash('sha256').update([...objects].sort().join('\0'));
  return `${hash.digest('hex').slice(0, 12)} ${excluded}`;
}
