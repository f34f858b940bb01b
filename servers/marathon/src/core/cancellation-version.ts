/**
 * Gives the apps and pods that a cancelled deployment restores the version that upstream gives them: one fixed time from
 * the leader's start, which is older than the versions that it replaces. Source: `Group.defaultVersion` of Marathon.
 *
 * The tree keeps its new version, because the next leader takes over the tree with the latest one.
 */
import type { Timestamp } from '#protocols/marathon/types';
import { type Group, replaceSpecs, specDifferences } from '../model/group.ts';
import { isReady } from '../model/rolling.ts';
import type { RunSpec } from '../model/run-spec.ts';
import { isUpgrade } from '../model/versions.ts';
import { instancesOf } from './instances.ts';
import { launchedSpecOf } from './specs.ts';
import type { MarathonState } from './state.ts';

/**
 * Replaces the new version in the stamped tree's definitions with the leader's `cancellationVersion`.
 * @returns the tree, and the version of its deployment; both keep the new version if the fixed one can't be reused
 */
export function backdateCancellation(marathon: MarathonState, to: Group): { to: Group; version: Timestamp } {
  const version = marathon.cancellationVersion;
  const restored = specDifferences(marathon.root, to).flatMap(({ after }) =>
    after?.version === to.version ? after : [],
  );
  if (!restored.every((spec) => canReuseVersion(marathon, spec, version))) return { to, version: to.version };
  const backdate = (time: Timestamp) => (time === to.version ? version : time);
  const replacements = restored.map((spec): [RunSpec, RunSpec] => {
    const { lastScalingAt, lastConfigChangeAt } = spec.versionInfo;
    const versionInfo = { lastScalingAt: backdate(lastScalingAt), lastConfigChangeAt: backdate(lastConfigChangeAt) };
    return [spec, { ...spec, version, versionInfo }];
  });
  return { to: replaceSpecs(to, new Map(replacements)), version };
}

/**
 * Whether `spec` may replace what an earlier cancellation stored as `version`. Upstream doesn't check this, and then takes
 * tasks of another definition for new ones.
 */
function canReuseVersion(marathon: MarathonState, spec: RunSpec, version: Timestamp): boolean {
  // The deployment needs both the definition that it leads from and the one that it leads to.
  if (marathon.specs.get(spec.id)?.version === version) return false;
  return instancesOf(marathon, spec.id).every((instance) => {
    const launched = launchedSpecOf(marathon, instance);
    const hasVersion = instance.appVersion === version;
    // The deployment would wait for this instance as if it had started it.
    if (hasVersion && instance.goal === 'Running' && !isReady(spec, instance, marathon.ready)) return false;
    if (!hasVersion && launched?.versionInfo.lastConfigChangeAt !== version) return true;
    return launched !== undefined && !isUpgrade(launched, spec);
  });
}
