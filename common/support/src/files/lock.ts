// A mutex between the processes of one user, built as a queue of Unix sockets in a folder.
// `proper-lockfile` has no queue, and judges by time, so it would take the lock from a paused process.
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import type { Scope } from '../async/scope.ts';
import { DevclusterError, systemCode } from '../errors.ts';
import { commandName } from '../processes/process.ts';
import { makeFolder, removeEmptyFolders } from './file-io.ts';

export interface LockOptions {
  /**
   * How long one holder may keep others waiting. The time restarts whenever the lock passes on, so a long queue that
   * moves is no failure. 0: don't wait.
   */
  timeoutMs?: number | undefined;
  /** What the holder is doing, for the message to others. */
  holder?: string | undefined;
  signal?: AbortSignal | undefined;
  /** Is called with the description of each process that has to be waited for. */
  onWait?: ((holder: string) => void) | undefined;
}

const defaultTimeoutMs = 60_000;
/** How long a holder may take to identify itself. A suspended process never does. */
const greetingTimeoutMs = 1000;
const maxTries = 100;

/**
 * Runs `work` while holding the lock with this name, which only one process with the same folder can have; first come,
 * first served. Everybody who wants the lock creates a ticket: a unix socket in the folder, on which its owner listens.
 * The system closes it however the owner ends, so no lock is ever stale, and waiting processes are woken by the end of
 * their connection. Anybody who can write to the folder can hold its locks, so it belongs to one user alone.
 * @param folder created if it is missing, and removed with the last ticket, as is its parent when that is empty
 * @throws DevclusterError conflict / LOCK_HELD with the holder in its details; the system's errors about the folder
 */
export async function withLock<T>(
  folder: string,
  name: string,
  work: () => Promise<T>,
  options: LockOptions = {},
): Promise<T> {
  const release = await acquireLock(folder, name, options);
  try {
    return await work();
  } finally {
    await release();
  }
}

/** Takes a lock as `withLock` does. @returns the function that releases it */
export async function acquireLock(folder: string, name: string, options: LockOptions): Promise<() => Promise<void>> {
  const ticket = await drawTicket(folder, name, options);
  const release = () => {
    ticket.release();
    return removeAbandonedTickets(folder);
  };
  try {
    for (const other of ticket.before) {
      const awaited = options.onWait && (await waitForRelease(folder, other, { ...options, timeoutMs: 0 }));
      if (awaited) options.onWait?.(awaited);
      const holder = await waitForRelease(folder, other, options);
      if (holder !== undefined) throw createLockHeldError(name, holder);
    }
    return release;
  } catch (error) {
    await release();
    throw error;
  }
}

/** Takes a lock until the scope closes, without waiting. @returns false if another has it, or it can't be taken */
export async function tryLock(folder: string, name: string, scope: Pick<Scope, 'defer'>): Promise<boolean> {
  const release = await acquireLock(folder, name, { timeoutMs: 0 }).catch(() => undefined);
  if (release) scope.defer(release);
  return release !== undefined;
}

/** Describes the process that holds a lock, if any. It draws no ticket, which would make others fail to get the lock. */
export async function findLockHolder(folder: string, name: string): Promise<string | undefined> {
  const entries = await readdir(folder).catch(() => []);
  for (const ticket of entries.filter((entry) => entry.startsWith(`${hashLockName(name)}.`)).sort()) {
    const holder = await waitForRelease(folder, ticket, { timeoutMs: 0 }).catch(() => undefined);
    if (holder !== undefined) return holder;
  }
  return undefined;
}

function hashLockName(name: string): string {
  return createHash('sha256').update(name).digest('hex').slice(0, 12);
}

interface Ticket {
  /** The tickets before this one, in order. */
  before: string[];
  release(): void;
}

/**
 * Joins the queue for a lock with the next number. Two processes can't both believe that they are first: the owner of
 * the higher ticket sees the lower one, unless the lower one was created after it had looked. In that case the owner of
 * the lower ticket sees the higher one, and draws again.
 */
async function drawTicket(folder: string, name: string, { holder = '', signal }: LockOptions): Promise<Ticket> {
  const lock = hashLockName(name);
  const listTickets = () =>
    readdirSync(folder)
      .filter((entry) => entry.startsWith(`${lock}.`))
      .sort();
  for (;;) {
    signal?.throwIfAborted();
    const id = `${process.pid}.${randomBytes(4).toString('hex')}`;
    const listener = await listen(folder, `new.${id}`, holder);
    // A socket only gets a ticket's name once it listens: if a ticket refuses connections, its owner has ended.
    const number = Number(listTickets().at(-1)?.split('.')[1] ?? 0) + 1;
    const ownTicket = `${lock}.${String(number).padStart(9, '0')}.${id}`;
    renameSync(join(folder, `new.${id}`), join(folder, ownTicket));
    const all = listTickets();
    const release = () => {
      rmSync(join(folder, ownTicket), { force: true });
      listener.close();
      removeEmptyFolders(folder, dirname(folder));
    };
    if (all.at(-1) === ownTicket) return { before: all.slice(0, -1), release };
    release();
  }
}

