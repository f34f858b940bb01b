import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Packs this machine's BusyBox for `docker import`, and returns the path of the archive, which is in the folder. */
export function packBusybox(busybox, folder) {
  const files = join(folder, 'image');
  for (const name of ['bin', 'tmp']) mkdirSync(join(files, name), { recursive: true });
  copyFileSync(busybox, join(files, 'bin/busybox'));
  for (const library of spawnSync('ldd', [busybox], { encoding: 'utf8' }).stdout?.match(/\/\S+/g) ?? []) {
    mkdirSync(join(files, dirname(library)), { recursive: true });
    copyFileSync(library, join(files, library));
  }
  for (const name of ['sh', 'cat', 'env', 'sleep', 'timeout', 'httpd', 'wget', 'touch'])
    symlinkSync('busybox', join(files, 'bin', name));
  execFileSync('tar', ['-C', files, '-cf', `${files}.tar`, '.']);
  return `${files}.tar`;
}
