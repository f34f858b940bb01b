import { lstat, readlink, rm, symlink } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { taskRecordFile } from '../../../protocols/mesos/task-record.ts';
import type { ProgramSeries } from '../processes/helper-programs.ts';
import { FetchError } from './fetch-plan.ts';

/**
 * Keeps the archives of one task from writing outside the sandbox. tar and unzip refuse a link that leads out followed
 * by a file behind it, but only within one archive: with two, the first could bring the link, and the second write
 * through it. So links that may lead out are moved away while more is fetched, and put back at the end. Refusing
 * them would break every packed Python environment.
 */
export interface Unpacking {
  /** Call it after each archive. @throws FetchError for files that no archive may contain */
  check(): Promise<void>;
  /** Call it when everything is fetched. */
  finish(): Promise<void>;
}

/** The list of links is kept in memory. This limit is above what any legitimate archive needs. */
const maxListedBytes = 16 << 20;

/** @param hasSeveralUris whether the task has more than one URI */
export async function guardUnpacking(
  sandbox: string,
  hasSeveralUris: boolean,
  programs: ProgramSeries,
): Promise<Unpacking> {
  // The task's volumes are links too.
  const volumes = new Set(hasSeveralUris ? await findSpecialFiles(sandbox, programs) : []);
  const removedLinks = new Map<string, string>();

  const check = async (path: string): Promise<void> => {
    const name = relative(sandbox, path);
    const stats = await lstat(path);
    if (stats.isBlockDevice() || stats.isCharacterDevice())
      throw new FetchError(`the archive contains the device file '${name}'`);
    if (name === 'stdout' || name === 'stderr')
      throw new FetchError(`the archive's '${name}' is not a file, but the task's output needs one there`);
    if (!hasSeveralUris || !stats.isSymbolicLink()) return;
    const target = await readlink(path);
    if (!target.startsWith('/') && !target.split('/').includes('..')) return;
    removedLinks.set(path, target);
    await rm(path);
  };

  return {
    async check() {
      for (const path of await findSpecialFiles(sandbox, programs)) if (!volumes.has(path)) await check(path);
      // The agent identifies the task's processes by this file.
      await rm(join(sandbox, taskRecordFile), { recursive: true, force: true });
    },
    async finish() {
      // The deepest links are restored first, so that none is created through another link.
      for (const path of [...removedLinks.keys()].sort().reverse())
        await symlink(removedLinks.get(path)!, path).catch(() => {});
    },
  };
}

/** Everything except files and folders, without following links. */
async function findSpecialFiles(folder: string, programs: ProgramSeries): Promise<string[]> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  await programs.run(['find', folder, '!', '-type', 'f', '!', '-type', 'd', '-print0'], {
    onPrinted(chunk) {
      bytes += chunk.length;
      if (bytes <= maxListedBytes) chunks.push(chunk);
    },
  });
  if (bytes > maxListedBytes) throw new FetchError('the archive contains too many links');
  return Buffer.concat(chunks).toString('utf8').split('\0').slice(0, -1);
}
