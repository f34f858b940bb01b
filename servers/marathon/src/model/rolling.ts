/**
 * Decides the next steps of a deployment's actions, from the instances alone. Source:
 * core/deployment/impl/{TaskReplaceActor,TaskStartActor,DeploymentActor,ReadinessBehavior}.scala of Marathon.
 */
import { type Instance, isScheduledOrTerminal, isUnreachable, launchIdOf } from './instance.ts';
import { selectInstancesToKill } from './kill-selection.ts';
import { hasHealthChecks, hasPersistentVolumes, hasReadinessChecks, type RunSpec } from './run-spec.ts';
import { listDueKills, planUpstreamKills, type UpstreamKills } from './upstream-kills.ts';

/** The next step in an action of a deployment. */
export interface DeploymentDecision {
  /** Instances to decommission; those that keep data are only stopped. */
  readonly kill: readonly string[];
  /** How many new instances to schedule. */
  readonly start: number;
  /** The action is complete; then `kill` is empty and `start` 0. */
  readonly done: boolean;
}

/** The state of an app or pod that a decision depends on. */
export interface RollingInput {
  readonly app: RunSpec;
  /** All instances of the app, whatever their goal and version. */
  readonly instances: readonly Instance[];
  /** Ids of instances whose readiness check has succeeded; ignored without readiness checks. */
  readonly ready: ReadonlySet<string>;
  /** Is only set in a strict cluster, which stops every healthy task that the upstream Marathon might stop. */
  readonly strict?: { specOf(instance: Instance): RunSpec | undefined } | undefined;
}

/** The limits of a rolling restart, computed when it begins. They aren't stored: a new leader computes them again. */
export interface RestartBaseline {
  /** The minimum number of healthy instances. */
  readonly floor: number;
  /** The maximum number of instances, unless there were more already. */
  readonly maxCapacity: number;
  /** How many old instances may be killed before any new one is ready. */
  readonly credit: number;
  /** The number of launched old instances with the goal Running. */
  readonly old: number;
  /** The number of new instances that were ready already. */
  readonly ready: number;
  /**
   * The ids of old instances that weren't serving any more or yet, as after an interrupted upgrade. Once they are being
   * killed, they don't count against `maxCapacity`, unless the strategy limits the over capacity.
   */
  readonly leftovers: ReadonlySet<string>;
  /** Is only set in a strict cluster. `recordReadyLaunches` keeps it current. */
  readonly upstream?: UpstreamKills | undefined;
  /** The number of old instances when a new one was last wiped. Nothing is launched until there are fewer. */
  readonly heldAtOldCount?: number;
}

const ids = (instances: readonly Instance[]) => instances.map(({ id }) => id);
const wait: DeploymentDecision = { kill: [], start: 0, done: false };
const finished: DeploymentDecision = { kill: [], start: 0, done: true };

/** Whether an instance runs and, if the app has health checks, is healthy. */
function isServing(app: RunSpec, instance: Instance): boolean {
  return (
    instance.goal === 'Running' &&
    instance.condition === 'Running' &&
    (!hasHealthChecks(app) || instance.healthy === true)
  );
}

/**
 * Whether an instance counts as ready: it runs, is healthy if there are health checks, and passed its readiness check
 * if there is one.
 */
export function isReady(app: RunSpec, instance: Instance, ready: ReadonlySet<string>): boolean {
  return isServing(app, instance) && (!hasReadinessChecks(app) || ready.has(instance.id));
}

/** Whether the instance is stopped or decommissioned, but its task hasn't ended yet. */
function isStopping(instance: Instance): boolean {
  return instance.goal !== 'Running' && !isScheduledOrTerminal(instance);
}

/**
 * Decides the next move of a `ScaleApplication`. Apply the decision, and call this again after every change of an
 * instance. Killed instances must end before others start. A stopped instance on an unreachable agent can't end until
 * the agent returns, so it keeps its slot and its data while the others proceed. The action is done when all instances
 * of the app's new version are ready.
 * @param sentenced the ids of instances that must be among the killed ones
 */
