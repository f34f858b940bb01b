/** Implements the agent's /files API, by which clients browse and read sandboxes. */
import { constants, type Stats } from 'node:fs';
import { type FileHandle, lstat, opendir, readFile } from 'node:fs/promises';
import { basename, dirname, join, normalize, relative } from 'node:path';
import type { AgentExecutor, AgentFramework, AgentRecords } from '#protocols/mesos/agent-records';
import { droppedNotice, lengthOfCompleteUtf8, maxReadBytes } from '#protocols/mesos/files';
import { taskRecordFile } from '#protocols/mesos/task-record';
import { createLimiter } from '#support/async/limiter';
import { openRegularFile } from '#support/files/file-io';
import type { Clock } from '#support/time/clock';
import { isTaskNoteFile } from '../inspection/task-notes.ts';
import { resolveInside } from '../sandbox/resolve-inside.ts';
import { getFirstKeptOffset, rewriteCount } from '../sandbox/trim.ts';

/** An entry of a folder; `path` is below the requested path. */
interface FileInfo {
  path: string;
  nlink: number;
  size: number;
  /** Seconds since 1970. */
  mtime: number;
  mode: number;
  uid: string;
  gid: string;
}

/** The status is 400 for an invalid request, 404 for a missing file, and 503 while the file system is unresponsive. */
type FilesStatus = 400 | 404 | 503;

/** An error with the HTTP status for the response. */
export class FilesError extends Error {
  readonly status: FilesStatus;

  constructor(status: FilesStatus, message: string) {
    super(message);
    this.status = status;
  }
}

/** Serves files below certain roots, under the same names as the upstream agent. */
export interface SandboxFiles {
  /** The real folder or file for each virtual path. */
  roots(): Map<string, string>;
  /** Lists a folder, or only some entries if there are very many. A link out of the root is shown as a link. */
  browse(path: string): Promise<FileInfo[]>;
  /**
   * Reads at most `maxBytes`, by default 16 pages. Without an offset, only the size is returned. If the output at the
   * offset was trimmed, the oldest remaining output is returned.
   */
  read(
    path: string,
    offset: number | undefined,
    length: number | undefined,
    maxBytes?: number,
  ): Promise<Page & { size: number }>;
  /** Returns a file's size, without opening it. */
  measure(path: string): Promise<number>;
  /** Opens a file for download. The caller closes it. */
  open(path: string): Promise<OpenFile>;
}

interface Page {
  data: Buffer;
  /** Where the data begins. */
  offset: number;
}

interface OpenFile {
  /** The size without the output that was trimmed. */
  size: number;
  /** Yields `size` bytes in total. @throws Error when the file was truncated or trimmed meanwhile */
  pages(): AsyncIterable<Buffer>;
  close(): Promise<void>;
}

/** A listing is limited, since it is built in memory and sent as one response. */
const maxEntries = 10_000;
/**
 * Node.js has four threads for file access, and ZooKeeper's log needs one. A task may have a hanging file system in its
 * sandbox, which blocks each thread that accesses it.
 */
const maxThreads = 2;
/** Requests that wait longer than this for a thread fail with 503. */
const queueTimeoutMs = 5000;

/**
 * The files that the agent serves: the sandboxes of all executors it remembers, each under its real path, the same with
 * `latest`, and a short virtual one; and the agent's own log. Nothing outside of a root is ever shown, whatever links a
 * task puts into its sandbox. Source: src/files/files.cpp and slave.cpp of Apache Mesos.
 */
