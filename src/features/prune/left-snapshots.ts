// Finds and removes the snapshots that `down` has left, in all projects of the state folder.

import { valueOr } from '#support/errors';
import type { Variables } from '#support/processes/variables';
import { listSnapshotsOfDown } from '../snapshots/down-snapshots.ts';
import { listProjectsWithSnapshots, openSnapshotStore } from '../snapshots/store.ts';

export interface LeftSnapshot {
  project: string;
  name: string;
  /** Tells the snapshot from a later one of its name. */
  id: string;
  bytes: number;
  apps: string[];
}

/** Lists the snapshots by project, the newest first. */
export async function findLeftSnapshots(env: Variables): Promise<LeftSnapshot[]> {
  const snapshots: LeftSnapshot[] = [];
  for (const project of valueOr(() => listProjectsWithSnapshots(env), []))
    for (const { name, id, bytes, apps } of await listSnapshotsOfDown(openSnapshotStore(env, project)))
      snapshots.push({ project, name, id, bytes, apps: apps.map((app) => app.id) });
  return snapshots;
}

/** @returns false if the snapshot was removed or replaced while the user was prompted */
export async function removeLeftSnapshot(env: Variables, { project, name, id }: LeftSnapshot): Promise<boolean> {
  const store = openSnapshotStore(env, project);
  if (!(await listSnapshotsOfDown(store)).some((each) => each.name === name && each.id === id)) return false;
  store.remove(name);
  return true;
}
