// Reports the attempts of a schedule in the units that plain `deploy` has, so that a pipe and JSON get the same lines and events from both.
import { fallBackTo } from '#support/ignored-errors';
import type { Deployed } from '../../rollout/run-deployment.ts';
import type { SaveReport } from '../front.ts';
import type { SaveBatch } from './member-plans.ts';
import { type Attempt, isComplete, isFinished, type Schedule } from './schedule.ts';
import { findHolder, isGroupHeld, isUnderWay, lacksMember, listBatches } from './turns.ts';

/** A save whose plan has been applied. */
export interface ReportedSave {
  number: number;
  report: SaveReport;
  /** Whether it has reported a definition or a build as broken. */
  hasErrors: boolean;
  /** Returns an outcome that stands for the batches which the save leaves alone. */
  confirmUnchanged(batches: readonly SaveBatch[]): Promise<Deployed | undefined>;
}

export interface RolloutReporter {
  /** The planned saves that still have an attempt, with the latest one last. */
  saves: Map<number, ReportedSave>;
  note(text: string): void;
  /** An attempt keeps its origin through all phases, so that identifies it. */
  reportedOutcomes: WeakMap<Attempt['origin'], Deployed>;
  /** What each attempt was last said to wait for. */
  reportedNotes: WeakMap<Attempt['origin'], string>;
  /** The outcomes since the latest plan that have no event yet. */
  outcomes: Map<SaveBatch, Deployed>;
  /** Whether the latest save has had its events. */
  hasEvents: boolean;
  hasNewApps: boolean;
  /** Resolves when all that is due has been printed. */
  printed: Promise<void>;
}

export function createRolloutReporter(note: (text: string) => void): RolloutReporter {
  return {
    saves: new Map(),
    note,
    reportedOutcomes: new WeakMap(),
    reportedNotes: new WeakMap(),
    outcomes: new Map(),
    hasEvents: false,
    hasNewApps: false,
    printed: Promise.resolve(),
  };
}

/** Makes a save the latest one, so that no report waits for the apps of the previous save any more. */
export function addSave(reporter: RolloutReporter, schedule: Schedule, save: ReportedSave): void {
  const usedNumbers = new Set([...schedule.attempts.values()].map((attempt) => attempt.save));
  for (const number of reporter.saves.keys()) if (!usedNumbers.has(number)) reporter.saves.delete(number);
  reporter.saves.set(save.number, save);
  reporter.outcomes.clear();
  reporter.hasEvents = false;
}

/** Returns the report of the latest save that these attempts belong to. */
export function findReport({ saves }: RolloutReporter, attempts: readonly Attempt[]): SaveReport {
  return (saves.get(Math.max(...attempts.map(({ save }) => save))) ?? [...saves.values()].at(-1)!).report;
}

/** Reports what has happened since the last call, unless it belongs together with what is about to happen. */
export function reportRollouts(reporter: RolloutReporter, schedule: Schedule): void {
  const latest = [...reporter.saves.values()].at(-1);
  if (!latest) return;
  const batches = listBatches(schedule);
  const all = [...batches.values()].flat();
  for (const attempt of all) reportWait(reporter, schedule, attempt);
  const own = all.filter(({ save }) => save === latest.number);
  const imminent = own.filter((attempt) => attempt.sent?.progress !== 'broken' && isUnderWay(schedule, attempt));
  for (const [batch, members] of batches)
    if (!members.some((member) => imminent.includes(member))) reportBatch(reporter, schedule, batch, members);
  if (reporter.hasNewApps && imminent.length === 0) {
    reporter.hasNewApps = false;
    const ids = [...schedule.attempts.keys(), ...schedule.errors.apps.keys()];
    print(reporter, () => latest.report.onRunning(ids));
  }
  // A script may take any event to mean that the latest save runs.
  const hasEnded = (attempt: Attempt) =>
    outcomeOf(attempt) !== undefined || isFinished(attempt) || isIdleGroup(attempt);
  if (latest.number === schedule.save && !latest.hasErrors && imminent.length === 0 && own.every(hasEnded))
    reportEvents(reporter, latest, [...batches.keys()], all.every(hasEnded) && isComplete(schedule));
}

