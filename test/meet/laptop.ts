import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { findProgram } from '../support/find-program.mjs';

/** What laptop-inside.mjs does, with the options of each. */
interface Operations {
  setUp: { disk: string; scratch: string };
  setResolvConf: { nameservers?: readonly string[] };
  connect: { address: string; answer: string };
  disconnect: object;
  fillDisk: { what: 'bytes' | 'inodes' };
  freeDisk: object;
  request: { url: string; method: string };
}

/** Network and mount namespaces in which a test can take away the network and fill the disk. */
export interface Laptop {
  /** Runs the command that follows it on the laptop. */
  readonly prefix: readonly string[];
  do<Name extends keyof Operations>(operation: Name, options: Operations[Name]): Promise<string>;
  /** Where this process finds a file of the laptop. */
  pathOf(path: string): string;
  close(): Promise<void>;
}

/** @returns what is missing for a laptop on this machine, if anything is */
export function whyNoLaptop(): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'they need root on Linux';
  if (!['unshare', 'nsenter', 'prlimit', 'ip'].every(findProgram)) return 'install util-linux and iproute2';
  return spawnSync('unshare', ['--net', '--mount', 'true']).status === 0 ? undefined : 'namespaces are refused here';
}

export function createLaptop(): Laptop {
  const script = fileURLToPath(new URL('laptop-inside.mjs', import.meta.url));
  const child = spawn('unshare', ['--net', '--mount', process.execPath, script], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  const ended = once(child, 'exit');
  const waiting = new Map<number, (reply: { result: string; error?: string }) => void>();
  child.on('message', (reply: { id: number; result: string }) => waiting.get(reply.id)?.(reply));
  let lastId = 0;
  return {
    // Entering a mount namespace changes the current folder.
    prefix: ['sh', '-c', `exec nsenter --target=${child.pid} --net --mount env --chdir="$PWD" "$@"`, 'sh'],
    do(operation, options) {
      const id = ++lastId;
      return new Promise<string>((resolve, reject) => {
        waiting.set(id, ({ result, error }) => (error === undefined ? resolve(result) : reject(new Error(error))));
        void ended.then(() => reject(new Error('the laptop has ended')));
        child.send({ id, operation, options });
      }).finally(() => waiting.delete(id));
    },
    pathOf: (path) => `/proc/${child.pid}/root${path}`,
    async close() {
      child.kill();
      await ended;
    },
  };
}
