// Stopping an app for the trash cancels its failed deployment, so Marathon can't undo that deployment's changes to groups.

import type { MarathonClient } from '../../../clients/marathon.ts';
import { isIdInGroup, rootPath } from '../../../protocols/marathon/definition/path-id.ts';
import type { GroupInfo } from '../../../protocols/marathon/types.ts';
import { ifFound } from '../../../support/errors.ts';

const listGroups = (group: GroupInfo): GroupInfo[] => [group, ...(group.groups ?? []).flatMap(listGroups)];
const isEmpty = (group: GroupInfo): boolean =>
  listGroups(group).every(({ apps, pods }) => !apps?.length && !pods?.length);

/** @returns a function that removes the roots' new empty groups, and gives the earlier ones their dependencies back */
export async function recordGroups(marathon: MarathonClient, roots: readonly string[]): Promise<() => Promise<void>> {
  const isRelated = ({ id }: GroupInfo) => roots.some((root) => isIdInGroup(id, root) || isIdInGroup(root, id));
  const fetchGroups = async () => listGroups(await marathon.group(rootPath)).filter(isRelated);
  const earlierGroups = await fetchGroups();
  return async () => {
    for (const group of await fetchGroups()) {
      const { id, enforceRole } = group;
      const earlier = earlierGroups.find((each) => each.id === id);
      if (!earlier && isEmpty(group)) await ifFound(marathon.removeGroup(id));
      if (!earlier || !roots.some((root) => isIdInGroup(id, root))) continue;
      // Marathon keeps the members of a group that is sent without its lists, but would reset an omitted `enforceRole`.
      if (String(earlier.dependencies) !== String(group.dependencies))
        await marathon.putGroup({ id, enforceRole, dependencies: earlier.dependencies });
    }
  };
}