const outcomeOf = (attempt: Attempt) => ('outcome' in attempt ? attempt.outcome : undefined);

/** A group that waits, and has nothing to remove, has sent its own fields along with its apps. */
function isIdleGroup({ plan, phase }: Attempt): boolean {
  return plan.kind === 'group' && phase === 'waiting' && plan.batch.removedIds.length === 0;
}

function print(reporter: RolloutReporter, work: () => void | Promise<void>): void {
  reporter.printed = reporter.printed.then(work).catch(fallBackTo(undefined));
}

/** @param isAllRunning whether the batches that the save leaves alone have their events too */
function reportEvents(
  reporter: RolloutReporter,
  { report, confirmUnchanged }: ReportedSave,
  batches: readonly SaveBatch[],
  isAllRunning: boolean,
): void {
  const outcomes = new Map(reporter.outcomes);
  const listsUnchanged = report.listsUnchanged && isAllRunning && !reporter.hasEvents;
  const unchanged = listsUnchanged ? batches.filter((batch) => !outcomes.has(batch)) : [];
  reporter.outcomes.clear();
  reporter.hasEvents = true;
  if (outcomes.size + unchanged.length === 0) return;
  print(reporter, async () => {
    const confirmation = unchanged.length > 0 ? await confirmUnchanged(unchanged) : undefined;
    report.onFinished(batches.flatMap((batch) => outcomes.get(batch) ?? confirmation ?? []));
  });
}

function reportWait({ reportedNotes, note }: RolloutReporter, schedule: Schedule, attempt: Attempt): void {
  const { phase, goal, origin } = attempt;
  const text = phase === 'waiting' && (goal === 'deploy' || goal === 'restart') && describeWait(schedule, attempt);
  if (!text || text === reportedNotes.get(origin)) return;
  reportedNotes.set(origin, text);
  note(text);
}

/** Only a wait for something broken is worth a line. */
function describeWait(schedule: Schedule, attempt: Attempt): string | undefined {
  const { kind, id, batch } = attempt.plan;
  if (kind === 'group') {
    const keepsApps = batch.removedIds.length > 0 && isGroupHeld(schedule, attempt);
    return keepsApps ? `not removed while a definition or an app is broken: ${batch.removedIds.join(', ')}` : undefined;
  }
  const holder = findHolder(schedule, attempt);
  return holder?.isBroken ? `${id} waits for ${holder.id}, and is deployed once that runs` : undefined;
}

function reportBatch(
  reporter: RolloutReporter,
  schedule: Schedule,
  batch: SaveBatch,
  members: readonly Attempt[],
): void {
  const { reportedOutcomes } = reporter;
  const ended = members.filter((each) => outcomeOf(each) && reportedOutcomes.get(each.origin) !== outcomeOf(each));
  if (ended.length === 0) return;
  for (const member of ended) reportedOutcomes.set(member.origin, outcomeOf(member)!);
  const changed = ended.find(({ goal }) => goal !== 'follow');
  const outcome = outcomeOf(changed ?? ended[0]!)!;
  // The event names the apps that the save has changed, and not those that an earlier save has left unfinished.
  if (changed || !reporter.outcomes.has(batch)) reporter.outcomes.set(batch, outcome);
  const done = ended.filter(({ phase }) => phase === 'done');
  const changes = done.flatMap((attempt) => attempt.origin.changes);
  if (changes.length === 0) return;
  const isWhole = !lacksMember(schedule, batch) && members.every((each) => isFinished(each) || isIdleGroup(each));
  const deployedIds = changes.filter(({ change }) => change !== 'remove').map(({ id }) => id);
  const unchangedIds = done.filter(({ goal }) => goal === 'confirm').map(({ plan }) => plan.id);
  findReport(reporter, done).onDeployed(outcome, isWhole ? batch.roots : deployedIds, changes, unchangedIds);
  reporter.hasNewApps = true;
}
