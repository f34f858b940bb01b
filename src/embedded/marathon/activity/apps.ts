import { type ActivityEntry, type ChangeActivity, exitCodeOf } from '../../../protocols/marathon/activity.ts';
import { sourceLabels } from '../../../protocols/marathon/source-labels.ts';
import { redact } from '../../../support/redact.ts';
import type { Change } from '../core/changes.ts';
import { healthOf } from '../core/health.ts';
import { definitionOf } from '../core/specs.ts';
import type { Marathon } from '../core/state.ts';
import type { EventContent } from '../events.ts';
import { affectedApps, type DeploymentPlan } from '../model/deployment-plan.ts';
import { parseTaskId } from '../model/ids.ts';
import { type Instance, launchOf } from '../model/instance.ts';
import { isMarathonCheck } from '../model/probe-target.ts';
import { isPod, type RunSpec } from '../model/run-spec.ts';
import { isUpgrade } from '../model/versions.ts';
import { failureOf, observedUpMs, provenMs } from './failure.ts';
import { type ActivityLog, add, addRepeat, entriesOf, timeOf, touch } from './log.ts';

/** Turns changes, crashes and failed health checks of apps and pods into entries of the activity log. */

type EventOf<T> = Extract<EventContent, { eventType: T }>;

const mostMessageLength = 300;

/** Adds an entry for each app of an accepted change. Call it before the deployment changes any instance. */
export function recordChange(log: ActivityLog, marathon: Marathon, plan: DeploymentPlan, change: Change): void {
  const { isRollback = false, isDefinitionRollback = false, purpose } = change;
  const affected = new Set(affectedApps(plan));
  for (const { before, after } of plan.differences) {
    const spec = after ?? before;
    if (!spec || !affected.has(spec.id)) continue;
    if (before) recordFailure(log, marathon, before, true);
    const type = typeOfChange(before, after, isRollback || isDefinitionRollback || purpose === 'rollback');
    const scope = isDefinitionRollback && { isDefinitionOnly: true as const };
    const interim = purpose === 'restore' && { interimVersion: spec.version };
    add(log, { ...changeTo(spec), type, ...scope, ...interim, deployment: plan.id, state: 'running' });
  }
}

function typeOfChange(before: RunSpec | undefined, after: RunSpec | undefined, isRollback: boolean) {
  if (!after) return 'removal';
  if (isRollback) return 'rollback';
  if (!before || isUpgrade(before, after)) return 'deployment';
  return before.instances === after.instances ? 'restart' : 'scaling';
}

function changeTo({ id, versionInfo, instances, labels }: RunSpec): ChangeActivity {
  const commit = labels[sourceLabels.commit]?.slice(0, 100);
  return { type: 'deployment', app: id, version: versionInfo.lastConfigChangeAt, instances, ...(commit && { commit }) };
}

/** Sets or clears the failure in the entry of the deployment that introduced this version of the app. */
export function recordFailure(log: ActivityLog, marathon: Marathon, spec: RunSpec, isReplaced: boolean): void {
  // An app without instances gives no new evidence, so its entry stays as it is.
  if (spec.instances === 0) return;
  const version = spec.versionInfo.lastConfigChangeAt;
  const changes = changesOf(log, spec);
  const [first] = changes;
  const hasSucceeded = changes.some(({ state, instances }) => state === 'succeeded' && instances !== 0);
  const failure = changes.some(({ hasWorked }) => hasWorked)
    ? undefined
    : failureOf(marathon, spec, entriesOf(log, spec.id), isReplaced && !hasSucceeded ? first : undefined);
  if (failure === first?.failure) return;
  // The deployment has no entry if it is older than the activity log.
  const entry = first ?? add(log, changeTo(spec), version);
  if (failure === undefined) delete entry.failure;
  else entry.failure = failure;
  touch(log, entry);
}

/**
 * Marks a version as working once one of its tasks has run long enough. Otherwise its earlier crashes would make it
 * look failed whenever it has no running task, as right after the cluster starts.
 */
export function recordWorked(log: ActivityLog, marathon: Marathon, spec: RunSpec, instance: Instance): void {
  if (instance.condition !== 'Running' || observedUpMs(marathon, spec, instance) < provenMs) return;
  const last = changesOf(log, spec).at(-1);
  if (!last || last.hasWorked) return;
  last.hasWorked = true;
  // Save the entry without a new revision, because its displayed text stays the same.
  log.onChange(spec.id);
}

function changesOf(log: ActivityLog, { id, versionInfo }: RunSpec) {
  return entriesOf(log, id)
    .filter(isChange)
    .filter(({ version }) => version === versionInfo.lastConfigChangeAt);
}

function isChange(entry: ActivityEntry): entry is ActivityEntry & ChangeActivity {
  return 'app' in entry && !('count' in entry);
}

