/**
 * Records what each app still needs. The rule is that an app's attempt outlasts the saves that don't concern it, whether it
 * is waiting, running or has failed. These functions change one record in memory. turns.ts decides when an attempt starts,
 * and scheduler.ts connects both to Marathon.
 */
import { isIdInGroup } from '../../../protocols/marathon/definition/path-id.ts';
import { allApps } from '../../definitions/definition.ts';
import type { AppShape } from '../../definitions/shape.ts';
import type { PlannedChange } from '../../deploy/types.ts';
import type { AppProgress } from '../../deployments/app-progress.ts';
import { isFailedDeployment } from '../../deployments/deployment-error.ts';
import type { Deployed } from '../../deployments/run-deployment.ts';
import { isSavedFor, type SavedFiles } from './app-files.ts';
import type { MemberPlan } from './member-plans.ts';

/** One attempt to deploy an app, or a group's own fields and removals. */
export interface Attempt {
  /** A later save that leaves the attempt alone still updates its plan. */
  plan: MemberPlan;
  /** An attempt is `outdated` from the save of a file that its tasks run until that save is planned. */
  phase: 'waiting' | 'running' | 'outdated' | 'done' | 'failed';
  /**
   * An unchanged app only has its due `jobs` run, or is also checked to `confirm` that it runs. To `follow` an app is to
   * wait for a change that Marathon has, after the other apps of that deployment have failed or been replaced.
   */
  goal: 'deploy' | 'jobs' | 'confirm' | 'follow';
  /** The number of the save that it belongs to. */
  save: number;
  /** The latest save that it has waited for. It becomes part of that save when it starts. */
  awaitedSave?: number;
  /** The changes that are reported when it has succeeded. */
  changes: PlannedChange[];
  /** Whether the tasks have to be replaced, even if Marathon has this definition already. */
  needsRestart: boolean;
  /** Whether the previous attempt was broken. */
  isRetry: boolean;
  /** The error of the previous attempt, if the user hasn't asked for this one, and so needn't read that error again. */
  knownError?: unknown;
  /** The definition that it has sent to Marathon. */
  sent?: AppShape | undefined;
  /** How far Marathon has got with that definition. It stays `broken` once it has been. */
  progress?: AppProgress | undefined;
  /** The number of the latest save when it succeeded. */
  doneInSave?: number;
  outcome?: Deployed | undefined;
  error?: unknown;
  /** The apps that its failure is due to. If it isn't among them, it has only failed with its file or group. */
  culprits?: readonly string[];
}

export interface Schedule {
  /** Whether a save also waits for the earlier files that previous saves are still deploying, as scripts expect. */
  keepsOrderAcrossSaves: boolean;
  /** The number of the latest save, which may not be planned yet. */
  save: number;
  /** The latest attempt of each app and group, by its key, in the order of the plans. */
  attempts: Map<string, Attempt>;
  /** The errors of the apps that the latest plan lacks, because their definitions or builds have failed. */
  planErrors: ReadonlyMap<string, unknown>;
  /** The apps that others depend on, and that may be defined in a file which has never been read. */
  unknownIds: ReadonlySet<string>;
  /** Whether every file and app was planned. Otherwise an app that seems to be gone may only have moved or been renamed. */
  isComplete: boolean;
  /** The apps that the saves which aren't planned yet evidently concern. */
  touchedIds: Set<string>;
  /** The apps whose tasks run outdated files, and that haven't been planned since. */
  outdatedIds: Set<string>;
}

/** The result of planning one save. */
export interface SavePlan extends Pick<Schedule, 'planErrors' | 'unknownIds' | 'isComplete'> {
  plans: readonly MemberPlan[];
  saved: SavedFiles;
}

export function createSchedule(keepsOrderAcrossSaves: boolean): Schedule {
  return {
    keepsOrderAcrossSaves,
    save: 0,
    attempts: new Map(),
    planErrors: new Map(),
    unknownIds: new Set(),
    isComplete: true,
    touchedIds: new Set(),
    outdatedIds: new Set(),
  };
}

export const isBroken = ({ phase, progress }: Attempt): boolean =>
  phase === 'failed' || (phase !== 'done' && progress === 'broken');

/** Whether the app has its saved definition, and at most its jobs are still to be looked at. */
export const isFinished = ({ phase, goal }: Attempt): boolean =>
  phase === 'done' || (goal === 'jobs' && phase === 'waiting');

const isBystander = ({ phase, plan, culprits }: Attempt) => phase === 'failed' && !culprits?.includes(plan.key);

/** Records a save before it is planned, and gives up the attempts that it evidently outdates. */
export function beginSave(schedule: Schedule, { touchedIds, outdatedIds }: SavedFiles): void {
  schedule.save++;
  for (const id of touchedIds) schedule.touchedIds.add(id);
  for (const id of outdatedIds) {
    schedule.outdatedIds.add(id);
    const attempt = schedule.attempts.get(id);
    if (attempt?.phase === 'waiting' || attempt?.phase === 'running') attempt.phase = 'outdated';
  }
}

