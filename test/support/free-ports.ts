// Ports for servers that can't listen on port 0, since others must know their port first or since they restart.
import { createServer, type Server } from 'node:net';

/** Clusters use lower ports, and so do Linux's outgoing connections, which would take a port that was just free. */
const firstPort = 61_000;
const blockSize = 100;
const blockCount = 45;

let ownBlock: Promise<number> | undefined;
let attempts = 0;

/** A port that is free at every address. No other worker gets it, even while the test's server is stopped. */
export async function freePort(): Promise<number> {
  ownBlock ??= claimBlock();
  const block = await ownBlock;
  for (let i = 1; i < blockSize; i++) {
    const port = block + 1 + (attempts++ % (blockSize - 1));
    const server = await listenAt(port);
    if (server) return new Promise((resolve) => server.close(() => resolve(port)));
  }
  throw new Error(`the ports from ${block} to ${block + blockSize - 1} are all in use`);
}

export function freePorts(count: number): Promise<number[]> {
  return Promise.all(Array.from({ length: count }, freePort));
}

/** A process owns a block by listening on its first port until it exits. With more workers than blocks, some share. */
async function claimBlock(): Promise<number> {
  const blocks = Array.from({ length: blockCount }, (_, i) => firstPort + i * blockSize);
  for (const block of blocks) if ((await listenAt(block))?.unref()) return block;
  return blocks[process.pid % blockCount]!;
}

function listenAt(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server: Server = createServer((socket) => socket.destroy())
      .once('error', () => resolve(undefined))
      .listen(port, '0.0.0.0', () => resolve(server));
  });
}
