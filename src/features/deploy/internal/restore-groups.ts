// Undoes a failed deployment's changes to groups, for `--rollback`.

import { isIdInGroup, rootPath } from '#protocols/marathon/definition/path-id';
import { listAddedEmptyGroups, listGroups, planGroupUpdates } from '#protocols/marathon/group-restore';
import type { GroupInfo } from '#protocols/marathon/types';
import { ifFound } from '#support/errors';
import type { MarathonClient } from '../../../clients/marathon.ts';

interface RecordedGroups {
  /** Brings back the earlier groups with their settings. */
  restoreSettings(): Promise<void>;
  /** Also removes the new groups that are empty. */
  restoreAll(): Promise<void>;
}

export async function recordGroups(marathon: MarathonClient, roots: readonly string[]): Promise<RecordedGroups> {
  const isWithinRoots = ({ id }: GroupInfo) => roots.some((root) => isIdInGroup(id, root));
  const isRelated = (group: GroupInfo) => isWithinRoots(group) || roots.some((root) => isIdInGroup(root, group.id));
  const fetchGroups = async () => listGroups(await marathon.group(rootPath)).filter(isRelated);
  const earlierGroups = await fetchGroups();
  const restoreSettings = async () => {
    for (const update of planGroupUpdates(earlierGroups.filter(isWithinRoots), await fetchGroups()))
      await marathon.putGroup(update);
  };
  const restoreAll = async () => {
    for (const id of listAddedEmptyGroups(earlierGroups, await fetchGroups())) await ifFound(marathon.removeGroup(id));
    await restoreSettings();
  };
  return { restoreSettings, restoreAll };
}
