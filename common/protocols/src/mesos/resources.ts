/**
 * Arithmetic on Mesos resources. All functions are pure, and work on the refined form: a reservation is a stack in
 * `reservations` (absent when unreserved), and neither `role` nor `reservation` is set. `refineResource` converts
 * anything that clients send; `toPreRefinementForm` and `toEndpointForm` convert to what clients read. Scalars have
 * three decimals, as in Mesos. Source: src/common/resources.cpp, resources_utils.cpp and values.cpp of Apache Mesos.
 */

import { splitList } from '#support/text/split-list';
import { attributeValue } from './attributes.ts';
import { formatRanges, mergeRanges, parseRanges, subtractRanges } from './ranges.ts';
import type { ReservationInfo, Resource, ValueRange } from './types.ts';

/** The text or object is invalid; the message can be sent to clients. */
export class ResourceError extends Error {}

/** Resources in the format of `/state`: numbers, ranges as `[1-2, 5-6]`, sets as `{a, b}`. */
export type ResourcesState = { cpus: number; gpus: number; mem: number; disk: number } & Record<
  string,
  number | string
>;

export const roundScalar = (value: number) => Math.round(value * 1000) / 1000;

/** The role of unreserved resources. */
export const anyRole = '*';

/** The role that a resource is reserved for, `*` if it is unreserved. */
export function reservedFor(resource: Resource): string {
  return resource.reservations?.at(-1)?.role ?? anyRole;
}

export function isReserved(resource: Resource): boolean {
  return (resource.reservations?.length ?? 0) > 0;
}

/**
 * Converts a resource to the refined form, with only the fields of its type, scalars rounded and ranges merged. It may
 * be in the pre-refinement form (`role`, `reservation`) or in the endpoint form (both).
 * @throws ResourceError
 */
export function refineResource(resource: Resource): Resource {
  const { name, type } = resource;
  if (typeof name !== 'string' || name === '') throw new ResourceError('Empty resource name');
  const refined: Resource = { name, type, ...refineValue(resource) };

  const reservations = refineReservations(resource);
  if (reservations.length > 0) refined.reservations = reservations;
  if (resource.allocation_info?.role) refined.allocation_info = { role: resource.allocation_info.role };
  if (resource.disk) refined.disk = resource.disk;
  if (resource.revocable) refined.revocable = {};
  if (resource.shared) refined.shared = {};
  return refined;
}

/** Validates the one member that holds the value for the resource's type. */
function refineValue({ name, type, scalar, ranges, set }: Resource): Pick<Resource, 'scalar' | 'ranges' | 'set'> {
  switch (type) {
    case 'SCALAR': {
      const value = Number(scalar?.value);
      if (!scalar || !Number.isFinite(value)) throw new ResourceError(`Invalid scalar resource: '${name}'`);
      if (value < 0) throw new ResourceError('Invalid scalar resource: value < 0');
      return { scalar: { value: roundScalar(value) } };
    }
    case 'RANGES':
      if (!Array.isArray(ranges?.range)) throw new ResourceError(`Invalid ranges resource: '${name}'`);
      return { ranges: { range: mergeRanges(ranges.range.map((range) => refineRange(name, range))) } };
    case 'SET': {
      if (!Array.isArray(set?.item)) throw new ResourceError(`Invalid set resource: '${name}'`);
      const items = set.item.map(String);
      if (new Set(items).size !== items.length) throw new ResourceError('Invalid set resource: duplicated elements');
      return { set: { item: items } };
    }
    default:
      throw new ResourceError(`Unsupported resource type for '${name}'`);
  }
}

function refineRange(resourceName: string, { begin, end }: ValueRange): ValueRange {
  const range = { begin: Number(begin), end: Number(end) };
  if (!Number.isSafeInteger(range.begin) || !Number.isSafeInteger(range.end) || range.begin < 0)
    throw new ResourceError(`Invalid ranges resource: '${resourceName}'`);
  if (range.begin > range.end) throw new ResourceError('Invalid ranges resource: begin > end');
  return range;
}