export function recordDeploymentEnd(log: ActivityLog, event: EventOf<'deployment_success' | 'deployment_failed'>) {
  for (const { app, pod } of event.plan.steps.flatMap(({ actions }) => actions))
    for (const entry of entriesOf(log, app ?? pod ?? '').filter(isChange)) {
      if (entry.deployment !== event.id || entry.state !== 'running') continue;
      entry.state = event.eventType === 'deployment_success' ? 'succeeded' : 'cancelled';
      touch(log, entry);
    }
}

/**
 * Clears the state `running` of deployments that have ended: the previous leader may have died before it saved that.
 */
export function forgetStaleStates(log: ActivityLog, { deployments }: Marathon): void {
  for (const entry of [...log.entries.values()].flat().filter(isChange)) {
    if (entry.state !== 'running' || deployments.has(entry.deployment ?? '')) continue;
    delete entry.state;
    touch(log, entry);
  }
}

/**
 * Adds an entry if a task has crashed. Call it before the status is applied to the instance.
 * @param drainedTaskId the last task that was stopped with its node
 * @returns whether the task has crashed
 */
export function recordStatus(
  log: ActivityLog,
  marathon: Marathon,
  event: EventOf<'status_update_event'>,
  drainedTaskId?: string,
): boolean {
  const { taskStatus: state, taskId } = event;
  if (['TASK_STAGING', 'TASK_STARTING', 'TASK_RUNNING'].includes(state)) return false;
  const instance = marathon.instances.get(parseTaskId(taskId)?.instanceId ?? '');
  const spec = instance && definitionOf(marathon, instance);
  // A removed app gets no more entries: eviction recognises it by the removal being its last entry.
  if (!spec || !marathon.specs.has(spec.id)) return false;
  recordWorked(log, marathon, spec, instance);
  if (taskId === drainedTaskId || !['TASK_FAILED', 'TASK_ERROR', 'TASK_FINISHED', 'TASK_KILLED'].includes(state))
    return false;
  if (instance.goal !== 'Running' || instance.condition === 'UnreachableInactive') return false;
  const isKilled = state === 'TASK_KILLED' || marathon.kills.has(instance.id);
  // Containers of a pod may finish while others run.
  if (isKilled ? instance.healthy !== false : state === 'TASK_FINISHED' && instance.containers) return false;
  const message = isKilled ? 'killed after failed health checks' : event.message || state;
  const task = { ...taskOf(instance, spec, message), taskId };
  addRepeat(log, {
    type: 'crash',
    ...task,
    ...exitCodeOf(message),
    upMs: observedUpMs(marathon, spec, instance),
  });
  return true;
}

/**
 * Records that an instance has become unhealthy, or has recovered.
 * @param isRunning queries the instance's agent for whether its task runs
 */
export async function recordHealth(
  log: ActivityLog,
  marathon: Marathon,
  event: EventOf<'instance_health_changed_event'>,
  isRunning: (instance: Instance) => Promise<boolean>,
): Promise<void> {
  const instance = marathon.instances.get(event.instanceId);
  const spec = instance && definitionOf(marathon, instance);
  if (!spec || !marathon.specs.has(spec.id)) return;
  // Tasks that are being stopped fail their checks on purpose.
  if (instance.goal !== 'Running' || marathon.kills.has(instance.id)) return;
  if (event.healthy === false) {
    const cause = healthOf(marathon, instance.id).find(({ alive }) => !alive)?.lastFailureCause ?? '';
    // Marathon goes on probing the tasks of a stopped node until Mesos reports them.
    const isProbed = !isPod(spec) && spec.healthChecks.some(isMarathonCheck);
    if (isProbed && !((await isRunning(instance)) && marathon.specs.has(spec.id))) return;
    addRepeat(log, { type: 'unhealthy', ...taskOf(instance, spec, cause) });
  } else if (event.healthy && instance.healthy === false) {
    const entry = entriesOf(log, spec.id).findLast((each) => each.type === 'unhealthy');
    if (entry?.type !== 'unhealthy' || entry.taskId !== launchOf(instance)) return;
    entry.recoveredAt = timeOf(log);
    touch(log, entry);
  }
}

function taskOf(instance: Instance, spec: RunSpec, message: string) {
  const { placement } = instance;
  // A message may quote a URI or a command with a secret in it, so redact all but the plain exit messages.
  const [, safe] = /^(Command|Container) exited with status \d+$/.test(message) ? [] : redact([spec.env, message], []);
  return {
    app: spec.id,
    version: spec.versionInfo.lastConfigChangeAt,
    message: String(safe?.content ?? message).slice(0, mostMessageLength),
    taskId: launchOf(instance) ?? instance.id,
    ...(placement && { agentId: placement.agentId, node: nodeNameOf(placement.attributes, placement.host) }),
  };
}

/** devcluster gives each agent the attribute `node`. */
export function nodeNameOf(attributes: NonNullable<Instance['placement']>['attributes'], host: string): string {
  return attributes.find(({ name }) => name === 'node')?.text?.value ?? host;
}
