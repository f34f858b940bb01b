// Marathon doesn't continue an upgrade that a forced change has cancelled, so its old instances would run forever.
import type { MarathonClient } from '../../../clients/marathon.ts';
import { isIdInGroup } from '../../../protocols/marathon/definition/path-id.ts';
import type { PodStatus } from '../../../protocols/marathon/pods.ts';
import type { DeploymentInfo } from '../../../protocols/marathon/types.ts';
import { ifFound } from '../../../support/errors.ts';
import { hasOldTasks } from '../../diagnosis/cause.ts';
import type { ChangeRequest } from '../change.ts';

/** Lists the apps of the earlier deployments that a change has cancelled, which are those that share an app with it. */
export function listCancelledApps(earlier: readonly DeploymentInfo[], changedApps: readonly string[]): string[] {
  return earlier.map(appsOf).flatMap((apps) => (apps.some((id) => changedApps.includes(id)) ? apps : []));
}

const appsOf = ({ affectedApps, affectedPods = [] }: DeploymentInfo) => [...affectedApps, ...affectedPods];

/**
 * Finds apps and pods whose outdated instances no deployment is replacing, each with the change that restarts it.
 * @param roots the apps and groups to look at
 */
export async function findInterruptedUpgrades(
  client: MarathonClient,
  roots: readonly string[],
): Promise<Map<string, ChangeRequest>> {
  const [apps, pods, deployments] = await Promise.all([client.appsWithTasks(), client.pods(), client.deployments()]);
  const idsInDeployment = deployments.flatMap(appsOf);
  const isOursAndIdle = ({ id }: { id: string }) =>
    roots.some((root) => isIdInGroup(id, root)) && !idsInDeployment.includes(id);
  const restarts = new Map<string, ChangeRequest>();
  for (const app of apps.filter(isOursAndIdle))
    if (hasOldTasks(app)) restarts.set(app.id, { kind: 'restartApp', id: app.id });
  for (const pod of pods.filter(isOursAndIdle))
    if (await hasOldInstances(client, pod)) restarts.set(pod.id, { kind: 'putPod', pod: { ...pod.spec } });
  return restarts;
}

/** A pod doesn't report when its configuration last changed, so compare its running versions, ignoring the scaling. */
async function hasOldInstances(client: MarathonClient, { id, spec, instances }: PodStatus): Promise<boolean> {
  const liveInstances = instances.filter(({ status }) => status !== 'TERMINAL');
  const versions = new Set(
    liveInstances.map(({ specReference }) => specReference.split('::versions/')[1] ?? spec.version),
  );
  versions.delete(spec.version);
  if (versions.size === 0) return false;
  const { differencesOf } = await import('../../versions/differences.ts');
  for (const version of versions) {
    const old = await ifFound(client.podVersion(id, version));
    if (!old || differencesOf(old, { ...spec }).some(({ path }) => !path.startsWith('scaling'))) return true;
  }
  return false;
}
