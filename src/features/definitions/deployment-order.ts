import { isIdInGroup, parentsOf, rootPath, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import type { GroupInput } from '../../clients/marathon.ts';
import { type Definitions, isPod } from './definition.ts';
import type { GroupShape, WorkloadDefinition } from './shape.ts';

export type Batch = Pick<Definitions, 'apps' | 'groups' | 'enclosingGroups'>;

type EntryKind = 'apps' | 'groups';

/** An app, a pod or a group at the top of a file. */
interface Entry {
  kind: EntryKind;
  definition: WorkloadDefinition | GroupInput;
  enclosingGroups: readonly GroupShape[];
  /** The entries that must be deployed before this one, or together with it. */
  needs: Set<Entry>;
}

/**
 * Divides files into deployments, and orders each deployment after those that contain its `dependencies`, because
 * Marathon respects dependencies only within one deployment. Otherwise the files keep their order. The apps of a file
 * stay together, unless another deployment has to come between them.
 * @param preparedIds the apps whose dependencies must run before their own deployment begins
 */
export function orderByDependencies(files: readonly Batch[], preparedIds: readonly string[] = []): Batch[] {
  let pending = files.flatMap(divideFile);
  linkEntries(pending.flat());
  const done = new Set<Entry>();
  const ordered: Entry[][] = [];
  while (pending.length > 0) {
    const next = selectNext(pending, done, preparedIds);
    ordered.push(next);
    for (const entry of next) done.add(entry);
    pending = pending.map((entries) => entries.filter((entry) => !done.has(entry))).filter(({ length }) => length > 0);
  }
  return ordered.map(toBatch);
}

function toBatch(entries: readonly Entry[]): Batch {
  const select = (kind: EntryKind) =>
    entries.filter((entry) => entry.kind === kind).map(({ definition }) => definition);
  const enclosingGroups = [...new Set(entries.flatMap((entry) => entry.enclosingGroups))];
  return { apps: select('apps'), groups: select('groups'), ...(enclosingGroups.length > 0 && { enclosingGroups }) };
}

/** Lists for each of the ordered deployments the indexes of the earlier ones that it depends on, or overlaps with. */
export function listRelatedBatches(batches: readonly Batch[]): number[][] {
  const [definers, containers] = [new Map<string, Set<number>>(), new Map<string, Set<number>>()];
  return batches.map(listBatchMembers).map((members, index) => {
    const ids = members.flatMap(({ id, dependencies }) => [id, ...dependencies]);
    const related = ids.flatMap((id) => [
      containers.get(id),
      ...[id, ...parentsOf(id)].map((each) => definers.get(each)),
    ]);
    const earlier = [...new Set(related.flatMap((indexes) => [...(indexes ?? [])]))];
    for (const { id } of members) {
      definers.getOrInsert(id, new Set()).add(index);
      for (const parent of parentsOf(id)) containers.getOrInsert(parent, new Set()).add(index);
    }
    return earlier;
  });
}

/** Lists the dependencies of an app, and of the groups around it. */
export function listDependencies(batch: Batch, app: string): string[] {
  return listBatchMembers(batch).flatMap(({ id, dependencies }) => (isIdInGroup(app, id) ? dependencies : []));
}

function listBatchMembers(batch: Batch) {
  return divideFile(batch).flat().flatMap(listEntryMembers);
}

/** An app that was taken out of its groups still has their dependencies. */
function listEntryMembers({ kind, definition, enclosingGroups }: Entry) {
  const inherited = enclosingGroups.flatMap((group) => listMembers('groups', group, rootPath)[0]!.dependencies);
  return listMembers(kind, definition, rootPath).map(({ id, dependencies }) => ({
    id,
    dependencies: [...dependencies, ...inherited],
  }));
}

/** All apps of a file change in one deployment; each pod and each group needs its own. */
function divideFile({ apps, groups, enclosingGroups = [] }: Batch): Entry[][] {
  const toEntry = (kind: EntryKind) => (definition: WorkloadDefinition) => ({
    kind,
    definition,
    enclosingGroups: enclosingGroups.filter(({ id }) => isIdInGroup(definition.id, id)),
    needs: new Set<Entry>(),
  });
  const podsAndGroups = [...apps.filter(isPod).map(toEntry('apps')), ...groups.map(toEntry('groups'))];
  const plainApps = apps.filter((app) => !isPod(app)).map(toEntry('apps'));
  return [...(plainApps.length > 0 ? [plainApps] : []), ...podsAndGroups.map((entry) => [entry])];
}

/** Fills in `needs`. Depending on a group means depending on everything in it. */
function linkEntries(entries: readonly Entry[]): void {
  const members = entries.flatMap((entry) => listEntryMembers(entry).map((member) => ({ ...member, entry })));
  const entriesById = new Map<string, Set<Entry>>();
  const lastDefined = new Map<string, Entry>();
  for (const { id, entry } of members) {
    // Of two definitions with one id, the second must still win.
    entry.needs.add(lastDefined.get(id) ?? entry);
    lastDefined.set(id, entry);
    for (const each of [id, ...parentsOf(id)]) entriesById.getOrInsert(each, new Set()).add(entry);
  }
  for (const { dependencies, entry } of members)
    for (const needed of dependencies.flatMap((id) => [...(entriesById.get(id) ?? [])])) entry.needs.add(needed);
}

/** Lists a definition and everything in it, with absolute ids. Objects of the library haven't been validated. */
function listMembers(kind: string, definition: GroupInput, base: string): { id: string; dependencies: string[] }[] {
  const id = toAbsoluteId(definition.id, base);
  const listAt = (field: string) => [definition[field] ?? []].flat();
  const dependencies = listAt('dependencies').map((each) => toAbsoluteId(String(each), kind === 'groups' ? id : base));
  const inside = (kind === 'groups' ? ['apps', 'pods', 'groups'] : []).flatMap((field) =>
    listAt(field).flatMap((member) => listMembers(field, member as GroupInput, id)),
  );
  return [{ id, dependencies }, ...inside];
}

/** Chooses the next deployment: a whole batch whose dependencies are deployed, or else the ready part of a batch. */
function selectNext(pending: readonly Entry[][], done: ReadonlySet<Entry>, preparedIds: readonly string[]): Entry[] {
  const isReady = ({ needs }: Entry, companions: readonly Entry[]) =>
    [...needs].every((needed) => done.has(needed) || companions.includes(needed));
  const isPrepared = ({ definition }: Entry) => preparedIds.includes(toAbsoluteId(definition.id));
  const readyBatch = pending.find((entries) =>
    entries.every((entry) => isReady(entry, isPrepared(entry) ? [entry] : entries)),
  );
  if (readyBatch) return readyBatch;
  const readyParts = pending.map((entries) => entries.filter((entry) => isReady(entry, [entry])));
  // Groups that need each other's apps have no right order, since a group can't be divided.
  return readyParts.find(({ length }) => length > 0) ?? pending[0] ?? [];
}