export function decideScale(input: RollingInput, scaleTo: number, sentenced: readonly string[]): DeploymentDecision {
  const { app, instances, ready } = input;
  const active = instances.filter(({ goal, condition }) => goal === 'Running' && condition !== 'UnreachableInactive');
  const victims = selectInstancesToKill(active, scaleTo, sentenced, app, { isStrict: input.strict !== undefined });
  if (victims.length > 0) return { kill: ids(victims), start: 0, done: false };
  const stopping = instances.filter(isStopping);
  if (!stopping.every(isUnreachable)) return wait;
  const missingCount = scaleTo - active.length;
  if (missingCount > 0) {
    const stopped = instances.filter((instance) => instance.goal === 'Stopped' && isScheduledOrTerminal(instance));
    // Stopped instances can always start again. New ones only start for slots that no unreachable instance keeps.
    const start = Math.max(Math.min(missingCount, stopped.length), missingCount - stopping.length);
    return { kill: [], start, done: false };
  }
  const newVersionInstances = active.filter(({ appVersion }) => appVersion === app.version);
  return newVersionInstances.every((instance) => isReady(app, instance, ready)) ? finished : wait;
}

interface InstancePartition {
  /** Instances of an old version whose task has ended or was never launched. Killing them costs no capacity. */
  readonly spent: readonly Instance[];
  /** Instances of an old version that have a task and the goal Running. */
  readonly old: readonly Instance[];
  /** Instances of the new version with the goal Running. */
  readonly fresh: readonly Instance[];
  readonly stopping: readonly Instance[];
}

function partitionInstances({ app, instances }: RollingInput): InstancePartition {
  const spent: Instance[] = [];
  const old: Instance[] = [];
  const fresh: Instance[] = [];
  for (const instance of instances) {
    if (instance.goal !== 'Running') continue;
    // A new instance that is unreachable and inactive is replaced. If it returns, there is briefly one too many.
    if (instance.appVersion === app.version) {
      if (instance.condition !== 'UnreachableInactive') fresh.push(instance);
    } else (isScheduledOrTerminal(instance) ? spent : old).push(instance);
  }
  return { spent, old, fresh, stopping: instances.filter(isStopping) };
}

/** Computes the limits of a `RestartApplication`. Call it when the action begins, and when a new leader resumes it. */
export function beginRestart(input: RollingInput): RestartBaseline {
  const { app, ready } = input;
  const { old, fresh, stopping } = partitionInstances(input);
  const readyNew = fresh.filter((instance) => isReady(app, instance, ready)).length;
  const healthy = old.filter((instance) => isServing(app, instance)).length + readyNew;
  const { minimumHealthCapacity, maximumOverCapacity } = app.upgradeStrategy;
  // Rounding errors must not lead to the next whole number.
  const minHealthy = Math.ceil(Number((app.instances * minimumHealthCapacity).toPrecision(12)));
  let maxCapacity = Math.floor(Number((app.instances * (1 + maximumOverCapacity)).toPrecision(12)));
  let credit = Math.max(0, healthy - minHealthy);
  let floor = Math.min(healthy, minHealthy);
  // The strategy allows neither a kill nor a launch, so relax it by one instance. An app with persistent volumes must
  // kill first, because the new task needs the old one's reservation.
  if (minHealthy === maxCapacity && maxCapacity <= healthy) {
    if (hasPersistentVolumes(app)) {
      credit = healthy - minHealthy + 1;
      floor = Math.max(0, minHealthy - 1);
    } else maxCapacity++;
  }
  const existing = old.length + fresh.length;
  if (existing > app.instances) credit = Math.max(existing - app.instances, credit);
  const leftovers = maximumOverCapacity < 1 ? [] : [...stopping, ...old.filter((each) => !isServing(app, each))];
  const upstream = input.strict && predictUpstreamKills(input, minHealthy);
  return { floor, maxCapacity, credit, old: old.length, ready: readyNew, leftovers: new Set(ids(leftovers)), upstream };
}

/** Lists the ids of the instances that upstream might stop as soon as a restart begins. Only a strict cluster has any. */
export function listImmediateUpstreamKills(input: RollingInput): readonly string[] {
  const upstream = input.strict && beginRestart(input).upstream;
  return upstream ? listDueKills(upstream) : [];
}

function predictUpstreamKills(input: RollingInput, minHealthy: number): UpstreamKills {
  const versioned = input.instances.map((instance) => {
    const spec = input.strict?.specOf(instance) ?? input.app;
    return { instance, spec, isServing: isServing(spec, instance) };
  });
  return planUpstreamKills(input.app, versioned, { minHealthy, readyLaunches: listReadyLaunches(input) });
}

function listReadyLaunches(input: RollingInput): string[] {
  const readyNew = partitionInstances(input).fresh.filter((instance) => isReady(input.app, instance, input.ready));
  return readyNew.map((instance) => launchIdOf(instance) ?? instance.id);
}

/** Adds the new tasks that are ready now to a strict cluster's baseline. Call it before each `decideRestart`. */
export function recordReadyLaunches(input: RollingInput, baseline: RestartBaseline): RestartBaseline {
  const { upstream } = baseline;
  if (!upstream) return baseline;
  const readyLaunches = new Set([...upstream.readyLaunches, ...listReadyLaunches(input)]);
  return { ...baseline, upstream: { ...upstream, readyLaunches } };
}

