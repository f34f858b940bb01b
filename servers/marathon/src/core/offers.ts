/**
 * Matches offers from Mesos with the launch queue. An offer is used to launch instances, to reserve resources for
 * persistent volumes, or to release obsolete reservations. launches.ts sends the ACCEPT once the match is stored.
 *
 * As upstream, reserving and launching take separate offers. Otherwise a dropped reservation would lose the launch too.
 */

import type { RemovalNote } from '#protocols/devcluster/trash';
import { serializeApp } from '#protocols/marathon/definition/normalize';
import { serializePod } from '#protocols/marathon/definition/normalize-pod';
import { bindEndpoints } from '#protocols/marathon/pod-environment';
import type { PathId } from '#protocols/marathon/types';
import type { Offer, OfferOperation } from '#protocols/mesos/types';
import { firstTaskId, nextTaskId } from '../model/ids.ts';
import { type ContainerTask, type Instance, isReleasable, launchIdOf } from '../model/instance.ts';
import {
  constraintPlacements,
  matchOffer,
  type OfferMatch,
  type ResourcePool,
  remainingOffer,
} from '../model/offer-match.ts';
import { buildTaskGroup } from '../model/pod/task-group.ts';
import { buildRelayTask } from '../model/relay-task.ts';
import {
  buildReleaseOperations,
  buildReserveOperations,
  findReleasableResources,
  hasVolumesOf,
} from '../model/reservation.ts';
import { hasPersistentVolumes, isPod, type RunSpec } from '../model/run-spec.ts';
import { buildTask } from '../model/task-builder.ts';
import { instancesOf, putInstance } from './instances.ts';
import { findLaunchDelayEnd } from './launch-delays.ts';
import { queuedInstanceIdsOf, recordOfferMismatch, recordOfferUsed } from './launch-queue.ts';
import { takeLaunchToken } from './launch-tokens.ts';
import { enforcesRole, hasConfigOf, runSpecOf } from './specs.ts';
import { currentTimestamp, type MarathonState, type OpenOffer } from './state.ts';

interface Candidate {
  readonly instance: Instance;
  readonly spec: RunSpec;
}

/** Uses each new offer that has obsolete reservations to release them, and keeps the others for {@link matchOffers}. */
export function receiveOffers(marathon: MarathonState, offers: readonly Offer[]): void {
  for (const offer of offers) {
    const openOffer: OpenOffer = { offer, rest: offer, uses: [], tried: new Set() };
    const releasable = findReleasableResources(offer, (instanceId) => isReservationObsolete(marathon, instanceId));
    for (const [instanceId, resources] of releasable)
      openOffer.uses.push({
        for: 'release',
        instanceId,
        operations: buildReleaseOperations(resources, buildRemovalNote(marathon, instanceId)),
      });
    if (releasable.size > 0) {
      rememberTrashedApps(marathon, offer, [...releasable.keys()]);
      marathon.afterStore.push({ do: 'use offer', offer: openOffer });
    } else if (marathon.trashed.get(offer.agent_id.value)?.some((id) => marathon.queue.has(id)))
      // An app whose data is in this agent's trash tries this agent first: a restore then needs no copy, and the app
      // keeps its address.
      marathon.offers.unshift(openOffer);
    else marathon.offers.push(openOffer);
  }
}

const maxTrashedApps = 100;

function rememberTrashedApps(
  { trashed, instances, effects }: MarathonState,
  { agent_id }: Offer,
  instanceIds: readonly string[],
): void {
  const apps = instanceIds.flatMap((id) => instances.get(id)?.appId ?? []);
  trashed.set(agent_id.value, [...(trashed.get(agent_id.value) ?? []), ...apps].slice(-maxTrashedApps));
  effects.store.saveTrashedApps(Object.fromEntries(trashed));
}

/** Builds the note that the agent keeps in its trash with the instance's destroyed volumes. */
function buildRemovalNote(marathon: MarathonState, instanceId: string): RemovalNote | undefined {
  const instance = marathon.instances.get(instanceId);
  const removal = instance?.reservation?.removal;
  if (!instance || !removal) return undefined;
  const spec = runSpecOf(marathon, instance);
  return { ...removal, definition: spec && (isPod(spec) ? serializePod(spec) : serializeApp(spec)) };
}

/** Whether the instance is unknown, or has ended for good. */
function isReservationObsolete(marathon: MarathonState, instanceId: string): boolean {
  const instance = marathon.instances.get(instanceId);
  return !instance || isReleasable(instance);
}

/** A round tries at most this many apps on one offer before it moves on to the next offer. */
const maxAppsPerOfferAndRound = 20;

/**
 * Matches the open offers in one round: each offer gets at most one instance, which spreads instances over agents, and
 * the apps take turns. When nothing is left to try, the offers are accepted or declined.
 */