export function createSandboxFiles(
  records: AgentRecords,
  logFile: string | undefined,
  clock: Pick<Clock, 'after' | 'lagAllowanceMs'>,
  limiter = createLimiter(maxThreads),
): SandboxFiles {
  /** All file access goes through here; calls must not be nested. */
  const withFileThread = <T>(job: () => Promise<T>) =>
    limiter(job, {
      clock,
      ms: queueTimeoutMs + clock.lagAllowanceMs(),
      error: () => new FilesError(503, 'Files cannot be read now: the file system of a sandbox does not answer.\n'),
    });

  const roots = () => {
    const map = new Map<string, string>();
    if (logFile !== undefined) for (const name of ['/slave/log', '/agent/log']) map.set(name, logFile);
    for (const framework of [...records.completedFrameworks, ...records.frameworks.values()])
      for (const executor of executorsIn(framework))
        for (const name of listVirtualPaths(executor)) map.set(name, executor.directory);
    return map;
  };

  /** Finds the root by the path's prefixes, longest first, so that the cost doesn't grow with the number of roots. */
  const resolve = async (path: string): Promise<ResolvedPath> => {
    if (path === '' || path.includes('\0')) throw new FilesError(404, '');
    const requested = normalize(path).replace(/(.)\/+$/, '$1');
    const rootsByPath = roots();
    for (let cursor = requested; cursor !== '/' && cursor !== '.'; cursor = dirname(cursor)) {
      const root = rootsByPath.get(cursor);
      if (root === undefined) continue;
      const inside = relative(cursor, requested);
      return { root, inside, realPath: (await resolveInside(root, inside).catch(notFound)) ?? notFound() };
    }
    throw new FilesError(404, '');
  };

  const open = async (path: string, operation: string) => {
    const { realPath } = await resolve(path);
    const stats = await lstat(realPath).catch(notFound);
    if (stats.isDirectory()) throw new FilesError(400, `Cannot ${operation} a directory.\n`);
    // Pipes, devices and such have no content to show.
    return { file: await openRegularFile(realPath).catch(notFound), realPath, size: stats.size };
  };

  const read = async (path: string, offset: number | undefined, length: number) => {
    const { file, realPath, size } = await open(path, 'read');
    try {
      if (offset === undefined || offset >= size) return { data: Buffer.alloc(0), offset: offset ?? size, size };
      return await readUntrimmed(file, realPath, offset, Math.min(length, Math.max(maxReadBytes, size - offset)));
    } finally {
      await file.close();
    }
  };

  return {
    roots,
    browse: (path) => withFileThread(async () => listFolder(await resolve(path), path)),
    read: (path, offset, length, maxBytes = maxReadBytes) =>
      withFileThread(() => read(path, offset, Math.min(length ?? maxBytes, maxBytes))),
    measure: (path) => withFileThread(async () => (await lstat((await resolve(path)).realPath).catch(notFound)).size),
    async open(path) {
      const { file, realPath, size } = await withFileThread(() => open(path, 'download'));
      const start = getFirstKeptOffset(realPath, size);
      const notice = Buffer.from(start > 0 ? `${droppedNotice(start, basename(realPath))}\n` : '');
      return {
        size: notice.length + size - start,
        async *pages() {
          if (start > 0) yield notice;
          for (let cursor = start; cursor < size;) {
            const { data: page, offset } = await withFileThread(() =>
              readUntrimmed(file, realPath, cursor, Math.min(maxReadBytes, size - cursor)),
            );
            if (page.length === 0 || offset !== cursor) throw new Error(`${path} was truncated`);
            yield page;
            cursor += page.length;
          }
        },
        close: () => limiter(() => file.close()),
      };
    },
  };
}

/** @param path the requested path of the folder */
async function listFolder(resolved: ResolvedPath, path: string): Promise<FileInfo[]> {
  if (!(await lstat(resolved.realPath).catch(notFound)).isDirectory()) return [];
  const users = await readNames();
  const infos: FileInfo[] = [];
  for await (const { name } of await opendir(resolved.realPath).catch(notFound)) {
    if (infos.length === maxEntries) break;
    if (name === taskRecordFile || isTaskNoteFile(name)) continue;
    // Entries that disappear meanwhile, or are broken links, are left out.
    const entry = await statEntry(resolved, name).catch(() => undefined);
    if (entry) infos.push(toInfo(join(path, name), entry, users));
  }
  return infos.sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** Reads from the offset on, or from the oldest output that is left. The file may be trimmed at any time. */
async function readUntrimmed(file: FileHandle, path: string, from: number, length: number) {
  for (let offset = from; ;) {
    // If a file was rewritten by trimming during the read, the data may be zeros, and the read is repeated.
    const rewrites = rewriteCount();
    const data = await readPage(file, offset, length);
    const { size } = await file.stat();
    const start = getFirstKeptOffset(path, size);
    if (start <= offset && rewrites === rewriteCount()) return { data, offset, size };
    offset = Math.max(offset, start);
  }
}

async function readPage(file: FileHandle, offset: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, offset);
  return buffer.subarray(0, bytesRead);
}

