// Which versions count as failed on a target or an upstream cluster. As on the embedded Marathon, a version that has come
// to work after all doesn't count.
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import { isCurrentInstance } from '#protocols/marathon/workload';
import { ifFound } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { MarathonClient } from '../../clients/marathon.ts';
import type { Diagnosis } from '../diagnosis/diagnose.ts';
import type { Destination } from '../targets/destination.ts';
import type { VersionReader } from './history.ts';

const maxReasonLength = 300;

/** Records a deployment that has failed or timed out. If some of its apps have a diagnosis, the others aren't to blame. */
export function recordFailedVersion(
  { failedVersions }: Destination,
  { version, apps, troubles }: { version: string; apps: readonly string[]; troubles: readonly Diagnosis[] },
): void {
  const failures =
    troubles.length > 0
      ? troubles.map(({ app, sentence }) => [app, sentence.slice(0, maxReasonLength)])
      : apps.map((app) => [app, "its deployment didn't finish in time"]);
  failedVersions?.record(version, Object.fromEntries(failures));
}

/** Returns the destination's client, with which a history also knows the recorded failures. */
export function withSeenFailures({ marathon, failedVersions }: Destination): MarathonClient & VersionReader {
  return { ...marathon, listSeenFailures: (id) => failedVersions?.list().filter(({ app }) => app === id) ?? [] };
}

/**
 * Forgets the failures of the versions that run well now, such as one that only started slowly. That has to precede a
 * change, which destroys the evidence.
 * @param roots the apps and groups to look at
 */
export async function forgetRecoveredVersions(
  { marathon, failedVersions }: Destination,
  roots: readonly string[],
): Promise<void> {
  const recorded = failedVersions?.list().filter(({ app }) => roots.some((root) => isIdInGroup(app, root))) ?? [];
  for (const id of new Set(recorded.map(({ app }) => app))) {
    const versions = await listWorkingVersions(marathon, id).catch(fallBackTo<(string | undefined)[]>([]));
    for (const { app, version } of recorded)
      if (app === id && versions.includes(version)) failedVersions?.forget(version, id);
  }
}

async function listWorkingVersions(marathon: MarathonClient, id: string): Promise<(string | undefined)[]> {
  const app = await ifFound(marathon.app(id));
  if (app) return hasProvenVersion(app) ? [app.version, app.versionInfo?.lastConfigChangeAt] : [];
  const pod = (await marathon.pods()).find((each) => each.id === id);
  return pod && hasProvenPodVersion(pod) ? [pod.spec.version] : [];
}

function hasProvenPodVersion(pod: PodStatus): boolean {
  const { status, instances, spec, terminationHistory } = pod;
  if (status !== 'STABLE' || !instances.some((each) => isCurrentInstance(pod, each))) return false;
  return spec.containers.some(({ healthCheck }) => healthCheck) || !terminationHistory?.length;
}

/** Without health checks, an app in a crash loop has running tasks too, so none of them may have failed. */
function hasProvenVersion(app: AppInfo): boolean {
  const { instances, deployments = [], tasks = [], tasksHealthy = 0, tasksRunning = 0, lastTaskFailure } = app;
  const changedAt = app.versionInfo?.lastConfigChangeAt ?? app.version;
  // A cancelled upgrade leaves tasks of the earlier version.
  if (instances === 0 || deployments.length > 0 || tasks.some(({ version = '' }) => version < changedAt)) return false;
  if (app.healthChecks?.length) return tasksHealthy >= instances;
  return tasksRunning >= instances && (lastTaskFailure?.version ?? '') < changedAt;
}
