/**
 * Finds, measures and removes the sandboxes of ended executors. A task may leave millions of files, so other programs
 * walk through those: it would block this process's threads. None of them follows links, which is what persistent
 * volumes are in a sandbox.
 */
import { execFile } from 'node:child_process';
import { existsSync, readdirSync, rmdirSync, unlinkSync } from 'node:fs';
import { readFile, realpath } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { messageOf, valueOr } from '../../support/errors.ts';

/** How many paths to pass to one program. */
const batchSize = 200;

/** Parts of a list that `measure` and `removeSandboxes` can take at once. @throws the signal's reason */
export function* batchesOf<T>(list: readonly T[], signal: AbortSignal): Iterable<T[]> {
  for (let at = 0; at < list.length; at += batchSize) {
    signal.throwIfAborted();
    yield list.slice(at, at + batchSize);
  }
}

/** @returns what a program has printed, and its first complaint if it has failed */
function run([program = '', ...args]: readonly string[], signal: AbortSignal) {
  const env = { PATH: ['/usr/bin', '/bin', process.env.PATH].filter(Boolean).join(':'), LC_ALL: 'C' };
  return new Promise<{ printed: string; failure: string | undefined }>((resolve) => {
    execFile(program, args, { cwd: '/', env, signal, maxBuffer: 16 << 20 }, (error, printed, complaints) =>
      resolve({ printed, failure: error ? complaints.split('\n', 1)[0] || `${program}: ${error.code}` : undefined }),
    );
  });
}

/**
 * All sandboxes in a work folder, under any id of the agent. There may be more than 100,000, for which asynchronous calls
 * take minutes on a busy machine; so they are synchronous, with a turn of the event loop between batches.
 */
export async function* findSandboxes(workDir: string, signal: AbortSignal): AsyncIterable<string> {
  for (const agent of foldersIn(join(workDir, 'slaves')))
    for (const framework of foldersIn(join(agent, 'frameworks'))) {
      for (const batch of batchesOf(foldersIn(join(framework, 'executors')), signal)) {
        for (const executor of batch) yield* foldersIn(join(executor, 'runs'));
        await setImmediate();
      }
    }
}

function foldersIn(folder: string): string[] {
  const entries = valueOr(() => readdirSync(folder, { withFileTypes: true }), []);
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(folder, name));
}

/** The disk space of each folder in bytes, as far as it can be read. Those that don't exist are left out. */
export async function measure(directories: readonly string[], signal: AbortSignal): Promise<Map<string, number>> {
  const { printed } = await run(['du', '-skx', '--', ...directories], signal);
  const sizes = new Map<string, number>();
  for (const [, kilobytes, path = ''] of printed.matchAll(/^(\d+)\t(.*)$/gm)) sizes.set(path, Number(kilobytes) * 1024);
  for (const directory of directories) if (!sizes.has(directory) && existsSync(directory)) sizes.set(directory, 0);
  return sizes;
}

/**
 * Removes sandboxes, except those in which something is mounted.
 * @returns why, for each one that is left
 */
export async function removeSandboxes(
  workDir: string,
  directories: readonly string[],
  signal: AbortSignal,
): Promise<Map<string, string>> {
  const left = new Map<string, string>();
  const mounts = await mountsIn(workDir);
  for (const directory of directories) {
    const mount = mounts.find((path) => `${path}/`.startsWith(`${directory}/`));
    if (mount !== undefined) left.set(directory, `a file system is mounted at ${mount}`);
  }
  const free = directories.filter((directory) => !left.has(directory));
  try {
    await removeFolders(free, signal).catch(() => removeReadOnly(free.filter(existsSync), signal));
  } catch (error) {
    for (const directory of free.filter(existsSync)) left.set(directory, messageOf(error));
  }
  return left;
}

/** Only Linux lists its mounts in a file. Elsewhere there are no bind mounts, so `-xdev` stops at all of them. */
async function removeFolders(folders: readonly string[], signal: AbortSignal): Promise<void> {
  if (folders.length === 0) return;
  const command =
    process.platform === 'linux' ? ['rm', '-rf', '--', ...folders] : ['find', ...folders, '-xdev', '-delete'];
  const { failure } = await run(command, signal);
  if (failure !== undefined) throw new Error(failure);
}

/** Only folders get new permissions: a file may be a hard link to one in a volume. */
async function removeReadOnly(folders: readonly string[], signal: AbortSignal): Promise<void> {
  if (folders.length === 0) return;
  signal.throwIfAborted();
  const find = ['find', ...folders, '-xdev', '-type', 'd'];
  // A folder that can't be read has to be changed before find enters it; the others can be changed together.
  const unreadable = ['!', '-perm', '-500', '-exec', 'chmod', 'u+rwx', '{}', ';'];
  const readOnly = ['!', '-perm', '-200', '-exec', 'chmod', 'u+w', '{}', '+'];
  await run([...find, '(', ...unreadable, '-o', ...readOnly, ')'], signal);
  await removeFolders(folders, signal);
}

/** The mount points below a folder, by its given path. Source: proc_pid_mountinfo(5). */
async function mountsIn(folder: string): Promise<string[]> {
  if (process.platform !== 'linux') return [];
  const [real, table] = await Promise.all([realpath(folder), readFile('/proc/self/mountinfo', 'utf8')]);
  return table
    .split('\n')
    .map((line) => line.split(' ')[4] ?? '')
    .map((path) => path.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8))))
    .filter((path) => path.startsWith(`${real}/`))
    .map((path) => join(folder, relative(real, path)));
}

/** Removes the folders above a removed sandbox that are empty. It is synchronous, so that no launch begins meanwhile. */
export function removeEmptyParents(directory: string): void {
  const runs = dirname(directory);
  const executors = dirname(dirname(runs));
  try {
    const names = readdirSync(runs);
    // `latest` is a broken link exactly when there is no newer run.
    if (names.some((name) => name !== 'latest')) return;
    if (names.length > 0) unlinkSync(join(runs, 'latest'));
    for (const folder of [runs, dirname(runs), executors, dirname(executors)]) rmdirSync(folder);
  } catch {
    // The folder isn't empty.
  }
}
