import type { Socket } from 'node:net';
import { MemorySocket } from './memory-socket.ts';

interface FakeHosts {
  /** The hosts, or `host:port` pairs, that drop all packets. All others refuse connections. */
  lost: Set<string>;
  /** The `host:port` of each connection so far. */
  dialled: string[];
  connect(port: number, host: string): Socket;
}

/** Plays the kernels of hosts that can leave the network. */
export function createFakeHosts(): FakeHosts {
  const lost = new Set<string>();
  const dialled: string[] = [];
  return {
    lost,
    dialled,
    connect(port, host) {
      dialled.push(`${host}:${port}`);
      const socket = Object.assign(new MemorySocket(), { connecting: true });
      if (!lost.has(host) && !lost.has(`${host}:${port}`)) void socket.fail('ECONNREFUSED');
      return socket.socket;
    },
  };
}
