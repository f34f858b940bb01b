// Decides which tasks may have written a secret that can't be masked, because its value is gone or isn't known to be one.
import { sourceLabels } from '#protocols/marathon/source-labels';
import { valueAt } from '#support/values/value-at';
import type { SecretReplacement } from '../../../cluster/data/secret-history.ts';
import { type SecretInfo, secretPath } from '../../../cluster/data/secret-store.ts';
import { mentionsFolder } from '../../checkout/named-paths.ts';
import { mayHaveShellValues } from '../../definitions/masked-values.ts';
import { listMounts } from '../../definitions/mounts.ts';
import { usedSecrets } from '../../definitions/secret-references.ts';
import { listObjects, type RawDefinition } from '../../definitions/shape.ts';
import { isTaskOf } from '../../tasks/app-tasks.ts';
import type { KnownVersion } from './known-versions.ts';

/** What is known of the cluster's past. All times are in milliseconds since 1970. */
export interface ClusterPast {
  versions: readonly KnownVersion[];
  /** The time of each task's first status, by the task's id. */
  startTimes: ReadonlyMap<string, number>;
  secrets: readonly SecretInfo[];
  replacements: readonly SecretReplacement[];
  /** The tasks whose own labels say that their definition has no value from a shell. */
  tasksWithoutShellValues?: ReadonlySet<string> | undefined;
  /** The folders of the cluster's projects, in which local processes can keep files. */
  folders?: readonly string[] | undefined;
}

/** A task reads its secrets before its first status, and a node in Docker gets a new value after the store does. */
const maxLaunchMs = 10_000;

/** Lists the versions that a task may have run. Mesos doesn't say which one it was. */
function listPossibleVersions({ versions, startTimes }: ClusterPast, taskId: string): KnownVersion[] {
  const startedAt = startTimes.get(taskId) ?? 0;
  return versions.filter(({ id, storedAt }) => storedAt <= startedAt && isTaskOf(taskId, id));
}

/** Whether a task may have had a value from a shell, of which it may print any part. So may a task without a version. */
export function mayHaveHadShellValue(past: ClusterPast, taskId: string): boolean {
  const versions = listPossibleVersions(past, taskId);
  if (versions.length === 0) return true;
  // A task of an earlier version may have left its values in a file.
  if (past.tasksWithoutShellValues?.has(taskId) && !hasLastingFiles(past, taskId)) return false;
  return versions.some(({ definition }) => mayHaveShellValues(definition));
}

/** Whether a task may have had a secret that has since been replaced or removed, if only from another task's files. */
export function mayHaveHadFormerSecret(past: ClusterPast, taskId: string): boolean {
  if (mayHaveGotFormerSecret(past, taskId)) return true;
  if (!hasLastingFiles(past, taskId)) return false;
  // Earlier releases have replaced secrets without a record, which only the time of the present value shows.
  const isNewerThanUser = ({ name, changedAt }: SecretInfo) =>
    past.versions.some(
      (version) =>
        version.storedAt > 0 && version.storedAt < Date.parse(changedAt) && listUsedPaths(version).includes(name),
    );
  return past.replacements.length > 0 || past.secrets.some(isNewerThanUser);
}

/** A suspended app may have been scaled since. */
function listUsedPaths({ definition }: KnownVersion): string[] {
  return usedSecrets({ ...definition, instances: 1 }).map(({ source }) => secretPath(source));
}

/** Whether a task may have a volume or a folder of the host machine. A task without a version may have any. */
function hasLastingFiles(past: ClusterPast, taskId: string): boolean {
  const hasFiles = (definition: RawDefinition) =>
    listObjects(definition.container?.volumes ?? definition.volumes).some((volume) => 'persistent' in volume) ||
    listMounts(definition).length > 0 ||
    valueAt(definition, ['labels', sourceLabels.folder]) !== undefined ||
    past.folders?.some((folder) => mentionsFolder(folder, definition));
  const versions = listPossibleVersions(past, taskId);
  return versions.length === 0 || versions.some(({ definition }) => hasFiles(definition as RawDefinition));
}

/** Whether an agent may have given a task a former secret. A task without a version may have got any. */
function mayHaveGotFormerSecret(past: ClusterPast, taskId: string): boolean {
  const versions = listPossibleVersions(past, taskId);
  const usedPaths = versions.flatMap(listUsedPaths);
  const startedAt = past.startTimes.get(taskId);
  const earliestLaunch = Math.max((startedAt ?? 0) - maxLaunchMs, ...versions.map(({ storedAt }) => storedAt));
  const mayHaveUsed = (path: string) => versions.length === 0 || usedPaths.includes(path);
  const isNewerThanTask = ({ name, changedAt }: SecretInfo) =>
    usedPaths.includes(name) && Date.parse(changedAt) > (startedAt ?? Infinity);
  return (
    past.replacements.some(({ path, until }) => until >= earliestLaunch && mayHaveUsed(path)) ||
    past.secrets.some(isNewerThanTask)
  );
}
