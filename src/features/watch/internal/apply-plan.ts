/**
 * Works out what a save means for each app. The rule is that an app's attempt outlasts the saves that don't concern it,
 * whether it is waiting, running or has failed. Everything in this file is pure.
 */

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { messageOf } from '#support/errors';
import { folderContains } from '#support/files/links';
import { uniqueBy } from '#support/values/group-by';
import { allApps } from '../../definitions/definition.ts';
import type { PlannedChange } from '../../deploy/types.ts';
import { isFailedDeployment } from '../../rollout/deployment-error.ts';
import { isSavedFor, listDecidedIds, listTouchedIds, type SaveDecision } from './decide-save.ts';
import type { MemberPlan } from './member-plans.ts';
import {
  type Attempt,
  isBroken,
  isBystander,
  listAttempts,
  type PlanErrors,
  type Schedule,
  withAttempts,
  withPhase,
} from './schedule.ts';

/** The plans for the sound apps of one save, and the errors of the others. */
export interface SavePlan extends Pick<Schedule, 'unknownIds'> {
  plans: readonly MemberPlan[];
  errors: Pick<PlanErrors, 'files' | 'apps'>;
  saved: SaveDecision;
}

/** Gives up the attempts that a save evidently outdates, and forgets the failed builds that it may have fixed. */
export function beginSave(schedule: Schedule, saved: SaveDecision): Schedule {
  const { errors } = schedule;
  const concernedIds = listDecidedIds(saved, ({ verdicts }) =>
    verdicts.some((each) => each !== 'unrelated' && each !== 'settings'),
  );
  const outdatedIds = listDecidedIds(saved, ({ isOutdated }) => isOutdated);
  const concerned = concernedIds.map((id) => errors.apps.get(id));
  const remaining = [...errors.apps.values()].filter((error) => !concerned.includes(error));
  const builds = new Map([...errors.builds].filter(([, error]) => remaining.includes(error)));
  const outdated = listAttempts(schedule, outdatedIds)
    .filter(({ phase }) => phase === 'waiting' || phase === 'running')
    .map((attempt) => withPhase(attempt, { phase: 'outdated' }));
  return {
    ...withAttempts(schedule, outdated),
    save: schedule.save + 1,
    errors: { ...errors, save: undefined, builds },
    touchedIds: new Set([...schedule.touchedIds, ...listTouchedIds(saved)]),
    outdatedIds: new Set([...schedule.outdatedIds, ...outdatedIds]),
  };
}

/** An error that the user has seen is only repeated in response to a later save of the broken file or app. */
export function selectNewErrors(schedule: Schedule, plan: SavePlan): unknown[] {
  const { errors, saved } = plan;
  const { printed } = schedule.errors;
  const changedIds = listChangedIds(schedule, plan);
  const select = (all: ReadonlyMap<string, unknown>, isSaved: (key: string) => boolean) =>
    [...all]
      .filter(
        ([key, error]) =>
          !printed.messages.includes(messageOf(error)) || (printed.save < schedule.save && isSaved(key)),
      )
      .map(([, error]) => error);
  const ofFiles = select(errors.files, (path) => saved.files.some((file) => folderContains(path, file)));
  return uniqueBy([...ofFiles, ...select(errors.apps, (id) => isSavedFor(saved, id, changedIds))], messageOf);
}

/** Lists the apps that a save has changed, broken or taken out of the definitions. */
function listChangedIds(schedule: Schedule, { plans, errors }: SavePlan): Set<string> {
  const fingerprints = new Map(plans.map(({ key, fingerprint }) => [key, fingerprint]));
  const keys = new Set([...fingerprints.keys(), ...schedule.attempts.keys(), ...errors.apps.keys()]);
  const hasChanged = (key: string) => {
    const [hadError, hasError] = [schedule.errors.apps.has(key), errors.apps.has(key)];
    if (hadError || hasError) return hadError !== hasError;
    return schedule.outdatedIds.has(key) || fingerprints.get(key) !== schedule.attempts.get(key)?.plan.fingerprint;
  };
  return new Set([...keys].filter(hasChanged));
}

