// An app without a health check counts as up after a second, but may give up on a missing server later than that. Such
// an app is checked again when another batch of the command has succeeded.

import { publishIgnoredError } from '#support/ignored-errors';
import { followChanges } from '../../app-state/observe.ts';
import { withMaskedOutput } from '../../loading/masked-output.ts';
import { emptyChange } from '../../rollout/change.ts';
import type { Peer } from '../../rollout/peers.ts';
import { runDeployment } from '../../rollout/run-deployment.ts';
import type { Command } from '../types.ts';

export interface CrashWatch extends Disposable {
  /** Begins to watch the apps of the batch with this index, which has succeeded. */
  add(index: number, ids: readonly string[]): void;
  /** Lists the batches that have had a crash since their last check. */
  listCrashed(): number[];
  /** Waits until the batch's crashed apps run again. @throws DevclusterError as a deployment does */
  recheck(index: number, peer: Peer): Promise<void>;
  /** Whether a batch before this one is being checked again. */
  isRechecking(before: number): boolean;
  waitForRechecks(before: number): Promise<void>;
}

export function watchLateCrashes(command: Command): CrashWatch {
  const stop = new AbortController();
  const podIds = command.request.batches.flatMap(({ steps }) => steps.filter(({ isPod }) => isPod)).map(({ id }) => id);
  const indexes = new Map<string, number>();
  const crashed = new Map<number, Set<string>>();
  const rechecks = new Map<number, Promise<void>>();
  const listRechecks = (before: number) => [...rechecks].flatMap(([index, end]) => (index < before ? end : []));
  void followChanges(
    command.destination.marathon,
    (_isBroken, event) => {
      if (event?.eventType !== 'status_update_event' || !isCrash(event, podIds)) return;
      const index = indexes.get(event.appId);
      if (index !== undefined) crashed.getOrInsert(index, new Set()).add(event.appId);
    },
    stop.signal,
  );
  return {
    add(index, ids) {
      for (const id of ids) indexes.set(id, index);
    },
    listCrashed: () => [...crashed].flatMap(([index, ids]) => (ids.size > 0 && !rechecks.has(index) ? index : [])),
    recheck(index, peer) {
      const ids = [...crashed.get(index)!];
      const end = checkAgain(command, ids, peer).finally(() => {
        rechecks.delete(index);
        for (const id of ids) crashed.get(index)!.delete(id);
      });
      rechecks.set(index, end);
      return end.catch((error: unknown) => {
        for (const [id, own] of indexes) if (own === index) indexes.delete(id);
        throw error;
      });
    },
    isRechecking: (before) => listRechecks(before).length > 0,
    async waitForRechecks(before) {
      await Promise.allSettled(listRechecks(before));
    },
    [Symbol.dispose]: () => stop.abort(),
  };
}

/** Marathon also restarts an app that exits with 0, whereas a pod's container may be meant to. */
function isCrash({ appId, taskStatus }: { appId: string; taskStatus: string }, podIds: readonly string[]): boolean {
  return taskStatus === 'TASK_FAILED' || (taskStatus === 'TASK_FINISHED' && !podIds.includes(appId));
}

async function checkAgain(
  { context, destination, request, options }: Command,
  apps: string[],
  peer: Peer,
): Promise<void> {
  const deployment = { title: `check ${apps.join(', ')} again`, apps, change: emptyChange, peer };
  const ownContext = { ...context, signal: AbortSignal.any([context.signal]) };
  try {
    await withMaskedOutput(ownContext, request.definitions, (masked) =>
      runDeployment(masked, destination, deployment, options),
    );
  } catch (error) {
    peer.leave(false);
    throw error;
  }
  peer.leave(true);
  await Promise.all(apps.map((id) => destination.marathon.excuseCrashes(id).catch(publishIgnoredError)));
}
