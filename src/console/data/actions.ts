// What users can do to apps, pods and nodes. Each function resolves when the server has accepted the request.

import type { ConsoleNode } from '#protocols/devcluster/console';
import { completePartialUpdate } from '#protocols/marathon/definition/partial-update';
import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { problems } from '#protocols/marathon/definition/problem';
import { buildAppPath } from '#protocols/marathon/id-routes';
import type { PodJson } from '#protocols/marathon/pods';
import type { AppInput } from '#protocols/marathon/types';
import { declaresPersistentVolume, listAffectedIds } from '#protocols/marathon/workload';
import type { ResidentChange } from '#protocols/operations/resident-changes';
import { withDeadline } from '#support/async/deadline';
import { toAppDefinition } from '../../features/definitions/responses.ts';
import { predictAction } from '../../features/planner/plan.ts';
import { type ComparableChange, listExpectations } from '../../features/rollout/change-outcome.ts';
import { isRestart } from '../../features/rollout/change-timing.ts';
import { type Edit, planEdit } from '../../features/rollout/edit.ts';
import { differencesOf } from '../../features/versions/differences.ts';
import { checkDelayReset, checkNodeState, checkTaskKilled, prepareChangeCheck, readDefinitions } from './arrival.ts';
import { readDeployments, readSomeApps, readVersion } from './marathon.ts';
import { keepHealthyTasks, sendKeepingVolumes } from './prepare-change.ts';
import { type ChangeCall, RequestError } from './requests.ts';
import { preparationTimeoutMs, submitOnce } from './submit-once.ts';

const appPath = (id: string) => `marathon${buildAppPath(id)}`;
const podPath = (id: string) => `marathon/v2/pods${encodeURI(id)}`;

/** A change of one app or pod. Its `path` lacks the parameter `force`. */
interface WorkloadChange extends ChangeCall {
  id: string;
  /** Names the change in an error. */
  name: string;
  /** What the request does, in the terms of the commands' check. */
  effect: ComparableChange;
}

/** The latest change of each app or pod that hasn't ended yet. */
const pendingChanges = new Map<string, Promise<unknown>>();

/** An earlier change that takes longer than this has got no response, and isn't repeated any more. */
const maxQueuedMs = 60_000;

/**
 * Sends the changes of an app or pod in the order of their clicks, so that a repeated one can't undo a later one.
 * @throws RequestError if the change has a whole definition, which would undo the earlier change that it waits for
 */
async function sendChange(change: WorkloadChange, force: boolean): Promise<unknown> {
  const { id, effect } = change;
  const earlier = pendingChanges.get(id);
  if (earlier && (effect.kind === 'putApp' || effect.kind === 'putPod'))
    throw new RequestError(409, `Nothing was sent, since another change of ${id} is still under way`, {
      hint: 'Try again when that has ended.',
    });
  const sending = Promise.resolve(earlier).then(() => sendPastOwnLocks(change, force));
  const deadline = performance.now() + maxQueuedMs;
  const ended: Promise<unknown> = withDeadline(sending, deadline, () => new Error('no response'))
    .catch(() => {})
    .then(() => pendingChanges.get(id) === ended && pendingChanges.delete(id));
  pendingChanges.set(id, ended);
  return sending;
}

/**
 * Sends a change of an app or pod. If the only deployments in the way are its own, the change is forced, since people
 * change a stuck app in order to fix it. A locked change is never sent unforced, since Marathon 1.11's refusal unlocks the app.
 */
