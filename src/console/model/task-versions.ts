// Finds the version that a task runs, and tells the output of an upgrade's new tasks from that of the old ones.

import { readCreationTime } from '#protocols/devcluster/console-activity';
import type { ActivityEntry } from '#protocols/marathon/activity';
import type { PodHealthCheck, PodJson } from '#protocols/marathon/pods';
import type { AppJson, EnvValue } from '#protocols/marathon/types';
import { isPodStatus, listInstances, shortId, type Workload } from '#protocols/marathon/workload';
import { containsValue } from '#support/secrets/mask';
import { removedMarker } from '#support/secrets/uri-credentials';
import { maskDefinitions } from '../../features/definitions/masked-values.ts';
import { startsOf } from '../../features/diagnosis/past-ends.ts';
import type { ActivityRow, TaskVersion } from './activity.ts';
import type { TaskRow } from './tasks.ts';

/**
 * Infers the version of a task that Marathon has forgotten. An instance keeps the version that it was created with,
 * but one with a volume is started again with the newest.
 * @param versions newest first
 */
export function inferTaskVersion(
  { id, startedAt }: Pick<TaskRow, 'id' | 'startedAt'>,
  versions: readonly string[],
  hasVolume: boolean,
): string | undefined {
  const at = hasVolume ? startedAt : readCreationTime(id);
  return at === undefined ? undefined : versions.find((version) => Date.parse(version) <= at);
}

/** A health check of an app, or of a pod's container. */
export interface TaskCheck extends Pick<PodHealthCheck, 'intervalSeconds' | 'timeoutSeconds' | 'gracePeriodSeconds'> {
  readonly protocol: string;
  /** Its command or path. */
  readonly subject: string;
}

/** Selects what a definition says about one task. A container's variables override those of its pod. */
export function selectTaskSettings(
  definition: AppJson | PodJson,
  containerName: string | undefined,
): { env: Readonly<Record<string, EnvValue>>; checks: TaskCheck[] } {
  if (!('containers' in definition)) {
    const { env = {}, healthChecks = [] } = definition;
    return { env, checks: healthChecks.map((each) => ({ ...each, subject: each.command?.value ?? each.path ?? '' })) };
  }
  const { environment, healthCheck } = definition.containers.find(({ name }) => name === containerName) ?? {};
  return { env: { ...definition.environment, ...environment }, checks: healthCheck ? [toTaskCheck(healthCheck)] : [] };
}

export interface TaskVariable {
  name: string;
  value: EnvValue;
  isSecret: boolean;
}

/** Lists a task's variables. One is secret if it has a secret of any part of the definition, even a plain word. */
export function listTaskVariables(definition: AppJson | PodJson, containerName: string | undefined): TaskVariable[] {
  const variables = Object.entries(selectTaskSettings(definition, containerName).env);
  const masked = selectTaskSettings(maskDefinitions(definition), containerName).env;
  const secrets = variables.flatMap(([name, value]) => (masked[name] === removedMarker ? String(value) : []));
  return variables.map(([name, value]) => ({
    name,
    value,
    isSecret:
      typeof value === 'string' && (masked[name] !== value || secrets.some((secret) => containsValue(value, secret))),
  }));
}

function toTaskCheck({ exec, http, tcp, ...times }: PodHealthCheck): TaskCheck {
  if (http) return { ...times, protocol: `MESOS_${http.scheme ?? 'HTTP'}`, subject: http.path ?? '' };
  if (!exec) return { ...times, protocol: 'MESOS_TCP', subject: tcp?.endpoint ?? '' };
  const { command } = exec;
  return { ...times, protocol: 'COMMAND', subject: 'shell' in command ? command.shell : command.argv.join(' ') };
}

/** Finds when the configuration last changed. Scaling gives a pod a new version too, which only the log tells apart. */
export function findConfigVersion(workload: Workload, entries: readonly ActivityEntry[]): string {
  if (!isPodStatus(workload)) return workload.versionInfo?.lastConfigChangeAt ?? workload.version;
  const lastChange = entries.findLast(
    (entry) => 'version' in entry && !('count' in entry) && entry.app === workload.id,
  );
  return lastChange && 'version' in lastChange ? lastChange.version : workload.spec.version;
}

/** Whether a task of an earlier configuration still runs. */
export function runsOldTasks(workload: Workload, configVersion: string): boolean {
  return listInstances(workload).some(
    ({ state, version = configVersion }) => state === 'TASK_RUNNING' && version < configVersion,
  );
}

/**
 * Marks each task's rows as from the old or the new version.
 * @param rows oldest first
 * @returns the same rows if none is from an old task
 */
export function markTaskVersions(
  rows: readonly ActivityRow[],
  workload: Workload,
  configVersion: string,
): readonly ActivityRow[] {
  const classify = createTaskClassifier(workload, configVersion);
  const versions = new Map<string | undefined, TaskVersion | undefined>();
  for (const { task, at } of rows)
    if (task !== undefined && !versions.has(task)) versions.set(task, classify(task, at));
  if (![...versions.values()].includes('old')) return rows;
  return rows.map((row) => ({ ...row, version: versions.get(row.task) }));
}

function createTaskClassifier(workload: Workload, configVersion: string) {
  const changedAt = Date.parse(configVersion);
  const instances = listInstances(workload);
  const classifyVersion = (version: string): TaskVersion => (version < configVersion ? 'old' : 'new');
  return (task: string, firstRowAt: number): TaskVersion | undefined => {
    const instance = instances.find(({ id }) => shortId(id) === shortId(task));
    const listedVersion = instance?.version === undefined ? undefined : classifyVersion(instance.version);
    if (listedVersion && instance?.tasks.some(({ id }) => id === task)) return listedVersion;
    // Marathon forgets a task that has ended, but its id says when its instance was created.
    const createdAt = readCreationTime(task);
    if (createdAt === undefined) return undefined;
    if (createdAt >= changedAt) return 'new';
    if (firstRowAt < changedAt || startsOf(task) === 1) return 'old';
    // An older instance was started again after the change. One with a volume then runs the new version.
    return listedVersion;
  };
}