export function matchOffers(marathon: MarathonState): void {
  let hasTriedAnyApp = false;
  for (const openOffer of marathon.offers) {
    if (openOffer.uses.length >= marathon.options.maxInstancesPerOffer) continue;
    let triesLeft = maxAppsPerOfferAndRound;
    for (const appId of marathon.queue.keys()) {
      if (marathon.tokens.left === 0) break;
      if (openOffer.tried.has(appId)) continue;
      hasTriedAnyApp = true;
      openOffer.tried.add(appId);
      const wasUsed = useOffer(marathon, openOffer, appId);
      if (wasUsed) openOffer.tried.delete(appId);
      if (wasUsed || --triesLeft === 0) break;
    }
  }
  if (!hasTriedAnyApp) acceptOrDeclineOffers(marathon);
}

function acceptOrDeclineOffers(marathon: MarathonState): void {
  const { offers, options, tokens, queue } = marathon;
  marathon.offers = [];
  for (const offer of offers) if (offer.uses.length > 0) marathon.afterStore.push({ do: 'use offer', offer });
  const unused = offers.filter(({ uses }) => uses.length === 0).map(({ offer }) => offer.id);
  if (unused.length === 0) return;
  // If launch tokens have run out, use the master's short default filter, so that the offers come again soon.
  const filters =
    tokens.left === 0 && queue.size > 0 ? {} : { filters: { refuse_seconds: options.declineOfferMs / 1000 } };
  marathon.effects.call({ type: 'DECLINE', decline: { offer_ids: unused, ...filters } });
}

/** Uses the rest of the offer for one instance of the app. @returns false if it doesn't fit */
function useOffer(marathon: MarathonState, openOffer: OpenOffer, appId: PathId): boolean {
  const candidate = findCandidateForOffer(marathon, appId, openOffer.rest);
  if (!candidate) {
    const queuedInstance = findNextToLaunch(marathon, appId)?.instance;
    // A reservation with `askedAt` was only just requested, so its absence from an offer is no mismatch yet.
    if (queuedInstance?.reservation && !queuedInstance.reservation.askedAt)
      recordOfferMismatch(marathon, appId, openOffer.offer, ['NoCorrespondingReservationFound']);
    return false;
  }
  const { spec, pool } = candidate;
  const { options, sources } = marathon;
  const match = matchOffer(openOffer.rest, spec, {
    config: options,
    placements: spec.constraints.length > 0 ? listPlacements(marathon, candidate) : [],
    random: sources.random,
    now: sources.now(),
    pool,
    fixedPorts: options.fixedPorts,
    maintenanceMode: options.maintenanceMode,
    drainingMs: options.drainingMs,
  });
  if (match.kind === 'mismatch') {
    recordOfferMismatch(marathon, appId, openOffer.offer, match.reasons);
    return false;
  }
  if (pool.kind === 'reservable') makeReservation(marathon, openOffer, candidate, match);
  else if (!takeLaunchToken(marathon)) return false;
  else provisionInstance(marathon, openOffer, candidate, match);
  openOffer.rest = remainingOffer(openOffer.rest, match);
  recordOfferUsed(marathon, appId);
  return true;
}

/** Lists the placements that constrain a candidate. One of an old version must also respect the current version's tasks. */
function listPlacements(marathon: MarathonState, { instance, spec }: Candidate) {
  const current = marathon.specs.get(spec.id) ?? spec;
  const isCurrent = (other: Instance) => hasConfigOf(marathon, other, spec) || hasConfigOf(marathon, other, current);
  return constraintPlacements(spec, instancesOf(marathon, spec.id), isCurrent, instance);
}

/**
 * Chooses the app's instance to match with the offer, and the pool of resources that it may use. An instance with a
 * reservation can only use its own reserved resources.
 */
function findCandidateForOffer(
  marathon: MarathonState,
  appId: PathId,
  offer: Offer,
): (Candidate & { readonly pool: ResourcePool }) | undefined {
  const first = findNextToLaunch(marathon, appId);
  if (!first || !hasPersistentVolumes(first.spec)) return first && { ...first, pool: { kind: 'free' } };
  const withReservation = findNextToLaunch(
    marathon,
    appId,
    (instance) => instance.reservation !== undefined && hasVolumesOf(offer, instance),
  );
  if (withReservation) return { ...withReservation, pool: { kind: 'reserved', instance: withReservation.instance } };
  const withoutReservation = findNextToLaunch(marathon, appId, ({ reservation }) => reservation === undefined);
  return withoutReservation && { ...withoutReservation, pool: { kind: 'reservable' } };
}

/** Returns the oldest queued instance that `fits` and isn't held back by a launch delay. */
function findNextToLaunch(
  marathon: MarathonState,
  appId: PathId,
  fits: (instance: Instance) => boolean = () => true,
): Candidate | undefined {
  let delayedSpec: RunSpec | undefined;
  for (const instanceId of queuedInstanceIdsOf(marathon, appId)) {
    const instance = marathon.instances.get(instanceId);
    const spec = instance && runSpecOf(marathon, instance);
    if (!spec || spec === delayedSpec || !fits(instance)) continue;
    if (findLaunchDelayEnd(marathon, spec) === undefined) return { instance, spec };
    delayedSpec = spec;
  }
  return undefined;
}

