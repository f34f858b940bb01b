import { messageOf } from '../../../support/errors.ts';
import { turnMs } from '../../../support/turns.ts';
import { isAway } from '../model/instance.ts';
import { followDemand, updateDemand } from './demand.ts';
import { decide } from './deployments.ts';
import { followHealth } from './health.ts';
import { followKill, killInstance } from './kills.ts';
import { matchOffers, wantedRoles } from './offers.ts';
import { followReadiness } from './readiness.ts';
import type { InstanceChange, Marathon } from './state.ts';
import { giveTokenBack } from './tokens.ts';
import { followUnreachable, scaleApp } from './upkeep.ts';

/**
 * Updates everything that depends on an input's changes. Call it after every input.
 * @returns whether there is more to do than one turn of the event loop should take: call it again in the next one
 */
export function settle(marathon: Marathon): boolean {
  const { pending, sources, effects } = marathon;
  for (const end = sources.monotonic() + turnMs; ; ) {
    try {
      if (!followNext(marathon)) break;
    } catch (error) {
      // An error in one place must not stop everything else.
      effects.log.error('handling a change failed', { error: (error as Error)?.stack ?? messageOf(error) });
    }
    if (sources.monotonic() > end) return true;
  }
  const { demand } = pending;
  pending.demand = 'same';
  if (demand !== 'same') updateDemand(marathon, wantedRoles(marathon), demand === 'more');
  return false;
}

/** @returns false when nothing is left to do */
function followNext(marathon: Marathon): boolean {
  const { changes, decisions, scales } = marathon.pending;
  const change = changes.shift();
  const toDecide = change ? undefined : takeFirst(decisions);
  const toScale = change || toDecide ? undefined : takeFirst(scales);
  if (change) follow(marathon, change);
  else if (toDecide !== undefined) decide(marathon, toDecide);
  else if (toScale !== undefined) scaleApp(marathon, toScale);
  else if (marathon.offers.length > 0) matchOffers(marathon);
  else return false;
  return true;
}

function takeFirst<T>(all: Set<T>): T | undefined {
  const [first] = all;
  if (first !== undefined) all.delete(first);
  return first;
}

/** Handles the consequences of a change of an instance. */
function follow(marathon: Marathon, change: InstanceChange): void {
  const { before, after } = change;
  // It was being killed when its agent was lost.
  if (after?.goal === 'Decommissioned' && isAway(after)) killInstance(marathon, after.id);
  if (after?.condition === 'Running' && before?.condition !== 'Running') giveTokenBack(marathon);
  followDemand(marathon, change);
  followKill(marathon, change);
  const { appId } = (after ?? before)!;
  marathon.pending.decisions.add(appId);
  if (marathon.backlog.has(appId)) marathon.pending.scales.add(appId);
  followReadiness(marathon, change);
  followHealth(marathon, change);
  followUnreachable(marathon, change);
}
