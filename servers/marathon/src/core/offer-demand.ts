/**
 * Controls the flow of offers from the master. Offers are revived for the roles that have an instance to launch or a
 * reservation to release, and suppressed for all other roles.
 */
import { isActive, isReleasable } from '../model/instance.ts';
import type { InstanceChange, MarathonState } from './state.ts';
import { scheduleTimer } from './timers.ts';

/**
 * Notes that the roles which need offers may have changed. The master is told after the pending work is done.
 * @param reviveDeclined whether offers that were declined earlier may be useful now
 */
export function markDemandChanged(marathon: MarathonState, reviveDeclined: boolean): void {
  if (reviveDeclined) marathon.pending.demand = 'more';
  else if (marathon.pending.demand === 'same') marathon.pending.demand = 'other';
}

/**
 * Suppresses the roles that need no more offers and revives the others, at most once in `--min_revive_offers_interval`.
 * @param roles the roles that need offers now
 */
export function updateDemand(marathon: MarathonState, roles: ReadonlySet<string>, reviveDeclined: boolean): void {
  const { demand } = marathon;
  const previousRoles = demand.neededRoles;
  demand.neededRoles = roles;
  if (marathon.framework.subscribedAt === undefined) return;
  const idleRoles = [...previousRoles.difference(roles).difference(demand.suppressed)];
  if (idleRoles.length > 0) {
    demand.suppressed = new Set([...demand.suppressed, ...idleRoles]);
    marathon.effects.call({ type: 'SUPPRESS', suppress: { roles: idleRoles } });
  }
  for (const role of roles)
    if (reviveDeclined || !previousRoles.has(role) || demand.suppressed.has(role)) demand.toRevive.add(role);
  if (demand.toRevive.size === 0 || demand.reviving) return;
  const waitMs = demand.lastRevive + marathon.options.minReviveOffersMs - marathon.sources.monotonic();
  demand.reviving = waitMs > 0;
  if (demand.reviving) scheduleTimer(marathon, waitMs, { do: 'revive offers' });
  else reviveOffers(marathon);
}

export function reviveOffers(marathon: MarathonState): void {
  const { demand } = marathon;
  demand.reviving = false;
  const roles = demand.toRevive.intersection(demand.neededRoles);
  demand.toRevive.clear();
  if (marathon.framework.subscribedAt === undefined || roles.size === 0) return;
  demand.lastRevive = marathon.sources.monotonic();
  demand.suppressed = demand.suppressed.difference(roles);
  marathon.effects.call({ type: 'REVIVE', revive: { roles: [...roles] } });
}

/** Revives the roles that were suppressed in the subscription, but have come to need offers since it was sent. */
export function reviveNeededRoles(marathon: MarathonState): void {
  const { demand } = marathon;
  demand.toRevive.clear();
  for (const role of demand.neededRoles) if (demand.suppressed.has(role)) demand.toRevive.add(role);
  if (demand.toRevive.size > 0) reviveOffers(marathon);
}

/** Requests offers again if the change of an instance has freed resources, or has left a reservation to use or release. */
export function updateDemandAfterChange(marathon: MarathonState, { before, after }: InstanceChange): void {
  // A queued instance may fit into the resources that this instance has freed.
  const freesResources = marathon.queue.size > 0 && before && isActive(before) && !(after && isActive(after));
  // Reserved resources must be offered before they can be released or used for the instance's next task.
  const isReserved = after?.condition === 'Scheduled' && after.reservation !== before?.reservation;
  if (freesResources || isReserved || (after && isReleasable(after))) markDemandChanged(marathon, true);
  else if (before && isReleasable(before)) markDemandChanged(marathon, false);
}
