/**
 * Decides when the attempts of a schedule start, and which of them share a deployment. While nothing is known to be broken,
 * a save is deployed like a plain `deploy`: each batch is one deployment, and waits as deploy/schedule.ts says.
 *
 * An app that is only slow isn't broken, because a timer can't tell it from one that hangs. After a deployment has
 * failed, its apps are followed one by one, since the next change of one app would cancel a shared deployment for all.
 */

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { allApps } from '../../definitions/definition.ts';
import { hasReached, listJobWaits, type Stage } from '../../deploy/schedule.ts';
import type { BatchWait } from '../../deploy/types.ts';
import type { SaveBatch } from './member-plans.ts';
import {
  type Attempt,
  isBroken,
  isComplete,
  isFinished,
  listAttempts,
  type Rollout,
  type Schedule,
  withAttempts,
  withPhase,
} from './schedule.ts';

/** The app that keeps an attempt from starting. */
export interface Holder {
  id: string;
  isBroken: boolean;
}

/** Lists the attempts of the latest plan by their batches, in the order of the files. */
export function listBatches({ attempts, errors }: Schedule): Map<SaveBatch, Attempt[]> {
  const planned = [...attempts.values()].filter(({ plan }) => !errors.apps.has(plan.key));
  return Map.groupBy(planned, ({ plan }) => plan.batch);
}

/** Adds the rollouts whose turn has come. */
export function queueDueRollouts(schedule: Schedule): Schedule {
  return [...listBatches(schedule)].reduce((state, [batch, attempts]) => {
    const waiting = attempts.filter((attempt) => attempt.phase === 'waiting');
    // The save that has outdated an app is being planned, and that app may belong to the same deployment.
    if (waiting.length === 0 || attempts.some(({ phase }) => phase === 'outdated')) return state;
    const followed = waiting.filter(({ goal }) => goal === 'follow');
    const others = waiting.filter(({ goal }) => goal !== 'follow');
    // Each is followed by itself, since one may hang.
    const next = followed.reduce((each, attempt) => queueRollout(each, [attempt], attempt.save, false), state);
    return queueReadyAttempts(next, batch, others);
  }, schedule);
}

function queueReadyAttempts(
  schedule: Schedule,
  batch: SaveBatch,
  waiting: (Attempt & { phase: 'waiting' })[],
): Schedule {
  const isWaiting = (key: string) => waiting.some(({ plan }) => plan.key === key);
  const isReady = (attempt: Attempt) => listUnmetNeeds(schedule, attempt).every(isWaiting);
  const ready = waiting.filter(isReady);
  const predecessors = listPredecessors(schedule, batch.after, Math.max(...ready.map(({ save }) => save)));
  const updated = waiting.map((attempt) => {
    const needed = listAttempts(schedule, listUnmetNeeds(schedule, attempt));
    const awaited = [...needed, ...(ready.includes(attempt) ? predecessors : [])];
    const awaitedSave = Math.max(attempt.awaitedSave, ...awaited.map(({ save }) => save));
    return awaitedSave === attempt.awaitedSave ? attempt : { ...attempt, awaitedSave };
  });
  const changed = updated.filter((attempt) => !waiting.includes(attempt));
  const next = withAttempts(schedule, changed);
  const isWhole = canSendWhole(schedule, batch, ready);
  const members = updated.filter((attempt) => isReady(attempt) && (isWhole || attempt.plan.kind === 'app'));
  if (members.length === 0 || predecessors.length > 0) return next;
  return queueRollout(next, members, Math.max(...members.flatMap((each) => [each.save, each.awaitedSave])), isWhole);
}

function queueRollout(schedule: Schedule, members: readonly Attempt[], save: number, isWhole: boolean): Schedule {
  const { rollouts, nextRolloutId: id } = schedule;
  const keys = members.map(({ plan }) => plan.key);
  const firstSave = Math.min(...members.map((member) => member.save));
  const rollout: Rollout = { id, batch: members[0]!.plan.batch, keys, firstSave, isWhole, phase: 'queued' };
  const started = members.map((member) => withPhase({ ...member, save }, { phase: 'running' }));
  return { ...withAttempts(schedule, started), rollouts: [...rollouts, rollout], nextRolloutId: id + 1 };
}

function canSendWhole(schedule: Schedule, batch: SaveBatch, members: readonly Attempt[]): boolean {
  const others = allApps(batch.definitions)
    .flatMap(({ id }) => schedule.attempts.get(id) ?? [])
    .filter((attempt) => !members.includes(attempt));
  const isStored = (other: Attempt) => isFinished(other) || other.goal === 'jobs' || other.sent !== undefined;
  const hasRemovals = batch.removedIds.length > 0;
  return (
    !lacksMember(schedule, batch) &&
    (isComplete(schedule) || !hasRemovals) &&
    others.every((other) => isStored(other) && !isBroken(other))
  );
}