/** Lists the apps that a save has changed, broken or taken out of the definitions. */
export function listChangedIds(schedule: Schedule, { plans, planErrors }: SavePlan): Set<string> {
  const fingerprints = new Map(plans.map(({ key, fingerprint }) => [key, fingerprint]));
  const keys = new Set([...fingerprints.keys(), ...schedule.attempts.keys(), ...planErrors.keys()]);
  const hasChanged = (key: string) => {
    if (planErrors.has(key) || schedule.planErrors.has(key))
      return planErrors.has(key) !== schedule.planErrors.has(key);
    return schedule.outdatedIds.has(key) || fingerprints.get(key) !== schedule.attempts.get(key)?.plan.fingerprint;
  };
  return new Set([...keys].filter(hasChanged));
}

/** Gives each app that the save concerns a new attempt. An app that couldn't be planned keeps the one that it has. */
export function applyPlan(schedule: Schedule, savePlan: SavePlan): void {
  const { plans, planErrors, unknownIds, isComplete, saved } = savePlan;
  const changedIds = listChangedIds(schedule, savePlan);
  const kept = [...schedule.attempts].filter(([key]) => planErrors.has(key));
  const planned = plans.map((plan) => [plan.key, chooseAttempt(schedule, plan, saved, changedIds)] as const);
  Object.assign(schedule, { attempts: new Map([...kept, ...planned]), planErrors, unknownIds, isComplete });
  for (const attempt of schedule.attempts.values())
    if (attempt.save === schedule.save && attempt.goal !== 'jobs') retryBystanders(schedule, attempt);
  schedule.touchedIds.clear();
  for (const id of schedule.outdatedIds) if (!planErrors.has(id)) schedule.outdatedIds.delete(id);
}

/** What a save means for one app or group. */
interface Concern {
  /** The attempt that deploys its plan. */
  next: Attempt;
  isOutdated: boolean;
  /** Whether its definition, image, jobs or sources differ from those of the previous attempt. */
  isNew: boolean;
  /** Whether the user has saved for its sake, even if nothing has changed. */
  isRequested: boolean;
}

function chooseAttempt(
  schedule: Schedule,
  plan: MemberPlan,
  saved: SavedFiles,
  changedIds: ReadonlySet<string>,
): Attempt {
  const previous = schedule.attempts.get(plan.key);
  const isOutdated = schedule.outdatedIds.has(plan.key);
  const next = { ...createAttempt(plan, schedule.save, previous), ...(isOutdated && { needsRestart: true }) };
  // The first save reports the unchanged apps too, so that the user and scripts see when all of them run.
  if (!previous) return hasChanges(plan) || isOutdated || plan.kind === 'group' ? next : { ...next, goal: 'confirm' };
  const isNew = isOutdated || plan.fingerprint !== previous.plan.fingerprint;
  const concern = { next, isOutdated, isNew, isRequested: isRetryRequested(plan, saved, changedIds) };
  if (!isSettled(schedule, previous)) return chooseAfterUnfinished(previous, concern, saved);
  const isForAllApps = saved.owners.length === 0 && changedIds.size === 0;
  return chooseAfterSuccess(previous, { ...concern, isRequested: concern.isRequested || isForAllApps });
}

function chooseAfterSuccess(previous: Attempt, { next, isOutdated, isNew, isRequested }: Concern): Attempt {
  const { plan } = next;
  if (isOutdated || hasChanges(plan) || (isNew && plan.kind === 'group')) return next;
  if (plan.kind === 'app' && isRequested) return { ...next, goal: 'confirm', changes: [] };
  if (plan.jobs.length === 0) return Object.assign(previous, { plan, sent: undefined });
  // This save doesn't wait for a job that an earlier one has started.
  return { ...next, goal: 'jobs', save: previous.phase === 'running' ? previous.save : next.save };
}

function chooseAfterUnfinished(previous: Attempt, { next, isNew, isRequested }: Concern, saved: SavedFiles): Attempt {
  const { plan, save } = next;
  const knownError = isRequested ? undefined : previous.error;
  if (isNew) return { ...next, knownError };
  const mayChangeJobs = plan.jobs.length > 0 && (isRequested || saved.hasUnownedFile);
  const isRetried = isRequested ? isBroken(previous) : mayChangeJobs && previous.phase === 'failed';
  if (isRetried || (isBystander(previous) && saved.owners.flat().includes(plan.id)))
    return { ...createRetry(plan, save, previous), knownError };
  if (mayChangeJobs || hasOtherRemovals(previous, plan)) return next;
  return Object.assign(previous, { plan }, isRequested && previous.phase === 'running' && { save });
}

/** Whether the app had its definition before the planning began, so that the plan's comparison with what runs counts. */
function isSettled({ save }: Schedule, { phase, goal, doneInSave = save }: Attempt): boolean {
  return goal === 'jobs' ? phase !== 'failed' : doneInSave < save;
}