/** Gives each app that the save concerns a new attempt. An app that couldn't be planned keeps the one that it has. */
export function applyPlan(schedule: Schedule, savePlan: SavePlan): Schedule {
  const { plans, errors, unknownIds } = savePlan;
  const changedIds = listChangedIds(schedule, savePlan);
  const kept = [...schedule.attempts].filter(([key]) => errors.apps.has(key));
  const planned = plans.map((plan) => [plan.key, chooseAttempt(schedule, plan, savePlan, changedIds)] as const);
  const next: Schedule = {
    ...schedule,
    attempts: new Map([...kept, ...planned]),
    errors: { ...schedule.errors, ...errors, save: undefined },
    unknownIds,
    touchedIds: new Set(),
    outdatedIds: new Set([...schedule.outdatedIds].filter((id) => errors.apps.has(id))),
  };
  const own = listAttempts(next).filter(({ save, goal }) => save === schedule.save && goal !== 'jobs');
  return own.reduce(retryBystanders, next);
}

/** What a save means for one app or group. */
interface Concern {
  /** The attempt that deploys its plan. */
  next: Attempt;
  /** Whether its definition, image, jobs or sources differ from those of the previous attempt. */
  isNew: boolean;
  /** Whether the user has saved for its sake, even if nothing has changed. */
  isRequested: boolean;
}

function chooseAttempt(
  schedule: Schedule,
  plan: MemberPlan,
  { saved }: SavePlan,
  changedIds: ReadonlySet<string>,
): Attempt {
  const previous = schedule.attempts.get(plan.key);
  const { isOutdated } = plan;
  const owesRestart = previous?.goal === 'restart' && previous.phase !== 'done' && !previous.sent;
  const created = createAttempt(plan, schedule.save, previous, isOutdated || owesRestart);
  const skipsJobs = isOutdated && !saved.requestsJobs && saved.apps.get(plan.key)?.runsJobs === false;
  const next = skipsJobs ? { ...created, origin: { ...created.origin, skipsJobs } } : created;
  // The first save reports the unchanged apps too, so that the user and scripts see when all of them run.
  if (!previous) return hasChanges(plan) || plan.kind === 'group' ? next : { ...next, goal: 'confirm' };
  const isNew = isOutdated || previous.phase === 'outdated' || plan.fingerprint !== previous.plan.fingerprint;
  const concern = { next, isNew, isRequested: isRetryRequested(plan, saved, changedIds) };
  if (!wasDeployedBeforePlan(schedule, previous)) return chooseAfterUnfinished(previous, concern, saved);
  if (saved.isOnlyLive && !hasChanges(plan)) return { ...previous, plan, sent: undefined };
  const isForAllApps = saved.owners.length === 0 && changedIds.size === 0 && !saved.requestsJobs;
  return chooseAfterSuccess(previous, { ...concern, isRequested: concern.isRequested || isForAllApps });
}

function chooseAfterSuccess(previous: Attempt, { next, isNew, isRequested }: Concern): Attempt {
  const { plan } = next;
  if (hasChanges(plan) || (isNew && plan.kind === 'group')) return next;
  if (plan.kind === 'app' && isRequested) return { ...next, goal: 'confirm', origin: { ...next.origin, changes: [] } };
  if (plan.jobs.length === 0) return { ...previous, plan, sent: undefined };
  // This save doesn't wait for a job that an earlier one has started.
  return { ...next, goal: 'jobs', save: previous.phase === 'running' ? previous.save : next.save };
}