/** Whether an app of the batch's group couldn't be planned. */
export function lacksMember({ errors }: Schedule, { roots }: SaveBatch): boolean {
  return [...errors.apps.keys()].some((id) => roots.some((root) => isIdInGroup(id, root)));
}

/** Lists the keys of the apps that an attempt depends on, and that don't run their saved files yet. */
function listUnmetNeeds({ attempts, errors, unknownIds }: Schedule, { plan, goal }: Attempt): string[] {
  if (goal === 'follow' || (goal === 'confirm' && plan.jobs.length === 0)) return [];
  return plan.needs.filter((key) => {
    if (errors.apps.has(key) || unknownIds.has(key)) return true;
    const { phase = 'done', sent } = attempts.get(key) ?? {};
    // An app may run while its deployment still waits for another one.
    return phase !== 'done' && !(phase === 'running' && sent?.progress === 'up');
  });
}

/**
 * Lists the apps of earlier batches that haven't got as far as the waits ask. A deployment with a broken app doesn't count,
 * and neither does an earlier save, whose app may never start.
 */
function listPredecessors(schedule: Schedule, waits: readonly BatchWait[], save: number): Attempt[] {
  const goals = new Map(waits.map(({ index, until }) => [index, until]));
  return [...listBatches(schedule)].flatMap(([{ index }, attempts]) => {
    const goal = goals.get(index);
    const relevant = attempts.filter((attempt) => attempt.save >= save);
    if (!goal || relevant.some(isBroken)) return [];
    return relevant.filter(
      (attempt) => isUnderWay(schedule, attempt) && !hasReached(findStage(schedule, attempt), goal),
    );
  });
}

/** An attempt has got as far as its rollout, since groups and apps that only run their jobs send nothing themselves. */
function findStage(schedule: Schedule, { plan, phase }: Attempt): Stage {
  const rollout = schedule.rollouts.findLast(({ keys }) => keys.includes(plan.key));
  if (phase !== 'running' || !rollout) return 'waiting';
  const sent = listAttempts(schedule, rollout.keys).flatMap((member) => member.sent ?? []);
  if (sent.length === 0) return 'started';
  return sent.some(({ progress }) => progress !== undefined) ? 'stored' : 'prepared';
}

/** Whether the due jobs of a rollout may run, since no earlier batch of its save is under way. */
export function mayRunJobs(schedule: Schedule, { keys, firstSave }: Rollout): boolean {
  const isAlone = ({ plan }: Attempt) =>
    listPredecessors(schedule, listJobWaits(plan.batch.index), firstSave).length === 0;
  return listAttempts(schedule, keys).every(isAlone);
}

function findBrokenNeed(schedule: Schedule, attempt: Attempt): string | undefined {
  const { attempts, errors, unknownIds } = schedule;
  return listUnmetNeeds(schedule, attempt).find(
    (key) => errors.apps.has(key) || unknownIds.has(key) || isBroken(attempts.get(key)!),
  );
}

/** Whether an attempt runs, or will start without the help of the user. A group only waits while it can't be sent whole. */
export function isUnderWay(schedule: Schedule, attempt: Attempt): boolean {
  const { phase, plan } = attempt;
  if (phase !== 'waiting') return phase === 'running' || phase === 'outdated';
  if (schedule.errors.apps.has(plan.key)) return false;
  return plan.kind === 'app' ? findBrokenNeed(schedule, attempt) === undefined : !isGroupHeld(schedule, attempt);
}

/** Whether a group can't be sent whole because something is broken. */
export function isGroupHeld(schedule: Schedule, { plan: { batch } }: Attempt): boolean {
  const apps = allApps(batch.definitions).flatMap(({ id }) => schedule.attempts.get(id) ?? []);
  const isHeld = (app: Attempt) => app.phase === 'waiting' && !isFinished(app) && findBrokenNeed(schedule, app);
  return (
    lacksMember(schedule, batch) ||
    (!isComplete(schedule) && batch.removedIds.length > 0) ||
    apps.some((app) => isBroken(app) || isHeld(app))
  );
}

export function findHolder(schedule: Schedule, attempt: Attempt): Holder | undefined {
  const brokenId = findBrokenNeed(schedule, attempt);
  if (brokenId) return { id: brokenId, isBroken: true };
  const { plan, save } = attempt;
  const needed = listUnmetNeeds(schedule, attempt).map((key) => schedule.attempts.get(key)!);
  const outdated = listBatches(schedule)
    .get(plan.batch)
    ?.filter(({ phase }) => phase === 'outdated');
  const awaited = [...needed, ...listPredecessors(schedule, plan.batch.after, save), ...(outdated ?? [])];
  const started = awaited.filter((other) => other.phase !== 'waiting' && other.plan.kind === 'app');
  const holder =
    started.find(({ goal, sent }) => goal !== 'jobs' && sent?.progress !== 'up') ?? started[0] ?? awaited[0];
  return holder && { id: holder.plan.id, isBroken: false };
}
