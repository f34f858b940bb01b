// Connects every request of a command or the library to #protocols/operations/resident-changes.

import {
  countDesiredInstances,
  declaresPersistentVolume,
  isPodStatus,
  listAffectedIds,
  type Workload,
} from '#protocols/marathon/workload';
import {
  prepareResidents,
  type ResidentChange,
  type ResidentEffects,
  type ResidentOptions,
  scaleResident,
} from '#protocols/operations/resident-changes';
import type { MarathonClient } from '../../../clients/marathon.ts';
import type { WorkloadDefinition } from '../../definitions/shape.ts';
import type { ChangeRequest } from '../change.ts';
import type { ChangeState } from '../change-types.ts';
import { findLocks } from './locks.ts';

/** What follows from scaling apps down before a request. */
export interface ScaledDown {
  /** The request, which now also restores the number of instances. */
  request: ChangeRequest;
  /** Starts the instances again, if Marathon doesn't store the request. */
  undo(): Promise<void>;
}

/**
 * Waits until the request can't start an instance on empty volumes, and stops the instances that would stall it.
 * @returns undefined if it has changed nothing
 * @throws DevclusterError MARATHON_CONFLICT
 */
export async function protectVolumes(
  marathon: MarathonClient,
  request: ChangeRequest,
  state: ChangeState,
  options: ResidentOptions,
): Promise<ScaledDown | undefined> {
  const effects = createEffects(marathon);
  const stopped = await prepareResidents(effects, await describeChange(marathon, request, state), options);
  if (stopped.length === 0) return undefined;
  const undo = async () => {
    for (const each of stopped) await scaleResident(effects, each, countDesiredInstances(each));
  };
  return { request: withInstancesOf(stopped, request), undo };
}

/** Waits until a deployment can be cancelled, after which nothing would show which tasks it was stopping. */
export async function protectVolumesOf(
  marathon: MarathonClient,
  ids: readonly string[],
  options: ResidentOptions,
): Promise<void> {
  await prepareResidents(createEffects(marathon), { startingIds: ids, upgradedIds: [] }, options);
}

async function describeChange(
  marathon: MarathonClient,
  request: ChangeRequest,
  state: ChangeState,
): Promise<ResidentChange> {
  const residentIds = [...state.apps.values()].filter(declaresPersistentVolume).map(({ id }) => id);
  const { locks, changes } = await findLocks(marathon, request, state);
  const lockedIds = locks.flatMap(listAffectedIds).filter((id) => !state.apps.has(id) || residentIds.includes(id));
  if (residentIds.length === 0) return { startingIds: lockedIds, upgradedIds: [] };
  const { planRequest } = await import('./request-actions.ts');
  const actions = (await planRequest(marathon, request, state.apps)).filter(
    ({ id, kind }) => kind !== 'keep' && residentIds.includes(id),
  );
  // A scaling to 0 abandons the volume of an instance that waits for its launch, which only the user may ask for.
  const isRollback = request.options?.purpose === 'rollback';
  const ending = actions.filter(({ kind, instances }) => (isRollback ? kind === 'remove' : instances.after === 0));
  const endingIds = ending.map(({ id }) => id);
  const isEnding = locks.length > 0 && ending.length > 0 && changes.every(({ instances }) => instances.after === 0);
  const startingIds = [...actions.map(({ id }) => id), ...lockedIds].filter((id) => !endingIds.includes(id));
  const upgradedIds = actions
    .filter(({ kind, instances }) => kind === 'replace' || instances.after === 0)
    .map(({ id }) => id);
  return { startingIds, upgradedIds, isEnding, isRestart: request.kind === 'restartApp' };
}

/** Every other request has whole definitions. */
function withInstancesOf(stopped: readonly Workload[], request: ChangeRequest): ChangeRequest {
  const app = request.kind === 'patchApp' && stopped.find(({ id }) => id === request.id);
  return app ? { ...request, fields: { instances: countDesiredInstances(app), ...request.fields } } : request;
}

function createEffects(marathon: MarathonClient): ResidentEffects {
  return {
    ...marathon,
    forceUpdate: (workload, body) =>
      isPodStatus(workload)
        ? marathon.putPod(body as WorkloadDefinition, { force: true })
        : marathon.patchApp(workload.id, { ...body }, { force: true }),
  };
}