async function listen(folder: string, name: string, greeting: string): Promise<{ close(): void }> {
  const waiterSockets = new Set<Socket>();
  const server: Server = createServer((socket) => {
    waiterSockets.add(socket);
    socket.on('error', () => {});
    socket.once('close', () => waiterSockets.delete(socket));
    socket.write(`${greeting}\n`);
  });
  for (let triesLeft = maxTries; ; triesLeft--)
    try {
      await makeFolder(folder);
      await once(
        withShortSocketPath(folder, name, (path) => server.listen({ path, exclusive: true })),
        'listening',
      );
      break;
    } catch (error) {
      // The folder was removed with the last ticket at that moment, which Node.js reports as a missing permission.
      if (!['ENOENT', 'EACCES'].includes(systemCode(error) ?? '') || triesLeft === 0) throw error;
    }
  return {
    close() {
      server.close();
      for (const socket of waiterSockets) socket.destroy();
    },
  };
}

/** The errors of a connection to a process that has ended. */
const peerGoneCodes = ['ENOENT', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE'];

/**
 * Waits until the owner of a ticket has released it or has ended.
 * @returns undefined in that case, or a description of the owner if the timeout ends first
 */
function waitForRelease(folder: string, ticket: string, options: LockOptions): Promise<string | undefined> {
  const { timeoutMs = defaultTimeoutMs, signal } = options;
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    let greeting = '';
    const socket = withShortSocketPath(folder, ticket, (path) => connect(path));
    const settle = (end: () => void) => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', giveUp);
      socket.off('close', onOwnerGone).destroy();
      end();
    };
    const onOwnerGone = () => {
      // An owner that was killed leaves its ticket behind. Removing it is safe, since ticket names are unique.
      rmSync(join(folder, ticket), { force: true });
      settle(() => resolve(undefined));
    };
    const giveUp = () =>
      settle(() => (signal?.aborted ? reject(signal.reason) : resolve(greeting.trim() || describeOwner(ticket))));
    const timer = setTimeout(giveUp, timeoutMs || greetingTimeoutMs);
    signal?.addEventListener('abort', giveUp);
    socket.on('data', (chunk) => {
      greeting += chunk.toString('utf8');
      if (timeoutMs === 0 && greeting.endsWith('\n')) giveUp();
    });
    socket.on('error', (error) => {
      if (!peerGoneCodes.includes(systemCode(error) ?? '')) settle(() => reject(error));
    });
    socket.once('close', onOwnerGone);
  });
}

function describeOwner(ticket: string): string {
  const pid = Number(ticket.split('.')[2]);
  return `${commandName(pid)}, pid ${pid}`;
}

function createLockHeldError(name: string, holder: string): DevclusterError {
  return new DevclusterError('conflict', 'LOCK_HELD', `Another process of yours (${holder}) holds the lock '${name}'`, {
    hint: 'Wait for it; if it is suspended or stuck, kill it.',
    details: { lock: name, holder },
  });
}

/**
 * Calls `use` with a short path for a socket in the folder, since the address of a Unix socket has only about 100
 * bytes. On Linux, the path leads through an open file descriptor; elsewhere, through a symbolic link.
 * @param use must resolve the address before it returns, as `listen` and `connect` do
 */
function withShortSocketPath<T>(folder: string, name: string, use: (path: string) => T): T {
  if (process.platform !== 'linux') {
    const path = join(folder, name);
    if (Buffer.byteLength(path) <= 100) return use(path);
    const link = `/tmp/devcluster-${randomBytes(8).toString('hex')}`;
    symlinkSync(folder, link);
    try {
      return use(join(link, name));
    } finally {
      rmSync(link);
    }
  }
  const file = openSync(folder, 'r');
  try {
    return use(`/proc/self/fd/${file}/${name}`);
  } finally {
    closeSync(file);
  }
}

/** Removes the tickets of killed processes, which otherwise remain until somebody wants the same lock. */
export async function removeAbandonedTickets(folder: string): Promise<void> {
  const tickets = await readdir(folder).catch(() => []);
  const abandoned = tickets.filter((ticket) => !isRunning(Number(ticket.split('.').at(-2))));
  // A process that isn't visible here may run in a container, so a ticket is only removed if it refuses a connection.
  for (const ticket of abandoned) await waitForRelease(folder, ticket, { timeoutMs: 0 }).catch(() => {});
  removeEmptyFolders(folder, dirname(folder));
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return systemCode(error) !== 'ESRCH';
  }
}
