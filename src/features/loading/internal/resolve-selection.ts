// Decides which of a project's apps some ids stand for. Everything in this file is pure.
import { formatHttpsOrigin, listHttpsAliases } from '#protocols/devcluster/aliases';
import { listTargetIds } from '#protocols/devcluster/extra-names';
import { isIdInGroup, isRoot, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { allApps, type Definitions } from '../../definitions/definition.ts';
import { createNeedFinder } from '../../preflight/needed-apps.ts';
import { indexIds, resolveId } from '../../tasks/resolve-id.ts';
import { type NeededApp, type Selection, type SelectionOptions, UnknownIdError } from '../selection.ts';

const maxListedIds = 8;

/** Selects the named apps, the members of the named groups, and all that those need, directly or not. */
export function resolveSelection(
  project: readonly Definitions[],
  { ids, isExact, network, deployedInstances }: Omit<SelectionOptions, 'report'>,
): Selection {
  const projectIds = listAppIds(project);
  const named = projectIds.filter((id) => ids.some((argument) => isNamedBy(id, argument)));
  const findNeeds = createNeedFinder(project, network);
  // The address of an outside service is often only in the code, so any app may need its stand-in.
  const standIns = listHttpsAliases(network.aliases).flatMap((alias) =>
    listTargetIds(alias.target)
      .filter((id) => projectIds.includes(id))
      .map((id) => ({ id, standsInFor: formatHttpsOrigin(alias) })),
  );
  const reached = new Set(named);
  const needed: NeededApp[] = [];
  // The loop also visits the ids that it adds, so it finds indirect needs.
  for (const neededBy of isExact ? [] : reached)
    for (const need of [...findNeeds(neededBy), ...standIns]) {
      if (reached.has(need.id)) continue;
      reached.add(need.id);
      const keptInstances = deployedInstances?.get(need.id);
      needed.push({ ...need, neededBy, ...(keptInstances !== undefined && { keptInstances }) });
    }
  const missing = needed.filter(({ keptInstances }) => keptInstances === undefined).map(({ id }) => id);
  return { ids: new Set([...named, ...missing]), needed, leftOutCount: projectIds.length - reached.size };
}

/** Returns the error for the first argument that names nothing in the project. */
export function findUnknownId(project: readonly Definitions[], ids: readonly string[]): UnknownIdError | undefined {
  const appIds = listAppIds(project);
  const unknown = ids.find((argument) => !appIds.some((id) => isNamedBy(id, argument)));
  if (unknown === undefined) return undefined;
  const { suggestion } = resolveId(indexIds(appIds), toAbsoluteId(unknown));
  if (suggestion) return new UnknownIdError(unknown, `Did you mean ${suggestion}?`);
  if (appIds.length === 0) return new UnknownIdError(unknown, 'List its definitions under `apps` in devcluster.yml.');
  const rest = appIds.length > maxListedIds ? ` and ${appIds.length - maxListedIds} more` : '';
  return new UnknownIdError(unknown, `The project has ${appIds.slice(0, maxListedIds).join(', ')}${rest}.`);
}

export function listAppIds(files: readonly Definitions[]): string[] {
  return [...new Set(files.flatMap(allApps).map(({ id }) => id))];
}

/** An empty argument, as from a variable that isn't set, must not stand for the root group. */
function isNamedBy(id: string, argument: string): boolean {
  const root = toAbsoluteId(argument);
  return (!isRoot(root) || argument === root) && isIdInGroup(id, root);
}
