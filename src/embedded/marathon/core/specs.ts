import { topLevelOf } from '../../../protocols/marathon/definition/path-id.ts';
import type { PodDefinition } from '../../../protocols/marathon/pods.ts';
import type { AppDefinition, PathId, Timestamp } from '../../../protocols/marathon/types.ts';
import type { DeploymentPlan } from '../model/deployment-plan.ts';
import { getGroup } from '../model/group.ts';
import type { Instance } from '../model/instance.ts';
import { isPod, type RunSpec } from '../model/run-spec.ts';
import type { Marathon } from './state.ts';

/** Looks up run specs (definitions of apps and pods): the current ones, and older ones that instances still run. */

export function appOf(marathon: Marathon, id: PathId): AppDefinition | undefined {
  const spec = marathon.specs.get(id);
  return spec && !isPod(spec) ? spec : undefined;
}

export function podOf(marathon: Marathon, id: PathId): PodDefinition | undefined {
  const spec = marathon.specs.get(id);
  return spec && isPod(spec) ? spec : undefined;
}

/** The differences between the apps and pods of two trees. */
export interface SpecChanges {
  /** The apps and pods that are new or changed. */
  readonly changed: readonly RunSpec[];
  readonly removed: readonly RunSpec[];
}

/** Makes the plan's target the current tree. */
export function replaceRoot(marathon: Marathon, { target, differences }: DeploymentPlan): SpecChanges {
  const changed: RunSpec[] = [];
  const removed: RunSpec[] = [];
  for (const { before, after } of differences) {
    if (before) marathon.oldSpecs.set(key(before.id, before.version), before);
    if (after) {
      marathon.specs.set(after.id, after);
      changed.push(after);
    } else if (before) {
      marathon.specs.delete(before.id);
      removed.push(before);
    }
  }
  marathon.root = target;
  return { changed, removed };
}

/** The definition with which the instance was or will be launched. */
export function definitionOf(marathon: Marathon, instance: Instance): RunSpec | undefined {
  const spec = marathon.specs.get(instance.appId);
  // Versions that differ only in the number of instances launch the same task.
  if (spec && instance.appVersion >= spec.versionInfo.lastConfigChangeAt) return spec;
  return marathon.oldSpecs.get(key(instance.appId, instance.appVersion)) ?? spec;
}

/** Whether the top-level group enforces its name as the role. */
export function enforcesRole(marathon: Marathon, id: PathId): boolean {
  return getGroup(marathon.root, topLevelOf(id))?.enforceRole === true;
}

/** Adds old definitions with which instances were launched. */
export function takeInOldSpecs(marathon: Marathon, specs: readonly RunSpec[]): void {
  for (const spec of specs) marathon.oldSpecs.set(key(spec.id, spec.version), spec);
}

/** Drops the old definitions that no instance uses any more. */
export function forgetOldSpecs(marathon: Marathon): void {
  if (marathon.oldSpecs.size === 0) return;
  const used = new Set<string>();
  for (const { appId, appVersion } of marathon.instances.values()) used.add(key(appId, appVersion));
  for (const name of marathon.oldSpecs.keys()) if (!used.has(name)) marathon.oldSpecs.delete(name);
}

function key(id: PathId, version: Timestamp): string {
  return `${id} ${version}`;
}
