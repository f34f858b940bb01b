import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { valueOr } from '#support/errors';
import { identifyProcess, isAlive, type ProcessIdentity } from '#support/processes/process';

/**
 * Tracks the deployments that this user's commands have started at one destination, so that a later command can cancel
 * an abandoned one without --force. No method throws: Marathon has accepted the deployment by then, and a lost record
 * only makes it look like another program's.
 */
export interface OwnDeployments {
  /** Records that this process waits for the deployment. It is synchronous, since Ctrl-C may follow at once. */
  begin(id: string): void;
  /**
   * Records that this process has stopped waiting for the deployment, although the process continues.
   * @param scheduledIds the instances that wait for their launch, by their apps
   */
  leave(id: string, scheduledIds?: ReadonlyMap<string, ReadonlySet<string>>): void;
  /** Returns what `leave` has recorded. */
  readScheduledIds(id: string): Record<string, string[]>;
  /** Removes the record of a deployment that Marathon has finished. */
  end(id: string): void;
  /** Whether nobody waits for the deployment any more, so that it may be cancelled without asking. */
  isAbandoned(id: string): boolean;
}

/** The process that waits for a deployment. */
interface DeploymentRecord extends ProcessIdentity {
  scheduled?: Record<string, string[]>;
}

/** Records are deleted after this time, by which their deployments have ended or been forgotten. */
const retentionMs = 7 * 24 * 3600 * 1000;

/**
 * @param folder contains a file for each deployment, with the process that waits for it
 * @param shared whether deployments without a file are somebody else's
 */
export function trackOwnDeployments(folder: string, shared: boolean): OwnDeployments {
  const fileOf = (id: string) => join(folder, encodeURIComponent(id));
  const write = (id: string, record: DeploymentRecord | undefined) =>
    writeFileSync(fileOf(id), JSON.stringify(record), { mode: 0o600 });
  const read = (id: string) => JSON.parse(readFileSync(fileOf(id), 'utf8')) as DeploymentRecord;
  return {
    begin: (id) =>
      ignoringErrors(() => {
        mkdirSync(folder, { recursive: true, mode: 0o700 });
        for (const name of readdirSync(folder)) {
          const file = join(folder, name);
          const { mtimeMs = 0 } = statSync(file, { throwIfNoEntry: false }) ?? {};
          if (mtimeMs < Date.now() - retentionMs) rmSync(file, { force: true });
        }
        write(id, identifyProcess(process.pid));
      }),
    leave(id, scheduledIds = new Map()) {
      const scheduled = Object.fromEntries([...scheduledIds].map(([app, ids]) => [app, [...ids]]));
      // No process has this start time, so it counts as ended.
      ignoringErrors(() => write(id, { pid: process.pid, startTime: '', scheduled }));
    },
    readScheduledIds: (id) => valueOr(() => read(id).scheduled ?? {}, {}),
    end: (id) => ignoringErrors(() => rmSync(fileOf(id), { force: true })),
    isAbandoned(id) {
      return valueOr(() => !isAlive(read(id)), !shared);
    },
  };
}

/** The disk may be full, or the folder gone with its cluster. */
const ignoringErrors = (change: () => void): void => valueOr(change, undefined);
