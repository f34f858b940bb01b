import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { DevclusterError, valueOr } from '#support/errors';
import { packageRoot } from '#support/package/package-root';
import type { TarEntry } from '../engine/archive.ts';

/**
 * devcluster's own files: the node host with its code caches, the console's page, the port forwarder, the router,
 * and the samples.
 */
export function readOwnFiles(): TarEntry[] {
  const root = packageRoot();
  const readFilesIn = (folder: string, isIncluded: (name: string) => boolean): TarEntry[] => {
    const names = valueOr(() => readdirSync(join(root, folder)).filter(isIncluded).sort(), []);
    return names.map((name) => ({
      path: posix.join('/opt/devcluster', folder, name),
      content: readFileSync(join(root, folder, name)),
    }));
  };
  const host = readFilesIn('dist', (name) => /^(node-host|port-forwarder|router).*\.(cjs|cache)$/.test(name));
  if (host.length === 0)
    throw new DevclusterError(
      'missing',
      'NOT_BUILT',
      `${join(root, 'dist')} has no node host: devcluster is not built`,
      {
        hint: "Run 'npm run build' in devcluster's folder, or install the package again.",
      },
    );
  return [
    ...host,
    ...readFilesIn('dist', (name) => name === 'build.json'),
    ...readFilesIn('dist/console', (name) => /\.html(\.br)?$/.test(name)),
    ...readFilesIn('dist/console/assets', () => true),
    ...readFilesIn('templates/samples', () => true),
    // Programs find devcluster's folder by its package.json.
    ...readFilesIn('.', (name) => name === 'package.json'),
  ];
}

/** Identifies the content of devcluster's own files. */
export function hashOfFiles(own: readonly TarEntry[]): string {
  const hash = createHash('sha256');
  // Code caches and the build's name don't change what the image does, and each build writes them again.
  for (const entry of own)
    if ('content' in entry && !/\.cache$|\/build\.json$/.test(entry.path))
      hash.update(`${entry.path}\n`).update(entry.content);
  return hash.digest('hex').slice(0, 16);
}
