// Reads what a running deployment has changed, from Marathon's stored versions of the root group. The console's page and
// its server both undo a deployment with this.

import { rootPath } from '../marathon/definition/path-id.ts';
import { includesGroup, listAddedEmptyGroups, listGroups, planGroupUpdates } from '../marathon/group-restore.ts';
import type { DeploymentInfo, GroupInfo, GroupInput } from '../marathon/types.ts';
import { listAddedIds, listAffectedIds, type Workload } from '../marathon/workload.ts';

/** Fetches a path of Marathon's API. */
export type FetchJson = <T>(path: string) => Promise<T>;

export interface UndoPlan {
  /** The apps and pods that the deployment has changed or removed, as they were before. */
  earlierWorkloads: Workload[];
  /** The groups that the deployment has changed or removed, as they were before. */
  earlierGroups: GroupInfo[];
  addedGroupIds: string[];
}

/** @throws if Marathon no longer has the earlier definitions */
export async function fetchUndoPlan(fetchJson: FetchJson, deployment: DeploymentInfo): Promise<UndoPlan> {
  const [earlierVersion] = (await fetchJson<string[]>('/v2/groups/versions'))
    .filter((version) => Date.parse(version) < Date.parse(deployment.version))
    .sort((a, b) => Date.parse(b) - Date.parse(a));
  const before = earlierVersion ? await fetchGroups(fetchJson, earlierVersion) : [];
  const after = await fetchGroups(fetchJson, deployment.version);
  const changedIds = listAffectedIds(deployment).filter((id) => !listAddedIds(deployment).includes(id));
  const earlierWorkloads = listMembers(before).filter(({ id }) => changedIds.includes(id));
  if (earlierWorkloads.length < changedIds.length) throw new Error('Marathon no longer has the earlier definitions');
  return {
    earlierWorkloads,
    earlierGroups: before.filter((group) => !includesGroup(after, group)),
    addedGroupIds: after.map(({ id }) => id).filter((id) => id !== rootPath && !before.some((each) => each.id === id)),
  };
}

/** A request that undoes a change of a group. */
interface GroupRequest {
  method: 'PUT' | 'DELETE';
  path: string;
  body?: GroupInput;
}

/** Lists the requests that restore the groups, once the added apps and pods have been removed. */
export async function listGroupRequests(fetchJson: FetchJson, plan: UndoPlan): Promise<GroupRequest[]> {
  const groups = await fetchGroups(fetchJson);
  const otherGroups = groups.filter(({ id }) => !plan.addedGroupIds.includes(id));
  return [
    ...listAddedEmptyGroups(otherGroups, groups).map(
      (id): GroupRequest => ({ method: 'DELETE', path: `/v2/groups${id}` }),
    ),
    ...planGroupUpdates(plan.earlierGroups, groups).map(
      (body): GroupRequest => ({ method: 'PUT', path: `/v2/groups${body.id}`, body }),
    ),
  ];
}

export function listMembers(groups: readonly GroupInfo[]): Workload[] {
  return groups.flatMap(({ apps = [], pods = [] }) => [...apps, ...pods] as Workload[]);
}

async function fetchGroups(fetchJson: FetchJson, version?: string): Promise<GroupInfo[]> {
  return listGroups(await fetchJson<GroupInfo>(version ? `/v2/groups/versions/${version}` : '/v2/groups'));
}
