import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { listGroups } from '#protocols/marathon/group-restore';
import type { GroupInfo } from '#protocols/marathon/types';

/** Names the apps and groups whose `dependencies` have an app or pod, or a group around it. */
export function describeDependents(root: GroupInfo, id: string): string | undefined {
  const ids = listGroups(root)
    .flatMap((group) => [group, ...(group.apps ?? [])])
    .filter((each) => each.id !== id && each.dependencies?.some((dependency) => isIdInGroup(id, dependency)))
    .map((each) => each.id)
    .sort();
  if (ids.length === 0) return undefined;
  return `${ids.join(', ')} ${ids.length === 1 ? 'depends' : 'depend'} on ${id}.`;
}
