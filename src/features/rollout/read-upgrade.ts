// Reads the versions whose tasks run, for the decision in healthy-task-risk.ts. The console's page uses this too.

import type { PodJson, PodStatus } from '#protocols/marathon/pods';
import type { AppInfo, AppJson } from '#protocols/marathon/types';
import { countUnknownInstances, type UpgradeState } from '#protocols/marathon/upgrade-surplus';
import { definitionOf, isCurrent, isPodStatus, listInstances, type Workload } from '#protocols/marathon/workload';
import { hasSameConfiguration } from '../diagnosis/pod-versions.ts';
import type { CheckFields, Upgrade } from './healthy-task-risk.ts';

/** The console has a client of its own, so this names the requests instead of `MarathonClient`. */
interface VersionReader {
  queue(): Promise<UpgradeState['queue']>;
  version(id: string, version: string): Promise<AppJson>;
  podVersion(id: string, version: string): Promise<PodJson>;
}

/**
 * Reads how far the latest upgrade has come. The tasks show that, whereas a deployment may have ended or been cancelled
 * while old tasks remain. A finished upgrade has no `oldVersions`.
 */
export function readUpgrade(
  marathon: VersionReader,
  workload: Workload,
  scheduledIds?: Iterable<string>,
): Promise<Upgrade> {
  return isPodStatus(workload) ? readPodUpgrade(marathon, workload) : readAppUpgrade(marathon, workload, scheduledIds);
}

/** Predicts the upgrade to another definition, in which all tasks that run now are the old ones. */
export function predictUpgrade(workload: Workload, latest: Upgrade, newVersion: CheckFields): Upgrade {
  const current = listRunningInstances(workload).length > 0 ? [definitionOf(workload)] : [];
  return { oldVersions: [...latest.oldVersions, ...current], newVersion };
}

export const listRunningInstances = (workload: Workload) =>
  listInstances(workload).filter(({ state }) => state === 'TASK_RUNNING');

async function readAppUpgrade(
  marathon: VersionReader,
  app: AppInfo,
  scheduledIds?: Iterable<string>,
): Promise<Upgrade> {
  const running = (app.tasks ?? []).filter(({ state }) => state === 'TASK_RUNNING');
  const versions = new Set(running.flatMap(({ version }) => (version && !isCurrent(app, version) ? version : [])));
  const oldVersions = await Promise.all(
    [...versions].map((version) => marathon.version(app.id, version).catch(() => undefined)),
  );
  const queue = versions.size > 0 ? await marathon.queue() : [];
  return { oldVersions, newVersion: app, hasUnknownInstances: countUnknownInstances({ app, queue, scheduledIds }) > 0 };
}

/** Scaling also gives a pod a new version, so only another configuration makes a version old. */
async function readPodUpgrade(marathon: VersionReader, pod: PodStatus): Promise<Upgrade> {
  const { id, spec } = pod;
  const running = listRunningInstances(pod);
  const versions = new Set(running.flatMap(({ version }) => (version && version !== spec.version ? version : [])));
  const readVersion = (version: string) => marathon.podVersion(id, version).catch(() => undefined);
  // The upstream Marathon omits other defaults from a status than from a version, so two versions are compared.
  const current = (versions.size > 0 && (await readVersion(spec.version))) || spec;
  const stored = await Promise.all([...versions].map(async (each) => [each, await readVersion(each)] as const));
  const old = new Map(stored.filter(([, definition]) => !definition || !hasSameConfiguration(definition, current)));
  const hasPassingNewPod = running.some(
    ({ version = '', tasks }) =>
      !old.has(version) &&
      tasks.some(({ isHealthy }) => isHealthy) &&
      tasks.every(({ isHealthy }) => isHealthy !== false),
  );
  return { oldVersions: [...old.values()], newVersion: spec, hasPassingNewPod };
}
