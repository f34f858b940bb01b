// Undoes a deployment in Marathon's place. Marathon forgets a deployment once one of its apps is stopped for the trash.
import type { IncomingMessage } from 'node:http';
import { omitResponseFields } from '#protocols/marathon/app-fields';
import { rootPath } from '#protocols/marathon/definition/path-id';
import { includesGroup, listAddedEmptyGroups, listGroups, planGroupUpdates } from '#protocols/marathon/group-restore';
import type { DeploymentInfo, GroupInfo } from '#protocols/marathon/types';
import { isPodStatus, listAddedIds, listAffectedIds, type Workload } from '#protocols/marathon/workload';
import { buildWorkloadPath, fetchJson, type MarathonRelay, sendChange } from './marathon-relay.ts';

interface UndoPlan {
  added: readonly Workload[];
  /** The apps and pods that the deployment has changed or removed, as they were before. */
  earlierWorkloads: Workload[];
  /** The groups that the deployment has changed or removed, as they were before. */
  earlierGroups: GroupInfo[];
  addedGroupIds: string[];
}

/** Fetches all groups as they were before a deployment. */
export async function fetchEarlierGroups(relay: MarathonRelay, deployment: DeploymentInfo): Promise<GroupInfo[]> {
  const [earlierVersion] = (await fetchJson<string[]>(relay, '/v2/groups/versions'))
    .filter((version) => Date.parse(version) < Date.parse(deployment.version))
    .sort((a, b) => Date.parse(b) - Date.parse(a));
  return earlierVersion ? fetchGroups(relay, earlierVersion) : [];
}

export function listMembers(groups: readonly GroupInfo[]): Workload[] {
  return groups.flatMap(({ apps = [], pods = [] }) => [...apps, ...pods] as Workload[]);
}

export async function planUndo(
  relay: MarathonRelay,
  deployment: DeploymentInfo,
  added: readonly Workload[],
): Promise<UndoPlan> {
  const before = await fetchEarlierGroups(relay, deployment);
  const after = await fetchGroups(relay, deployment.version);
  const changedIds = listAffectedIds(deployment).filter((id) => !listAddedIds(deployment).includes(id));
  const earlierWorkloads = listMembers(before).filter(({ id }) => changedIds.includes(id));
  if (earlierWorkloads.length < changedIds.length) throw new Error('Marathon no longer has the earlier definitions');
  return {
    added,
    earlierWorkloads,
    earlierGroups: before.filter((group) => !includesGroup(after, group)),
    addedGroupIds: after.map(({ id }) => id).filter((id) => id !== rootPath && !before.some((each) => each.id === id)),
  };
}

/** @returns Marathon's response to the last change */
export async function sendUndo(relay: MarathonRelay, plan: UndoPlan, query: string): Promise<IncomingMessage> {
  let lastResponse: IncomingMessage | undefined;
  const send = async (method: 'PUT' | 'DELETE', path: string, json?: object) => {
    lastResponse?.resume();
    lastResponse = await sendChange(relay, method, path, json);
  };
  // Added apps go first, since they may hold ports that the earlier ones need.
  for (const workload of plan.added) await send('DELETE', buildWorkloadPath(workload) + query);
  const groups = await fetchGroups(relay);
  const otherGroups = groups.filter(({ id }) => !plan.addedGroupIds.includes(id));
  for (const id of listAddedEmptyGroups(otherGroups, groups)) await send('DELETE', `/v2/groups${id}`);
  for (const update of planGroupUpdates(plan.earlierGroups, groups))
    await send('PUT', `/v2/groups${update.id}`, update);
  for (const pod of plan.earlierWorkloads.filter(isPodStatus))
    await send('PUT', buildWorkloadPath(pod) + query, pod.spec);
  const apps = plan.earlierWorkloads.filter((each) => !isPodStatus(each)).map(omitResponseFields);
  if (apps.length > 0) await send('PUT', `/v2/apps${query}&partialUpdate=false`, apps);
  return lastResponse!;
}

async function fetchGroups(relay: MarathonRelay, version?: string): Promise<GroupInfo[]> {
  return listGroups(await fetchJson<GroupInfo>(relay, version ? `/v2/groups/versions/${version}` : '/v2/groups'));
}
