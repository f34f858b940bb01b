// The steps before the page sends a change, which keep healthy tasks and volumes as those of the commands do.

import type { ConsoleCluster } from '#protocols/devcluster/console';
import { buildAppPath } from '#protocols/marathon/id-routes';
import { showKillingParameter } from '#protocols/marathon/killing';
import type { PodStatus } from '#protocols/marathon/pods';
import { withoutStaleHealth } from '#protocols/marathon/stale-health';
import type { AppInfo, DeploymentResult } from '#protocols/marathon/types';
import { countDesiredInstances, isPodStatus } from '#protocols/marathon/workload';
import { type UpgradeEffects, wipeFailedUpgrades } from '#protocols/operations/failed-upgrades';
import {
  prepareResidents,
  type ResidentChange,
  type ResidentEffects,
  scaleResident,
} from '#protocols/operations/resident-changes';
import { DevclusterError } from '#support/errors';
import { mayStopHealthyTasks } from '../model/upgrade-risk.ts';
import {
  readDeployments,
  readInfo,
  readPodVersion,
  readQueue,
  readSomeApps,
  readVersion,
  readVersions,
  unlessMissing,
} from './marathon.ts';
import { type ChangeCall, getJson, RequestError, sendChangeCall } from './requests.ts';

/** A later click waits a minute for an earlier one of the same app. */
const wipeTimeoutMs = 50_000;

const upgradeEffects: UpgradeEffects = {
  info: readInfo,
  deployments: readDeployments,
  queue: readQueue,
  findApp: async (id) => (await readSomeApps([id])).get(id),
  findVersion: (id, version) => unlessMissing(readVersion(id, version), undefined),
  wipeTasks: (ids) => sendChangeCall({ method: 'POST', path: 'marathon/v2/tasks/delete?wipe=true', body: { ids } }),
};

const sendScaling = (call: ChangeCall) => sendChangeCall(call) as Promise<DeploymentResult>;

const residentEffects: ResidentEffects = {
  versions: (id) => readVersions(id, false),
  podVersions: (id) => readVersions(id, true),
  version: readVersion,
  podVersion: readPodVersion,
  info: readInfo,
  deployments: readDeployments,
  queue: readQueue,
  async workloads() {
    const [{ apps }, pods] = await Promise.all([
      getJson<{ apps: AppInfo[] }>(
        `marathon/v2/apps?embed=apps.tasks&embed=apps.lastTaskFailure&${showKillingParameter}`,
      ),
      unlessMissing(getJson<PodStatus[]>(`marathon/v2/pods/::status?${showKillingParameter}`), []),
    ]);
    return [...apps.map(withoutStaleHealth), ...pods];
  },
  forceUpdate(workload, body) {
    const path = isPodStatus(workload) ? `/v2/pods${encodeURI(workload.id)}` : buildAppPath(workload.id);
    return sendScaling({ method: 'PUT', path: `marathon${path}?force=true`, body });
  },
  killAndScale: (ids) =>
    sendScaling({ method: 'POST', path: 'marathon/v2/tasks/delete?scale=true&force=true', body: { ids } }),
};

/**
 * Keeps the healthy tasks of apps whose unfinished upgrades the next change replaces.
 * @param timeoutMs limits the wait for old tasks that are stopping
 * @throws RequestError
 */
export async function keepHealthyTasks(
  ids: readonly string[],
  { timeoutMs = wipeTimeoutMs, isCancellation = false } = {},
): Promise<void> {
  if (ids.length === 0 || !mayStopHealthyTasks(await getJson<ConsoleCluster>('cluster'))) return;
  await wipeFailedUpgrades(upgradeEffects, ids, { deadline: performance.now() + timeoutMs, isCancellation }).catch(
    ({ message, code }: DevclusterError) => {
      throw new RequestError(409, message, { code, hint: 'Try again.' });
    },
  );
}

/**
 * Sends a change once it can't start an instance on empty volumes.
 * @throws RequestError
 */
export async function sendKeepingVolumes<T>(change: ResidentChange, send: () => Promise<T>): Promise<T> {
  const stopped = await prepareResidents(residentEffects, change, {}).catch((error: unknown) => {
    throw error instanceof DevclusterError
      ? new RequestError(409, error.message, { code: error.code, hint: error.hint ?? 'Try again.' })
      : error;
  });
  try {
    return await send();
  } catch (error) {
    // The instances that were stopped for a refused change start again, unless that would cancel another deployment.
    if (error instanceof RequestError && error.status >= 400 && error.status < 500 && error.status !== 409)
      for (const each of stopped) await scaleResident(residentEffects, each, countDesiredInstances(each));
    throw error;
  }
}
