/** Turns changes, crashes and failed health checks of apps and pods into entries of the activity log. */

import {
  type ActivityEntry,
  type ChangeActivity,
  killedByCheckMessage,
  parseExitCode,
} from '#protocols/marathon/activity';
import { markMemoryKill } from '#protocols/marathon/memory-kills';
import { sourceLabels } from '#protocols/marathon/source-labels';
import type { PathId } from '#protocols/marathon/types';
import { hasEndedWithNode } from '#protocols/mesos/executor-end';
import { maskSecrets } from '#support/secrets/mask';
import { cutLine } from '#support/text/cut-line';
import type { GroupChange } from '../core/changes.ts';
import { healthOf } from '../core/health.ts';
import { runSpecOf } from '../core/specs.ts';
import type { MarathonState } from '../core/state.ts';
import type { EventContent } from '../events.ts';
import { affectedApps, type DeploymentPlan } from '../model/deployment-plan.ts';
import { parseTaskId } from '../model/ids.ts';
import { type Instance, launchIdOf } from '../model/instance.ts';
import { isMarathonCheck } from '../model/probe-target.ts';
import { isPod, type RunSpec } from '../model/run-spec.ts';
import { isUpgrade } from '../model/versions.ts';
import { diagnoseVersionFailure, observedUpMs, provenUptimeMs } from './failure.ts';
import {
  type ActivityLog,
  addEntry,
  addOrCountEntry,
  currentLogTime,
  entriesOf,
  kindOf,
  markEntryChanged,
} from './log.ts';

type EventOf<T> = Extract<EventContent, { eventType: T }>;

const maxMessageLength = 300;

/** Adds an entry for each app of an accepted change. Call it before the deployment changes any instance. */
export function recordChange(
  log: ActivityLog,
  marathon: MarathonState,
  plan: DeploymentPlan,
  change: GroupChange,
): void {
  const { isRollback = false, isDefinitionRollback = false, purpose } = change;
  const affectedIds = new Set(affectedApps(plan));
  for (const { before, after } of plan.differences) {
    const spec = after ?? before;
    if (!spec || !affectedIds.has(spec.id)) continue;
    if (before) updateVersionFailure(log, marathon, before, true);
    const type = typeOfChange(before, after, isRollback || isDefinitionRollback || purpose === 'rollback');
    const scope = isDefinitionRollback && { isDefinitionOnly: true as const };
    const interim = purpose === 'restore' && { interimVersion: spec.version };
    addEntry(log, { ...toChangeEntry(spec), type, ...scope, ...interim, deployment: plan.id, state: 'running' });
  }
}

function typeOfChange(before: RunSpec | undefined, after: RunSpec | undefined, isRollback: boolean) {
  if (!after) return 'removal';
  if (isRollback) return 'rollback';
  if (!before || isUpgrade(omitRestartLabel(before), omitRestartLabel(after))) return 'deployment';
  return before.instances === after.instances ? 'restart' : 'scaling';
}

function omitRestartLabel(spec: RunSpec): RunSpec {
  const { [sourceLabels.restarted]: _, ...labels } = spec.labels;
  return { ...spec, labels };
}

function toChangeEntry({ id, versionInfo, instances, labels }: RunSpec): ChangeActivity {
  const commit = labels[sourceLabels.commit]?.slice(0, 100);
  return { type: 'deployment', app: id, version: versionInfo.lastConfigChangeAt, instances, ...(commit && { commit }) };
}

/** Sets or clears the failure in the entry of the deployment that introduced this version of the app. */
export function updateVersionFailure(
  log: ActivityLog,
  marathon: MarathonState,
  spec: RunSpec,
  isReplaced: boolean,
): void {
  // An app without instances gives no new evidence, so its entry stays as it is.
  if (spec.instances === 0) return;
  const version = spec.versionInfo.lastConfigChangeAt;
  const changes = changesOf(log, spec);
  const [firstChange] = changes;
  const hasSucceeded = changes.some(({ state, instances }) => state === 'succeeded' && instances !== 0);
  const failure = changes.some(({ hasWorked }) => hasWorked)
    ? undefined
    : diagnoseVersionFailure(
        marathon,
        spec,
        entriesSinceReuse(log, spec),
        isReplaced && !hasSucceeded ? firstChange : undefined,
      );
  if (failure === firstChange?.failure) return;
  // The deployment has no entry if it is older than the activity log.
  const entry = firstChange ?? addEntry(log, toChangeEntry(spec), version);
  if (failure === undefined) delete entry.failure;
  else entry.failure = failure;
  markEntryChanged(log, entry);
}

