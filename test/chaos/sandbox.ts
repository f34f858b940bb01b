import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { findProgram } from '../support/find-program.mjs';
import { canHaveOwnNetwork, type OwnNetwork, openOwnNetwork } from '../support/own-network.ts';
import { openSmallDisk, type SmallDisk } from '../support/small-disk.ts';

/** Network and mount namespaces in which a test can take away the network and fill the disk. */
export interface Sandbox {
  readonly network: OwnNetwork;
  readonly disk: SmallDisk;
  /** Runs the command that follows it on the laptop, in the current folder. */
  readonly prefix: readonly string[];
  /** @returns what the command prints */
  run(...command: string[]): Promise<string>;
  close(): Promise<void>;
}

export const canCreateSandbox = (): boolean => findProgram('prlimit') !== undefined && canHaveOwnNetwork();

export async function createSandbox(): Promise<Sandbox> {
  const network = await openOwnNetwork();
  const disk = await openSmallDisk({ enter: network.prefix, megabytes: 128, inodes: 20_000 });
  const prefix = ['sh', '-c', `exec nsenter --target=${disk.pid} --net --mount env --chdir="$PWD" "$@"`, 'sh'];
  return {
    network,
    disk,
    prefix,
    run: async (...command) =>
      (await promisify(execFile)('sh', [...prefix.slice(1), ...command], { maxBuffer: 64 << 20 })).stdout,
    async close() {
      await disk.close();
      network.close();
    },
  };
}
