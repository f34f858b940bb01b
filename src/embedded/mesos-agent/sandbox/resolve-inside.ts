import { lstat, readlink, realpath } from 'node:fs/promises';
import { isAbsolute, join } from 'node:path';

/** The system also follows at most this many links in one path. */
const mostLinks = 40;

/**
 * The real path of something in an untrusted folder. Nothing outside is accessed: a link may lead to a hanging network
 * drive, which would block one of the few threads for files.
 * @param path relative to the folder
 * @returns undefined if it leads out of the folder
 * @throws system errors, such as ENOENT
 */
export async function resolveInside(folder: string, path: string): Promise<string | undefined> {
  const root = await realpath(folder);
  const left = stepsOf(path);
  let at = root;
  let links = 0;
  for (let step = left.pop(); step !== undefined; step = left.pop()) {
    if (step === '..' && at === root) return undefined;
    const next = join(at, step);
    if (step === '..' || !(await lstat(next)).isSymbolicLink()) {
      at = next;
      continue;
    }
    if (++links > mostLinks) return undefined;
    const target = await readlink(next);
    if (!isAbsolute(target)) {
      left.push(...stepsOf(target));
      continue;
    }
    const above = [root, folder].find((known) => target === known || target.startsWith(`${known}/`));
    if (above === undefined) return undefined;
    at = root;
    left.push(...stepsOf(target.slice(above.length)));
  }
  return at;
}

/** Splits a path into its segments, in reverse order for use as a stack. */
function stepsOf(path: string): string[] {
  return path
    .split('/')
    .filter((step) => step !== '' && step !== '.')
    .reverse();
}
