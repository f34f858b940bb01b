import type { MarathonClient } from '../../clients/marathon.ts';
import type { PodJson } from '../../protocols/marathon/pods.ts';
import type { AppInfo } from '../../protocols/marathon/types.ts';

/** The deployed apps and pods, by id. */
export type DeployedApps = ReadonlyMap<string, AppInfo | PodJson>;

export async function readSnapshot(marathon: MarathonClient): Promise<DeployedApps> {
  const [apps, pods] = await Promise.all([marathon.apps(), marathon.pods()]);
  return new Map([...apps, ...pods.map(({ spec }) => spec)].map((each) => [each.id, each]));
}