function refineReservations(resource: Resource): ReservationInfo[] {
  if (resource.reservations && resource.reservations.length > 0)
    return resource.reservations.map(({ type, role, principal, labels }) => ({
      type: type ?? 'DYNAMIC',
      role: role ?? anyRole,
      ...(principal === undefined ? {} : { principal }),
      ...(labels === undefined ? {} : { labels }),
    }));
  if (resource.role === undefined || resource.role === anyRole) {
    if (resource.reservation && resource.role === anyRole)
      throw new ResourceError("Invalid reservation: role '*' cannot be dynamically reserved");
    return [];
  }
  const { principal, labels } = resource.reservation ?? {};
  return [
    {
      type: resource.reservation ? 'DYNAMIC' : 'STATIC',
      role: resource.role,
      ...(principal === undefined ? {} : { principal }),
      ...(labels === undefined ? {} : { labels }),
    },
  ];
}

/** Refines and merges resources. @throws ResourceError */
export function refineResources(resources: readonly Resource[] | undefined): Resource[] {
  return addResources([], (resources ?? []).map(refineResource));
}

/** Resources with equal keys can be merged. */
function keyOf(resource: Resource): string {
  let key = `${resource.name}/${resource.allocation_info?.role ?? ''}`;
  if (resource.reservations) key += JSON.stringify(resource.reservations);
  if (resource.disk) key += JSON.stringify(resource.disk);
  if (resource.revocable) key += '/revocable';
  if (resource.shared) key += '/shared';
  return key;
}

function isEmpty(resource: Resource): boolean {
  switch (resource.type) {
    case 'SCALAR':
      return (resource.scalar?.value ?? 0) <= 0;
    case 'RANGES':
      return (resource.ranges?.range.length ?? 0) === 0;
    case 'SET':
      return (resource.set?.item.length ?? 0) === 0;
    case 'TEXT':
      return true;
  }
}

function addOne(a: Resource, b: Resource): Resource {
  switch (a.type) {
    case 'SCALAR':
      return { ...a, scalar: { value: roundScalar((a.scalar?.value ?? 0) + (b.scalar?.value ?? 0)) } };
    case 'RANGES':
      return { ...a, ranges: { range: mergeRanges([...(a.ranges?.range ?? []), ...(b.ranges?.range ?? [])]) } };
    case 'SET':
      return { ...a, set: { item: [...new Set([...(a.set?.item ?? []), ...(b.set?.item ?? [])])] } };
    case 'TEXT':
      return a;
  }
}

function subtractOne(a: Resource, b: Resource): Resource {
  switch (a.type) {
    case 'SCALAR':
      return { ...a, scalar: { value: roundScalar((a.scalar?.value ?? 0) - (b.scalar?.value ?? 0)) } };
    case 'RANGES':
      return { ...a, ranges: { range: subtractRanges(a.ranges?.range ?? [], b.ranges?.range ?? []) } };
    case 'SET': {
      const removed = new Set(b.set?.item);
      return { ...a, set: { item: (a.set?.item ?? []).filter((item) => !removed.has(item)) } };
    }
    case 'TEXT':
      return a;
  }
}

/** The sum: resources with the same name, reservation, allocation and disk are merged, empty ones dropped. */
export function addResources(...summands: readonly (readonly Resource[])[]): Resource[] {
  const byKey = new Map<string, Resource>();
  for (const summand of summands) {
    for (const resource of summand) {
      if (isEmpty(resource)) continue;
      const key = keyOf(resource);
      const sum = byKey.get(key);
      byKey.set(key, sum ? addOne(sum, resource) : resource);
    }
  }
  return [...byKey.values()];
}

/** `from` without `removed`; what `from` doesn't have is ignored. */
export function subtractResources(from: readonly Resource[], removed: readonly Resource[]): Resource[] {
  const byKey = new Map(from.map((resource) => [keyOf(resource), resource]));
  for (const resource of removed) {
    const key = keyOf(resource);
    const rest = byKey.get(key);
    if (rest) byKey.set(key, subtractOne(rest, resource));
  }
  return [...byKey.values()].filter((resource) => !isEmpty(resource));
}

/** Whether `whole` includes all of `part`. */
export function containsResources(whole: readonly Resource[], part: readonly Resource[]): boolean {
  const remainderByKey = new Map(whole.map((resource) => [keyOf(resource), resource]));
  for (const resource of part) {
    if (isEmpty(resource)) continue;
    const key = keyOf(resource);
    const rest = remainderByKey.get(key);
    if (!rest || !containsOne(rest, resource)) return false;
    remainderByKey.set(key, subtractOne(rest, resource));
  }
  return true;
}