async function sendPastOwnLocks({ id, effect, path, ...call }: WorkloadChange, force: boolean): Promise<unknown> {
  const running = (await readDeployments()).filter((each) => listAffectedIds(each).includes(id));
  const locks = running.length > 0 && (await isUnchanged(id, effect)) ? [] : running;
  if (!force && locks.flatMap(listAffectedIds).some((each) => each !== id)) {
    const { status, body } = problems.locked(locks.map((each) => each.id));
    throw new RequestError(status, body.message, body);
  }
  const isReplaced = effect.kind === 'putApp' || effect.kind === 'restartApp';
  await keepHealthyTasks(locks.flatMap(({ affectedApps }) => affectedApps).filter((each) => each !== id || isReplaced));
  const lockedIds = locks.flatMap(listAffectedIds);
  // Without a reading, only a change that cancels a deployment is held back.
  const own = await withDeadline(
    describeResidentChange(id, effect),
    performance.now() + preparationTimeoutMs,
    () => new Error('no response'),
  ).catch(
    (): ResidentChange => ({
      startingIds: locks.length > 0 ? [id] : [],
      upgradedIds: [],
      isEnding: effect.kind.startsWith('remove'),
    }),
  );
  const residents = { ...own, startingIds: [...own.startingIds, ...lockedIds.filter((each) => each !== id)] };
  return sendKeepingVolumes(residents, async () =>
    submitOnce({
      ...call,
      body: effect.kind === 'patchApp' ? await preparePatch(id, effect.fields) : call.body,
      path: `${path}${path.includes('?') ? '&' : '?'}force=${force || locks.length > 0}`,
      prepareCheck: () => prepareChangeCheck([id], effect),
      isRepeatHarmful: isRestart(effect),
    }),
  );
}

async function describeResidentChange(id: string, effect: ComparableChange): Promise<ResidentChange> {
  const current = (await readDefinitions([id])).get(id);
  if (!current) return { startingIds: [], upgradedIds: [], isEnding: effect.kind.startsWith('remove') };
  const [[, next] = []] = listExpectations(effect, new Map([[id, current]]));
  const restarts = effect.kind === 'restartApp';
  const { kind, instances } = predictAction(current, next, restarts);
  const isResident = declaresPersistentVolume(current);
  const isEnding = isResident && instances.after === 0;
  const startingIds = isResident && kind !== 'keep' && !isEnding ? [id] : [];
  return { startingIds, upgradedIds: kind === 'replace' ? startingIds : [], isRestart: restarts, isEnding };
}

/** Marathon ignores the lock, and cancels nothing, for a definition that it has already. */
async function isUnchanged(id: string, effect: ComparableChange): Promise<boolean> {
  if (effect.kind !== 'putApp') return false;
  const stored = (await readSomeApps([id])).get(id);
  return stored !== undefined && differencesOf(stored, effect.app).length === 0;
}

async function preparePatch(id: string, fields: Record<string, unknown>): Promise<object> {
  const stored = (await readSomeApps([id])).get(id);
  return stored ? completePartialUpdate(stored, fields) : fields;
}

/** What can be done to apps and pods alike. */
interface WorkloadOperations {
  scale(instances: number, force: boolean): Promise<unknown>;
  /** Replaces all instances. */
  restart(force: boolean): Promise<unknown>;
  remove(force: boolean): Promise<unknown>;
}

export function appOperations(id: string): WorkloadOperations {
  const path = appPath(id);
  return {
    scale(instances, force) {
      const effect = { kind: 'patchApp', id, fields: { instances } } as const;
      return sendChange({ id, name: nameScaling(id, instances), effect, method: 'PUT', path }, force);
    },
    restart(force) {
      const effect = { kind: 'restartApp', id } as const;
      return sendChange({ id, name: `the restart of ${id}`, effect, method: 'POST', path: `${path}/restart` }, force);
    },
    remove: (force) =>
      sendChange(
        { id, name: `the removal of ${id}`, effect: { kind: 'removeApp', id }, method: 'DELETE', path },
        force,
      ),
  };
}

/** Marathon has no partial updates of pods, so the planner chooses the definition to send. */
export function podOperations(spec: PodJson): WorkloadOperations {
  const { id } = spec;
  const path = podPath(id);
  const put = async (name: string, edit: Edit, force: boolean) => {
    const { request: effect } = planEdit(spec, edit, new Date());
    if (effect?.kind !== 'putPod') return undefined;
    return sendChange({ id, name, effect, method: 'PUT', path, body: effect.pod }, force);
  };
  return {
    scale: (instances, force) => put(nameScaling(id, instances), { instances }, force),
    restart: (force) => put(`the restart of ${id}`, 'restart', force),
    remove: (force) =>
      sendChange(
        { id, name: `the removal of ${id}`, effect: { kind: 'removePod', id }, method: 'DELETE', path },
        force,
      ),
  };
}

