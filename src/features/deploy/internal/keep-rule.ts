// A deployment never removes an app or pod with data: if its group's definition lacks it, it stays as it runs. A switch of
// branches or a mistyped id is the likely cause, and the trash expires. The checks, the plan and the request all get
// the rule from here.

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import type { GroupInfo, GroupInput } from '#protocols/marathon/types';
import { appsOfGroup } from '../../definitions/definition.ts';
import { listMembers } from '../../definitions/group-removals.ts';
import { divideOmittedMembers, keepGroupMembers, type MustStay } from '../../definitions/keep-members.ts';
import { toAppDefinition } from '../../definitions/responses.ts';
import { declaredVolumes } from '../../definitions/volumes.ts';
import type { Destination } from '../../targets/destination.ts';

interface KeepOptions {
  /** The apps and groups that stay even without data. */
  protectedIds?: readonly string[];
  /** A target gets what its definitions say, except that a save under `--watch` deletes no data there either. */
  isSave?: boolean;
}

/** Any app that declares a persistent volume counts, since the upstream Marathon may not list a stopped app's volumes. */
export function createKeepRule({ cluster }: Destination, { protectedIds = [], isSave }: KeepOptions = {}): MustStay {
  const keepsData = cluster !== undefined || isSave === true;
  return (member) =>
    protectedIds.some((root) => isIdInGroup(member.id, root)) ||
    (keepsData && declaredVolumes(toAppDefinition(member)).length > 0);
}

export interface CompletedGroup {
  /** The definition to send. */
  group: GroupInput;
  keptIds: string[];
  removedIds: string[];
  /** It is set if members were added. Those needn't run, since their files may be gone with their definitions. */
  awaitedIds: string[] | undefined;
}

/** Adds the members that must stay to a group's definition. */
export function applyKeepRule(
  desired: GroupInput,
  running: GroupInfo | undefined,
  mustStay: MustStay = () => false,
): CompletedGroup {
  const { keptIds, removedIds } = divideOmittedMembers(desired, running, mustStay);
  if (keptIds.length === 0) return { group: desired, keptIds, removedIds, awaitedIds: undefined };
  const allIds = new Set([...appsOfGroup(desired), ...listMembers(running ?? {})].map(({ id }) => id));
  const awaitedIds = [...allIds.difference(new Set([...keptIds, ...removedIds]))];
  return { group: keepGroupMembers(desired, running, mustStay), keptIds, removedIds, awaitedIds };
}
