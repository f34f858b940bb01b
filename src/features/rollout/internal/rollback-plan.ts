import { isPod } from '../../definitions/definition.ts';
import { toAppDefinition } from '../../definitions/responses.ts';
import type { WorkloadDefinition } from '../../definitions/shape.ts';
import { differInSourceOnly, type StoredVersion } from '../../versions/restore-plan.ts';

/** The definitions of all apps and pods at one time, by their ids. */
export type DefinitionSnapshot = ReadonlyMap<string, StoredVersion>;

/** The changes that undo a deployment which Marathon has finished, and so can no longer cancel. */
interface RollbackPlan {
  /** The ids of the apps and pods that the deployment added. */
  added: string[];
  /** The earlier definitions of the apps that the deployment changed or removed. */
  apps: WorkloadDefinition[];
  pods: WorkloadDefinition[];
}

/**
 * Plans how to undo a deployment. It skips definitions that only differ in their source labels, because new tasks would
 * run the same files.
 * @param ids the apps and pods of the deployment
 */
export function planUndo(ids: readonly string[], before: DefinitionSnapshot, now: DefinitionSnapshot): RollbackPlan {
  const earlier = ids.flatMap((id) => {
    const [desired, current] = [before.get(id), now.get(id)];
    return !desired || (current && differInSourceOnly(current, desired)) ? [] : toAppDefinition(desired);
  });
  return {
    added: ids.filter((id) => now.has(id) && !before.has(id)),
    apps: earlier.filter((each) => !isPod(each)),
    pods: earlier.filter(isPod),
  };
}