const countOld = (app: RunSpec, instances: readonly Instance[]) =>
  instances.filter(({ appVersion }) => appVersion !== app.version).length;

/** Makes a restart launch nothing until an old instance has gone. Without any, it would never go on, so it doesn't wait. */
export function holdLaunches(app: RunSpec, instances: readonly Instance[], baseline: RestartBaseline): RestartBaseline {
  const heldAtOldCount = countOld(app, instances);
  return heldAtOldCount > 0 ? { ...baseline, heldAtOldCount } : baseline;
}

/**
 * Decides the next move of a `RestartApplication`. Apply the decision, and call this again after every change of an
 * instance. A strict cluster also kills what upstream might. It still makes its own moves, so it never stalls as upstream does.
 */
export function decideRestart(input: RollingInput, baseline: RestartBaseline): DeploymentDecision {
  const { upstream } = baseline;
  if (!upstream) return decideCautiousRestart(input, baseline);
  // In the same order, both rules choose the same healthy instances, so that their kills don't add up.
  const ranks = new Map(upstream.queue.map((id, rank) => [id, rank]));
  const rankOf = ({ id }: Instance) => ranks.get(id) ?? ranks.size;
  const instances = input.instances.toSorted((a, b) => rankOf(a) - rankOf(b));
  const isHeld = countOld(input.app, instances) === baseline.heldAtOldCount;
  const decision = { ...decideCautiousRestart({ ...input, instances }, baseline), ...(isHeld && { start: 0 }) };
  const dueIds = new Set(listDueKills(upstream));
  // An instance with data keeps its id in the new version, so only the old ones are searched.
  const { old, spent } = partitionInstances(input);
  const due = ids([...old, ...spent]).filter((id) => dueIds.has(id));
  return due.length > 0 ? { ...decision, kill: [...new Set([...decision.kill, ...due])] } : decision;
}

/**
 * Kills as many old instances as the initial credit allows, and one more for each new one that is ready. Unhealthy ones go
 * first, and the minimum of healthy instances always remains.
 */
function decideCautiousRestart(input: RollingInput, baseline: RestartBaseline): DeploymentDecision {
  const { app, ready } = input;
  // `old` and `fresh` are the instances of the old and the new version; `spent` are old ones without a task.
  const { spent, old, fresh, stopping } = partitionInstances(input);
  if (app.instances === 0) return decideScale(input, 0, []);
  const readyNew = fresh.filter((instance) => isReady(app, instance, ready)).length;
  const unreadyNewCount = fresh.length - readyNew;
  const serving = old.filter((instance) => isServing(app, instance));
  const idle = old.filter((instance) => !isServing(app, instance));

  let killBudget = Math.min(
    old.length,
    Math.max(0, baseline.credit + readyNew - baseline.ready - (baseline.old - old.length)),
  );
  const kill = [...spent, ...idle.slice(0, killBudget)];
  killBudget -= Math.min(killBudget, idle.length);
  const healthyAboveFloor = Math.max(0, serving.length + readyNew - baseline.floor);
  kill.push(...serving.slice(0, Math.min(killBudget, healthyAboveFloor)));

  const dyingLeftovers = [...stopping, ...kill.slice(spent.length)].filter(({ id }) => baseline.leftovers.has(id));
  const capacity = baseline.maxCapacity - old.length - fresh.length - stopping.length + dyingLeftovers.length;
  const start = Math.max(0, Math.min(app.instances - fresh.length, capacity));
  if (kill.length > 0 || start > 0) return { kill: ids(kill), start, done: false };
  if (readyNew >= app.instances && unreadyNewCount === 0 && old.length === 0 && stopping.length === 0) return finished;

  // The restart is stuck if no new instance fits, none is starting and none is stopping. Kill an old one if possible.
  const isStuck = unreadyNewCount === 0 && stopping.length === 0 && fresh.length < app.instances;
  const victim = idle[0] ?? (healthyAboveFloor > 0 ? serving[0] : undefined);
  return isStuck && victim ? { kill: [victim.id], start: 0, done: false } : wait;
}

/** The next decision of a `StopApplication`: decommission all instances; done when none is left. */
export function decideStop(instances: readonly Instance[]): DeploymentDecision {
  const kill = ids(instances.filter(({ goal }) => goal !== 'Decommissioned'));
  if (kill.length > 0) return { kill, start: 0, done: false };
  return instances.every(isScheduledOrTerminal) ? finished : wait;
}
