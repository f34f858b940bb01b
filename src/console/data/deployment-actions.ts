// Stop and Undo, which end a running deployment.

import { purposeParameter } from '#protocols/marathon/activity';
import type { DeploymentInfo } from '#protocols/marathon/types';
import { definitionOf, listAddedIds, listAffectedIds, type Workload } from '#protocols/marathon/workload';
import { fetchUndoPlan, listGroupRequests, type UndoPlan } from '#protocols/operations/undo-plan';
import { isPod } from '../../features/definitions/definition.ts';
import { toAppDefinition } from '../../features/definitions/responses.ts';
import { predictAction } from '../../features/planner/plan.ts';
import type { VersionChoice } from '../../features/versions/choose-version.ts';
import { findVersionToRestore } from '../../features/versions/history.ts';
import type { StoredVersion } from '../../features/versions/restore-plan.ts';
import { appOperations, podOperations, replacePod } from './actions.ts';
import { checkDeploymentEnded, prepareChangeCheck, prepareUndoCheck, readDefinitions } from './arrival.ts';
import { readDeployments, readPods, readSomeApps } from './marathon.ts';
import { keepHealthyTasks, sendKeepingVolumes } from './prepare-change.ts';
import { getJson, RequestError, sendChangeCall } from './requests.ts';
import { submitOnce } from './submit-once.ts';
import { createVersionReader } from './versions.ts';

const stopWaitMs = 5000;
const rollbackQuery = `${purposeParameter}=rollback`;
const fetchJson = <T>(path: string) => getJson<T>(`marathon${path}`);

/** Cancels a deployment without undoing what it has done. */
export async function stopDeployment(id: string): Promise<unknown> {
  // The deployment is read again, since a later one of the same apps must keep its tasks.
  const deployment = (await readDeployments()).find((each) => each.id === id);
  // This is the way out of a deployment that hangs, so it goes on whatever becomes of the tasks without volumes.
  await keepHealthyTasks(deployment?.affectedApps ?? [], { timeoutMs: stopWaitMs, isCancellation: true }).catch(
    () => {},
  );
  return sendKeepingVolumes({ startingIds: deployment ? listAffectedIds(deployment) : [], upgradedIds: [] }, () =>
    submitOnce({
      name: 'stopping the deployment',
      method: 'DELETE',
      path: `marathon/v2/deployments/${id}?force=true`,
      prepareCheck: async () => () => checkDeploymentEnded(id),
    }).catch(explainEnd('“Roll back” on an app’s page restores its earlier definition.')),
  );
}

/** Marathon only says that a deployment doesn't exist once it has ended. */
function explainEnd(hint: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof RequestError && error.status === 404)) throw error;
    throw new RequestError(404, 'The deployment has ended meanwhile, so its change is live.', { hint });
  };
}

/** What becomes of an app or a pod that a deployment has changed or removed. */
export interface Reversal extends VersionChoice {
  id: string;
  /** It is undefined if the deployment has removed it. */
  current: StoredVersion | undefined;
}

export interface Undo {
  deployment: DeploymentInfo;
  reversals: Reversal[];
  /** It is undefined if the deployment has only added apps and pods. */
  plan: UndoPlan | undefined;
}

export async function readUndo(deployment: DeploymentInfo): Promise<Undo> {
  const ids = listAffectedIds(deployment);
  if (ids.length === listAddedIds(deployment).length) return { deployment, reversals: [], plan: undefined };
  const [plan, apps, pods] = await Promise.all([
    fetchUndoPlan(fetchJson, deployment),
    readSomeApps(deployment.affectedApps),
    readPods(),
  ]);
  const readReversal = async (earlier: Workload): Promise<Reversal> => {
    const { id } = earlier;
    const found = definitionOf(earlier);
    const workload = apps.get(id) ?? pods.get(id);
    if (!workload) return { id, current: undefined, restored: found, skipped: [] };
    const choice = await findVersionToRestore(createVersionReader(), workload, {
      kind: 'undo',
      replaced: found.version,
    });
    return { id, current: definitionOf(workload), ...choice, ...(choice.skipped.length === 0 && { restored: found }) };
  };
  return { deployment, plan, reversals: await Promise.all(plan.earlierWorkloads.map(readReversal)) };
}

