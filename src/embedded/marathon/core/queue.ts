import type { OfferRefusal, PathId, Timestamp, UnusedOffer } from '../../../protocols/marathon/types.ts';
import type { Offer, Resource } from '../../../protocols/mesos/types.ts';
import type { Instance } from '../model/instance.ts';
import { reconsiderDemand } from './demand.ts';
import { type Marathon, timestamp } from './state.ts';

/** The launch queue: the instances that wait for an offer, by app, with the statistics that GET /v2/queue shows. */

const nobody: ReadonlySet<string> = new Set();

/** Returns the ids of an app's queued instances, oldest first. */
export function waitingOf(marathon: Marathon, appId: PathId): ReadonlySet<string> {
  return marathon.queue.get(appId)?.ids ?? nobody;
}

export function enqueue(marathon: Marathon, { id, appId }: Instance): void {
  let waiting = marathon.queue.get(appId);
  if (!waiting) {
    const record = { since: timestamp(marathon), processed: 0, unused: 0, refusals: {}, lastOffers: new Map() };
    marathon.queue.set(appId, (waiting = { ids: new Set(), record }));
  }
  if (waiting.ids.has(id)) return;
  waiting.ids.add(id);
  reconsiderDemand(marathon, true);
}

export function dequeue(marathon: Marathon, { id, appId }: Instance): void {
  const waiting = marathon.queue.get(appId);
  if (!waiting?.ids.delete(id)) return;
  if (waiting.ids.size === 0) marathon.queue.delete(appId);
  reconsiderDemand(marathon, false);
}

export function noteOfferUsed(marathon: Marathon, appId: PathId): void {
  const waiting = marathon.queue.get(appId);
  if (!waiting) return;
  waiting.record.processed++;
  waiting.record.lastUsedAt = timestamp(marathon);
  // Move the app to the end of the queue, so that the apps take turns.
  marathon.queue.delete(appId);
  marathon.queue.set(appId, waiting);
}

export function noteOfferRefused(
  marathon: Marathon,
  appId: PathId,
  offer: Offer,
  reasons: readonly OfferRefusal[],
): void {
  const record = marathon.queue.get(appId)?.record;
  if (!record) return;
  const now = timestamp(marathon);
  record.processed++;
  record.unused++;
  record.lastUnusedAt = now;
  const first = reasons[0] ?? 'DeclinedScarceResources';
  record.refusals[first] = (record.refusals[first] ?? 0) + 1;
  // An agent is offered to each role in turn. Only the offer to the app's own role tells what the agent lacks.
  const isForOthers = first === 'UnfulfilledRole' && offer.allocation_info?.role !== marathon.specs.get(appId)?.role;
  if (isForOthers && record.lastOffers.has(offer.agent_id.value)) return;
  record.lastOffers.set(offer.agent_id.value, unusedOffer(offer, reasons, now));
}

function unusedOffer(offer: Offer, reasons: readonly OfferRefusal[], at: Timestamp): UnusedOffer {
  return {
    offer: {
      id: offer.id.value,
      agentId: offer.agent_id.value,
      hostname: offer.hostname,
      resources: offer.resources.map((resource) => ({ ...describe(resource), role: roleOf(resource) })),
      attributes: (offer.attributes ?? []).map(describe),
    },
    reason: reasons,
    timestamp: at,
  };
}

function describe(value: Resource | NonNullable<Offer['attributes']>[number]) {
  return {
    name: value.name,
    ...('text' in value && value.text ? { text: value.text.value } : {}),
    ...(value.scalar ? { scalar: value.scalar.value } : {}),
    ...(value.ranges ? { ranges: value.ranges.range } : {}),
    ...(value.set ? { set: value.set.item } : {}),
  };
}

function roleOf(resource: Resource): string {
  return resource.reservations?.at(-1)?.role ?? resource.role ?? '*';
}
