/** Parses what /proc, ls and lsof say about sockets and their processes. Source: proc(5) and lsof(8). */
import { SocketAddress } from 'node:net';
import { endianness } from 'node:os';
import type { ListeningSocket } from '#protocols/mesos/task-inspection';
import type { SocketOwner } from '#support/net/socket-table';

export type Listener = ListeningSocket & Omit<SocketOwner, 'state'>;

export interface UserIds {
  uid: number;
  gid: number;
}

export interface ProcessUser extends UserIds {
  pid: number;
}

/** The inodes of each process's sockets, by pid. A process whose descriptors can't be read is absent. */
export type SocketInodes = Map<number, number[]>;

/** The state 0A is LISTEN. */
const listenerRow = /^ *\d+: ([\dA-F]{8}|[\dA-F]{32}):([\dA-F]{4}) \S+ 0A \S+ \S+ \S+ +(\d+) +\d+ (\d+)/gm;

/** Finds the listening sockets in the text of /proc/net/tcp and /proc/net/tcp6. */
export function parseListeners(text: string): Listener[] {
  return [...text.matchAll(listenerRow)].map(([, address = '', port = '', uid, inode]) => ({
    address: parseTableAddress(address),
    port: Number.parseInt(port, 16),
    uid: Number(uid),
    inode: Number(inode),
  }));
}

function parseTableAddress(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  if (bytes.length === 4) return bytes.join('.');
  const address = bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:');
  return unmapAddress(new SocketAddress({ address, family: 'ipv6' }).address);
}

const unmapAddress = (address: string) => address.replace(/^::(?:ffff:)?(?=\d+\.)/, '');

/** Parses the concatenated /proc/PID/status of processes, and leaves out zombies. */
export function parseProcessUsers(text: string): ProcessUser[] {
  return text.split(/^Name:/m).flatMap((status) => {
    const [pid, uid, gid] = [/^Pid:\t(\d+)/m, /^Uid:\t(\d+)/m, /^Gid:\t(\d+)/m].map((field) => field.exec(status)?.[1]);
    if (!pid || !uid || !gid || /^State:\t[ZX]/m.test(status)) return [];
    return { pid: Number(pid), uid: Number(uid), gid: Number(gid) };
  });
}

/** Parses lines of `ls -l` that end like `/proc/7/fd/3 -> socket:[123]`. */
export function parseSocketInodes(text: string): SocketInodes {
  const inodesByPid: SocketInodes = new Map();
  for (const [, pid, inode] of text.matchAll(/\/proc\/(\d+)\/fd\/\d+ -> (?:'?socket:\[(\d+)\])?/g)) {
    const inodes = inodesByPid.getOrInsert(Number(pid), []);
    if (inode) inodes.push(Number(inode));
  }
  return inodesByPid;
}

/** Parses the output of `lsof -F tn`, which prints the wildcard address of both families as `*`. */
export function parseLsofListeners(text: string): ListeningSocket[] {
  return [...text.matchAll(/^tIPv([46])\nn\[?([^\]\n]+)\]?:(\d+)$/gm)].map(([, family, address = '', port]) => {
    const wildcard = family === '4' ? '0.0.0.0' : '::';
    return { address: address === '*' ? wildcard : unmapAddress(address), port: Number(port) };
  });
}
