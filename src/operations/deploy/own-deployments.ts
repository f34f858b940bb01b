import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { valueOr } from '../../support/errors.ts';
import { identify, isAlive, type ProcessIdentity } from '../../support/process.ts';

/**
 * The deployments that this user's commands have started in one place. Nothing here throws: Marathon has accepted the
 * deployment by then, and one without a record only counts as started by another program.
 */
export interface OwnDeployments {
  /** Records that this process waits for it. Synchronous, since Ctrl-C may follow at once. */
  begin(id: string): void;
  /** Records that nobody waits for it any more, although this process continues. */
  leave(id: string): void;
  /** Removes the record of a deployment that Marathon has finished. */
  end(id: string): void;
  /** Whether it may be cancelled without asking: nobody waits for it any more. */
  isAbandoned(id: string): boolean;
}

/** Older deployments have ended, or their user has forgotten them, too. */
const keptMs = 7 * 24 * 3600 * 1000;

/**
 * @param folder contains a file for each deployment, with the process that waits for it
 * @param shared whether deployments without a file are somebody else's
 */
export function ownDeployments(folder: string, shared: boolean): OwnDeployments {
  const fileOf = (id: string) => join(folder, encodeURIComponent(id));
  const write = (id: string, waiting: ProcessIdentity | undefined) =>
    writeFileSync(fileOf(id), JSON.stringify(waiting), { mode: 0o600 });
  return {
    begin: (id) =>
      ignoringErrors(() => {
        mkdirSync(folder, { recursive: true, mode: 0o700 });
        for (const name of readdirSync(folder)) {
          const file = join(folder, name);
          const { mtimeMs = 0 } = statSync(file, { throwIfNoEntry: false }) ?? {};
          if (mtimeMs < Date.now() - keptMs) rmSync(file, { force: true });
        }
        write(id, identify(process.pid));
      }),
    // No process has this start time, so it counts as ended.
    leave: (id) => ignoringErrors(() => write(id, { pid: process.pid, startTime: '' })),
    end: (id) => ignoringErrors(() => rmSync(fileOf(id), { force: true })),
    isAbandoned(id) {
      return valueOr(() => !isAlive(JSON.parse(readFileSync(fileOf(id), 'utf8')) as ProcessIdentity), !shared);
    },
  };
}

/** The disk may be full, or the folder gone with its cluster. */
const ignoringErrors = (change: () => void): void => valueOr(change, undefined);
