import type { AppInput, Force, GroupInput, MarathonClient } from '../../clients/marathon.ts';
import type { DeploymentResult } from '../../protocols/marathon/types.ts';
import { type Definitions, isPod } from '../definitions/definition.ts';
import { findPod } from '../find-pod.ts';
import type { MarathonChange } from './submit-when-unlocked.ts';

/** A change that deploys a file's definitions, and the ids of what must run afterwards. */
export interface DefinedChange {
  apps: string[];
  change: MarathonChange;
  /** The group that the change replaces, which may remove apps. */
  group?: GroupInput;
}

/** All apps of a file change in one deployment; each pod and each group needs its own. */
export function splitIntoChanges(
  marathon: MarathonClient,
  { apps, groups }: Pick<Definitions, 'apps' | 'groups'>,
): DefinedChange[] {
  const pods = apps.filter(isPod);
  const others = apps.filter((app) => !isPod(app));
  const [first] = others;
  const ofApps = (force: Force) =>
    first && others.length === 1 ? marathon.putApp(first, force) : marathon.putApps(others, force);
  return [
    ...(first ? [{ apps: others.map(({ id }) => id), change: ofApps }] : []),
    ...pods.map((pod) => ({ apps: [pod.id], change: (force: Force) => putPod(marathon, pod, force) })),
    ...groups.map((group) => ({ apps: [group.id], group, change: (force: Force) => marathon.putGroup(group, force) })),
  ];
}

/** Marathon restarts a pod that is put unchanged. It leaves unchanged apps alone, so pods are left alone here, too. */
async function putPod(marathon: MarathonClient, pod: AppInput, force: Force): Promise<DeploymentResult> {
  const current = await findPod(marathon, pod.id);
  const { differencesOf } = await import('./differences.ts');
  const isSame = current !== undefined && differencesOf(current, pod).length === 0;
  return isSame ? marathon.putApps([], force) : marathon.putPod(pod, force);
}
