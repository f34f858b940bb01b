// Decides what an id names, and what the user may have meant by it. Everything in this file is pure.

import { isRoot, parentsOf } from '#protocols/marathon/definition/path-id';
import { findClosestWord } from '#support/text/closest-word';

export type IdKind = 'app' | 'pod' | 'group';
export type IdIndex = ReadonlyMap<string, IdKind>;

export const workloadKinds: readonly IdKind[] = ['app', 'pod'];

/** Indexes apps, pods and the groups around them, without the root. A caller that treats both alike passes one list. */
export function indexIds(appIds: readonly string[], podIds: readonly string[] = []): IdIndex {
  const groupIds = [...appIds, ...podIds].flatMap(parentsOf).filter((id) => !isRoot(id));
  const toEntries = (ids: readonly string[], kind: IdKind) => ids.map((id) => [id, kind] as const);
  return new Map([...toEntries(appIds, 'app'), ...toEntries(podIds, 'pod'), ...toEntries(groupIds, 'group')]);
}

/** @param kinds what the command takes, by default everything. Other ids are neither found nor suggested. */
export function resolveId(
  index: IdIndex,
  id: string,
  kinds?: readonly IdKind[],
): { kind: IdKind | 'unknown'; suggestion?: string | undefined } {
  const ids = [...index].flatMap(([each, kind]) => (!kinds || kinds.includes(kind) ? each : []));
  if (ids.includes(id)) return { kind: index.get(id)! };
  // A group begins like its members, so it makes an abbreviation of its only member ambiguous.
  const memberIds = ids.filter((each) => index.get(each) !== 'group');
  const suggestion = findBySuffix(id, ids) ?? findClosestWord(id, ids) ?? findClosestWord(id, memberIds);
  return { kind: 'unknown', suggestion };
}

/** The user may have left out the group, as in /web for /shop/web. */
export function findBySuffix(id: string, ids: readonly string[]): string | undefined {
  const matches = ids.filter((each) => each.endsWith(id));
  return matches.length === 1 ? matches[0] : undefined;
}

/** Lists the ids that a name without its first slash may stand for. An exact id is the only match. */
export function matchShortName(name: string, index: IdIndex): string[] {
  const id = `/${name}`;
  return index.has(id) ? [id] : [...index.keys()].filter((each) => each.endsWith(id)).sort();
}