/**
 * Marks a version as working once one of its tasks has run long enough. Otherwise its earlier crashes would make it
 * look failed whenever it has no running task, as right after the cluster starts.
 */
export function markVersionWorked(log: ActivityLog, marathon: MarathonState, spec: RunSpec, instance: Instance): void {
  if (instance.condition !== 'Running' || observedUpMs(marathon, spec, instance) < provenUptimeMs) return;
  const lastChange = changesOf(log, spec).at(-1);
  if (!lastChange || lastChange.hasWorked) return;
  lastChange.hasWorked = true;
  // Save the entry without a new revision, because its displayed text stays the same.
  log.onChange(spec.id);
}

/** Lists the entries of the changes that have this spec's configuration version. */
function changesOf(log: ActivityLog, spec: RunSpec) {
  return entriesSinceReuse(log, spec)
    .filter(isChange)
    .filter(({ version }) => version === spec.versionInfo.lastConfigChangeAt);
}

/** Lists the app's entries, without those from before a cancellation gave the spec's version to a definition again. */
function entriesSinceReuse(log: ActivityLog, { id, versionInfo }: RunSpec): readonly ActivityEntry[] {
  const entries = entriesOf(log, id);
  const changes = entries.filter(isChange);
  const hasVersion = (index: number) => changes[index]?.version === versionInfo.lastConfigChangeAt;
  const reuse = changes
    .filter((_, index) => hasVersion(index) && !hasVersion(index - 1))
    .slice(1)
    .at(-1);
  return reuse ? entries.slice(entries.indexOf(reuse)) : entries;
}

function isChange(entry: ActivityEntry): entry is ActivityEntry & ChangeActivity {
  return 'app' in entry && kindOf(entry) === 'change';
}

/** Records the end of the app's interception, if it has one. A removal must stay the last entry, and says enough. */
export function recordInterceptionEnd(log: ActivityLog, app: PathId): void {
  const last = entriesOf(log, app).findLast(({ type }) => type === 'interception' || type === 'removal');
  if (last?.type === 'interception' && last.state === 'began')
    addEntry(log, { type: 'interception', app, state: 'ended' });
}

export function recordDeploymentEnd(log: ActivityLog, event: EventOf<'deployment_success' | 'deployment_failed'>) {
  for (const { app, pod } of event.plan.steps.flatMap(({ actions }) => actions))
    for (const entry of entriesOf(log, app ?? pod ?? '').filter(isChange)) {
      if (entry.deployment !== event.id || entry.state !== 'running') continue;
      entry.state = event.eventType === 'deployment_success' ? 'succeeded' : 'cancelled';
      entry.endedAt = currentLogTime(log);
      markEntryChanged(log, entry);
    }
}

/**
 * Clears the state `running` of deployments that have ended: the previous leader may have died before it saved that.
 */
export function clearStaleDeploymentStates(log: ActivityLog, { deployments }: MarathonState): void {
  for (const entry of [...log.entries.values()].flat().filter(isChange)) {
    if (entry.state !== 'running' || deployments.has(entry.deployment ?? '')) continue;
    delete entry.state;
    markEntryChanged(log, entry);
  }
}

/** What the recorder has seen of the reasons why tasks are stopped. */
export interface KnownStops {
  /** The last task that Mesos reported as drained. Marathon's own event, which follows at once, lacks that reason. */
  drainedTaskId?: string | undefined;
  /** The instances that Marathon is killing because its health checks have failed. */
  readonly killedForChecks: Set<string>;
}

/** Notes that a failed check kills an instance. Marathon also checks one that is being stopped, which may fail on purpose. */
export function recordCheckKill({ kills, toKill }: MarathonState, stops: KnownStops, instanceId: string): void {
  if (!kills.has(instanceId) && !toKill.has(instanceId)) stops.killedForChecks.add(instanceId);
}

/**
 * Adds an entry if a task has crashed. Call it before the status is applied to the instance.
 * @returns whether the task has crashed
 */
