/**
 * Turns a requested change of the tree of groups, apps and pods into a deployment: the change is planned, checked
 * against the running deployments, and stored. The deployment begins once ZooKeeper has it.
 */

import { parentOf } from '#protocols/marathon/definition/path-id';
import { okResult, problems, type Result, validationFailure } from '#protocols/marathon/definition/problem';
import type { PathId, Timestamp } from '#protocols/marathon/types';
import type { Interruptible } from '#support/async/time-slices';
import { uuidFrom } from '#support/values/random';
import { type DeploymentPlan, planDeployment, planJson, validatePlan } from '../model/deployment-plan.ts';
import { type Group, validateRoot } from '../model/group.ts';
import { listImmediateUpstreamKills } from '../model/rolling.ts';
import { isApp, type RunSpec } from '../model/run-spec.ts';
import { assignServicePorts } from '../model/service-ports.ts';
import { isUpgrade, stampVersions } from '../model/versions.ts';
import { backdateCancellation } from './cancellation-version.ts';
import { addDeployment, cancelDeployments, findConflictingDeployments, readRollingInput } from './deployments.ts';
import { describeFramework } from './framework.ts';
import { putInstance } from './instances.ts';
import { hasConfigOf, launchedSpecOf, replaceRoot, type SpecChanges } from './specs.ts';
import type { MarathonState } from './state.ts';

export interface GroupChange {
  /** The app or group that was changed, for the events. */
  readonly id: PathId;
  /** Computes the desired tree. Versions and service ports are assigned afterwards. */
  readonly apply: (root: Group, now: Timestamp) => Result<Group> | Interruptible<Result<Group>>;
  /** Cancels running deployments that lock the same apps. */
  readonly force?: boolean;
  /** Whether the change undoes a running deployment, which gives it an old version. */
  readonly isCancellation?: boolean;
  /** Whether the change restores earlier definitions. Only the activity log uses this. */
  readonly isRollback?: boolean;
  /** Whether the change is a rollback that leaves the app's files as they are. Only the activity log uses this. */
  readonly isDefinitionRollback?: boolean;
  /** The value of `purposeParameter` in the request. */
  readonly purpose?: string | null;
  /** The ids of the instances that scaling down must kill, by app (upstream's `sentencedToDeath`). */
  readonly sentenced?: Readonly<Record<PathId, readonly string[]>>;
}

/** Returns a version that is later than every version of the tree so far, even if the clock was set back. */
export function nextVersion({ root, cancellationVersion, sources }: MarathonState): Timestamp {
  const latest = Math.max(Date.parse(root.version), Date.parse(cancellationVersion));
  return new Date(Math.max(sources.now(), latest + 1)).toISOString();
}

/** Plans the deployment for a change, without changing anything yet. */
export function* planChange(marathon: MarathonState, change: GroupChange): Interruptible<Result<DeploymentPlan>> {
  const { root: from, options, sources } = marathon;
  const now = nextVersion(marathon);
  const applied = change.apply(from, now);
  // `apply` returns either its result or a generator. Each `yield` lets the event loop run between the slow steps.
  const desired = 'next' in applied ? yield* applied : applied;
  if (!desired.ok) return desired;
  yield;
  const withPorts = yield* assignServicePorts(from, desired.value, options);
  if (!withPorts.ok) return withPorts;
  yield;
  const stamped = stampVersions(from, withPorts.value, now);
  const { to, version } = change.isCancellation
    ? backdateCancellation(marathon, stamped)
    : { to: stamped, version: now };
  yield;
  const treeErrors = validateRoot(to);
  if (treeErrors.length > 0) return validationFailure(treeErrors);
  yield;
  const { sentenced } = change;
  const plan = planDeployment(from, to, { id: uuidFrom(sources.random), version, ...(sentenced && { sentenced }) });
  yield;
  const errors = validatePlan(plan);
  return errors.length > 0 ? validationFailure(errors) : okResult(plan);
}

/**
 * Plans and commits a change; its deployment begins once it is stored. The generator yields to let the event loop run,
 * and no other change may start before it returns.
 * @throws DocumentTooLarge
 */
export function* submitChange(marathon: MarathonState, change: GroupChange): Interruptible<Result<DeploymentPlan>> {
  const version = nextVersion(marathon);
  const result = yield* prepareChange(marathon, change);
  if (result.ok) commitChange(marathon, change, result.value);
  else
    marathon.effects.publish({
      eventType: 'group_change_failed',
      groupId: parentOf(change.id),
      version,
      reason: result.problem.body.message,
    });
  return result;
}