function* executorsIn(framework: AgentFramework): Iterable<AgentExecutor> {
  yield* framework.completedExecutors;
  yield* framework.executors.values();
}

function listVirtualPaths({ directory, frameworkId, info }: AgentExecutor): string[] {
  const latest = join(dirname(directory), 'latest');
  const virtual = `/frameworks/${frameworkId}/executors/${info.executor_id.value}/runs/latest`;
  return [directory, latest, virtual];
}

/** A requested path, resolved to a file or folder below one of the served roots. */
interface ResolvedPath {
  root: string;
  /** The requested path, relative to the root. */
  inside: string;
  /** The real path, with resolved links. */
  realPath: string;
}

/** Returns the stats of a folder's entry. A link is only followed if it stays inside the root. */
async function statEntry({ root, inside, realPath }: ResolvedPath, name: string): Promise<Stats> {
  const stats = await lstat(join(realPath, name));
  if (!stats.isSymbolicLink()) return stats;
  const target = await resolveInside(root, join(inside, name));
  return target === undefined ? stats : lstat(target);
}

function notFound(): never {
  throw new FilesError(404, '');
}

function toInfo(path: string, stats: Stats, names: Names): FileInfo {
  return {
    path,
    nlink: stats.nlink,
    size: stats.size,
    mtime: Math.floor(stats.mtimeMs / 1000),
    mode: stats.mode,
    uid: names.users.get(stats.uid) ?? String(stats.uid),
    gid: names.groups.get(stats.gid) ?? String(stats.gid),
  };
}

interface Names {
  users: Map<number, string>;
  groups: Map<number, string>;
}

/** The cache of `readNames`, which all agents of this process share. */
let names: Promise<Names> | undefined;

/** The names of users and groups, read once; where the system keeps them elsewhere, numbers are shown. */
function readNames(): Promise<Names> {
  const read = async (file: string) => {
    const map = new Map<number, string>();
    const text = await readFile(file, 'utf8').catch(() => '');
    for (const line of text.split('\n')) {
      const [name, , id] = line.split(':');
      if (name && id && !map.has(Number(id))) map.set(Number(id), name);
    }
    return map;
  };
  names ??= Promise.all([read('/etc/passwd'), read('/etc/group')]).then(([users, groups]) => ({ users, groups }));
  return names;
}

/** Formats a file's mode like `ls -l`, such as `-rw-r--r--` or `drwxr-x---`. */
export function formatFileMode(mode: number): string {
  const kinds = new Map([
    [constants.S_IFDIR, 'd'],
    [constants.S_IFLNK, 'l'],
    [constants.S_IFIFO, 'p'],
    [constants.S_IFSOCK, 's'],
    [constants.S_IFCHR, 'c'],
    [constants.S_IFBLK, 'b'],
  ]);
  let text = kinds.get(mode & constants.S_IFMT) ?? '-';
  for (let shift = 6; shift >= 0; shift -= 3) {
    const bits = (mode >> shift) & 7;
    text += `${bits & 4 ? 'r' : '-'}${bits & 2 ? 'w' : '-'}${bits & 1 ? 'x' : '-'}`;
  }
  return text;
}

/**
 * Decodes file content as text for JSON. A character that is cut at the end of a page is left for the next page, so a
 * client that continues at the offset plus the text's length in bytes reads every byte once.
 */
export function decodePage(data: Buffer, hasMore: boolean): string {
  return data.toString('utf8', 0, (hasMore && lengthOfCompleteUtf8(data)) || data.length);
}
