/**
 * Decides when the attempts of a schedule start, and which of them share a deployment. While nothing is known to be broken,
 * a save is deployed like a plain `deploy`: batch after batch, each as one deployment.
 */
import { isIdInGroup } from '../../../protocols/marathon/definition/path-id.ts';
import { groupBy } from '../../../support/values/group-by.ts';
import { allApps } from '../../definitions/definition.ts';
import type { PlannedBatch } from './member-plans.ts';
import { type Attempt, isBroken, isFinished, type Schedule } from './schedule.ts';

/** The attempts that go to Marathon as one deployment. */
export interface Rollout {
  batch: PlannedBatch;
  members: Attempt[];
  /** Whether the whole file or group can be sent, because that leaves its other apps as they are. */
  isWhole: boolean;
  /** The app whose jobs are running. */
  preparingId?: string | undefined;
}

/** The app that keeps an attempt from starting. */
export interface Holder {
  id: string;
  isBroken: boolean;
}

/** Lists the attempts of the latest plan by their batches, in the order of the files. */
export function listBatches({ attempts, planErrors }: Schedule): Map<PlannedBatch, Attempt[]> {
  const planned = [...attempts.values()].filter(({ plan }) => !planErrors.has(plan.key));
  return groupBy(planned, ({ plan }) => plan.batch);
}

/** Starts the rollouts whose turn has come, and returns them. */
export function startDueRollouts(schedule: Schedule): Rollout[] {
  const rollouts: Rollout[] = [];
  const start = (batch: PlannedBatch, members: Attempt[], isWhole: boolean) => {
    for (const member of members) member.phase = 'running';
    rollouts.push({ batch, members, isWhole });
  };
  for (const [batch, attempts] of listBatches(schedule)) {
    const waiting = attempts.filter(({ phase }) => phase === 'waiting');
    // The save that has outdated an app is being planned, and that app may belong to the same deployment.
    if (waiting.length === 0 || attempts.some(({ phase }) => phase === 'outdated')) continue;
    // Each is followed by itself, since one may hang.
    for (const attempt of waiting.filter(({ goal }) => goal === 'follow')) start(batch, [attempt], false);
    const rollout = selectRollout(schedule, batch, waiting);
    if (rollout) start(batch, rollout.members, rollout.isWhole);
  }
  return rollouts;
}

function selectRollout(schedule: Schedule, batch: PlannedBatch, waiting: Attempt[]): Rollout | undefined {
  const candidates = waiting.filter(({ goal }) => goal !== 'follow');
  const isCandidate = (key: string) => candidates.some(({ plan }) => plan.key === key);
  const ready = candidates.filter((attempt) => listUnmetNeeds(schedule, attempt).every(isCandidate));
  const predecessors = listPredecessors(schedule, batch, Math.max(...ready.map(({ save }) => save)));
  for (const attempt of candidates) {
    const needed = listUnmetNeeds(schedule, attempt).flatMap((key) => schedule.attempts.get(key) ?? []);
    const awaited = [...needed, ...(ready.includes(attempt) ? predecessors : [])];
    attempt.awaitedSave = Math.max(attempt.awaitedSave ?? 0, ...awaited.map(({ save }) => save));
  }
  const isWhole = canSendWhole(schedule, batch, ready);
  const members = ready.filter(({ plan }) => isWhole || plan.kind === 'app');
  if (members.length === 0 || predecessors.length > 0) return undefined;
  const save = Math.max(...members.flatMap((member) => [member.save, member.awaitedSave ?? 0]));
  for (const member of members) member.save = save;
  return { batch, members, isWhole };
}

function canSendWhole(schedule: Schedule, batch: PlannedBatch, members: readonly Attempt[]): boolean {
  const others = allApps(batch.definitions)
    .flatMap(({ id }) => schedule.attempts.get(id) ?? [])
    .filter((attempt) => !members.includes(attempt));
  const isStored = (other: Attempt) => isFinished(other) || other.goal === 'jobs' || other.sent !== undefined;
  const hasRemovals = batch.removedIds.length > 0;
  return (
    !lacksMember(schedule, batch) &&
    (schedule.isComplete || !hasRemovals) &&
    others.every((other) => isStored(other) && !isBroken(other))
  );
}

/** Whether an app of the batch's group couldn't be planned. */
export function lacksMember({ planErrors }: Schedule, { roots }: PlannedBatch): boolean {
  return [...planErrors.keys()].some((id) => roots.some((root) => isIdInGroup(id, root)));
}

/** Lists the keys of the apps that an attempt depends on, and that don't run their saved files yet. */
function listUnmetNeeds({ attempts, planErrors, unknownIds }: Schedule, { plan, goal }: Attempt): string[] {
  if (goal === 'follow' || (goal === 'confirm' && plan.jobs.length === 0)) return [];
  return plan.needs.filter((key) => {
    if (planErrors.has(key) || unknownIds.has(key)) return true;
    const { phase = 'done', progress } = attempts.get(key) ?? {};
    // An app may run while its deployment still waits for another one.
    return phase !== 'done' && !(phase === 'running' && progress === 'up');
  });
}

/**
 * Lists the unfinished apps of earlier files, since projects rely on that order. A deployment with a broken app doesn't
 * count.
 */
function listPredecessors(schedule: Schedule, batch: PlannedBatch, save: number): Attempt[] {
  const isRelevant = (attempt: Attempt) =>
    attempt.save >= save || (schedule.keepsOrderAcrossSaves && attempt.phase !== 'failed');
  return [...listBatches(schedule)].flatMap(([{ index }, attempts]) => {
    const relevant = index < batch.index ? attempts.filter(isRelevant) : [];
    return relevant.some(isBroken) ? [] : relevant.filter((attempt) => isUnderWay(schedule, attempt));
  });
}

function findBrokenNeed(schedule: Schedule, attempt: Attempt): string | undefined {
  const { attempts, planErrors, unknownIds } = schedule;
  return listUnmetNeeds(schedule, attempt).find(
    (key) => planErrors.has(key) || unknownIds.has(key) || isBroken(attempts.get(key)!),
  );
}

/** Whether an attempt runs, or will start without the help of the user. A group only waits while it can't be sent whole. */
export function isUnderWay(schedule: Schedule, attempt: Attempt): boolean {
  const { phase, plan } = attempt;
  if (phase !== 'waiting') return phase === 'running' || phase === 'outdated';
  if (schedule.planErrors.has(plan.key)) return false;
  return plan.kind === 'app' ? findBrokenNeed(schedule, attempt) === undefined : !isGroupHeld(schedule, attempt);
}

/** Whether a group can't be sent whole because something is broken. */
export function isGroupHeld(schedule: Schedule, { plan: { batch } }: Attempt): boolean {
  const apps = allApps(batch.definitions).flatMap(({ id }) => schedule.attempts.get(id) ?? []);
  const isHeld = (app: Attempt) => app.phase === 'waiting' && !isFinished(app) && findBrokenNeed(schedule, app);
  return (
    lacksMember(schedule, batch) ||
    (!schedule.isComplete && batch.removedIds.length > 0) ||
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
  const awaited = [...needed, ...listPredecessors(schedule, plan.batch, save), ...(outdated ?? [])];
  const started = awaited.filter((other) => other.phase !== 'waiting' && other.plan.kind === 'app');
  const holder = started.find(({ goal, progress }) => goal !== 'jobs' && progress !== 'up') ?? started[0] ?? awaited[0];
  return holder && { id: holder.plan.id, isBroken: false };
}
