/** Looks up run specs (definitions of apps and pods): the current ones, and older ones that instances still run. */
import { topLevelOf } from '#protocols/marathon/definition/path-id';
import type { PodDefinition } from '#protocols/marathon/pods';
import type { AppDefinition, PathId, Timestamp } from '#protocols/marathon/types';
import type { DeploymentPlan } from '../model/deployment-plan.ts';
import { getGroup } from '../model/group.ts';
import type { Instance } from '../model/instance.ts';
import { isPod, type RunSpec } from '../model/run-spec.ts';
import type { MarathonState } from './state.ts';

export function appOf(marathon: MarathonState, id: PathId): AppDefinition | undefined {
  const spec = marathon.specs.get(id);
  return spec && !isPod(spec) ? spec : undefined;
}

export function podOf(marathon: MarathonState, id: PathId): PodDefinition | undefined {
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
export function replaceRoot(marathon: MarathonState, { target, differences }: DeploymentPlan): SpecChanges {
  const changed: RunSpec[] = [];
  const removed: RunSpec[] = [];
  for (const { before, after } of differences) {
    if (before) marathon.oldSpecs.set(specKey(before.id, before.version), before);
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
export function runSpecOf(marathon: MarathonState, instance: Instance): RunSpec | undefined {
  const spec = marathon.specs.get(instance.appId);
  // Versions that differ only in the number of instances launch the same task.
  if (spec && hasConfigOf(marathon, instance, spec)) return spec;
  return launchedSpecOf(marathon, instance) ?? spec;
}

/** The definition that has exactly the instance's version, or undefined if it is unknown. */
export function launchedSpecOf(marathon: MarathonState, { appId, appVersion }: Instance): RunSpec | undefined {
  const spec = marathon.specs.get(appId);
  return spec?.version === appVersion ? spec : marathon.oldSpecs.get(specKey(appId, appVersion));
}

/**
 * Whether only scaling separates the instance's version from `spec`. The order of the versions can't tell, because a
 * cancelled deployment restores a definition under an old version.
 */
export function hasConfigOf(marathon: MarathonState, instance: Instance, spec: RunSpec): boolean {
  const configVersion = launchedSpecOf(marathon, instance)?.versionInfo.lastConfigChangeAt ?? instance.appVersion;
  return configVersion === spec.versionInfo.lastConfigChangeAt;
}

/** Whether the top-level group enforces its name as the role. */
export function enforcesRole(marathon: MarathonState, id: PathId): boolean {
  return getGroup(marathon.root, topLevelOf(id))?.enforceRole === true;
}

/** Adds old definitions with which instances were launched. */
export function addOldSpecs(marathon: MarathonState, specs: readonly RunSpec[]): void {
  for (const spec of specs) marathon.oldSpecs.set(specKey(spec.id, spec.version), spec);
}

/** Drops the old definitions that no instance uses any more. */
export function pruneOldSpecs(marathon: MarathonState): void {
  if (marathon.oldSpecs.size === 0) return;
  const used = new Set<string>();
  for (const { appId, appVersion } of marathon.instances.values()) used.add(specKey(appId, appVersion));
  for (const name of marathon.oldSpecs.keys()) if (!used.has(name)) marathon.oldSpecs.delete(name);
}

function specKey(id: PathId, version: Timestamp): string {
  return `${id} ${version}`;
}