function makeReservation(
  marathon: MarathonState,
  openOffer: OpenOffer,
  { instance, spec }: Candidate,
  match: OfferMatch,
): void {
  const { options, sources } = marathon;
  const { operations, volumes } = buildReserveOperations(spec, match, {
    instance,
    offer: openOffer.offer,
    now: sources.now(),
    random: sources.random,
    ...(options.principal === undefined ? {} : { principal: options.principal }),
  });
  openOffer.uses.push({ for: 'reservation', instanceId: instance.id, operations });
  const reservation = { volumes, askedAt: currentTimestamp(marathon) };
  // The instance stays queued until an offer includes its new volumes.
  putInstance(marathon, { ...instance, role: spec.role, placement: match.placement, reservation });
}

function provisionInstance(
  marathon: MarathonState,
  openOffer: OpenOffer,
  { instance, spec }: Candidate,
  match: OfferMatch,
): void {
  const stagedAt = currentTimestamp(marathon);
  const { operation, ...tasks } = buildLaunch(marathon, openOffer.offer, { instance, spec, stagedAt }, match);
  const { healthy: _h, activeSince: _a, unreachableSince: _u, reservation, ...kept } = instance;
  const provisioned: Instance = {
    ...kept,
    appVersion: spec.version,
    condition: 'Provisioned',
    since: stagedAt,
    placement: match.placement,
    ...(reservation && { reservation: { volumes: reservation.volumes } }),
    ...tasks,
  };
  const id = launchIdOf(provisioned)!;
  marathon.unsent.add(id);
  openOffer.uses.push({ for: 'launch', instanceId: instance.id, launch: id, operations: [operation] });
  putInstance(marathon, provisioned);
}

/** Builds the instance's next task (for a pod, its tasks) and the operation that launches it. */
function buildLaunch(
  marathon: MarathonState,
  offer: Offer,
  { instance, spec, stagedAt }: Candidate & { readonly stagedAt: string },
  match: OfferMatch,
): Pick<Instance, 'task' | 'containers'> & { readonly operation: OfferOperation } {
  const { options, sources } = marathon;
  const context = { config: options, random: sources.random, enforceRole: enforcesRole(marathon, spec.id) };
  if (!isPod(spec)) {
    const id = instance.task ? nextTaskId(instance.task.id) : firstTaskId(instance.id);
    const interception = marathon.interceptions.get(spec.id);
    const task = interception
      ? buildRelayTask(spec, offer, match, { ...context, taskId: id }, interception.relays)
      : buildTask(spec, offer, match, { ...context, taskId: id });
    const hostPorts = match.hostPorts.filter((port) => port !== undefined);
    return {
      task: { id, hostPorts, stagedAt, ipAddresses: [], ...(interception && { interceptionId: interception.id }) },
      operation: { type: 'LAUNCH', launch: { task_infos: [task] } },
    };
  }
  const previousTaskIds = new Map(instance.containers?.map(({ name, id }) => [name, id]));
  const endpoints = bindEndpoints(spec, match.hostPorts);
  const containers = spec.containers.map(({ name }): ContainerTask => {
    // A container that is new in the pod continues the numbering of the instance's earlier tasks.
    const previousId = previousTaskIds.get(name) ?? instance.containers?.[0]?.id.replace(/[^.]+(\.\d+)$/, `${name}$1`);
    const hostPorts = endpoints.flatMap(({ container, bound }) => (container === name ? (bound ?? []) : []));
    const id = previousId === undefined ? firstTaskId(instance.id, name) : nextTaskId(previousId);
    return { name, id, hostPorts, stagedAt, ipAddresses: [] };
  });
  const taskIds = containers.map(({ id }) => id);
  return {
    containers,
    operation: buildTaskGroup(spec, offer, match, { ...context, instanceId: instance.id, taskIds }),
  };
}

/** The roles that need offers now, to launch something or to release resources. */
export function findRolesNeedingOffers(marathon: MarathonState): Set<string> {
  const roles = new Set<string>();
  for (const id of marathon.releasable) roles.add(marathon.instances.get(id)?.role ?? marathon.options.mesosRole);
  if (marathon.tokens.left === 0) return roles;
  for (const appId of marathon.queue.keys()) {
    const first = findNextToLaunch(marathon, appId);
    if (!first) continue;
    if (!hasPersistentVolumes(first.spec)) {
      roles.add(first.spec.role);
      continue;
    }
    const withoutReservation = findNextToLaunch(marathon, appId, ({ reservation }) => reservation === undefined);
    if (withoutReservation) roles.add(withoutReservation.spec.role);
    // A reservation belongs to the role that the app had when it was made.
    const withReservation = findNextToLaunch(marathon, appId, ({ reservation }) => reservation !== undefined);
    if (withReservation) roles.add(withReservation.instance.role);
  }
  return roles;
}
