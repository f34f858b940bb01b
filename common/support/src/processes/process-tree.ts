// Finds all processes that belong to a task or a node, even those that have left their parent. Such processes are
// recognised by a tag: the value of an environment variable that they inherited.

import { closeSync, openSync, readdirSync, readSync } from 'node:fs';
import { groupByEach } from '../values/group-by.ts';
import { formatStatPath, type ProcessIdentity, type ProcessStat, parseStat } from './process.ts';
import { lsof, parsePsTable, ps, psTableArguments } from './ps.ts';

/** A process with the value of one variable in its initial environment. */
export interface TaggedProcess extends ProcessStat {
  tag?: string;
}

/**
 * Known tags, by pid. A tag is remembered until its process has ended; a missing one isn't, since the process may still
 * get one by executing another program.
 */
export type KnownTags = Map<number, { startTime: string; tag: string | undefined }>;

/**
 * Lists all running processes except zombies. Each is tagged with the value of `variable`, or of the first of several
 * variables that it has. Processes of other users, and those that wipe their environment, have no tag, but can be found
 * by their group, session and parents.
 * @param knownTags a cache that halves the cost of repeated calls; it is updated
 */
export async function listProcesses(
  variable: string | readonly string[],
  knownTags: KnownTags = new Map(),
): Promise<TaggedProcess[]> {
  const variables = typeof variable === 'string' ? [variable] : variable;
  return process.platform === 'linux' ? listLinux(variables, knownTags) : listByPs(variables, knownTags);
}

function listLinux(variables: readonly string[], knownTags: KnownTags): TaggedProcess[] {
  const needles = variables.map((variable) => Buffer.from(`${variable}=`));
  const processes: TaggedProcess[] = [];
  const taggedPids = new Set<number>();
  const entries = readdirSync('/proc');
  const kernelThreads = listKernelThreads();
  for (const entry of entries) {
    // Only entries that begin with a digit are processes.
    if (entry.charCodeAt(0) > 0x39 || entry.charCodeAt(0) < 0x30) continue;
    if (kernelThreads.has(entry)) continue;
    const stat = parseStat(readProcFile(formatStatPath(entry)).toString('latin1'));
    // Z (zombie) and X (dead) are processes that have ended.
    if (!stat || stat.state === 'Z' || stat.state === 'X') continue;
    const { pid, startTime } = stat;
    const cached = knownTags.get(pid);
    const tag = cached?.startTime === startTime ? cached.tag : readTag(entry, needles);
    processes.push(tag === undefined ? stat : { ...stat, tag });
    if (tag === undefined) continue;
    taggedPids.add(pid);
    if (cached?.startTime !== startTime) knownTags.set(pid, { startTime, tag });
  }
  for (const pid of knownTags.keys()) if (!taggedPids.has(pid)) knownTags.delete(pid);
  return processes;
}

/**
 * Lists the pids of kernel threads, which are often most of /proc and never belong to a task. The set is empty in a
 * container, where pid 2 is an ordinary process, and if the kernel doesn't list children.
 */
function listKernelThreads(): Set<string> {
  if (!/^2 \(kthreadd\) \S 0 /.test(readProcFile('/proc/2/stat').toString('latin1'))) return new Set();
  // A space follows each pid, so a pid that a short read has cut off is dropped.
  return new Set(readProcFile('/proc/2/task/2/children').toString('latin1').split(' ').slice(0, -1));
}

/** `readProcFile` reuses this buffer for every file, and replaces it with a larger one when needed. */
let readBuffer = Buffer.allocUnsafe(64 << 10);

/**
 * Reads a file of /proc, without the system calls that only ordinary files need; empty if it can't be read. The result
 * is valid until the next call.
 */
function readProcFile(path: string): Buffer {
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch {
    return readBuffer.subarray(0, 0);
  }
  let length = 0;
  try {
    for (;;) {
      length += readSync(file, readBuffer, length, readBuffer.length - length, null);
      if (length < readBuffer.length) return readBuffer.subarray(0, length);
      readBuffer = Buffer.concat([readBuffer, Buffer.allocUnsafe(readBuffer.length)]);
    }
  } catch {
    return readBuffer.subarray(0, 0);
  } finally {
    closeSync(file);
  }
}

function readTag(pid: string, needles: readonly Buffer[]): string | undefined {
  if (needles.length === 0) return undefined;
  const environment = readProcFile(`/proc/${pid}/environ`);
  for (const needle of needles)
    for (let at = environment.indexOf(needle); at >= 0; at = environment.indexOf(needle, at + 1)) {
      if (at > 0 && environment[at - 1] !== 0) continue;
      const end = environment.indexOf(0, at);
      return environment.toString('utf8', at + needle.length, end < 0 ? environment.length : end);
    }
  return undefined;
}

/**
 * Lists processes without /proc, by two runs of ps. The second prints the environment after each command, which macOS
 * only does for the user's own processes.
 */