/** A plan without removals may only mean that Marathon has made them already, unless a removed app is defined again. */
function hasOtherRemovals(previous: Attempt, { changes, batch }: MemberPlan): boolean {
  const listRemovals = (all: PlannedChange[]) => all.flatMap(({ id, change }) => (change === 'remove' ? id : []));
  const [before, now] = [listRemovals(previous.changes), listRemovals(changes)];
  if (now.length > 0) return now.join() !== before.join();
  return before.length > 0 && allApps(batch.definitions).some(({ id }) => before.includes(id));
}

function isRetryRequested(plan: MemberPlan, saved: SavedFiles, changedIds: ReadonlySet<string>): boolean {
  // A group has no files of its own, so any save of its members' files counts.
  if (plan.kind === 'group') return saved.owners.flat().some((id) => isIdInGroup(id, plan.id));
  return isSavedFor(saved, plan.id, changedIds);
}

const hasChanges = ({ changes }: MemberPlan) => changes.some(({ change }) => change !== 'none');

function createAttempt(plan: MemberPlan, save: number, previous: Attempt | undefined): Attempt {
  const unfinished = previous?.phase === 'done' ? undefined : previous;
  return {
    plan,
    phase: 'waiting',
    goal: 'deploy',
    save,
    changes: plan.changes,
    needsRestart: unfinished?.needsRestart === true && !unfinished.sent,
    isRetry: unfinished !== undefined && isBroken(unfinished),
  };
}

/**
 * Marathon may have the broken definition already, and wait for minutes before it launches another task. A task that has
 * only been too slow keeps running.
 */
function createRetry(plan: MemberPlan, save: number, previous: Attempt): Attempt {
  const { error, progress, sent } = previous;
  const isOnlySlow = isFailedDeployment(error) && error.code === 'DEPLOYMENT_TIMEOUT' && progress === 'starting';
  const needsRestart = !isOnlySlow && (previous.needsRestart || (sent !== undefined && !isBystander(previous)));
  return { ...createAttempt(plan, save, previous), needsRestart };
}

/**
 * An app that has only failed with its file or group goes along with the next save of that, or of a dependant. A failed job
 * runs again too, since its file or group must not be deployed without it.
 */
function retryBystanders({ attempts, planErrors }: Schedule, { plan }: Attempt): void {
  const failed = [...attempts.values()].filter((other) => other.phase === 'failed' && !planErrors.has(other.plan.key));
  const bystanders = failed.filter(
    (other) => isBystander(other) && (other.plan.batch === plan.batch || plan.needs.includes(other.plan.key)),
  );
  const batches = [plan.batch, ...bystanders.map((other) => other.plan.batch)];
  const unprepared = failed.filter(({ plan, sent }) => plan.jobs.length > 0 && !sent && batches.includes(plan.batch));
  for (const other of new Set([...bystanders, ...unprepared]))
    attempts.set(other.plan.key, createRetry(other.plan, other.save, other));
}

/** Records a success, and retries the dependants that may only have failed for lack of it. */
export function markDone(schedule: Schedule, members: readonly Attempt[], outcome: Deployed | undefined): void {
  for (const member of members) {
    Object.assign(member, { phase: 'done', doneInSave: schedule.save, error: undefined });
    member.outcome = member.goal === 'jobs' ? undefined : outcome;
  }
  const deployed = members.filter(({ goal }) => goal === 'deploy' || goal === 'follow').map(({ plan }) => plan.key);
  for (const [key, other] of schedule.attempts)
    if (isBroken(other) && other.plan.needs.some((need) => deployed.includes(need))) {
      schedule.attempts.set(key, createRetry(other.plan, other.save, other));
      retryBystanders(schedule, other);
    }
}

/**
 * Records the failure of a file's or group's deployment. Marathon goes on with the sound apps, unless it was rolled back.
 * @param culprits the apps that have caused it, if that is known
 */
export function markFailed(
  schedule: Schedule,
  members: readonly Attempt[],
  error: unknown,
  culprits: readonly string[],
): void {
  const goesOn = culprits.length > 0 && isFailedDeployment(error);
  for (const member of members) {
    const { plan, goal } = member;
    const isUnaffected = goesOn ? plan.kind === 'group' : goal === 'confirm' && culprits.length > 0;
    if (culprits.includes(plan.key)) Object.assign(member, { phase: 'failed', error, culprits });
    else if (goal === 'jobs' || isUnaffected) markDone(schedule, [member], undefined);
    else if (goesOn) release(member);
    else Object.assign(member, { phase: 'failed', error, culprits });
  }
}

/** Takes an app out of a deployment that is given up because of another app. */
export function release(attempt: Attempt): void {
  attempt.phase = 'waiting';
  // Marathon never gets to the later steps of that deployment, and only a new change starts them.
  if (attempt.progress === 'queued')
    Object.assign(attempt, { goal: 'deploy', needsRestart: true, sent: undefined, progress: undefined });
  else if (attempt.sent) attempt.goal = 'follow';
}
