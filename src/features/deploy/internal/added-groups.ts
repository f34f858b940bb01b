// Stopping an app for the trash cancels its failed deployment, so Marathon can't remove the groups that this has added.

import type { MarathonClient } from '../../../clients/marathon.ts';
import { isIdInGroup, rootPath } from '../../../protocols/marathon/definition/path-id.ts';
import type { GroupInfo } from '../../../protocols/marathon/types.ts';
import { ifFound } from '../../../support/errors.ts';

const listGroups = (group: GroupInfo): GroupInfo[] => [group, ...(group.groups ?? []).flatMap(listGroups)];
const isEmpty = (group: GroupInfo): boolean =>
  listGroups(group).every(({ apps, pods }) => !apps?.length && !pods?.length);

/** @returns a function that removes the empty groups which have appeared above or below the roots since this call */
export async function trackAddedGroups(
  marathon: MarathonClient,
  roots: readonly string[],
): Promise<() => Promise<void>> {
  const fetchGroups = async () => listGroups(await marathon.group(rootPath));
  const earlierIds = (await fetchGroups()).map(({ id }) => id);
  const isAdded = ({ id }: GroupInfo) =>
    !earlierIds.includes(id) && roots.some((root) => isIdInGroup(id, root) || isIdInGroup(root, id));
  return async () => {
    for (const { id } of (await fetchGroups()).filter(isAdded).filter(isEmpty)) await ifFound(marathon.removeGroup(id));
  };
}
