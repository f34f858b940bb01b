import type { ConsoleCluster } from '#protocols/devcluster/console';
import { type UpgradeEffects, wipeFailedUpgrades } from '#protocols/operations/failed-upgrades';
import type { DevclusterError } from '#support/errors';
import { mayStopHealthyTasks } from '../model/upgrade-risk.ts';
import { readDeployments, readInfo, readQueue, readSomeApps, readVersion, unlessMissing } from './marathon.ts';
import { getJson, RequestError, sendChangeCall } from './requests.ts';

const effects: UpgradeEffects = {
  info: readInfo,
  deployments: readDeployments,
  queue: readQueue,
  findApp: async (id) => (await readSomeApps([id])).get(id),
  findVersion: (id, version) => unlessMissing(readVersion(id, version), undefined),
  wipeTasks: (ids) => sendChangeCall({ method: 'POST', path: 'marathon/v2/tasks/delete?wipe=true', body: { ids } }),
};

/**
 * Keeps the healthy tasks of apps whose unfinished upgrades the next change replaces.
 * @param timeoutMs limits the wait for old tasks that are stopping
 * @throws RequestError
 */
export async function keepHealthyTasks(ids: readonly string[], timeoutMs = 50_000): Promise<void> {
  if (ids.length === 0 || !mayStopHealthyTasks(await getJson<ConsoleCluster>('cluster'))) return;
  await wipeFailedUpgrades(effects, ids, { deadline: performance.now() + timeoutMs }).catch(
    ({ message, code }: DevclusterError) => {
      throw new RequestError(409, message, { code, hint: 'Try again.' });
    },
  );
}
