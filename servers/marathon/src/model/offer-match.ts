/** Whether an offer fits an app or a pod. Source: mesos/ResourceMatcher.scala of Marathon. */

import type { ModelConfig } from '#protocols/marathon/definition/config';
import { type OfferDeclineReason, offerDeclineReasons } from '#protocols/marathon/types';
import { subtractRanges } from '#protocols/mesos/ranges';
import { anyRole, roundScalar } from '#protocols/mesos/resources';
import type { Offer, Resource } from '#protocols/mesos/types';
import { meetsConstraint, placementOf } from './constraints.ts';
import { type Instance, isScheduledOrTerminal, type Placement } from './instance.ts';
import { portResources, takePorts } from './port-match.ts';
import { isForAnInstance, isReservedFor, takeVolumes, type VolumeToCreate } from './reservation.ts';
import {
  hasPersistentVolumes,
  persistentVolumesOf,
  type RunSpec,
  requestedHostPorts,
  resourcesOf,
} from './run-spec.ts';

/** The resources that one instance takes from an offer. */
export interface OfferMatch {
  readonly kind: 'match';
  /** Resources as in the offer (with role, reservation and allocation), ports included. */
  readonly resources: readonly Resource[];
  /** One entry per port definition or mapping, in their order; undefined where a mapping has no host port. */
  readonly hostPorts: readonly (number | undefined)[];
  readonly placement: Placement;
  /** Volumes to create on the resources, if these must be reserved first. */
  readonly volumes?: readonly VolumeToCreate[];
}

export interface OfferMismatch {
  readonly kind: 'mismatch';
  /** All reasons that were found, in the order in which /v2/queue lists them. The statistics count the first one. */
  readonly reasons: readonly OfferDeclineReason[];
}

/** Which resources of the offer may be used. */
export type ResourcePool =
  | { readonly kind: 'free' }
  /** Unreserved resources, which will be reserved for an instance with persistent volumes. */
  | { readonly kind: 'reservable' }
  /** The resources that are reserved for this instance. */
  | { readonly kind: 'reserved'; readonly instance: Instance };

export interface MatchContext {
  readonly config: ModelConfig;
  /** The placements that constraints compare with, see {@link constraintPlacements}. */
  readonly placements: readonly Placement[];
  readonly random: () => number;
  /** The default is `free`: the resources that aren't reserved for any instance. */
  readonly pool?: ResourcePool;
  /** These ports are only given to apps that request them by number. */
  readonly fixedPorts?: readonly number[] | undefined;
  /** Whether offers of agents in maintenance are declined. The default is true. */
  readonly maintenanceMode?: boolean;
  /** How long before an agent's maintenance its offers are declined. The default is 0. */
  readonly drainingMs?: number;
  /** Milliseconds since 1970. */
  readonly now: number;
}

/**
 * Returns the placements of the existing instances that constraints must consider.
 *
 * An instance counts if it has a task of the current configuration. Older ones don't count, so that a new instance may
 * run beside the one that it replaces.
 *
 * An instance with a reservation counts whether it runs or not. The exception is a stopped one when `next` has a
 * reservation too: instances that were scaled down must not keep `next` from returning to its data.
 *
 * As in Marathon's TaskLauncherActor.scala, an unreachable instance doesn't count, but an inactive one does until it is
 * expunged. Upstream expunges it as soon as that is due. Here it only stops counting then, so that its task survives if
 * the agent was merely late in reaching a new master.
 * @param next the instance to be placed
 */
export function constraintPlacements(
  app: RunSpec,
  instances: readonly Instance[],
  hasCurrentConfig: (instance: Instance) => boolean,
  next?: Pick<Instance, 'id' | 'reservation'>,
): Placement[] {
  const placements: Placement[] = [];
  for (const instance of instances) {
    if (!instance.placement || instance.id === next?.id) continue;
    const reservationCounts = next?.reservation ? instance.goal === 'Running' : instance.goal !== 'Decommissioned';
    const holdsReservation = instance.reservation !== undefined && reservationCounts;
    const isLost =
      isScheduledOrTerminal(instance) || instance.condition === 'Unreachable' || isDueForExpunge(instance, app);
    const runsCurrentConfig = !isLost && hasCurrentConfig(instance);
    if (holdsReservation || runsCurrentConfig) placements.push(instance.placement);
  }
  return placements;
}

/** The role that a resource is reserved for, in either of Mesos' formats. */
export function roleOf(resource: Resource): string {
  return resource.reservations?.at(-1)?.role ?? resource.role ?? anyRole;
}

