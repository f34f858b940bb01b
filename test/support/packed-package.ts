import { execFile } from 'node:child_process';
import { cp, mkdir, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { readTextIfExists } from '#support/files/file-io';
import { withLock } from '#support/files/lock';
import { identifyProcess } from '#support/processes/process';
import { deadlineMs } from './deadline.ts';

const packageFolder = fileURLToPath(new URL('../..', import.meta.url));
const cache = join(packageFolder, 'node_modules', '.cache', 'packed-package');
const installed = join(cache, 'installed');
const run = promisify(execFile);

/**
 * Makes a folder a project that has the package installed, packed as it would be published, and nothing else. Packing
 * and installing take seconds, so the files of one run of vitest share the result until the next build.
 */
export async function installPacked(project: string): Promise<void> {
  const build = await stat(join(packageFolder, 'dist', 'build.json'));
  const key = JSON.stringify([identifyProcess(process.ppid), build.mtimeMs]);
  const copy = async () => {
    if ((await readTextIfExists(join(installed, 'key'))) !== key) {
      await packAndInstall();
      await writeFile(join(installed, 'key'), key);
    }
    await cp(join(installed, 'node_modules'), join(project, 'node_modules'), {
      recursive: true,
      verbatimSymlinks: true,
    });
  };
  await withLock(join(cache, 'locks'), 'install', copy, { timeoutMs: deadlineMs });
  await writeFile(join(project, 'package.json'), '{}');
}

async function packAndInstall(): Promise<void> {
  await rm(installed, { recursive: true, force: true });
  await mkdir(installed);
  await writeFile(join(installed, 'package.json'), '{}');
  const tarball = await packInto(installed);
  await run('npm', ['install', '--offline', '--no-audit', `./${tarball}`], { cwd: installed });
}

/** Writes the packed file into a folder. @returns the file's name */
export async function packInto(folder: string): Promise<string> {
  // The real install also runs `prepare`, which builds; that was done.
  const pack = ['pack', '--ignore-scripts', '--silent', '--pack-destination', folder];
  return (await run('npm', pack, { cwd: packageFolder })).stdout.trim().split('\n').at(-1)!;
}
