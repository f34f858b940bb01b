// Identifies the files that an app runs. Unlike a folder's version, this survives a commit, and notices what git
// overlooks: modes, line endings, and a submodule that was filled.
// Apps on a target don't get `devcluster.checkout`, since deploying from another checkout would replace their tasks.
import { createHash } from 'node:crypto';
import { readlinkSync, type Stats } from 'node:fs';
import { join, relative } from 'node:path';
import { sourceLabels } from '#protocols/marathon/source-labels';
import { manyFiles, statsOf } from './file-hashes.ts';
import { listAbsolutePaths } from './named-paths.ts';
import type { Listing } from './uncommitted.ts';

/** Maps each file to its mode, size and object name. `version` stands for files that are too many, or not named in UTF-8. */
export async function describeFiles({ git, folder, index, changed }: Listing, base: string, version: string) {
  const prefix = folder === base ? '' : `${relative(base, folder)}/`;
  const objects = new Map([...index.matchAll(/(\w+) \d\t([^\0]+)/g)].map(([, object, name]) => [name!, object]));
  const names = changed.length > manyFiles ? [] : changed.filter((name) => statsOf(folder, name)?.isFile());
  const paths = names.map((name) => `"${join(folder, name).replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"\n`);
  const hashes = names.length > 0 ? `${await git(['hash-object', '--stdin-paths'], paths.join(''))}`.split('\n') : [];
  for (const name of changed) objects.set(name, version);
  for (const [i, name] of names.entries()) objects.set(name, hashes[i]);
  return [...objects].flatMap(([name, object]): [string, string][] => {
    const [path, stats] = [prefix + name, statsOf(folder, name)];
    if (stats?.isFile()) return [[path, `${stats.mode} ${stats.size} ${object}`]];
    if (stats?.isSymbolicLink()) return [[path, readlinkSync(join(folder, name))]];
    return name.includes('\uFFFD') ? [[path, version]] : [];
  });
}

/**
 * Computes the labels of an app's files. They leave out its definition's file, which may define other apps too. The
 * checkout's label includes which folders the app's paths lead to, since a task stays in a deleted folder when a new one
 * takes its path.
 * @param app undefined for a target, whose tasks don't run on this machine
 */
export function toFileLabels(files: readonly [string, string][], folder: string, definition: string, app?: object) {
  const hash = (items: unknown[]) => createHash('sha256').update(items.join('\0')).digest('hex').slice(0, 12);
  const code = hash(files.flatMap(([name, state]) => (name === definition ? [] : `${name}\0${state}`)).sort());
  const named = listAbsolutePaths({ ...app, id: '', labels: {} }).map((path) => `${relative(folder, path)}/`);
  const folders = new Set(['./', ...named.filter((path) => files.some(([name]) => name.startsWith(path))).sort()]);
  // Inode numbers are reused. Where Node.js can't read birth times, it reports the change time instead.
  const sample = statsOf('/', './');
  const identify = (stats?: Stats) => [stats?.ino, sample?.birthtimeMs !== sample?.ctimeMs && stats?.birthtimeMs];
  const ids = [...folders].map((path) => identify(statsOf(folder, path)));
  const checkout = hash([code, ...ids]);
  return { [sourceLabels.files]: `${code} ${definition}`, ...(app && { [sourceLabels.checkout]: checkout }) };
}