function containsOne(a: Resource, b: Resource): boolean {
  switch (a.type) {
    case 'SCALAR':
      return roundScalar(b.scalar?.value ?? 0) <= roundScalar(a.scalar?.value ?? 0);
    case 'RANGES':
      return subtractRanges(b.ranges?.range ?? [], a.ranges?.range ?? []).length === 0;
    case 'SET': {
      const items = new Set(a.set?.item);
      return (b.set?.item ?? []).every((item) => items.has(item));
    }
    case 'TEXT':
      return false;
  }
}

/** Allocates all resources to `role`. */
export function allocateTo(role: string, resources: readonly Resource[]): Resource[] {
  return resources.map((resource) => ({ ...resource, allocation_info: { role } }));
}

/** Allocates those resources to `role` that aren't allocated yet. */
export function allocateRest(role: string, resources: readonly Resource[]): Resource[] {
  return resources.map((resource) =>
    resource.allocation_info ? resource : { ...resource, allocation_info: { role } },
  );
}

/** The same resources without their allocation, merged. */
export function unallocate(resources: readonly Resource[]): Resource[] {
  return addResources(resources.map(({ allocation_info: _, ...resource }) => resource));
}

/** The role to which a task's resources are allocated, which is the same for all of them. */
export function allocationRole(resources: readonly Resource[] | undefined): string | undefined {
  return resources?.find((resource) => resource.allocation_info?.role)?.allocation_info?.role;
}

/** The sum of the scalars of this name. */
export function scalarOf(resources: readonly Resource[] | undefined, name: string): number {
  let sum = 0;
  for (const resource of resources ?? []) if (resource.name === name) sum += resource.scalar?.value ?? 0;
  return roundScalar(sum);
}

/** All ranges of this name, merged. */
export function rangesOf(resources: readonly Resource[] | undefined, name: string): ValueRange[] {
  return mergeRanges((resources ?? []).filter((r) => r.name === name).flatMap((r) => r.ranges?.range ?? []));
}

/**
 * The resources that may be offered to a framework of `role`: unreserved ones, and those reserved for the role or a
 * parent of it.
 */
export function offerableTo(role: string, resources: readonly Resource[]): Resource[] {
  return resources.filter((resource) => {
    const owner = reservedFor(resource);
    return owner === anyRole || owner === role || role.startsWith(`${owner}/`);
  });
}

/** Reserved resources by the role they are reserved for. */
export function reservationsByRole(resources: readonly Resource[]): Map<string, Resource[]> {
  return Map.groupBy(resources.filter(isReserved), reservedFor);
}

export function unreservedOf(resources: readonly Resource[]): Resource[] {
  return resources.filter((resource) => !isReserved(resource));
}

/**
 * The form for frameworks without RESERVATION_REFINEMENT: `role`, and `reservation` if it is dynamic.
 * @returns undefined for a refined reservation, which has no old form
 */
export function toPreRefinementForm(resource: Resource): Resource | undefined {
  const { reservations, ...rest } = resource;
  if (!reservations || reservations.length === 0) return { ...rest, role: anyRole };
  if (reservations.length > 1) return undefined;
  const { role = anyRole, type, principal, labels } = reservations[0]!;
  if (type !== 'DYNAMIC') return { ...rest, role };
  const reservation = {
    ...(principal === undefined ? {} : { principal }),
    ...(labels === undefined ? {} : { labels }),
  };
  return { ...rest, role, reservation };
}

/** The form of the operator endpoints, with both old and refined fields. */
export function toEndpointForm(resources: readonly Resource[]): Resource[] {
  return resources.map((resource) => {
    const preRefinementForm = toPreRefinementForm(resource);
    if (!preRefinementForm) return resource;
    return resource.reservations ? { ...preRefinementForm, reservations: resource.reservations } : preRefinementForm;
  });
}