function* prepareChange(marathon: MarathonState, change: GroupChange): Interruptible<Result<DeploymentPlan>> {
  const { maxRunningDeployments } = marathon.options;
  if (marathon.deployments.size >= maxRunningDeployments) {
    marathon.counters.deploymentsDismissed++;
    return { ok: false, problem: problems.tooManyDeployments(maxRunningDeployments) };
  }
  const planned = yield* planChange(marathon, change);
  if (!planned.ok) return planned;
  const conflicts = [...findConflictingDeployments(marathon, planned.value)].map(({ plan }) => plan.id);
  if (conflicts.length > 0 && !change.force) {
    const locked = problems.locked(conflicts);
    const { message: reason } = locked.body;
    const { id } = planned.value;
    marathon.effects.publish({ eventType: 'deployment_failed', id, plan: planJson(planned.value), reason });
    return { ok: false, problem: locked };
  }
  // Encode the documents now, so that a change that is too large to store fails before the state is modified.
  yield* marathon.effects.store.prepare(planned.value);
  return planned;
}

function commitChange(
  marathon: MarathonState,
  { id, purpose, sentenced = {} }: GroupChange,
  plan: DeploymentPlan,
): void {
  const superseded = addDeployment(marathon, plan);
  const difference = replaceRoot(marathon, plan);
  marathon.effects.store.saveChange(plan, difference, sentenced, (id, version) =>
    isVersionInUse(marathon, id, version),
  );
  if (purpose === 'rollback') for (const spec of difference.changed) adoptInstances(marathon, spec);
  cancelDeployments(marathon, superseded, `superseded by deployment ${plan.id}`);
  publishHealthCheckChanges(marathon, difference);
  const { framework } = marathon;
  const isNewRole = difference.changed.some(({ role }) => !framework.roles.includes(role));
  if (isNewRole && framework.subscribedAt !== undefined)
    marathon.effects.call({ type: 'UPDATE_FRAMEWORK', update_framework: describeFramework(marathon) });
  marathon.afterStore.push({ do: 'begin deployment', id: plan.id, groupId: parentOf(id), version: plan.version });
}

/**
 * Gives the new version to running instances that already have the same definition, so that a rollback doesn't replace
 * them. A strict cluster leaves out those that upstream might stop at once. It still adopts the others, since replacing
 * them needs room that the failed upgrade may have lacked.
 */
function adoptInstances(marathon: MarathonState, spec: RunSpec): void {
  const input = readRollingInput(marathon, spec);
  const isScaling = spec.version !== spec.versionInfo.lastConfigChangeAt;
  const doomedIds = new Set(listImmediateUpstreamKills(input));
  for (const instance of input.instances.filter(({ id }) => !doomedIds.has(id))) {
    // Scaling keeps the instances of the current configuration anyway.
    if (isScaling && hasConfigOf(marathon, instance, spec)) continue;
    const launched = launchedSpecOf(marathon, instance);
    const isSame = launched !== undefined && launched !== spec && !isUpgrade(launched, spec);
    if (isSame && instance.goal === 'Running' && instance.condition === 'Running')
      putInstance(marathon, { ...instance, appVersion: spec.version });
  }
}

/** Whether a version of an app, or of the root (`/`), is still needed. */
function isVersionInUse(marathon: MarathonState, id: PathId, version: Timestamp): boolean {
  if (id !== '/')
    return [...(marathon.instancesByApp.get(id)?.values() ?? [])].some(({ appVersion }) => appVersion === version);
  return [...marathon.deployments.values()].some(
    ({ plan }) => plan.original.version === version || plan.target.version === version,
  );
}

/** Publishes which health checks were added and removed. */
function publishHealthCheckChanges({ effects }: MarathonState, { changed, removed }: SpecChanges): void {
  for (const app of changed.filter(isApp))
    if (app.version === app.versionInfo.lastConfigChangeAt)
      for (const healthCheck of app.healthChecks)
        effects.publish({ eventType: 'add_health_check_event', appId: app.id, version: app.version, healthCheck });
  for (const app of removed.filter(isApp))
    for (const _ of app.healthChecks) effects.publish({ eventType: 'remove_health_check_event', appId: app.id });
}