function acceptedRoles(app: RunSpec, config: ModelConfig): readonly string[] {
  if (app.acceptedResourceRoles) return app.acceptedResourceRoles;
  switch (config.defaultAcceptedResourceRoles) {
    case 'any':
      return [anyRole, app.role];
    case 'reserved':
      return [app.role];
    case 'unreserved':
      return [anyRole];
  }
}

/** Takes an amount of the scalar `name` from the resources, in their order. Returns undefined if there isn't enough. */
function takeScalar(resources: readonly Resource[], name: string, amount: number): Resource[] | undefined {
  const taken: Resource[] = [];
  let missingAmount = amount;
  for (const resource of resources) {
    if (missingAmount <= 0) break;
    // Disks other than the root disk are only for volumes.
    if (resource.name !== name || resource.disk?.source) continue;
    const value = Math.min(missingAmount, resource.scalar?.value ?? 0);
    if (value <= 0) continue;
    taken.push({ ...resource, scalar: { value: roundScalar(value) } });
    missingAmount = roundScalar(missingAmount - value);
  }
  return missingAmount > 0 ? undefined : taken;
}

function isInMaintenance(offer: Offer, { now, maintenanceMode = true, drainingMs = 0 }: MatchContext): boolean {
  if (!offer.unavailability || !maintenanceMode) return false;
  const { start, duration } = offer.unavailability;
  const begin = start.nanoseconds / 1e6 - drainingMs;
  return now >= begin && (!duration || now < start.nanoseconds / 1e6 + duration.nanoseconds / 1e6);
}

/** Apps without GPUs avoid agents that have some. */
function wastesGpus(app: RunSpec, offer: Offer, config: ModelConfig): boolean {
  const label = app.labels.GPU_SCHEDULING_BEHAVIOR;
  const behaviour =
    label === 'restricted' || label === 'unrestricted' ? label : (config.gpuSchedulingBehavior ?? 'restricted');
  return (
    behaviour === 'restricted' &&
    resourcesOf(app).gpus === 0 &&
    offer.resources.some(({ name, scalar }) => name === 'gpus' && (scalar?.value ?? 0) > 0)
  );
}

const scalars = [
  ['cpus', 'InsufficientCpus'],
  ['mem', 'InsufficientMemory'],
  ['disk', 'InsufficientDisk'],
  ['gpus', 'InsufficientGpus'],
] as const;

/** Returns the offered resources, except for persistent volumes, that the app may take from this pool. */
function findUsableResources(offer: Offer, app: RunSpec, pool: ResourcePool, config: ModelConfig): Resource[] {
  const roles = acceptedRoles(app, config);
  const isInPool = (resource: Resource): boolean => {
    if (pool.kind === 'reserved') return isReservedFor(resource, offer.framework_id.value, pool.instance.id);
    if (isForAnInstance(resource) || !roles.includes(roleOf(resource))) return false;
    return pool.kind === 'free' || roleOf(resource) === anyRole;
  };
  return offer.resources.filter((resource) => !resource.disk?.persistence && !resource.revocable && isInPool(resource));
}

function isOfferedToOtherRole(offer: Offer, app: RunSpec, pool: ResourcePool): boolean {
  const offeredTo = offer.allocation_info?.role;
  return offeredTo !== undefined && offeredTo !== (pool.kind === 'reserved' ? pool.instance.role : app.role);
}

/** The disk resources that an instance's persistent volumes take from an offer. */
interface VolumeMatch {
  readonly disks: readonly Resource[];
  /** The MiB that new volumes need on the agent's root disk. */
  readonly rootDisk: number;
  /** The volumes to create, if the instance has no reservation yet. */
  readonly volumes?: readonly VolumeToCreate[];
  readonly mismatch?: OfferDeclineReason;
}

/** Finds disks for new volumes, or the existing volumes of an instance that has a reservation. */
function matchVolumes(offer: Offer, app: RunSpec, pool: ResourcePool, usable: readonly Resource[]): VolumeMatch {
  const nothing = { disks: [], rootDisk: 0 };
  switch (pool.kind) {
    case 'free':
      // Instances with persistent volumes only run on reserved resources.
      return hasPersistentVolumes(app) ? { ...nothing, mismatch: 'NoCorrespondingReservationFound' } : nothing;
    case 'reservable':
      return takeVolumes(usable, persistentVolumesOf(app)) ?? { ...nothing, mismatch: 'InsufficientDisk' };
    case 'reserved': {
      const ids = new Set(pool.instance.reservation?.volumes.map(({ persistenceId }) => persistenceId));
      const disks = offer.resources.filter(({ disk }) => disk?.persistence && ids.has(disk.persistence.id));
      return { disks, rootDisk: 0, ...(disks.length < ids.size && { mismatch: 'NoCorrespondingReservationFound' }) };
    }
  }
}

