/** Placement constraints. Source: mesos/Constraints.scala and SchedulingValidation.scala of Marathon. */

import { acceptsValue, attributeText } from '#protocols/marathon/constraint-values';
import type { Constraint } from '#protocols/marathon/types';
import type { Offer } from '#protocols/mesos/types';
import type { Instance, Placement } from './instance.ts';

const wholeNumber = /^[+-]?\d{1,10}$/;

/** The value of a constraint's field on an agent, as text; undefined when the agent has no such attribute. */
export function fieldValue(placement: Placement, field: string): string | undefined {
  switch (field) {
    case 'hostname':
    case '@hostname':
      return placement.host;
    case '@region':
      return placement.region;
    case '@zone':
      return placement.zone;
    default: {
      const attribute = placement.attributes.find(({ name }) => name === field);
      return attribute && attributeText(attribute);
    }
  }
}

/** Where an instance that uses the offer would run. */
export function placementOf(offer: Offer): Placement {
  const fault = offer.domain?.fault_domain;
  return {
    agentId: offer.agent_id.value,
    host: offer.hostname,
    ...(fault && { region: fault.region.name, zone: fault.zone.name }),
    attributes: offer.attributes ?? [],
  };
}

function countBy(values: readonly (string | undefined)[]): Map<string | undefined, number> {
  const counts = new Map<string | undefined, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return counts;
}

/**
 * Checks GROUP_BY for one more instance with this value. If the constraint names no number of groups, a new value is
 * always allowed, and a known value only if no other has fewer instances.
 */
function meetsGroupBy(
  value: string,
  groups: number,
  instances: number,
  counts: ReadonlyMap<string | undefined, number>,
): boolean {
  const countOfValue = counts.get(value);
  if (groups <= 0) return countOfValue === undefined || countOfValue <= Math.min(...counts.values());
  const evenShare = Math.floor(instances / groups);
  if (countOfValue === undefined) return counts.size < groups;
  if (countOfValue < evenShare) return true;
  let remainderLeft = instances % groups;
  for (const count of counts.values()) remainderLeft -= Math.max(0, count - evenShare);
  return countOfValue === evenShare && remainderLeft > 0;
}

/**
 * Whether the constraint allows one more instance on the offer's agent, given the placements of the existing ones.
 * @param instances the app's configured number of instances, which GROUP_BY divides
 */
export function meetsConstraint(
  constraint: Constraint,
  placements: readonly Placement[],
  offer: Placement,
  instances: number,
): boolean {
  const [field, operator, value = ''] = constraint;
  const offered = fieldValue(offer, field);
  if (!acceptsValue(constraint, offered)) return false;
  if (offered === undefined) return true;
  const values = () => placements.map((placement) => fieldValue(placement, field));
  switch (operator) {
    case 'UNIQUE':
      return !values().includes(offered);
    case 'CLUSTER':
      return value !== '' || placements.length === 0 || values()[0] === offered;
    case 'GROUP_BY':
      return meetsGroupBy(offered, wholeNumber.test(value) ? Number(value) : 0, instances, countBy(values()));
    case 'MAX_PER':
      return values().filter((each) => each === offered).length < Number(value);
    default:
      return true;
  }
}

/** The instances by the value of one field. */
type Groups = readonly (readonly Instance[])[];

/** The difference in size between the largest and the smallest group, not counting the ids in `without`. */
function sizeSpread(groups: Groups, without: ReadonlySet<string>): number {
  const sizes = groups.map((group) => group.filter(({ id }) => !without.has(id)).length);
  return Math.max(...sizes) - Math.min(...sizes);
}

function instancesOfLargestGroups(groups: Groups, without: ReadonlySet<string>): Instance[] {
  const remainingGroups = groups.map((group) => group.filter(({ id }) => !without.has(id)));
  const sizes = remainingGroups.map((group) => group.length);
  const largestSize = Math.max(...sizes);
  return largestSize === Math.min(...sizes)
    ? []
    : remainingGroups.filter((group) => group.length === largestSize).flat();
}

/**
 * Selects up to `count` instances to kill so that GROUP_BY constraints stay as even as possible. There may be fewer,
 * and none if the app has no such constraint.
 */
export function selectToKeepEven(
  constraints: readonly Constraint[],
  instances: readonly Instance[],
  count: number,
): Instance[] {
  if (count <= 0) return [];
  if (count >= instances.length) return [...instances];
  const distributions = constraints
    .filter(([, operator]) => operator === 'GROUP_BY')
    .map(([field]): Groups => {
      const groups = Map.groupBy(instances, ({ placement }) => placement && fieldValue(placement, field));
      return [...groups.values()];
    });
  if (distributions.length === 0) return [];

  const chosen: Instance[] = [];
  const chosenIds = new Set<string>();
  while (chosen.length < count) {
    const candidates = [
      ...[...distributions]
        .sort((a, b) => sizeSpread(b, chosenIds) - sizeSpread(a, chosenIds))
        .flatMap((groups) => instancesOfLargestGroups(groups, chosenIds)),
      ...instances.filter(({ id }) => !chosenIds.has(id)),
    ];
    const next = candidates.find((candidate) => {
      const without = new Set(chosenIds).add(candidate.id);
      return distributions.every((groups) => {
        const after = sizeSpread(groups, without);
        return after <= 1 || after < sizeSpread(groups, new Set());
      });
    });
    if (!next) break;
    chosen.push(next);
    chosenIds.add(next.id);
  }
  return chosen;
}
