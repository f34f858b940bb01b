// Fetches the responses of Marathon that a diagnosis is based on.

import type { MarathonClient } from '../../clients/marathon.ts';
import type { MarathonResponses } from './cause.ts';
import type { InspectionScope } from './inspect.ts';
import { markScaledVersions, type PodVersionCache } from './pod-versions.ts';
import { fetchAppsKeepingOldTasks } from './stalled-upgrades.ts';

export async function fetchMarathonState(
  marathon: Pick<
    MarathonClient,
    'appsWithTasks' | 'pods' | 'queue' | 'deployments' | 'podVersion' | 'version' | 'info'
  >,
  { podVersions, isSelected = () => true }: InspectionScope & { podVersions?: PodVersionCache | undefined } = {},
): Promise<MarathonResponses> {
  const [apps, pods, queue, deployments] = await Promise.all([
    marathon.appsWithTasks(),
    marathon.pods(),
    marathon.queue(),
    marathon.deployments(),
  ]);
  const marked = pods.map((pod) =>
    isSelected(pod.id) ? markScaledVersions(pod, deployments, marathon, podVersions) : pod,
  );
  const selected = { apps: apps.filter(({ id }) => isSelected(id)), deployments };
  const appsKeepingOldTasks = await fetchAppsKeepingOldTasks(selected, marathon);
  return { apps, pods: await Promise.all(marked), queue, deployments, appsKeepingOldTasks };
}
