// Marathon has one route for apps and one for pods, and most callers need both.
import type { PodJson, PodStatus } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import type { Workload } from '#protocols/marathon/workload';

/** The definitions of the deployed apps and pods, by id. */
export type DeployedDefinitions = ReadonlyMap<string, AppInfo | PodJson>;

/** The console has a client of its own, so this names the requests instead of `MarathonClient`. */
interface WorkloadClient {
  apps(): Promise<AppInfo[]>;
  appsWithTasks(): Promise<AppInfo[]>;
  pods(): Promise<PodStatus[]>;
}

type WorkloadReader = Omit<WorkloadClient, 'apps'>;

/** Fetches the apps with their tasks, and the pods with their instances. */
export async function fetchAppsAndPods(marathon: WorkloadReader): Promise<{ apps: AppInfo[]; pods: PodStatus[] }> {
  const [apps, pods] = await Promise.all([marathon.appsWithTasks(), marathon.pods()]);
  return { apps, pods };
}

/** Like `fetchAppsAndPods`, but as one list. */
export async function fetchWorkloads(marathon: WorkloadReader): Promise<Workload[]> {
  const { apps, pods } = await fetchAppsAndPods(marathon);
  return [...apps, ...pods];
}

/** Doesn't fetch the apps' tasks, which are most of a large cluster's response. */
export async function fetchDeployedDefinitions(
  marathon: Omit<WorkloadClient, 'appsWithTasks'>,
): Promise<DeployedDefinitions> {
  const [apps, pods] = await Promise.all([marathon.apps(), marathon.pods()]);
  return new Map([...apps, ...pods.map(({ spec }) => spec)].map((each) => [each.id, each]));
}

/** Returns a text that the ids of all apps in these apps and groups contain, so that Marathon can leave out most others. */
export const toIdFilter = (roots: readonly string[]): string | undefined => (roots.length === 1 ? roots[0] : undefined);