/** Takes the app's cpus, memory, disk and GPUs, and lists a reason for each kind that is insufficient. */
function matchScalars(app: RunSpec, usable: readonly Resource[], extraDisk: number) {
  const demand = resourcesOf(app);
  const taken: Resource[] = [];
  const mismatches: OfferDeclineReason[] = [];
  for (const [name, reason] of scalars) {
    const part = takeScalar(usable, name, demand[name] + (name === 'disk' ? extraDisk : 0));
    if (part) taken.push(...part);
    else mismatches.push(reason);
  }
  return { taken, mismatches };
}

/** Matches one instance of the app against an offer. Every check runs, since /v2/queue reports all reasons. */
export function matchOffer(offer: Offer, app: RunSpec, context: MatchContext): OfferMatch | OfferMismatch {
  const pool = context.pool ?? { kind: 'free' };
  const usable = findUsableResources(offer, app, pool, context.config);
  const placement = placementOf(offer);
  const { disks, rootDisk, volumes, mismatch: volumeMismatch } = matchVolumes(offer, app, pool, usable);
  const { taken, mismatches } = matchScalars(app, usable, rootDisk);
  // An instance with data keeps its ports, since clients may have stored its address.
  const rules = pool.kind === 'reserved' ? { earlier: pool.instance.task?.hostPorts } : { avoided: context.fixedPorts };
  const ports = takePorts(requestedHostPorts(app), usable, context.random, rules);

  const reasons = new Set(mismatches);
  if (usable.length === 0 || isOfferedToOtherRole(offer, app, pool)) reasons.add('UnfulfilledRole');
  if (!app.constraints.every((constraint) => meetsConstraint(constraint, context.placements, placement, app.instances)))
    reasons.add('UnfulfilledConstraint');
  if (volumeMismatch) reasons.add(volumeMismatch);
  if (isInMaintenance(offer, context)) reasons.add('AgentMaintenance');
  if (wastesGpus(app, offer, context.config)) reasons.add('DeclinedScarceResources');
  if (!ports) reasons.add('InsufficientPorts');
  if (!ports || reasons.size > 0)
    return { kind: 'mismatch', reasons: offerDeclineReasons.filter((reason) => reasons.has(reason)) };
  return {
    kind: 'match',
    resources: [...disks, ...taken, ...portResources(ports)],
    hostPorts: ports.map((offered) => offered?.port),
    placement,
    ...(volumes && { volumes }),
  };
}

/** Identifies a resource of an offer, whatever its amount. Matches keep the order of members. */
function keyOf({ scalar: _s, ranges: _r, set: _i, ...rest }: Resource): string {
  return JSON.stringify(rest);
}

/** The offer without the resources of a match, for further instances. */
export function remainingOffer(offer: Offer, match: OfferMatch): Offer {
  const copies = match.resources.map((resource) => ({ ...resource }));
  const taken = Map.groupBy(copies, keyOf);
  const takenPorts = match.resources.filter(({ name }) => name === 'ports');
  const resources = offer.resources.flatMap((resource): Resource[] => {
    // An offer may list a port for several roles, but only one task can listen on it.
    const parts = resource.name === 'ports' ? takenPorts : taken.get(keyOf(resource));
    if (!parts) return [resource];
    if (resource.scalar) {
      const whole = resource.scalar.value;
      let left = whole;
      // An offer may have several resources of the same kind: what one doesn't cover is taken from the next.
      for (const part of parts) {
        const value = Math.min(left, part.scalar?.value ?? 0);
        left = roundScalar(left - value);
        if (part.scalar) part.scalar = { value: roundScalar(part.scalar.value - value) };
      }
      return left > 0 ? [{ ...resource, scalar: { value: left } }] : [];
    }
    const range = subtractRanges(
      resource.ranges?.range ?? [],
      parts.flatMap((part) => part.ranges?.range ?? []),
    );
    return range.length > 0 ? [{ ...resource, ranges: { range } }] : [];
  });
  return { ...offer, resources };
}

/** Whether an instance's strategy expunges it as soon as it is inactive, as the default one does. */
function isDueForExpunge({ condition }: Instance, { unreachableStrategy: strategy }: RunSpec): boolean {
  if (condition !== 'UnreachableInactive' || strategy === 'disabled') return false;
  return strategy.expungeAfterSeconds <= strategy.inactiveAfterSeconds;
}
