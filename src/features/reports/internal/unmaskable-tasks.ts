// Decides which tasks may have written a secret that can't be masked, because nobody knows its value any more.
import type { SecretReplacement } from '../../../cluster/data/secret-history.ts';
import { type SecretInfo, secretPath } from '../../../cluster/data/secret-store.ts';
import { usedSecrets } from '../../definitions/secret-references.ts';
import { isTaskOf } from '../../tasks/app-tasks.ts';
import type { KnownVersion } from './known-versions.ts';

/** What is known of the cluster's past. All times are in milliseconds since 1970. */
export interface ClusterPast {
  versions: readonly KnownVersion[];
  /** The time of each task's first status, by the task's id. */
  startTimes: ReadonlyMap<string, number>;
  secrets: readonly SecretInfo[];
  replacements: readonly SecretReplacement[];
}

/** A task reads its secrets before its first status, and a node in Docker gets a new value after the store does. */
const maxLaunchMs = 10_000;

/** Lists the versions that a task may have run. Mesos doesn't say which one it was. */
export function listPossibleVersions({ versions, startTimes }: ClusterPast, taskId: string): KnownVersion[] {
  const startedAt = startTimes.get(taskId) ?? 0;
  return versions.filter(({ id, storedAt }) => storedAt <= startedAt && isTaskOf(taskId, id));
}

/** Whether a task may have had a secret that has since been replaced or removed. A task without a version may have had any. */
export function mayHaveHadFormerSecret(past: ClusterPast, taskId: string): boolean {
  const versions = listPossibleVersions(past, taskId);
  // A suspended app may have been scaled since.
  const usedPaths = versions
    .flatMap(({ definition }) => usedSecrets({ ...definition, instances: 1 }))
    .map(({ source }) => secretPath(source));
  const startedAt = past.startTimes.get(taskId);
  const earliestLaunch = Math.max((startedAt ?? 0) - maxLaunchMs, ...versions.map(({ storedAt }) => storedAt));
  const mayHaveUsed = (path: string) => versions.length === 0 || usedPaths.includes(path);
  // Earlier releases have replaced secrets without a record, which only the time of the present value shows.
  const isNewerThanTask = ({ name, changedAt }: SecretInfo) =>
    usedPaths.includes(name) && Date.parse(changedAt) > (startedAt ?? Infinity);
  return (
    past.replacements.some(({ path, until }) => until >= earliestLaunch && mayHaveUsed(path)) ||
    past.secrets.some(isNewerThanTask)
  );
}
