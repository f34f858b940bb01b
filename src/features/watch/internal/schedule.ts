/**
 * Decides when each app is deployed. The rule is that an app's rollout outlasts the saves that don't concern it, whether it
 * is waiting, running or has failed, and that it only waits for what it depends on. These functions change one record in
 * memory, and scheduler.ts connects them to Marathon.
 */
import { isIdInGroup } from '../../../protocols/marathon/definition/path-id.ts';
import type { PlannedChange } from '../../deploy/types.ts';
import type { Deployed } from '../../deployments/run-deployment.ts';
import { isSavedFor, type SavedFiles } from './app-files.ts';
import type { RolloutPlan } from './rollout-plans.ts';

/** One attempt to deploy an app, or a group's own fields. */
export interface Rollout {
  /** A later save that leaves the rollout alone still updates its plan. */
  plan: RolloutPlan;
  /** A rollout is `outdated` from the save of a file that its tasks run until that save is planned. */
  phase: 'waiting' | 'running' | 'outdated' | 'done' | 'failed';
  /** The number of the save that has caused it. */
  save: number;
  /** The changes that are reported when it has succeeded. */
  changes: PlannedChange[];
  /** Whether the app stays as it is, so that only its jobs run, if they are due. */
  isOnlyJobs: boolean;
  /** Whether the tasks have to be replaced, even if Marathon has this definition already. */
  needsRestart: boolean;
  /** Whether it takes long, or follows one that did or that failed. Only its dependants wait for such a rollout. */
  isDoubtful: boolean;
  /** The earlier rollouts of its save that it hasn't waited for. If it fails, it may have needed one of them. */
  overtaken: Rollout[];
  /** The error of the previous attempt, if the user hasn't asked for this one, and so needn't read that error again. */
  knownError?: unknown;
  /** Whether Marathon has accepted its change. */
  isSubmitted?: boolean;
  /** The number of the latest save when it succeeded. */
  doneInSave?: number;
  outcome?: Deployed | undefined;
  error?: unknown;
}

export interface Schedule {
  /** The number of the latest save, which may not be planned yet. */
  save: number;
  /** The latest rollout of each app and group, by its key, in the order of the plans. */
  rollouts: Map<string, Rollout>;
  /** The errors of the apps that the latest plan lacks, because their definitions or builds have failed. */
  planErrors: ReadonlyMap<string, unknown>;
  /** The apps that others depend on, and that may be defined in a file which has never been read. */
  unknownIds: ReadonlySet<string>;
  /** The apps that the saves which aren't planned yet evidently concern. */
  touchedIds: Set<string>;
  /** The apps whose tasks run outdated files, and that haven't been planned since. */
  outdatedIds: Set<string>;
}

/** The result of planning one save. */
export interface SavePlan extends Pick<Schedule, 'planErrors' | 'unknownIds'> {
  plans: readonly RolloutPlan[];
  saved: SavedFiles;
}

export function createSchedule(): Schedule {
  return {
    save: 0,
    rollouts: new Map(),
    planErrors: new Map(),
    unknownIds: new Set(),
    touchedIds: new Set(),
    outdatedIds: new Set(),
  };
}

const isPending = ({ phase }: Rollout): boolean => phase === 'waiting' || phase === 'running';

/** Records a save before it is planned, and gives up the rollouts that it evidently outdates. */
export function beginSave(schedule: Schedule, { touchedIds, outdatedIds }: SavedFiles): void {
  schedule.save++;
  for (const id of touchedIds) schedule.touchedIds.add(id);
  for (const id of outdatedIds) {
    schedule.outdatedIds.add(id);
    const rollout = schedule.rollouts.get(id);
    if (rollout && isPending(rollout)) rollout.phase = 'outdated';
  }
}