function chooseAfterUnfinished(previous: Attempt, concern: Concern, saved: SaveDecision): Attempt {
  const { next, isNew, isRequested } = concern;
  const { plan, save } = next;
  const knownError = !isRequested && previous.phase === 'failed' ? previous.error : undefined;
  const origin = { ...next.origin, knownError };
  if (isNew) return { ...next, origin };
  const mayChangeJobs = plan.jobs.length > 0 && (isRequested || saved.hasUnownedFile || saved.requestsJobs);
  const isRetried = isRequested ? isBroken(previous) : mayChangeJobs && previous.phase === 'failed';
  if (isRetried || (isBystander(previous) && saved.owners.flat().includes(plan.id)))
    return { ...createRetry(previous, plan), save, origin };
  if (mayChangeJobs || hasOtherRemovals(previous, plan)) return next;
  // A source that isn't watched may have changed since the app was sent, which a later save has to notice.
  const { inputs } = previous.sent ? previous.plan : plan;
  return { ...previous, plan: { ...plan, inputs }, ...(isRequested && previous.phase === 'running' && { save }) };
}

/** Whether the app had its definition before the planning began, so that the plan's comparison with what runs counts. */
function wasDeployedBeforePlan({ save }: Schedule, attempt: Attempt): boolean {
  return attempt.goal === 'jobs' ? attempt.phase !== 'failed' : attempt.phase === 'done' && attempt.doneInSave < save;
}

/** A plan without removals may only mean that Marathon has made them already, unless a removed app is defined again. */
function hasOtherRemovals(previous: Attempt, { changes, batch }: MemberPlan): boolean {
  const listRemovals = (all: PlannedChange[]) => all.flatMap(({ id, change }) => (change === 'remove' ? id : []));
  const [before, now] = [listRemovals(previous.origin.changes), listRemovals(changes)];
  if (now.length > 0) return now.join() !== before.join();
  return before.length > 0 && allApps(batch.definitions).some(({ id }) => before.includes(id));
}

function isRetryRequested(plan: MemberPlan, saved: SaveDecision, changedIds: ReadonlySet<string>): boolean {
  // A group has no files of its own, so any save of its members' files counts.
  if (plan.kind === 'group') return saved.owners.flat().some((id) => isIdInGroup(id, plan.id));
  return isSavedFor(saved, plan.id, changedIds);
}

export const hasChanges = ({ changes }: MemberPlan): boolean => changes.some(({ change }) => change !== 'none');

function createAttempt(plan: MemberPlan, save: number, previous: Attempt | undefined, restarts: boolean): Attempt {
  const origin = { changes: plan.changes, isRetry: previous !== undefined && isBroken(previous) };
  return { plan, save, goal: restarts ? 'restart' : 'deploy', origin, phase: 'waiting', awaitedSave: 0 };
}

/**
 * Marathon may have the broken definition already, and wait for minutes before it launches another task. A task that has
 * only been too slow keeps running.
 */
export function createRetry(previous: Attempt, plan: MemberPlan = previous.plan): Attempt {
  const { goal, save, sent } = previous;
  const error = previous.phase === 'failed' && previous.error;
  const isOnlySlow = isFailedDeployment(error) && error.code === 'DEPLOYMENT_TIMEOUT' && sent?.progress === 'starting';
  const restarts = !isOnlySlow && (goal === 'restart' || (sent !== undefined && !isBystander(previous)));
  return createAttempt(plan, save, previous, restarts);
}

/**
 * An app that has only failed with its file or group goes along with the next save of that, or of a dependant. A failed job
 * runs again too, since its file or group must not be deployed without it.
 */
export function retryBystanders(schedule: Schedule, { plan }: Attempt): Schedule {
  const failed = listAttempts(schedule).filter(
    ({ phase, plan }) => phase === 'failed' && !schedule.errors.apps.has(plan.key),
  );
  const bystanders = failed.filter(
    (other) => isBystander(other) && (other.plan.batch === plan.batch || plan.needs.includes(other.plan.key)),
  );
  const batches = [plan.batch, ...bystanders.map((other) => other.plan.batch)];
  const unprepared = failed.filter(({ plan, sent }) => plan.jobs.length > 0 && !sent && batches.includes(plan.batch));
  const retries = [...bystanders, ...unprepared].map((other) => createRetry(other));
  return withAttempts(schedule, retries);
}