/** Resources in the format of `/state`; cpus, gpus, mem and disk are always present. */
export function resourcesToState(resources: readonly Resource[] | undefined): ResourcesState {
  const state: ResourcesState = { disk: 0, mem: 0, gpus: 0, cpus: 0 };
  const ranges = new Map<string, ValueRange[]>();
  const sets = new Map<string, string[]>();
  for (const resource of resources ?? []) {
    const name = resource.revocable ? `${resource.name}_revocable` : resource.name;
    switch (resource.type) {
      case 'SCALAR':
        state[name] = roundScalar(((state[name] as number | undefined) ?? 0) + (resource.scalar?.value ?? 0));
        break;
      case 'RANGES':
        ranges.getOrInsert(name, []).push(...(resource.ranges?.range ?? []));
        break;
      case 'SET':
        sets.getOrInsert(name, []).push(...(resource.set?.item ?? []));
        break;
      case 'TEXT':
        break;
    }
  }
  for (const [name, list] of ranges) state[name] = formatRanges(mergeRanges(list));
  for (const [name, items] of sets) state[name] = `{${[...new Set(items)].join(', ')}}`;
  return state;
}

/** `reserved_resources` of `/state`: the same format for each role with reservations. */
export function reservedToState(resources: readonly Resource[]): Record<string, ResourcesState> {
  const state: Record<string, ResourcesState> = {};
  for (const [role, reserved] of reservationsByRole(resources)) state[role] = resourcesToState(reserved);
  return state;
}

/** The text in Mesos' messages: `cpus(allocated: *):0.1; ports:[1-2]`, `{}` for nothing. */
export function formatResources(resources: readonly Resource[]): string {
  if (resources.length === 0) return '{}';
  return resources.map(formatResource).join('; ');
}

function formatResource(resource: Resource): string {
  const marks: string[] = [];
  if (resource.allocation_info?.role) marks.push(`(allocated: ${resource.allocation_info.role})`);
  if (resource.reservations && resource.reservations.length > 0) {
    const stack = resource.reservations.map(({ type, role, principal }) =>
      [type ?? 'DYNAMIC', role ?? anyRole, ...(principal === undefined ? [] : [principal])].join(','),
    );
    marks.push(`(reservations: [${stack.map((entry) => `(${entry})`).join(',')}])`);
  }
  if (resource.disk?.persistence)
    marks.push(`[${resource.disk.persistence.id}:${resource.disk.volume?.container_path ?? ''}]`);
  if (resource.revocable) marks.push('{REV}');
  if (resource.shared) marks.push('<SHARED>');
  return `${resource.name}${marks.join('')}:${attributeValue(resource)}`;
}

/**
 * Parses the `--resources` flag of an agent: `cpus:4;mem:2048;ports:[21000-24000];bugs(role):{a,b}` or a JSON array. A
 * role in parentheses makes a static reservation.
 * @throws ResourceError
 */
export function parseResources(text: string, defaultRole: string = anyRole): Resource[] {
  const trimmed = text.trim();
  if (trimmed.startsWith('[')) return parseJson(trimmed, defaultRole);
  const resources: Resource[] = [];
  for (const part of trimmed.split(/[;\n]/)) {
    if (part.trim() === '') continue;
    const match = /^\s*([^:(]+?)\s*(?:\(\s*([^)]*?)\s*\))?\s*:(.*)$/s.exec(part);
    if (!match) throw new ResourceError(`Bad value for resources, missing or extra ':' in ${part.trim()}`);
    const role = match[2] ?? defaultRole;
    resources.push({
      ...parseValue(match[1]!, match[3]!.trim()),
      ...(role === anyRole ? {} : { reservations: [{ type: 'STATIC' as const, role }] }),
    });
  }
  return refineResources(resources);
}

function parseValue(name: string, text: string): Resource {
  const ranges = parseRanges(text);
  if (ranges) return { name, type: 'RANGES', ranges: { range: ranges } };
  const set = /^\{(.*)\}$/s.exec(text)?.[1];
  if (set !== undefined) return { name, type: 'SET', set: { item: splitList(set) } };
  if (text === '' || !Number.isFinite(Number(text)))
    throw new ResourceError(`Bad value for resource '${name}': '${text}' is not a number, [ranges] or {set}`);
  return { name, type: 'SCALAR', scalar: { value: Number(text) } };
}

function parseJson(text: string, defaultRole: string): Resource[] {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    throw new ResourceError(`Failed to parse resources JSON: ${(error as Error).message}`);
  }
  return refineResources(
    (parsed as Resource[]).map((resource) => {
      if (typeof resource !== 'object' || resource === null) throw new ResourceError('A resource must be an object');
      const hasRole = resource.role !== undefined || (resource.reservations?.length ?? 0) > 0;
      return hasRole || defaultRole === anyRole ? resource : { ...resource, role: defaultRole };
    }),
  );
}
