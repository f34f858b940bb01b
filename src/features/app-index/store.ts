// Keeps the list of the project's apps in the cluster's folder. It serves whoever can't read the project: the console,
// and any command that must not run the commands of `apps`.

import { join } from 'node:path';
import { nodeFiles } from '#protocols/devcluster/node-files';
import { readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import { publishIgnoredError } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { sameJson } from '#support/values/same-json';
import type { OpenCluster } from '../../cluster/context.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { ProjectApp } from './names.ts';

const fileOf = (env: Variables, cluster: string) =>
  join(statePaths(env).cluster(cluster).folder, nodeFiles.projectApps);

/** A missing or damaged file counts as an empty list. */
export async function readStoredApps(env: Variables, cluster: string): Promise<ProjectApp[]> {
  try {
    const stored: unknown = JSON.parse((await readTextIfExists(fileOf(env, cluster))) ?? '[]');
    return Array.isArray(stored) ? stored : [];
  } catch {
    return [];
  }
}

/** The list only improves advice, so a failure to store it is ignored. */
export async function storeApps(
  env: Variables,
  { record, runtime }: OpenCluster,
  apps: readonly ProjectApp[],
): Promise<void> {
  try {
    if (sameJson(apps, await readStoredApps(env, record.name))) return;
    await writeFileAtomic(fileOf(env, record.name), JSON.stringify(apps));
    await runtime.docker?.copyFilesToNodes(record.plan);
  } catch (error) {
    publishIgnoredError(error);
  }
}
