// The steps before each request that keep Marathon 1.11 from stopping healthy tasks, or that warn where nothing can.

import type { MarathonEvent } from '#protocols/marathon/types';
import { listAffectedIds } from '#protocols/marathon/workload';
import { type UpgradeEffects, wipeFailedUpgrades } from '#protocols/operations/failed-upgrades';
import { ifFound } from '#support/errors';
import type { Progress } from '#support/logging/progress';
import { isUnreachable } from '../../clients/http.ts';
import type { MarathonClient } from '../../clients/marathon.ts';
import type { Destination } from '../targets/destination.ts';
import type { ChangeRequest } from './change.ts';
import type { ChangeState } from './change-types.ts';
import {
  mayStopHealthyTasks,
  type RiskCheck,
  warnOfRiskyCancellation,
  warnOfRiskyChange,
} from './healthy-task-warning.ts';
import { findLocks } from './internal/locks.ts';
import type { BeforeSend } from './submit-once.ts';

export interface TaskGuard extends RiskCheck {
  progress: Pick<Progress, 'warn'> & Partial<Pick<Progress, 'note'>>;
  /** On the clock of `performance.now()`. */
  deadline?: number;
}

/** This limits the wait for stopping tasks if the caller has no timeout. */
const defaultTimeoutMs = 300_000;

/** Makes `submitOnce` protect the healthy tasks from each request, and then take the caller's own step before it is sent. */
export function withHealthyTasksKept(guard: TaskGuard, beforeSend?: BeforeSend): BeforeSend {
  return async (change, before) => {
    await warnOfRiskyChange(guard, change, before.apps);
    await wipeUpgradesOf(guard, await listReplacedUpgrades(guard, change, before));
    return beforeSend?.(change, before);
  };
}

/** Protects the healthy tasks from the reversal of a deployment of which only the id is known. */
export async function prepareCancellation(guard: TaskGuard, deploymentId: string): Promise<void> {
  if (!mayStopHealthyTasks(guard.destination)) return;
  const deployment = (await guard.destination.marathon.deployments()).find(({ id }) => id === deploymentId);
  if (!deployment) return;
  await warnOfRiskyCancellation(guard, listAffectedIds(deployment));
  await wipeUpgradesOf(guard, deployment.affectedApps);
}

/** Lists the apps of the deployments that the request cancels. Those that it leaves as they are lose their lock too. */
async function listReplacedUpgrades(
  { destination }: TaskGuard,
  request: ChangeRequest,
  state: ChangeState,
): Promise<readonly string[]> {
  if (state.deployments.length === 0 || !mayStopHealthyTasks(destination)) return [];
  if (request.kind === 'cancelDeployment')
    return state.deployments.find(({ id }) => id === request.id)?.affectedApps ?? [];
  const { locks, changes } = await findLocks(destination.marathon, request, state);
  const scaledOrRemoved = changes.filter(({ kind }) => kind !== 'replace').map(({ id }) => id);
  return locks.flatMap(({ affectedApps }) => affectedApps).filter((id) => !scaledOrRemoved.includes(id));
}

async function wipeUpgradesOf(guard: TaskGuard, ids: readonly string[]): Promise<void> {
  const { destination, progress, signal, deadline = performance.now() + defaultTimeoutMs } = guard;
  const { marathon, scheduledIds } = destination;
  const effects: UpgradeEffects = {
    ...marathon,
    findApp: (id) => ifFound(marathon.app(id)),
    findVersion: (id, version) => ifFound(marathon.version(id, version)),
  };
  for (const id of await wipeFailedUpgrades(effects, ids, {
    deadline,
    signal,
    scheduledIds,
    isUnanswered: isUnreachable,
  }))
    progress.note?.(`  ${id}: removed the unfinished upgrade's tasks first, to keep the healthy ones`);
}

/** Returns a client whose event streams tell the destination which instances wait for their launch. */
export function withScheduledIdsRecorded({ marathon, scheduledIds }: Destination): MarathonClient {
  const record = (event: MarathonEvent) => {
    if (event.eventType !== 'instance_changed_event') return;
    const ids = scheduledIds?.get(event.runSpecId) ?? new Set();
    if (event.condition === 'Scheduled') scheduledIds?.set(event.runSpecId, ids.add(event.instanceId));
    else ids.delete(event.instanceId);
  };
  return {
    ...marathon,
    async *events(signal, types) {
      for await (const event of marathon.events(signal, types)) {
        record(event);
        yield event;
      }
    },
  };
}
