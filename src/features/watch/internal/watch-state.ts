// The resources that the saves of `deploy --watch` share, and the handlers of its scheduler's effects.

import { untilAborted } from '#support/async/promises';
import { watchFiles } from '#support/files/file-watch';
import { fallBackTo } from '#support/ignored-errors';
import { statePaths } from '../../../runtime/paths.ts';
import type { OperationContext } from '../../context.ts';
import type { BatchTurn, DefinitionsWatcher, PlannedDeployment } from '../../deploy/types.ts';
import { createWatchClaim } from '../../deploy/watched-apps.ts';
import { createJobWatch, type JobWatch } from '../../jobs/job-watch.ts';
import { createPeerGroup, type Peer, type PeerGroup } from '../../rollout/peers.ts';
import { type Deployed, type DeployOptions, hasStartedApps } from '../../rollout/run-deployment.ts';
import type { Destination } from '../../targets/destination.ts';
import { isTaskOf } from '../../tasks/app-tasks.ts';
import type { WatchFront } from '../front.ts';
import type { SaveState } from '../save-state.ts';
import { updateSaveState } from './app-states.ts';
import type { WatchedOutput } from './follow-output.ts';
import { createImageCleaner } from './image-cleaner.ts';
import { createLiveState } from './live-state.ts';
import { createOutageRetrier, type RetryThroughOutages } from './outages.ts';
import type { Planner } from './plan-save.ts';
import { waitForRecovery } from './recovery.ts';
import { createRolloutReporter, findReport, type RolloutReporter, reportRollouts } from './rollout-reports.ts';
import { runRollout } from './run-rollout.ts';
import { type Attempt, createSchedule, listAttempts, type Rollout } from './schedule.ts';
import { createScheduler } from './scheduler.ts';
import { mayRunJobs } from './turns.ts';
import { type FileSelection, selectWatched } from './watched-files.ts';

export interface Watch extends Planner, WatchedOutput {
  /** Aborts when the command ends, and not at a save, which has to wait for a running migration. */
  signal: AbortSignal;
  /** Ends the command with an error. */
  fail(error: unknown): void;
  /** For each app, when the last deployment ended that reported its failures. It is `Infinity` during one. */
  reportedUntil: Map<string, number>;
  saveState: SaveState;
  /** The latest plan, and the options that its rollouts run with. */
  latest?: { planned: PlannedDeployment; options: DeployOptions };
  /** The apps whose jobs --prepare still forces to run. */
  forcedJobs?: Set<string>;
  jobs: JobWatch;
  /** Whether the next plan runs all due jobs, as the first one does. */
  wantsJobs: boolean;
  /** Whether any job has succeeded since that plan. */
  hasRunJobs?: boolean;
  /** Whether a file was saved after the start, or after the user last asked for the jobs. */
  hasSaveSinceRequest: boolean;
  reporter: RolloutReporter;
  /** Resolves at the next change of the schedule. */
  nextSchedule: PromiseWithResolvers<void>;
  /** The rollouts of the latest save that has any. An app of an earlier save may never start, so it excuses nothing. */
  peers?: { save: number; group: PeerGroup };
  retryThroughOutages: RetryThroughOutages;
}

export function createWatch(
  context: OperationContext,
  destination: Destination,
  front: WatchFront,
  stop: AbortController,
): Watch {
  const signal = AbortSignal.any([context.signal, stop.signal]);
  const { env, progress } = context;
  const selection: FileSelection = { live: createLiveState(), copies: new Map(), programs: new Set() };
  const watch: Watch = {
    destination,
    front,
    signal,
    fail: (error) => stop.abort(error),
    files: watchFiles({
      ignored: statePaths(env).root,
      selectFolders: (paths) => selectWatched(selection, paths),
      warn: progress.warn,
    }),
    ...selection,
    definitionFiles: new Set(),
    writableFolders: new Set(),
    followedApps: new Set(),
    shownTasks: new Set(),
    reportedUntil: new Map(),
    saveState: { apps: new Map(), onChange() {} },
    appFiles: new Map(),
    claim: createWatchClaim(context, destination),
    jobs: createJobWatch(
      (text) => progress.warn(text),
      (app, lastLine) => {
        watch.hasRunJobs = true;
        front.reportJob(app, lastLine);
      },
    ),
    wantsJobs: true,
    hasSaveSinceRequest: false,
    images: createImageCleaner(env),
    reporter: createRolloutReporter((text) => progress.note(text)),
    nextSchedule: Promise.withResolvers(),
    retryThroughOutages: createOutageRetrier(context, destination, front.reportError),
    scheduler: createScheduler(createSchedule(), {
      signal,
      deploy: (rollout, signal) => deployRollout({ ...context, signal }, watch, rollout),
      waitForRecovery({ plan, error, origin, goal }, signal) {
        const failed = { plan, error, changes: origin.changes, needsRestart: goal === 'restart' };
        return waitForRecovery({ ...context, signal }, destination, failed);
      },
      reportError: front.reportError,
      onChange(schedule) {
        updateSaveState(watch.saveState, schedule);
        reportRollouts(watch.reporter, schedule);
        watch.nextSchedule.resolve();
        watch.nextSchedule = Promise.withResolvers();
      },
    }),
  };
  return watch;
}

