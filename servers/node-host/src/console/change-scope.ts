// Finds out what one of the page's requests to Marathon will do. No other module reads that from a URL.

import { isIdInGroup, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { listGroups } from '#protocols/marathon/group-restore';
import { sourceLabels } from '#protocols/marathon/source-labels';
import type { DeploymentInfo, GroupInfo } from '#protocols/marathon/types';
import {
  definitionOf,
  isPodStatus,
  listAddedIds,
  listAffectedIds,
  listTasks,
  type Workload,
} from '#protocols/marathon/workload';
import type { RestoredVersion } from '#protocols/operations/image-tags';
import { listMembers } from '#protocols/operations/undo-plan';
import { fallBackTo } from '#support/ignored-errors';
import { isObject } from '#support/values/is-object';
import { fetchJson, fetchWorkloads, type MarathonRelay } from './marathon-relay.ts';
import { planUndo } from './undo-deployment.ts';

export interface PageChange {
  method: string;
  url: URL;
  /** Marathon hasn't validated the body yet. */
  json: object | undefined;
}

export interface ChangeScope {
  /** The apps and pods whose tasks the change may stop. */
  affected: readonly Workload[];
  /** The task, if the change kills only one. */
  taskId?: string;
  removed?: readonly Workload[];
  /** The earlier definitions that the change brings back. */
  restored?: readonly RestoredVersion[];
  undone?: DeploymentInfo;
}

export const emptyScope: ChangeScope = { affected: [] };

const isSet = ({ searchParams }: URL, name: string) => searchParams.get(name)?.toLowerCase() === 'true';

export async function fetchScope(relay: MarathonRelay, change: PageChange): Promise<ChangeScope> {
  const { url } = change;
  const [, kind, rest = ''] =
    /^\/v2\/(apps|pods|groups|deployments)(\/.*)?$/.exec(decodeURIComponent(url.pathname)) ?? [];
  if (!kind) return emptyScope;
  const id = toAbsoluteId(rest);
  const workloads = await fetchWorkloads(relay);
  if (kind === 'deployments') return fetchUndoScope(relay, change, id, workloads);
  if (kind === 'groups') return fetchGroupScope(relay, change, id, workloads);
  const ofKind = workloads.filter((each) => isPodStatus(each) === (kind === 'pods'));
  return fetchWorkloadScope(relay, change, id, ofKind);
}

/** An app's id may itself contain `tasks` or `restart`, so the path is compared with the ids that exist. */
async function fetchWorkloadScope(
  relay: MarathonRelay,
  change: PageChange,
  path: string,
  workloads: readonly Workload[],
): Promise<ChangeScope> {
  const { method, json } = change;
  if (method === 'POST') return { affected: workloads.filter(({ id }) => path === `${id}/restart`) };
  if (method === 'PUT' && Array.isArray(json)) {
    const findSent = ({ id }: Workload): RestoredVersion | undefined => json.find((app) => app?.id === id);
    const affected = workloads.filter(findSent);
    return { affected, restored: affected.flatMap((each) => selectOtherImages(findSent(each)!, each)) };
  }
  const workload = workloads.find(({ id }) => id === path);
  if (!workload) return findKillScope(path, workloads);
  const affected = [workload];
  if (method === 'DELETE') return { affected, removed: affected };
  const isWhole = isPodStatus(workload) || change.url.searchParams.get('partialUpdate') === 'false';
  const stored = isWhole ? undefined : await fetchRequestedVersion<RestoredVersion>(relay, change);
  if (stored) return { affected, restored: [stored] };
  // The page restores a pod, or an app whose labels it has to rewrite, by sending the whole definition.
  return { affected, restored: selectOtherImages({ ...json, id: path }, workload) };
}

/** Returns the sent definition if it pins other images than the workload does now. */
function selectOtherImages(sent: RestoredVersion, workload: Workload): RestoredVersion[] {
  const [sentPins, pins] = [sent, definitionOf(workload)].map(({ labels }) => labels?.[sourceLabels.imageIds]);
  return sentPins === pins ? [] : [sent];
}

function findKillScope(path: string, workloads: readonly Workload[]): ChangeScope {
  for (const workload of workloads) {
    const task = listTasks(workload).find(({ id }) => path === `${workload.id}/tasks/${id}`);
    if (task) return { affected: [workload], taskId: task.id };
  }
  return emptyScope;
}

async function fetchGroupScope(
  relay: MarathonRelay,
  change: PageChange,
  group: string,
  workloads: readonly Workload[],
): Promise<ChangeScope> {
  const affected = workloads.filter(({ id }) => id !== group && isIdInGroup(id, group));
  if (change.method === 'DELETE') return { affected, removed: affected };
  if (change.method !== 'PUT' || isSet(change.url, 'dryRun')) return emptyScope;
  const stored = await fetchRequestedVersion<GroupInfo>(relay, change);
  if (!stored) return { affected };
  const restored = listMembers(listGroups(stored)).map(definitionOf);
  return { affected, restored, removed: affected.filter(({ id }) => !restored.some((each) => each.id === id)) };
}

/** Fetches the stored version of an app or a group, if the body names one. */
async function fetchRequestedVersion<T>(relay: MarathonRelay, { url, json }: PageChange): Promise<T | undefined> {
  if (!isObject(json) || typeof json.version !== 'string') return undefined;
  return fetchJson<T>(relay, `${url.pathname.replace(/\/$/, '')}/versions/${encodeURIComponent(json.version)}`);
}

async function fetchUndoScope(
  relay: MarathonRelay,
  { method, url }: PageChange,
  path: string,
  workloads: readonly Workload[],
): Promise<ChangeScope> {
  const undone = (await fetchJson<DeploymentInfo[]>(relay, '/v2/deployments')).find(({ id }) => path === `/${id}`);
  if (!undone || method !== 'DELETE') return emptyScope;
  const affected = workloads.filter(({ id }) => listAffectedIds(undone).includes(id));
  // A forced cancellation undoes nothing.
  if (isSet(url, 'force')) return { affected };
  const removed = affected.filter(({ id }) => listAddedIds(undone).includes(id));
  // Marathon can undo a deployment whose earlier version it no longer lists.
  const plan = await planUndo(relay, undone).catch(fallBackTo(undefined));
  const restored = plan?.earlierWorkloads.map(definitionOf) ?? [];
  return { affected, removed, restored, undone };
}