/** Whether there is another definition to send, which there isn't after a restart. */
export function hasOtherDefinition({ current, restored }: Reversal): boolean {
  return restored !== undefined && predictAction(current, toAppDefinition(restored), false).kind !== 'keep';
}

/**
 * Sends the earlier definitions. A cancellation would stamp them with a time from Marathon's own start, which disorders
 * their history. So a deployment is only cancelled if it has merely added or restarted apps.
 */
export async function undoDeployment({ deployment, reversals, plan }: Undo): Promise<unknown> {
  const { id } = deployment;
  if (!plan)
    return submitOnce({
      name: 'undoing the deployment',
      method: 'DELETE',
      path: `marathon/v2/deployments/${id}?${rollbackQuery}`,
      prepareCheck: () => prepareUndoCheck(id, listAffectedIds(deployment)),
    }).catch(explainEnd('“Remove” on an app’s page removes it.'));
  const now = await readDefinitions(listAffectedIds(deployment));
  assertUnchanged(deployment, reversals, now);
  const added = listAddedIds(deployment).flatMap((each) => now.get(each) ?? []);
  const changes = reversals.filter(hasOtherDefinition);
  if (added.length + changes.length === 0) return stopDeployment(id);
  // Added apps go first, since they may hold ports that the earlier ones need.
  for (const each of added) await ('containers' in each ? podOperations(each) : appOperations(each.id)).remove(true);
  for (const { path, ...call } of await listGroupRequests(fetchJson, plan))
    await sendChangeCall({ ...call, path: `marathon${path}` });
  for (const { id: podId, restored } of changes.filter((each) => isPod(each.restored!)))
    await replacePod(podId, JSON.stringify(restored), true, `&${rollbackQuery}`);
  return restoreApps(
    id,
    changes.filter((each) => !isPod(each.restored!)),
  );
}

/** A forced definition would overwrite what somebody has changed since the question was shown. */
function assertUnchanged(
  { version }: DeploymentInfo,
  reversals: readonly Reversal[],
  now: ReadonlyMap<string, StoredVersion>,
): void {
  const changed =
    reversals.find(({ id, current }) => now.get(id)?.version !== current?.version) ??
    [...now.values()].find((each) => each.version > version);
  if (changed)
    throw new RequestError(409, `Nothing was undone, since ${changed.id} has changed meanwhile`, {
      hint: 'Look at its versions.',
    });
}

/** One request restores them all, so that Marathon follows their dependencies. */
async function restoreApps(deploymentId: string, changes: readonly Reversal[]): Promise<unknown> {
  if (changes.length === 0) return undefined;
  const apps = changes.map(({ restored }) => toAppDefinition(restored!));
  const actions = changes.map(({ id, current }, i) => ({ id, ...predictAction(current, apps[i], false) }));
  const listIds = (test: (action: (typeof actions)[number]) => boolean) => actions.filter(test).map(({ id }) => id);
  const deployment = (await readDeployments()).find(({ id }) => id === deploymentId);
  const ids = changes.map(({ id }) => id);
  const otherIds = (deployment ? listAffectedIds(deployment) : []).filter((id) => !ids.includes(id));
  const upgradedIds = listIds(({ kind }) => kind === 'replace');
  await keepHealthyTasks([...upgradedIds, ...otherIds]);
  const startingIds = [...listIds(({ kind }) => kind !== 'remove'), ...otherIds];
  // A return to 0 instances would abandon the volume of an instance that waits for its launch.
  const stoppedIds = listIds(({ instances }) => instances.after === 0);
  return sendKeepingVolumes({ startingIds, upgradedIds: [...upgradedIds, ...stoppedIds] }, () =>
    submitOnce({
      name: 'undoing the deployment',
      method: 'PUT',
      path: `marathon/v2/apps?partialUpdate=false&force=true&${rollbackQuery}`,
      body: apps,
      prepareCheck: () => prepareChangeCheck(ids, { kind: 'putApps', apps }),
    }),
  );
}