export function recordStatus(
  log: ActivityLog,
  marathon: MarathonState,
  event: EventOf<'status_update_event'>,
  { drainedTaskId, killedForChecks }: KnownStops,
): boolean {
  const { taskStatus: state, taskId } = event;
  if (['TASK_STAGING', 'TASK_STARTING', 'TASK_RUNNING', 'TASK_KILLING'].includes(state)) return false;
  const instanceId = parseTaskId(taskId)?.instanceId ?? '';
  const instance = marathon.instances.get(instanceId);
  const isKilledForCheck = killedForChecks.delete(instanceId);
  const spec = instance && runSpecOf(marathon, instance);
  // A removed app gets no more entries: eviction recognises it by the removal being its last entry.
  if (!spec || !marathon.specs.has(spec.id)) return false;
  // The end of a relay says nothing about the app's version.
  if (instance.task?.interceptionId !== undefined) return false;
  markVersionWorked(log, marathon, spec, instance);
  if (taskId === drainedTaskId || !['TASK_FAILED', 'TASK_ERROR', 'TASK_FINISHED', 'TASK_KILLED'].includes(state))
    return false;
  if (instance.goal !== 'Running' || instance.condition === 'UnreachableInactive') return false;
  const executor = isPod(spec) ? undefined : spec.executor;
  if (instance.activeSince !== undefined && hasEndedWithNode(state, event.message, executor)) return false;
  const isKilled = state === 'TASK_KILLED' || marathon.kills.has(instance.id);
  // A kill only counts as a crash if a health check has caused it. Containers of a pod may finish while others run.
  const isExpectedEnd = isKilled
    ? !isKilledForCheck && !isKilledByExecutor(marathon, instance)
    : state === 'TASK_FINISHED' && instance.containers;
  if (isExpectedEnd) return false;
  const message = isKilled ? killedByCheckMessage : event.message || state;
  const task = { ...describeTask(instance, spec, message), taskId };
  addOrCountEntry(log, {
    type: 'crash',
    ...task,
    ...parseExitCode(message),
    ...markMemoryKill(spec, { taskId, state, message }),
    upMs: observedUpMs(marathon, spec, instance),
  });
  return true;
}

/** An executor kills a task that fails a check of Mesos. It kills all containers of a pod, which counts once. */
function isKilledByExecutor(marathon: MarathonState, { id, healthy, containers = [] }: Instance): boolean {
  const hasEndedBefore = containers.some(
    ({ status }) => status?.state === 'TASK_KILLED' || status?.state === 'TASK_FAILED',
  );
  return healthy === false && !marathon.kills.has(id) && !hasEndedBefore;
}

/**
 * Records that an instance has become unhealthy, or has recovered.
 * @param isRunning queries the instance's agent for whether its task runs
 */
export async function recordHealth(
  log: ActivityLog,
  marathon: MarathonState,
  event: EventOf<'instance_health_changed_event'>,
  isRunning: (instance: Instance) => Promise<boolean>,
): Promise<void> {
  const instance = marathon.instances.get(event.instanceId);
  const spec = instance && runSpecOf(marathon, instance);
  if (!spec || !marathon.specs.has(spec.id)) return;
  // Tasks that are being stopped fail their checks on purpose.
  if (instance.goal !== 'Running' || marathon.kills.has(instance.id)) return;
  if (event.healthy === false) {
    const cause = healthOf(marathon, instance.id).find(({ alive }) => !alive)?.lastFailureCause ?? '';
    // Marathon goes on probing the tasks of a stopped node until Mesos reports them.
    const isProbed = !isPod(spec) && spec.healthChecks.some(isMarathonCheck);
    if (isProbed && !((await isRunning(instance)) && marathon.specs.has(spec.id))) return;
    addOrCountEntry(log, { type: 'unhealthy', ...describeTask(instance, spec, cause) });
  } else if (event.healthy && instance.healthy === false) {
    const entry = entriesOf(log, spec.id).findLast((each) => each.type === 'unhealthy');
    if (entry?.type !== 'unhealthy' || entry.taskId !== launchIdOf(instance)) return;
    entry.recoveredAt = currentLogTime(log);
    markEntryChanged(log, entry);
  }
}

function describeTask(instance: Instance, spec: RunSpec, message: string) {
  const { placement } = instance;
  // A message may quote a URI or a command with a secret in it, so redact all but the plain exit messages.
  const isPlain = /^(Command|Container) exited with status \d+$/.test(message);
  return {
    app: spec.id,
    version: spec.versionInfo.lastConfigChangeAt,
    message: cutLine(isPlain ? message : maskSecrets(message, { context: spec.env }), maxMessageLength),
    taskId: launchIdOf(instance) ?? instance.id,
    ...(placement && { agentId: placement.agentId, node: nodeNameOf(placement.attributes, placement.host) }),
  };
}

/** devcluster gives each agent the attribute `node`. */
export function nodeNameOf(attributes: NonNullable<Instance['placement']>['attributes'], host: string): string {
  return attributes.find(({ name }) => name === 'node')?.text?.value ?? host;
}
