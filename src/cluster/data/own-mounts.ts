// A test's or a worktree's cluster has its own host folders and Docker volumes, so that its apps don't write to those of the
// main checkout's cluster. They are removed with the cluster's data.

import { join } from 'node:path';
import { untilAborted } from '#support/async/promises';
import { listFolderIfExists, readTextIfExistsSync, writeFileAtomicSync } from '#support/files/file-io';
import { fallBackTo } from '#support/ignored-errors';
import { locateOwnFolders } from '../../components/own-folders.ts';
import { type ClusterPaths, statePaths } from '../../runtime/paths.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { ClusterContext } from '../context.ts';
import { findDaemonMismatch } from '../daemon/mismatch.ts';
import { loadDockerFeatures } from '../docker-features.ts';
import { type ClusterRecord, isTemporary } from '../state/record.ts';

/** What earlier deployments have replaced. These apps keep the own folders, even if a test deploys them again. */
export interface ReplacedFolders {
  folders: string[];
  apps: string[];
}

/** Whether the cluster replaces the host folders and the named Docker volumes that its apps write to by its own. */
export function usesOwnMounts(record: Pick<ClusterRecord, 'owner' | 'wasTemporary' | 'hasOwnMounts'>): boolean {
  return isTemporary(record) || record.hasOwnMounts === true;
}

/** Returns the folder below which the own folders have the host's paths. In Docker, it is on the daemon's machine. */
export function locateOwnFolderRoot(env: ClusterContext['env'], { name, runtime, nodes }: ClusterPlan): string {
  return runtime === 'docker'
    ? locateOwnFolders(name, nodes[0]!.allocation.dataDir)
    : locateLocalRoot(statePaths(env).cluster(name));
}

const locateLocalRoot = ({ folder }: ClusterPaths): string => join(folder, 'host-folders');

const locateReplacedFile = (env: ClusterContext['env'], name: string): string =>
  join(statePaths(env).cluster(name).folder, 'host-folders.json');

export function readReplacedFolders(env: ClusterContext['env'], name: string): ReplacedFolders {
  return JSON.parse(readTextIfExistsSync(locateReplacedFile(env, name)) ?? '{"folders":[],"apps":[]}');
}

/** The file is updated synchronously, since `up` adds several entries of the catalog at once. */
export function addReplacedFolders(env: ClusterContext['env'], name: string, added: ReplacedFolders): void {
  const { folders, apps } = readReplacedFolders(env, name);
  const replaced = {
    folders: [...new Set([...folders, ...added.folders])],
    apps: [...new Set([...apps, ...added.apps])],
  };
  writeFileAtomicSync(locateReplacedFile(env, name), JSON.stringify(replaced));
}

/**
 * Whether the cluster has own host folders or Docker volumes, even empty ones, or may have some that can't be listed. It
 * needs neither running nodes nor a record. An unavailable Docker only counts if the record names that runtime.
 * @throws only the signal's reason
 */
export async function mayHaveOwnMounts(context: ClusterContext, name: string): Promise<boolean> {
  const search = async () =>
    listFolderIfExists(locateLocalRoot(context.records.paths.cluster(name))).length > 0 ||
    mayHaveOwnVolumes(context, name);
  const result = await untilAborted(search(), context.signal).catch(fallBackTo(true));
  context.signal.throwIfAborted();
  return result;
}

/** In Docker, the own folders are in an own volume too. */
async function mayHaveOwnVolumes(context: ClusterContext, name: string): Promise<boolean> {
  const record = await context.records.read(name).catch(fallBackTo(undefined));
  if (record && (record.runtime !== 'docker' || !usesOwnMounts(record))) return false;
  if (!(await context.detectDocker(record))?.available) return record !== undefined;
  if ((await findDaemonMismatch(context, record))?.isDataElsewhere) return true;
  const docker = await loadDockerFeatures(context);
  if ((await docker.listOwnVolumes(name)).length === 0) return false;
  // Without a record, the volumes count unless they are known to be somebody else's.
  return record !== undefined || (await docker.daemons.describeOtherOwner(name, true)) === undefined;
}