function nameScaling(id: string, instances: number): string {
  return instances === 0 ? `the suspension of ${id}` : `the scaling of ${id} to ${instances}`;
}

/** Goes back to a version that Marathon has kept. */
export async function restoreVersion(id: string, version: string, force: boolean): Promise<unknown> {
  const path = appPath(id);
  const app = toAppDefinition(await readVersion(id, version));
  const name = `the rollback of ${id}`;
  return sendChange({ id, name, effect: { kind: 'putApp', app }, method: 'PUT', path, body: { version } }, force);
}

/** @param text the definition as JSON; the server validates it */
export function createApp(text: string): Promise<unknown> {
  const app = parseDefinition(text);
  return createWorkload('marathon/v2/apps', text, app.id, { kind: 'putApp', app });
}

export function createPod(text: string): Promise<unknown> {
  const pod = parseDefinition(text);
  return createWorkload('marathon/v2/pods', text, pod.id, { kind: 'putPod', pod });
}

function createWorkload(path: string, body: string, id: string, effect: ComparableChange): Promise<unknown> {
  const prepareCheck = () => prepareChangeCheck([id], effect);
  return submitOnce({ name: `the creation of ${id}`, method: 'POST', path, body, prepareCheck });
}

/** Fields that the definition leaves out get their defaults. */
export function replaceApp(id: string, body: string, force: boolean, query = ''): Promise<unknown> {
  const effect = { kind: 'putApp', app: { ...parseDefinition(body), id } } as const;
  const path = `${appPath(id)}?partialUpdate=false${query}`;
  return sendChange({ id, name: `the change of ${id}`, effect, method: 'PUT', path, body }, force);
}

export function replacePod(id: string, body: string, force: boolean, query = ''): Promise<unknown> {
  const effect = { kind: 'putPod', pod: { ...parseDefinition(body), id } } as const;
  const path = podPath(id) + query.replace(/^&/, '?');
  return sendChange({ id, name: `the change of ${id}`, effect, method: 'PUT', path, body }, force);
}

/** Accepts any JSON, since it is up to the server to reject what isn't a definition. */
function parseDefinition(text: string): AppInput {
  const definition = JSON.parse(text) as Partial<AppInput> | null;
  return { ...definition, id: toAbsoluteId(String(definition?.id)) };
}

/** Resets the launch delay of an app whose tasks failed too often. */
export function resetLaunchDelay(id: string): Promise<unknown> {
  return submitOnce({
    name: `the reset of the launch delay of ${id}`,
    method: 'DELETE',
    path: `marathon/v2/queue${encodeURI(id)}/delay`,
    prepareCheck: async () => () => checkDelayReset(id),
  });
}

/** Kills a task, which Marathon then replaces. */
export function killTask(appId: string, taskId: string, force: boolean): Promise<unknown> {
  return submitOnce({
    name: `the restart of a task of ${appId}`,
    method: 'DELETE',
    path: `${appPath(appId)}/tasks/${encodeURIComponent(taskId)}?scale=false&force=${force}`,
    prepareCheck: async () => () => checkTaskKilled(appId, taskId),
    isRepeatHarmful: true,
  });
}

export type NodeAction = 'kill' | 'pause' | 'resume' | 'partition' | 'heal' | 'start';

const statesAfterAction: Readonly<Record<NodeAction, readonly ConsoleNode['state'][]>> = {
  kill: ['failed', 'stopped'],
  pause: ['paused'],
  resume: ['running', 'partitioned'],
  partition: ['partitioned'],
  heal: ['running'],
  start: ['running', 'partitioned'],
};

export function actOnNode(node: string, action: NodeAction): Promise<unknown> {
  return submitOnce({
    name: `the request to ${action} ${node}`,
    method: 'POST',
    path: `nodes/${encodeURIComponent(node)}/${action}`,
    prepareCheck: async () => () => checkNodeState(node, statesAfterAction[action]),
    // The command that the first request has started holds the cluster's lock.
    isRepeatHarmful: true,
  });
}