async function deployRollout(context: OperationContext, watch: Watch, rollout: Rollout): Promise<Deployed | undefined> {
  const { destination, reportedUntil, forcedJobs, confirmedRemovals, scheduler } = watch;
  const { planned, options } = watch.latest!;
  const members = listAttempts(scheduler.schedule, rollout.keys);
  const submissions: Promise<unknown>[] = [];
  const hasRetry = members.some(({ origin }) => origin.isRetry);
  const peer = planned.orderFacts && joinPeers(watch, members[0]?.save ?? 0, rollout.batch);
  let hasChangedApps = false;
  const run = {
    context: { ...context, progress: findReport(watch.reporter, members).followDeployment(context.signal, hasRetry) },
    destination,
    request: { ...planned, forcedJobs, titlePrefix: 'deploy ' },
    options: { ...options, confirmedRemovals, watch: createWatcher(watch, rollout, submissions) },
    turn: createTurn(watch, rollout, peer, context.signal),
  };
  // A deployment reports the failures of the apps that it changes, so their incidents are left out meanwhile.
  const changedIds = listChangedApps(members);
  for (const id of changedIds) reportedUntil.set(id, Infinity);
  try {
    const outcome = await watch.retryThroughOutages(context.signal, () => runRollout(run, scheduler, rollout));
    hasChangedApps = outcome !== undefined && hasStartedApps(outcome);
    if (peer && hasChangedApps) resetLaterDelays(watch, rollout);
    for (const { plan } of members) forcedJobs?.delete(plan.key);
    // If somebody deploys a removed app again, the answer no longer covers it.
    for (const id of outcome && rollout.isWhole ? rollout.batch.removedIds : []) confirmedRemovals?.delete(id);
    return outcome;
  } finally {
    peer?.leave(hasChangedApps);
    // An abort doesn't stop a request.
    await Promise.allSettled(submissions);
    for (const id of changedIds) reportedUntil.set(id, Date.now());
  }
}

function joinPeers(watch: Watch, save: number, { index, laterNeeds }: Rollout['batch']): Peer {
  if (!watch.peers || watch.peers.save < save) watch.peers = { save, group: createPeerGroup() };
  return watch.peers.group.join(index, laterNeeds);
}

/** A later app of the same save may have counted as up, and then have given up for lack of this rollout's apps. */
function resetLaterDelays({ scheduler, destination }: Watch, { batch, firstSave }: Rollout): void {
  for (const { plan, phase, save, sent } of listAttempts(scheduler.schedule))
    if (phase === 'done' && sent && save >= firstSave && plan.batch.index > batch.index)
      // Marathon refuses this for an app that doesn't wait for a launch.
      void destination.marathon.resetDelay(plan.id).catch(fallBackTo(undefined));
}

/** The schedule learns of a rollout's stages from its events. */
function createTurn(watch: Watch, rollout: Rollout, peer: Peer | undefined, signal: AbortSignal): BatchTurn {
  const { earlierRoots, roots } = rollout.batch;
  const mayRun = () => mayRunJobs(watch.scheduler.schedule, rollout);
  const wait = async () => {
    while (!mayRun()) await untilAborted(watch.nextSchedule.promise, signal);
  };
  return {
    peer,
    listOtherRoots: () => [...earlierRoots, ...roots],
    mayRunJobs: mayRun,
    waitToRunJobs: () => peer?.whileIdle(wait()) ?? wait(),
    reach() {},
  };
}

function listChangedApps(members: readonly Attempt[]): string[] {
  return members.flatMap(({ origin, goal }) =>
    origin.changes
      .filter(({ change }) => change !== 'none' || goal === 'restart' || goal === 'follow')
      .map(({ id }) => id),
  );
}

function createWatcher(watch: Watch, rollout: Rollout, submissions: Promise<unknown>[]): DefinitionsWatcher {
  const { scheduler } = watch;
  const members = listAttempts(scheduler.schedule, rollout.keys);
  return {
    jobs: watch.jobs,
    jobSignal: watch.signal,
    isOutputShown: (app) => watch.front.output.sharesScreen && [...watch.shownTasks].some((id) => isTaskOf(id, app)),
    isUnfinished: (app) => (scheduler.schedule.attempts.get(app)?.phase ?? 'done') !== 'done',
    onSubmit(submission) {
      submissions.push(submission);
      watch.repeatFilter?.reset(listChangedApps(members));
    },
    onAppProgress: (apps) => scheduler.dispatch({ kind: 'progressed', rollout: rollout.id, apps }),
  };
}