async function listByPs(variables: readonly string[], knownTags: KnownTags): Promise<TaggedProcess[]> {
  const [plain, wide] = await Promise.all([
    ps(psTableArguments),
    // This run uses the caller's locale, since in the C locale ps would escape non-ASCII letters in paths.
    ps(['-axEwwo', 'pid=,command='], {}),
  ]);
  const processes = parsePsRuns(plain, wide, variables);
  await tagDaemons(processes, knownTags);
  return processes;
}

/** Parses the output of both runs of ps. @internal */
export function parsePsRuns(plain: string, wide: string, variables: readonly string[]): TaggedProcess[] {
  const tags = new Map<number, string>();
  const patterns = variables.map((name) => new RegExp(`\\s${name}=(.*?)(?=\\s[A-Za-z_][A-Za-z0-9_]*=|$)`));
  for (const line of wide.split('\n')) {
    const tag = patterns.map((pattern) => pattern.exec(line)?.[1]).find((value) => value !== undefined);
    if (tag !== undefined) tags.set(Number.parseInt(line, 10), tag);
  }
  return parsePsTable(plain).map((entry) => {
    const tag = tags.get(entry.pid);
    // These entries are never stored, so `startTime` can be in UTC as well.
    return { ...entry, session: -1, startTime: entry.utc, ...(tag === undefined ? {} : { tag }) };
  });
}

/**
 * macOS hides the environment of its own programs. A daemon has also left the parent and the group by which others are
 * found, but usually still writes to its task's `stdout` or `stderr`: the folder of these becomes its tag. Each one
 * is looked up once, when it is first seen.
 */
async function tagDaemons(processes: readonly TaggedProcess[], knownTags: KnownTags): Promise<void> {
  const daemons = processes.filter(({ parent, tag }) => parent === 1 && tag === undefined);
  const unseen = daemons.filter(({ pid, startTime }) => knownTags.get(pid)?.startTime !== startTime);
  const folders = readOutputFolders(await lsof(unseen.map(({ pid }) => pid)));
  for (const { pid, startTime } of unseen) knownTags.set(pid, { startTime, tag: folders.get(pid) });
  const endedPids = new Set(knownTags.keys());
  for (const daemon of daemons) {
    endedPids.delete(daemon.pid);
    const tag = knownTags.get(daemon.pid)?.tag;
    if (tag !== undefined) daemon.tag = tag;
  }
  for (const pid of endedPids) knownTags.delete(pid);
}

/** Parses the output of lsof into the folder of each process's `stdout` or `stderr` file. @internal */
export function readOutputFolders(text: string): Map<number, string> {
  const folders = new Map<number, string>();
  let pid = 0;
  for (const line of text.split('\n')) {
    if (line.startsWith('p')) pid = Number(line.slice(1));
    const folder = /^n(\/.*)\/std(?:out|err)$/.exec(line)?.[1];
    if (folder !== undefined) folders.set(pid, folder);
  }
  return folders;
}

/** The leader of a process group or session. Members may remain after the leader has ended. */
export interface Leader extends ProcessIdentity {
  /** Milliseconds since 1970. */
  endedAt?: number;
}

/** The processes from which to search. */
export interface TreeRoots {
  leaders?: readonly Leader[];
  /** Selects processes by their tag. */
  tagged?: (tag: string) => boolean;
}

/**
 * Finds the processes in `table` that belong to the roots: the leaders, the members of their groups and sessions, the
 * tagged processes, and all descendants of these.
 */
export function findTreeMembers<P extends TaggedProcess>(table: readonly P[], roots: TreeRoots): P[] {
  const leaderPids = findLeaderPids(table, roots.leaders ?? []);
  const belongsToRoots = ({ pid, group, session, tag }: P) =>
    leaderPids.has(pid) ||
    leaderPids.has(group) ||
    leaderPids.has(session) ||
    (tag !== undefined && roots.tagged?.(tag));
  const members = new Set(table.filter(belongsToRoots));
  // `Map.groupBy` is too new for the program that stops tasks; see tsconfig.stop-tasks.json.
  const children = groupByEach(table, ({ parent }) => [parent]);
  // Iterating over a Set includes elements that are added on the way, so this ends when there are no new descendants.
  for (const member of members) for (const child of children.get(member.pid) ?? []) members.add(child);
  return [...members];
}

/**
 * Finds the pids of the leaders, except those that the system has reused. A pid was reused if another process has it
 * now, or if all members of its group started after the leader's known end.
 */
function findLeaderPids(table: readonly TaggedProcess[], leaders: readonly Leader[]): Set<number> {
  const byPid = new Map(table.map((entry) => [entry.pid, entry]));
  const pids = new Set<number>();
  for (const leader of leaders) {
    const { pid, endedAt } = leader;
    const current = byPid.get(pid);
    // A different start time means another process. Only records from systems without /proc have `utc`.
    if (current && (current.utc ?? current.startTime) !== (leader.utc ?? leader.startTime)) continue;
    const startedBeforeEnd = ({ group, utc }: TaggedProcess) =>
      group === pid && Date.parse(`${utc} UTC`) <= (endedAt ?? 0);
    if (endedAt === undefined || table.some(startedBeforeEnd)) pids.add(pid);
  }
  return pids;
}
