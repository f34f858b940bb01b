import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { valueOr } from '#support/errors';
import { commandName } from '#support/processes/process';

/** A listening TCP socket, or a bound UDP socket. */
export interface Listener {
  /** Dotted IPv4, or IPv6 as 32 hex digits; for the IPv6 wildcard `0.0.0.0`, since it accepts IPv4 as well. */
  address: string;
  port: number;
  uid: number;
  /** The number of the socket, by which its process can be found. */
  inode: string;
}

/**
 * The listening sockets of all users on this machine. Empty if the system has no /proc/net: trying to listen is the
 * real test, and this list adds conflicts with other addresses and the names of programs.
 */
export function listListeners(protocol: 'tcp' | 'udp' = 'tcp'): Listener[] {
  return [`/proc/net/${protocol}`, `/proc/net/${protocol}6`].flatMap((path) => {
    return valueOr(() => parseListeners(readFileSync(path, 'latin1'), protocol), []);
  });
}

/** Whether `listListeners` knows anything here. A Mac has no such table. */
export const hasListenerTable = (): boolean => existsSync('/proc/net/tcp');

/** Parses /proc/net/{tcp,udp}{,6}: see proc_net_tcp(5); 0A is LISTEN, an unconnected UDP socket has 07. */
export function parseListeners(text: string, protocol: 'tcp' | 'udp'): Listener[] {
  const listeningState = protocol === 'tcp' ? '0A' : '07';
  const listeners: Listener[] = [];
  for (const line of text.split('\n').slice(1)) {
    const [, local, , state, , , , uid, , inode] = line.trim().split(/\s+/);
    const [host, port] = local?.split(':') ?? [];
    if (state !== listeningState || !host || !port || !inode) continue;
    listeners.push({ address: readAddress(host), port: Number.parseInt(port, 16), uid: Number(uid), inode });
  }
  return listeners;
}

/** Addresses are words in the machine's byte order, which is little endian wherever Node.js runs today. */
function readAddress(hex: string): string {
  const mapped = /^0{16}FFFF0000/.test(hex) ? hex.slice(24) : hex;
  if (/^0+$/.test(mapped)) return '0.0.0.0';
  if (mapped.length !== 8) return mapped;
  return [6, 4, 2, 0].map((at) => Number.parseInt(mapped.slice(at, at + 2), 16)).join('.');
}

/** Whether the listener prevents others from using the port at that address. */
export function blocksPort(listener: Listener, address: string, port: number): boolean {
  return listener.port === port && (listener.address === '0.0.0.0' || listener.address === address);
}

/** For messages: `nginx (process 4711)`, or the user if the process belongs to someone else. */
export function describeOwner(listener: Listener | undefined): string {
  if (!listener) return 'another program';
  const pid = ownerOf(listener.inode);
  if (pid === undefined)
    return listener.uid === process.getuid?.() ? 'another program' : `a program of user ${userName(listener.uid)}`;
  return `${commandName(pid)} (process ${pid})`;
}

function ownerOf(inode: string): number | undefined {
  const target = `socket:[${inode}]`;
  for (const entry of valueOr(() => readdirSync('/proc'), [])) {
    const pid = Number(entry);
    if (!Number.isInteger(pid)) continue;
    for (const fd of valueOr(() => readdirSync(`/proc/${pid}/fd`), []))
      if (valueOr(() => readlinkSync(`/proc/${pid}/fd/${fd}`), undefined) === target) return pid;
  }
  return undefined;
}

function userName(uid: number): string {
  const line = valueOr(() => readFileSync('/etc/passwd', 'utf8'), '')
    .split('\n')
    .find((entry) => entry.split(':')[2] === String(uid));
  return line?.split(':')[0] ?? String(uid);
}
