// Records which apps each running `deploy --watch` looks after, so that `run --attach` leaves them alone. A record counts
// while its process lives.
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { valueOr } from '#support/errors';
import { identifyProcess, isAlive, type ProcessIdentity } from '#support/processes/process';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import type { Destination } from '../targets/destination.ts';

export interface WatchClaim {
  add(ids: readonly string[]): void;
  release(): void;
}

type Context = Pick<OperationContext, 'env'>;

const locateFolder = ({ env }: Context, cluster: string) => join(statePaths(env).cluster(cluster).folder, 'watchers');

/** No method throws, since the cluster's folder may be gone with its cluster. */
export function createWatchClaim(context: Context, { name, cluster }: Destination): WatchClaim {
  if (!cluster) return { add() {}, release() {} };
  const folder = locateFolder(context, name);
  const file = join(folder, String(process.pid));
  const claimedIds = new Set<string>();
  const write = () => {
    writeFileSync(`${file}.new`, JSON.stringify({ watcher: identifyProcess(process.pid), ids: [...claimedIds] }));
    renameSync(`${file}.new`, file);
  };
  return {
    add(ids) {
      for (const id of ids) claimedIds.add(id);
      valueOr(() => mkdirSync(folder, { mode: 0o700 }), undefined);
      valueOr(write, undefined);
    },
    release: () => valueOr(() => rmSync(file), undefined),
  };
}

export function listWatchedIds(context: Context, cluster: string): string[] {
  const folder = locateFolder(context, cluster);
  const readIds = (name: string) => {
    const { watcher, ids }: { watcher: ProcessIdentity; ids: string[] } = JSON.parse(
      readFileSync(join(folder, name), 'utf8'),
    );
    return isAlive(watcher) ? ids : [];
  };
  return valueOr(() => readdirSync(folder), []).flatMap((name) => valueOr(() => readIds(name), []));
}
