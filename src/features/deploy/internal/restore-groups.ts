// Stopping an app for the trash cancels its failed deployment, so Marathon can't undo that deployment's changes to groups.

import { isDeepStrictEqual } from 'node:util';
import type { MarathonClient } from '../../../clients/marathon.ts';
import { isIdInGroup, rootPath } from '../../../protocols/marathon/definition/path-id.ts';
import type { GroupInfo } from '../../../protocols/marathon/types.ts';
import { ifFound } from '../../../support/errors.ts';

const listGroups = (group: GroupInfo): GroupInfo[] => [group, ...(group.groups ?? []).flatMap(listGroups)];
const selectSettings = ({ id, enforceRole, dependencies }: GroupInfo) => ({ id, enforceRole, dependencies });
const isEmpty = (group: GroupInfo): boolean =>
  listGroups(group).every(({ apps, pods }) => !apps?.length && !pods?.length);

/** @returns a function that removes the roots' new empty groups, and restores the earlier ones with their settings */
export async function recordGroups(marathon: MarathonClient, roots: readonly string[]): Promise<() => Promise<void>> {
  const isWithinRoots = ({ id }: GroupInfo) => roots.some((root) => isIdInGroup(id, root));
  const isRelated = (group: GroupInfo) => isWithinRoots(group) || roots.some((root) => isIdInGroup(root, group.id));
  const fetchGroups = async () => listGroups(await marathon.group(rootPath)).filter(isRelated);
  const earlierGroups = await fetchGroups();
  return async () => {
    const groups = await fetchGroups();
    for (const { id } of groups.filter(isEmpty))
      if (!earlierGroups.some((each) => each.id === id)) await ifFound(marathon.removeGroup(id));
    const currentSettings = groups.map(selectSettings);
    // Marathon keeps the members of a group that is sent without its lists.
    for (const settings of earlierGroups.filter(isWithinRoots).map(selectSettings))
      if (!currentSettings.some((each) => isDeepStrictEqual(each, settings))) await marathon.putGroup(settings);
  };
}