/** Lists the apps that a save has changed, broken or taken out of the definitions. */
export function listChangedIds(schedule: Schedule, { plans, planErrors }: SavePlan): Set<string> {
  const fingerprints = new Map(plans.map(({ key, fingerprint }) => [key, fingerprint]));
  const keys = new Set([...fingerprints.keys(), ...schedule.rollouts.keys(), ...planErrors.keys()]);
  const hasChanged = (key: string) => {
    if (planErrors.has(key) || schedule.planErrors.has(key))
      return planErrors.has(key) !== schedule.planErrors.has(key);
    return schedule.outdatedIds.has(key) || fingerprints.get(key) !== schedule.rollouts.get(key)?.plan.fingerprint;
  };
  return new Set([...keys].filter(hasChanged));
}

/** Gives each app that the save concerns a new rollout. An app that couldn't be planned keeps the one that it has. */
export function applyPlan(schedule: Schedule, savePlan: SavePlan): void {
  const { plans, planErrors, unknownIds, saved } = savePlan;
  const changedIds = listChangedIds(schedule, savePlan);
  const kept = [...schedule.rollouts].filter(([key]) => planErrors.has(key));
  const planned = plans.map((plan) => [plan.key, chooseRollout(schedule, plan, saved, changedIds)] as const);
  Object.assign(schedule, { rollouts: new Map([...kept, ...planned]), planErrors, unknownIds });
  schedule.touchedIds.clear();
  for (const id of schedule.outdatedIds) if (!planErrors.has(id)) schedule.outdatedIds.delete(id);
}

function chooseRollout(
  schedule: Schedule,
  plan: RolloutPlan,
  saved: SavedFiles,
  changedIds: ReadonlySet<string>,
): Rollout {
  const previous = schedule.rollouts.get(plan.key);
  const isOutdated = schedule.outdatedIds.has(plan.key);
  const next = { ...createRollout(plan, schedule.save, previous), ...(isOutdated && { needsRestart: true }) };
  if (!previous) return next;
  const isNew = isOutdated || plan.fingerprint !== previous.plan.fingerprint;
  if (isSettled(schedule, previous)) {
    if (isOutdated || hasChanges(plan) || (isNew && plan.kind === 'group')) return next;
    return plan.hasJobs ? { ...next, isOnlyJobs: true } : Object.assign(previous, { plan });
  }
  const isRequested = isRetryRequested(plan, saved, changedIds);
  const knownError = isRequested ? undefined : previous.error;
  if (isNew) return { ...next, knownError };
  const mayChangeJobs = plan.hasJobs && (isRequested || saved.readerIds.has(plan.id));
  if (isRequested ? isBroken(previous) : mayChangeJobs && previous.phase === 'failed')
    return { ...createRetry(plan, schedule.save, previous), knownError };
  return mayChangeJobs || hasOtherRemovals(previous, plan) ? next : Object.assign(previous, { plan });
}

/** Whether the app had its definition before the planning began, so that the plan's comparison with what runs counts. */
function isSettled({ save }: Schedule, { phase, isOnlyJobs, doneInSave = save }: Rollout): boolean {
  return isOnlyJobs ? phase !== 'failed' : doneInSave < save;
}

const isBroken = ({ phase, isDoubtful }: Rollout) => phase === 'failed' || (phase === 'running' && isDoubtful);

function hasOtherRemovals(previous: Rollout, { changes }: RolloutPlan): boolean {
  return changes.some(({ id, change }) => change === 'remove' && !previous.changes.some((each) => each.id === id));
}

function isRetryRequested(plan: RolloutPlan, saved: SavedFiles, changedIds: ReadonlySet<string>): boolean {
  // A group has no files of its own, so any save of its members' files counts.
  if (plan.kind === 'group') return saved.owners.flat().some((id) => isIdInGroup(id, plan.id));
  return isSavedFor(saved, plan.id, changedIds);
}

const hasChanges = ({ changes }: RolloutPlan) => changes.some(({ change }) => change !== 'none');

