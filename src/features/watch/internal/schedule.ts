// The state of `deploy --watch`: what each app still needs, and what is under way. Only step.ts produces the next state.
import type { WorkloadDefinition } from '../../definitions/shape.ts';
import type { PlannedChange } from '../../deploy/types.ts';
import type { AppProgress } from '../../rollout/app-progress.ts';
import type { Deployed } from '../../rollout/run-deployment.ts';
import type { MemberPlan, SaveBatch } from './member-plans.ts';

/** One attempt to deploy an app, or a group's own fields and removals. */
export type Attempt = Readonly<{
  /** A later save that leaves the attempt alone still updates its plan. */
  plan: MemberPlan;
  /** The number of the save that it belongs to. */
  save: number;
  /**
   * A `restart` replaces the tasks even if Marathon has the definition. An unchanged app only has its due `jobs` run, or is
   * also checked to `confirm` that it runs. To `follow` an app is to wait for a change whose rollout was given up.
   */
  goal: 'deploy' | 'restart' | 'jobs' | 'confirm' | 'follow';
  /**
   * What its reports need. `knownError` is the previous attempt's error, if the user needn't read that again.
   * `skipsJobs` marks the restart after a save in a live folder.
   */
  origin: Readonly<{ changes: PlannedChange[]; isRetry: boolean; knownError?: unknown; skipsJobs?: boolean }>;
  /** What it has sent, and how far Marathon has got with that. The progress stays `broken` once it has been. */
  sent?: Readonly<{ definition: WorkloadDefinition; progress?: AppProgress | undefined }> | undefined;
}> &
  Readonly<Phase>;

type Phase =
  /** When it starts, it becomes part of the latest save that it has waited for. */
  | { phase: 'waiting'; awaitedSave: number }
  | { phase: 'running' }
  /** A file that its tasks run was saved, and that save isn't planned yet. */
  | { phase: 'outdated' }
  | { phase: 'done'; doneInSave: number; outcome: Deployed | undefined }
  /** If it isn't among the culprits, it has only failed with its file or group. */
  | { phase: 'failed'; error: unknown; culprits: readonly string[]; outcome: Deployed | undefined };

/** The attempts that go to Marathon as one deployment. */
export type Rollout = Readonly<{
  id: number;
  batch: SaveBatch;
  keys: readonly string[];
  /** The save in which its first member began to wait. Its jobs wait for the earlier batches of that one too. */
  firstSave: number;
  /** Whether the whole file or group can be sent, because that leaves its other apps as they are. */
  isWhole: boolean;
  /** A replaced rollout is `stopping` until its job or request has ended, and its successor is `queued` meanwhile. */
  phase: 'queued' | 'running' | 'stopping';
  /** The app whose jobs are running. */
  preparingId?: string | undefined;
}>;

/** The errors of the planning. The error of a job or a deployment is in its failed attempt. */
export type PlanErrors = Readonly<{
  /** The error that has kept the latest save from being planned at all. */
  save?: unknown;
  /** The errors of whole files and folders, by their absolute paths. */
  files: ReadonlyMap<string, unknown>;
  /** The errors of the apps that the latest plan lacks, because their definitions or builds have failed. */
  apps: ReadonlyMap<string, unknown>;
  /** The failed builds, which don't run again until a save concerns one of their apps. */
  builds: ReadonlyMap<string, unknown>;
  /** The messages that the user has seen, and the latest save that has printed one. */
  printed: Readonly<{ messages: readonly string[]; save: number }>;
}>;

export type Schedule = Readonly<{
  /** The number of the latest save, which may not be planned yet. */
  save: number;
  /** The latest attempt of each app and group, by its key, in the order of the plans. */
  attempts: ReadonlyMap<string, Attempt>;
  rollouts: readonly Rollout[];
  nextRolloutId: number;
  errors: PlanErrors;
  /** What each sound app was deployed from. Such an app stays as it runs, until another version is sent or it fails. */
  deployedInputs: ReadonlyMap<string, string>;
  /** The apps that others depend on, and that may be defined in a file which has never been read. */
  unknownIds: ReadonlySet<string>;
  /** The apps that the saves which aren't planned yet evidently concern. */
  touchedIds: ReadonlySet<string>;
  /** The apps whose tasks run outdated files, and that haven't been planned since. */
  outdatedIds: ReadonlySet<string>;
}>;

export function createSchedule(): Schedule {
  return {
    save: 0,
    attempts: new Map(),
    rollouts: [],
    nextRolloutId: 1,
    errors: { files: new Map(), apps: new Map(), builds: new Map(), printed: { messages: [], save: 0 } },
    deployedInputs: new Map(),
    unknownIds: new Set(),
    touchedIds: new Set(),
    outdatedIds: new Set(),
  };
}

export const isBroken = ({ phase, sent }: Attempt): boolean =>
  phase === 'failed' || (phase !== 'done' && sent?.progress === 'broken');

export const isBystander = (attempt: Attempt): boolean =>
  attempt.phase === 'failed' && !attempt.culprits.includes(attempt.plan.key);

/** Whether the app has its saved definition, and at most its jobs are still to be looked at. */
export const isFinished = ({ phase, goal }: Attempt): boolean =>
  phase === 'done' || (goal === 'jobs' && phase === 'waiting');

/** Whether every file and app was planned. Otherwise an app that seems to be gone may only have moved or been renamed. */
export const isComplete = ({ errors }: Schedule): boolean => errors.files.size + errors.apps.size === 0;

export const listAttempts = ({ attempts }: Schedule, keys: Iterable<string> = attempts.keys()): Attempt[] =>
  [...keys].flatMap((key) => attempts.get(key) ?? []);

export function withPhase({ plan, save, goal, origin, sent }: Attempt, phase: Phase): Attempt {
  return { plan, save, goal, origin, sent, ...phase };
}

/** Returns the schedule with these attempts in place of those that have their keys. */
export function withAttempts(schedule: Schedule, changed: readonly Attempt[]): Schedule {
  const entries = changed.map((attempt) => [attempt.plan.key, attempt] as const);
  return changed.length === 0 ? schedule : { ...schedule, attempts: new Map([...schedule.attempts, ...entries]) };
}

export function withRollout(schedule: Schedule, changed: Rollout): Schedule {
  return { ...schedule, rollouts: schedule.rollouts.map((each) => (each.id === changed.id ? changed : each)) };
}
