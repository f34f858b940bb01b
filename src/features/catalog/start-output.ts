// Records how much a new entry has written by the time that it is healthy, so that the summary of a failed test can
// leave that out. Lines needn't have timestamps, so the files' sizes are the only exact mark.

import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import type { AppInfo } from '#protocols/marathon/types';
import { writeFileAtomic } from '#support/files/file-io';
import type { Variables } from '#support/processes/variables';
import { statePaths } from '../../runtime/paths.ts';
import { catalogGroup } from '../definitions/own-groups.ts';
import type { Destination } from '../targets/destination.ts';

/** The sizes of a task's files, in bytes. */
export interface StartSizes {
  stdout: number;
  stderr: number;
}

const startsFolder = (env: Variables, cluster: string) => join(statePaths(env).cluster(cluster).folder, 'entry-starts');

/** Maps the tasks of entries that pass all their health checks to the time when they first did, in milliseconds since 1970. */
export function findHealthyEntryTasks(apps: readonly AppInfo[]): Map<string, number> {
  const healthySince = new Map<string, number>();
  for (const { id: appId, tasks = [], healthChecks = [] } of apps) {
    if (!isIdInGroup(appId, catalogGroup) || healthChecks.length === 0) continue;
    for (const { id, healthCheckResults: results = [] } of tasks)
      if (results.length >= healthChecks.length && results.every(({ alive }) => alive))
        healthySince.set(id, Math.max(...results.map(({ firstSuccess }) => Date.parse(firstSuccess ?? '') || 0)));
  }
  return healthySince;
}

export async function recordStartSizes(env: Variables, destination: Destination, entryId: string): Promise<void> {
  const mesos = destination.cluster && (await destination.mesos());
  if (!mesos) return;
  const apps = (await destination.marathon.appsWithTasks()).filter(({ id }) => isIdInGroup(id, entryId));
  const folder = startsFolder(env, destination.name);
  // Not recursive: the folder of a cluster that was removed meanwhile must not come back.
  await mkdir(folder, 0o700).catch(() => {});
  for (const taskId of findHealthyEntryTasks(apps).keys()) {
    const sandbox = await mesos.sandbox(taskId);
    const [stdout, stderr] = await Promise.all([mesos.read(sandbox, 'stdout', -1), mesos.read(sandbox, 'stderr', -1)]);
    const sizes: StartSizes = { stdout: stdout.offset, stderr: stderr.offset };
    await writeFileAtomic(join(folder, `${taskId}.json`), JSON.stringify(sizes));
  }
}

/** @returns undefined for a task that has replaced the entry's first one */
export function readStartSizes(env: Variables, cluster: string, taskId: string): Promise<StartSizes | undefined> {
  return readFile(join(startsFolder(env, cluster), `${taskId}.json`), 'utf8')
    .then((text) => JSON.parse(text) as StartSizes)
    .catch(() => undefined);
}