function createRollout(plan: RolloutPlan, save: number, previous: Rollout | undefined): Rollout {
  const unfinished = previous?.phase === 'done' ? undefined : previous;
  return {
    plan,
    phase: 'waiting',
    save,
    changes: plan.changes,
    isOnlyJobs: false,
    needsRestart: unfinished?.needsRestart === true && !unfinished.isSubmitted,
    isDoubtful: unfinished?.phase === 'failed' || unfinished?.isDoubtful === true,
    overtaken: [],
  };
}

/** Marathon may have the broken definition already, and wait for minutes before it launches another task. */
function createRetry(plan: RolloutPlan, save: number, previous: Rollout): Rollout {
  return {
    ...createRollout(plan, save, previous),
    needsRestart: previous.needsRestart || previous.isSubmitted === true,
  };
}

/** Records a success, and retries the apps that may only have failed for lack of it. */
export function markDone(schedule: Schedule, rollout: Rollout, outcome: Deployed | undefined): void {
  Object.assign(rollout, { phase: 'done', doneInSave: schedule.save, outcome, error: undefined });
  if (rollout.isOnlyJobs || rollout.plan.kind === 'group') return;
  for (const [key, other] of schedule.rollouts) {
    const isDependant = other.plan.needs.includes(rollout.plan.key);
    const mayHaveNeededIt = isDependant
      ? isBroken(other)
      : other.phase === 'failed' && other.overtaken.includes(rollout);
    if (mayHaveNeededIt) schedule.rollouts.set(key, createRetry(other.plan, rollout.save, other));
  }
}

/** Returns the id of the broken or doubtful app that keeps a waiting rollout from starting. */
export function findHolder(schedule: Schedule, rollout: Rollout): string | undefined {
  const blockers = listBlockers(schedule, rollout);
  const hasFailed = (key: string) =>
    schedule.planErrors.has(key) || schedule.unknownIds.has(key) || schedule.rollouts.get(key)?.phase === 'failed';
  const isDoubtful = (key: string) => {
    const other = schedule.rollouts.get(key)!;
    return other.isDoubtful && other.phase !== 'waiting';
  };
  const key = blockers.find(hasFailed) ?? blockers.find(isDoubtful);
  return key === undefined ? undefined : (schedule.rollouts.get(key)?.plan.id ?? key);
}

/** Lists the keys of what a rollout needs, and what doesn't run its saved files yet. */
function listBlockers({ rollouts, planErrors, unknownIds }: Schedule, rollout: Rollout): string[] {
  const { plan, needsRestart, isDoubtful } = rollout;
  // A first deployment also confirms the apps that run already, and that can't do harm.
  if (!hasChanges(plan) && !plan.hasJobs && !needsRestart && !isDoubtful) return [];
  const isUnfinished = (key: string) => (rollouts.get(key)?.phase ?? 'done') !== 'done';
  return plan.needs.filter((key) => planErrors.has(key) || unknownIds.has(key) || isUnfinished(key));
}

/**
 * Starts the rollouts whose turn has come, and returns them. Projects rely on the order of their files, so a rollout also
 * waits for the earlier batches of its own save, but only until those are doubtful.
 */
export function startDueRollouts(schedule: Schedule): Rollout[] {
  const all = [...schedule.rollouts.values()];
  const started: Rollout[] = [];
  for (const rollout of all) {
    if (rollout.phase !== 'waiting' || schedule.planErrors.has(rollout.plan.key)) continue;
    if (listBlockers(schedule, rollout).length > 0) continue;
    const earlier = all.filter(
      ({ phase, save, plan }) =>
        phase === 'running' && save === rollout.save && plan.batch.index < rollout.plan.batch.index,
    );
    if (earlier.some(({ isDoubtful }) => !isDoubtful)) continue;
    Object.assign(rollout, { phase: 'running', overtaken: earlier });
    started.push(rollout);
  }
  return started;
}

/** Whether a rollout runs, or will start without the help of the user. */
export function isUnderWay(schedule: Schedule, rollout: Rollout): boolean {
  if (rollout.phase !== 'waiting') return rollout.phase === 'running';
  return !schedule.planErrors.has(rollout.plan.key) && findHolder(schedule, rollout) === undefined;
}
