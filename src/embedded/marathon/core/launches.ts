import type { CallOutcome } from '../../../protocols/mesos/scheduler/driver.ts';
import type { OfferOperation } from '../../../protocols/mesos/types.ts';
import { type Instance, isReleasable, launchOf } from '../model/instance.ts';
import { noteCondition } from './delays.ts';
import { noteFailure } from './failures.ts';
import { forgetInstance, putInstance, reschedule } from './instances.ts';
import { definitionOf } from './specs.ts';
import { type Marathon, type OfferUse, type OpenOffer, timestamp } from './state.ts';

/**
 * Sends the ACCEPT for a matched offer, leaving out the uses that were cancelled meanwhile. This runs only after the
 * offer's instances are stored, because the next leader must know of every task that may run.
 */
export function useMatchedOffer(marathon: Marathon, open: OpenOffer): void {
  const uses = open.uses.filter((use) => stands(marathon, use));
  const offer_ids = [open.offer.id];
  if (uses.length === 0) {
    // Set no filter, since the change that cancelled the uses may need the same resources at once.
    marathon.effects.call({ type: 'DECLINE', decline: { offer_ids, filters: { refuse_seconds: 0 } } });
    return;
  }
  for (const use of uses) {
    if (use.for !== 'launch') continue;
    marathon.counters.launched++;
    const instance = marathon.instances.get(use.instanceId);
    const spec = instance && definitionOf(marathon, instance);
    // The launch delay restarts here and not at the match, so that all instances that waited for it launch together.
    if (spec) noteCondition(marathon, spec, 'Provisioned');
  }
  marathon.underWay.set(open.offer.id.value, uses);
  const operations = together(uses.flatMap((use) => use.operations));
  marathon.effects.call({ type: 'ACCEPT', accept: { offer_ids, operations, filters: { refuse_seconds: 0 } } });
}

/** Returns whether the use of an offer is still needed. A launch is also removed from the unsent ones. */
function stands(marathon: Marathon, use: OfferUse): boolean {
  const instance = marathon.instances.get(use.instanceId);
  switch (use.for) {
    case 'release':
      return !instance || isReleasable(instance);
    case 'reservation':
      return instance?.goal === 'Running' && instance.reservation !== undefined;
    case 'launch':
      return marathon.unsent.delete(use.launch) && instance?.goal === 'Running' && launchOf(instance) === use.launch;
  }
}

/** Combines the operations on one offer, with all tasks in one LAUNCH. */
function together(operations: readonly OfferOperation[]): OfferOperation[] {
  const tasks = operations.flatMap(({ launch }) => launch?.task_infos ?? []);
  const others = operations.filter(({ launch }) => !launch);
  return tasks.length > 0 ? [{ type: 'LAUNCH', launch: { task_infos: tasks } }, ...others] : others;
}

/** Expunges released instances if the master took the ACCEPT, and reverts the offer's uses if it certainly didn't. */
export function offerUsed(marathon: Marathon, offerId: string, outcome: CallOutcome): void {
  const uses = marathon.underWay.get(offerId) ?? [];
  marathon.underWay.delete(offerId);
  if (outcome === 'taken') {
    for (const use of uses)
      if (use.for === 'release' && stands(marathon, use) && isLastRelease(marathon, use))
        forgetInstance(marathon, use.instanceId);
    return;
  }
  marathon.effects.log.warn('accepting an offer failed', { offer: offerId, instances: uses.length, outcome });
  // The master didn't respond. The reconciliation after the next subscription will show what happened.
  if (outcome === 'unknown') return;
  for (const use of uses) takeBack(marathon, use, outcome === 'unsent' ? undefined : outcome.refused);
}

/**
 * Whether nothing stays reserved after this release. A pod's volumes belong to its executor, so they may be offered
 * later than the resources of its tasks.
 */
function isLastRelease(marathon: Marathon, { instanceId, operations }: OfferUse): boolean {
  const reservation = marathon.instances.get(instanceId)?.reservation;
  return !reservation?.removal || operations.some(({ type }) => type === 'DESTROY');
}

/** @param refused why the master rejected the ACCEPT; undefined if the call never reached the master */
function takeBack(marathon: Marathon, use: OfferUse, refused: string | undefined): void {
  const instance = marathon.instances.get(use.instanceId);
  if (!instance || use.for === 'release') return;
  if (use.for === 'reservation') {
    const { reservation: _r, placement: _p, ...free } = instance;
    if (instance.condition === 'Scheduled') putInstance(marathon, free);
    return;
  }
  if (instance.condition !== 'Provisioned' || launchOf(instance) !== use.launch) return;
  if (refused !== undefined) fail(marathon, instance, refused);
  if (instance.goal === 'Running') reschedule(marathon, instance);
  else forgetInstance(marathon, instance.id);
}

function fail(marathon: Marathon, instance: Instance, message: string): void {
  const spec = definitionOf(marathon, instance);
  if (spec) noteCondition(marathon, spec, 'Error');
  const failed: Instance = { ...instance, condition: 'Error', since: timestamp(marathon) };
  noteFailure(marathon, failed, {
    task_id: { value: launchOf(instance) ?? instance.id },
    state: 'TASK_ERROR',
    message,
  });
  putInstance(marathon, failed);
}
