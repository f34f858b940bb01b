import { endianness } from 'node:os';
import type { Endpoint } from './network.ts';

/**
 * The system's tables of TCP connections: /proc/net/tcp has the sockets for IPv4, /proc/net/tcp6 those for IPv6, which
 * may use IPv4 too (Java's do). Source: proc(5), and tcp4_seq_show() and tcp6_seq_show() of Linux.
 */
export const socketTables = ['tcp', 'tcp6'] as const;
export type SocketTable = (typeof socketTables)[number];

/** The owner of a socket. If its process has closed it, the inode is 0 and the uid is unreliable. */
export interface SocketOwner {
  uid: number;
  inode: number;
  /** The socket's TCP state, as Linux numbers it. */
  state: number;
}

/**
 * Returns how the row of the socket at `from` that is connected to `to` begins, after the row's number. Both ends must
 * match, since sockets with different peers can share an address and port.
 */
export function formatRowKey(table: SocketTable, from: Endpoint, to: Endpoint): string {
  const formatEndpoint = ({ address, port }: Endpoint) =>
    `${formatAddressKey(table, address)}:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  return `${formatEndpoint(from)} ${formatEndpoint(to)}`;
}

/** Finds the rows that begin with these keys in the text of a table. */
export function findSockets(text: string, keys: ReadonlySet<string>): Map<string, SocketOwner> {
  const owners = new Map<string, SocketOwner>();
  // All keys for one table have the same length.
  const [sampleKey = ''] = keys;
  for (let start = text.indexOf('\n') + 1; start < text.length;) {
    const colon = text.indexOf(': ', start);
    if (colon < 0) break;
    const key = text.slice(colon + 2, colon + 2 + sampleKey.length);
    const end = text.indexOf('\n', colon);
    const next = end < 0 ? text.length : end + 1;
    if (keys.has(key)) {
      const [, state, , , , uid, , inode] = text.slice(colon + 2 + sampleKey.length, next).split(/\s+/);
      if (state && uid && inode)
        owners.set(key, { uid: Number(uid), inode: Number(inode), state: Number.parseInt(state, 16) });
    }
    start = next;
  }
  return owners;
}

/** The address as numbers of 32 bits, each printed in the machine's own byte order. */
function formatAddressKey(table: SocketTable, address: string): string {
  const v4 = /^(?:::ffff:)?(\d+\.\d+\.\d+\.\d+)$/i.exec(address)?.[1];
  const bytes = v4 === undefined ? ipv6Bytes(address) : v4.split('.').map(Number);
  const all = table === 'tcp6' && v4 !== undefined ? [...Buffer.alloc(10), 0xff, 0xff, ...bytes] : bytes;
  const buffer = Buffer.from(all);
  if (endianness() === 'LE') buffer.swap32();
  return buffer.toString('hex').toUpperCase();
}

/** Parses an address in the system's format, without dots. */
function ipv6Bytes(address: string): number[] {
  const [head = '', tail] = address.replace(/%.*/, '').split('::');
  const groups = (text: string | undefined) => (text ? text.split(':') : []);
  const [before, after] = [groups(head), groups(tail)];
  const zeros = Array.from({ length: Math.max(0, 8 - before.length - after.length) }, () => '0');
  return [...before, ...zeros, ...after].flatMap((group) => {
    const value = Number.parseInt(group, 16);
    return [value >> 8, value & 0xff];
  });
}
