// Reports the rollouts of a schedule in the units that plain `deploy` has, since scripts wait for those lines and events.

import { isIdInGroup } from '../../../protocols/marathon/definition/path-id.ts';
import { fallBackTo } from '../../../support/ignored-errors.ts';
import { groupBy } from '../../../support/values/group-by.ts';
import type { Deployed } from '../../deployments/run-deployment.ts';
import type { SaveReport } from '../front.ts';
import { mergeOutcomes } from './merge-outcomes.ts';
import { findHolder, isUnderWay, type Rollout, type Schedule } from './schedule.ts';

/** A save whose plan has been applied. */
export interface ReportedSave {
  number: number;
  report: SaveReport;
  /** The rollouts that began as doubtful. The events of the save's other apps don't wait for them. */
  retries: ReadonlySet<Rollout>;
}

export interface RolloutReporter {
  schedule: Schedule;
  /** The planned saves that still have a rollout, with the latest one last. */
  saves: Map<number, ReportedSave>;
  note(text: string): void;
  reportedOutcomes: WeakSet<Deployed>;
  /** The app that each rollout was last said to wait for. */
  reportedHolders: WeakMap<Rollout, string>;
  /** The outcomes that have no event yet, with the indexes of their batches. */
  outcomes: { index: number; outcome: Deployed }[];
  hasNewApps: boolean;
  /** Resolves when all that is due has been printed. */
  printed: Promise<void>;
}

export function createRolloutReporter(schedule: Schedule, note: (text: string) => void): RolloutReporter {
  return {
    schedule,
    saves: new Map(),
    note,
    reportedOutcomes: new WeakSet(),
    reportedHolders: new WeakMap(),
    outcomes: [],
    hasNewApps: false,
    printed: Promise.resolve(),
  };
}

/** Makes a save the latest one, so that no report waits for the apps of the previous save any more. */
export function addSave(reporter: RolloutReporter, save: ReportedSave): void {
  const usedNumbers = new Set([...reporter.schedule.rollouts.values()].map((rollout) => rollout.save));
  for (const number of reporter.saves.keys()) if (!usedNumbers.has(number)) reporter.saves.delete(number);
  reporter.saves.set(save.number, save);
}

/** Returns the report of the save that has caused a rollout. */
export function findReport({ saves }: RolloutReporter, rollout: Rollout): SaveReport {
  return (saves.get(rollout.save) ?? [...saves.values()].at(-1)!).report;
}

/** Reports what has happened since the last call, unless it belongs together with what is about to happen. */
export function reportRollouts(reporter: RolloutReporter): void {
  const { schedule } = reporter;
  const latest = [...reporter.saves.values()].at(-1);
  if (!latest) return;
  const all = [...schedule.rollouts.values()];
  for (const rollout of all) reportHolder(reporter, rollout);
  const underWay = all.filter((rollout) => rollout.save === latest.number && isUnderWay(schedule, rollout));
  const imminent = underWay.filter(({ isDoubtful }) => !isDoubtful);
  const planned = all.filter(({ plan }) => !schedule.planErrors.has(plan.key));
  for (const members of groupBy(planned, ({ plan }) => plan.batch).values())
    if (!members.some((member) => imminent.includes(member))) reportBatch(reporter, members);
  if (reporter.hasNewApps && imminent.length === 0) {
    reporter.hasNewApps = false;
    const ids = [...schedule.rollouts.keys(), ...schedule.planErrors.keys()];
    print(reporter, () => latest.report.onRunning(ids));
  }
  // A script may take the first event to mean that the save runs, so the events also wait for an app that is only slow.
  if (reporter.outcomes.length > 0 && underWay.every((rollout) => latest.retries.has(rollout))) {
    const outcomes = reporter.outcomes.splice(0).sort((a, b) => a.index - b.index);
    print(reporter, () => latest.report.onFinished(outcomes.map(({ outcome }) => outcome)));
  }
}

function print(reporter: RolloutReporter, work: () => void | Promise<void>): void {
  reporter.printed = reporter.printed.then(work).catch(fallBackTo(undefined));
}

function reportHolder({ schedule, reportedHolders, note }: RolloutReporter, rollout: Rollout): void {
  const isHeld = rollout.phase === 'waiting' && !rollout.isOnlyJobs && !schedule.planErrors.has(rollout.plan.key);
  const holder = isHeld ? findHolder(schedule, rollout) : undefined;
  if (holder === undefined || holder === reportedHolders.get(rollout)) return;
  reportedHolders.set(rollout, holder);
  note(`${rollout.plan.id} waits for ${holder}, and is deployed once that runs`);
}

function reportBatch(reporter: RolloutReporter, members: readonly Rollout[]): void {
  const { schedule, reportedOutcomes } = reporter;
  const ended = members.filter(({ outcome }) => outcome && !reportedOutcomes.has(outcome));
  if (ended.length === 0) return;
  for (const { outcome } of ended) reportedOutcomes.add(outcome!);
  const { index, roots } = members[0]!.plan.batch;
  const done = ended.filter(({ phase }) => phase === 'done');
  const changes = done.flatMap((rollout) => rollout.changes);
  const lacksMember = [...schedule.planErrors.keys()].some((id) => roots.some((root) => isIdInGroup(id, root)));
  const isWhole = !lacksMember && members.every(({ phase }) => phase === 'done');
  // A group's own fields are no news while its apps don't run.
  const reported = changes.length > 0 || isWhole ? ended : ended.filter(({ phase }) => phase === 'failed');
  if (reported.length > 0)
    reporter.outcomes.push({ index, outcome: mergeOutcomes(reported.map(({ outcome }) => outcome!)) });
  if (changes.length === 0) return;
  const outcome = mergeOutcomes(done.map((rollout) => rollout.outcome!));
  const deployedIds = changes.filter(({ change }) => change !== 'remove').map(({ id }) => id);
  const newest = done.reduce((a, b) => (b.save > a.save ? b : a));
  findReport(reporter, newest).onDeployed(outcome, isWhole ? roots : deployedIds, changes);
  reporter.hasNewApps = true;
}
