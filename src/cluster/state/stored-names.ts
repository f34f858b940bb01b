// Some keys of cluster.json have other names in the code. Every release since 0.1.0 has stored these keys, and other
// ones would need `format: 2`. This module translates them when a record is read or written.
import { isObject } from '#support/values/is-object';

/** For each part of a record, the names in the code and the keys that they are stored under. */
const storedNames = {
  record: { allocation: 'site', removedNodeAllocations: 'leftPlaces' },
  allocation: { warnings: 'remarks' },
  plannedNode: { allocation: 'site' },
};

type KeyMap = Readonly<Record<string, string>>;
type Fields = Record<string, unknown>;

/** Converts a cluster's record to the form in which it is stored. */
export function toStoredNames(record: object): object {
  const stored = renameKeys(record, storedNames.record);
  return renameNestedKeys(stored, storedNames.allocation, storedNames.plannedNode);
}

/** Converts the parsed content of cluster.json to the names that the code uses. It validates nothing. */
export function fromStoredNames(stored: object): object {
  const converted = renameNestedKeys(stored, invert(storedNames.allocation), invert(storedNames.plannedNode));
  return renameKeys(converted, invert(storedNames.record));
}

/**
 * Renames keys only at the known paths, because other parts of a record have keys that the user chose.
 * @param stored a record whose top-level keys are the stored ones
 */
function renameNestedKeys(stored: object, allocationKeys: KeyMap, nodeKeys: KeyMap): Fields {
  const result: Fields = { ...stored };
  const allocationKey = storedNames.record.allocation;
  const { [allocationKey]: allocation, plan } = result;
  if (isObject(allocation)) result[allocationKey] = renameKeys(allocation, allocationKeys);
  if (isObject(plan) && Array.isArray(plan.nodes))
    result.plan = { ...plan, nodes: plan.nodes.map((node) => renameKeys(node, nodeKeys)) };
  return result;
}

function renameKeys(value: object, newKeys: KeyMap): Fields {
  const renamed = new Map(Object.entries(newKeys));
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [renamed.get(key) ?? key, field]));
}

function invert(keys: KeyMap): KeyMap {
  return Object.fromEntries(Object.entries(keys).map(([name, storedKey]) => [storedKey, name]));
}
