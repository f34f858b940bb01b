// Finds out what `--rollback` restores, and which definitions it has to send for that.

import { isWorking } from '#protocols/marathon/resident-upgrade';
import {
  countDesiredInstances,
  definitionOf,
  listAffectedIds,
  listInstances,
  type Workload,
} from '#protocols/marathon/workload';
import type { MarathonClient } from '../../../clients/marathon.ts';
import { fetchWorkloads } from '../../../clients/workloads.ts';
import { isPod } from '../../definitions/definition.ts';
import { toAppDefinition } from '../../definitions/responses.ts';
import type { WorkloadDefinition } from '../../definitions/shape.ts';
import type { Destination } from '../../targets/destination.ts';
import { differInSourceOnly, type StoredVersion } from '../../versions/restore-plan.ts';
import { withSeenFailures } from '../../versions/seen-failures.ts';

/** The definitions of all apps and pods at one time, by their ids. */
export type DefinitionSnapshot = ReadonlyMap<string, StoredVersion>;

/** What a deployment has found. */
export interface StateBefore {
  definitions: DefinitionSnapshot;
  /** The apps and pods whose upgrade was still under way, without a new instance that worked. */
  unfinishedIds: readonly string[];
}

export async function readStateBefore(marathon: MarathonClient): Promise<StateBefore> {
  const [workloads, deployments] = await Promise.all([fetchWorkloads(marathon), marathon.deployments()]);
  const upgradingIds = deployments
    .filter(({ currentActions }) => currentActions.some(({ action }) => action.startsWith('Restart')))
    .flatMap(listAffectedIds);
  const isUnfinished = (workload: Workload) =>
    upgradingIds.includes(workload.id) &&
    countDesiredInstances(workload) > 0 &&
    !listInstances(workload).some((each) => each.isCurrent && isWorking(each));
  return {
    definitions: new Map(workloads.map((each) => [each.id, definitionOf(each)])),
    unfinishedIds: workloads.filter(isUnfinished).map(({ id }) => id),
  };
}

/** The versions that a rollback restores. */
export interface RestoredVersions {
  /** An app or pod is missing if it is new, or if none of its versions has worked. */
  versions: DefinitionSnapshot;
  /** The apps and pods of which no version has worked. They keep the failed definition. */
  unrestoredIds: string[];
  /** A sentence for each version that is passed over. */
  notes: string[];
}

/** @param ids the apps and pods of the failed deployment */
export async function findRestoredVersions(
  destination: Destination,
  ids: readonly string[],
  { definitions, unfinishedIds }: StateBefore,
): Promise<RestoredVersions> {
  // The comparison loads the schemas of definitions, which most commands don't need.
  const [{ findVersionToRestore }, { unfinishedUpgradeText }] = await Promise.all([
    import('../../versions/history.ts'),
    import('../../versions/choose-version.ts'),
  ]);
  const reader = withSeenFailures(destination);
  const workloads = await fetchWorkloads(reader);
  const versions = new Map<string, StoredVersion>();
  const notes: string[] = [];
  const earlier = ids.flatMap((id) => definitions.get(id) ?? []);
  for (const found of earlier) {
    const { id, version } = found;
    const workload = workloads.find((each) => each.id === id);
    const unfinished = unfinishedIds.includes(id) ? [{ version, failure: unfinishedUpgradeText }] : [];
    const listSeenFailures = () => [...(reader.listSeenFailures?.(id) ?? []), ...unfinished];
    // Marathon has no history of an app that the deployment has removed.
    const { restored, skipped } = workload
      ? await findVersionToRestore({ ...reader, listSeenFailures }, workload, { kind: 'undo', replaced: version })
      : { restored: undefined, skipped: [] };
    notes.push(...skipped.map((each) => `${id}: skipping ${each.version}, which failed: ${each.failure}`));
    if (restored && restored.version !== version) versions.set(id, restored);
    else if (skipped.length === 0) versions.set(id, found);
  }
  return { versions, notes, unrestoredIds: earlier.map(({ id }) => id).filter((id) => !versions.has(id)) };
}

/**
 * Lists the definitions that undo a deployment. After its end, those that only differ in their source labels are left
 * out, because new tasks would run the same files.
 */
export function listUndoDefinitions(
  restored: DefinitionSnapshot,
  now: DefinitionSnapshot,
  hasEnded: boolean,
): { apps: WorkloadDefinition[]; pods: WorkloadDefinition[] } {
  const earlier = [...restored].flatMap(([id, desired]) => {
    const current = now.get(id);
    return hasEnded && current && differInSourceOnly(current, desired) ? [] : toAppDefinition(desired);
  });
  return { apps: earlier.filter((each) => !isPod(each)), pods: earlier.filter(isPod) };
}
