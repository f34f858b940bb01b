import { existsSync, lstatSync, readlinkSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { DevclusterError, messageOf, systemCode, valueOr } from '#support/errors';
import { readTextFile } from '#support/files/text-file';

const configFileNames = ['devcluster.yml', 'devcluster.yaml'] as const;

/**
 * The nearest devcluster.yml, from `cwd` upward, or undefined.
 * @throws DevclusterError usage / CONFIG_UNREADABLE, also for a link that leads nowhere
 */
export async function findConfigFile(cwd: string): Promise<{ path: string; text: string } | undefined> {
  for (let folder = resolve(cwd); ; folder = dirname(folder)) {
    for (const name of configFileNames) {
      const path = join(folder, name);
      if (!isTrustedFile(path)) continue;
      assertNoDanglingLink(path);
      // Another user's private file in a folder above isn't meant for this project.
      const isForeign = folder !== resolve(cwd) && lstatSync(path).uid !== process.getuid?.();
      const text = await readText(path, isForeign ? ['ENOENT', 'EACCES'] : ['ENOENT']);
      if (text !== undefined) return { path, text };
    }
    if (dirname(folder) === folder) return undefined;
  }
}

/**
 * Returns the path of the configuration file that exists, but has caused this error when it was read. /dev/null doesn't
 * count, since users name it to have no file.
 */
export function unreadableFileOf(error: unknown): string | undefined {
  if (!(error instanceof DevclusterError) || error.code !== 'CONFIG_UNREADABLE') return undefined;
  const { file } = error.details as { file: string };
  return file === '/dev/null' ? undefined : file;
}

/**
 * A configuration contains commands that run as this user. In folders where anybody can create files, such as /tmp,
 * files of other users are ignored.
 */
function isTrustedFile(path: string): boolean {
  try {
    const file = statSync(path, { throwIfNoEntry: false }) ?? lstatSync(path);
    if (!file.isFile() && !file.isSymbolicLink()) return false;
    return [0, process.getuid?.()].includes(file.uid) || (statSync(dirname(path)).mode & 0o002) === 0;
  } catch {
    return false;
  }
}

/** A dangling link is an error: skipping it would silently select the configuration of another cluster. */
function assertNoDanglingLink(path: string): void {
  const target = existsSync(path) ? undefined : valueOr(() => readlinkSync(path), undefined);
  if (target === undefined) return;
  throw new DevclusterError('usage', 'CONFIG_UNREADABLE', `${path} is a link to ${target}, which doesn't exist`, {
    hint: 'Correct the link, or remove it for the defaults.',
    details: { file: path },
  });
}

/** @throws DevclusterError usage when it can't be read */
export async function readNamedFile(path: string): Promise<{ path: string; text: string }> {
  const text = await readText(path, ['ENOENT', 'ENOTDIR']);
  if (text !== undefined) return { path, text };
  throw new DevclusterError('usage', 'CONFIG_NOT_FOUND', `There is no configuration file ${path}`, {
    hint: 'Give the right path with --config, or leave it out for the defaults.',
  });
}

/** @param absent system errors that mean that there is no file */
async function readText(path: string, absent: readonly string[]): Promise<string | undefined> {
  try {
    return await readTextFile(path);
  } catch (error) {
    if (absent.includes(systemCode(error) ?? '')) return undefined;
    const isForbidden = systemCode(error) === 'EACCES';
    const reason = isForbidden ? 'you have no permission' : messageOf(error);
    const remedy = isForbidden
      ? 'Correct its owner or mode, or name another file with --config.'
      : 'Correct the file, which must be YAML in UTF-8.';
    throw new DevclusterError('usage', 'CONFIG_UNREADABLE', `${path} can't be read: ${reason}`, {
      hint: `${remedy} Commands such as \`status\` and \`down\` work without it if -c names the cluster.`,
      details: { file: path },
      cause: error,
    });
  }
}
