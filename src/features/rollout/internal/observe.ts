// Gathers the observations for a deployment's verdict, and waits between them.

import { listTasks } from '#protocols/marathon/workload';
import { fallBackTo, publishIgnoredError } from '#support/ignored-errors';
import type { MarathonResponses } from '../../diagnosis/cause.ts';
import { diagnoseApps } from '../../diagnosis/diagnose.ts';
import type { Evidence } from '../../diagnosis/evidence.ts';
import { fetchMarathonState } from '../../diagnosis/fetch.ts';
import { listAppProgress } from '../app-progress.ts';
import { selectBlockingFindings } from './dead-end.ts';
import { type DeploymentState, readDeadline } from './deployment-state.ts';
import { retryOutdatedPull } from './outdated-pulls.ts';
import type { RepeatedKills } from './repeated-kills.ts';
import { type AppCheck, decideVerdict, findFatalErrorCode, type Goal, type Need, type Verdict } from './verdict.ts';

const noEvidence: Evidence = {
  mesos: {
    lines: async () => [],
    checkFailure: async () => undefined,
    capacities: async () => [],
    ends: async () => undefined,
  },
};

/** Without an event, the apps are checked this often for the reason. */
const checkIntervalMs = 700;
/** How often the load of the machine is checked while instances have to stay up. */
const tickMs = 100;

/** Observes a deployment until its verdict is no longer pending. */
export async function observeUntilDecided(
  state: DeploymentState,
  confirm: Goal['confirm'],
): Promise<Exclude<Verdict, { kind: 'pending' }>> {
  const { result, affected, removed, options, progress, signal } = state;
  const goal = { result, affected, removed, mayEnd: options.verification?.mayEnd === true, confirm };
  const decide = (check?: AppCheck) =>
    decideVerdict(
      { ...goal, deadline: readDeadline(state) },
      { now: performance.now(), events: progress.summarize(), check, excuses: options.peer?.readExcuses() },
    );
  let verdict = decide();
  while (verdict.kind === 'pending') {
    await waitForNextCheck(state, verdict.needs, confirm?.stayUpMs);
    signal.throwIfAborted();
    // Marathon's final event makes the check unnecessary.
    verdict = decide();
    if (verdict.kind !== 'pending') break;
    const check = excuseEarlyCrashes(state, await checkApps(state));
    signal.throwIfAborted();
    state.lastCheck = check;
    const isExcused = informPeers(state, check, goal.mayEnd);
    verdict = decide(check);
    const kills = isExcused ? [] : findRepeatedKills(state, check);
    reportAppProgress(state, check, kills, isExcused);
    // The error of a failed deployment has the diagnoses.
    if (verdict.kind === 'failed') break;
    state.inspector.report(check, isExcused);
    options.onRepeatedKills?.(kills);
  }
  return verdict;
}

/** An app whose task has begun before another deployment's success gets a fresh start, without its launch delay. */
function excuseEarlyCrashes({ client, progress }: DeploymentState, check: AppCheck): AppCheck {
  const diagnoses = check.diagnoses.map((diagnosis) => {
    if (diagnosis.kind !== 'ended' || !progress.isExcused(diagnosis.taskId)) return diagnosis;
    // An app leaves the queue if its delay ends meanwhile.
    if (diagnosis.nextTrySeconds > 0) void client.resetDelay(diagnosis.app).catch(publishIgnoredError);
    return { ...diagnosis, hopeless: false };
  });
  return { ...check, diagnoses };
}

/** @returns whether another deployment may be the reason why the apps don't run */
function informPeers({ options: { peer } }: DeploymentState, check: AppCheck, mayEnd: boolean): boolean {
  if (!peer) return false;
  const { diagnoses, blockingFindings } = check;
  peer.recordCheck({
    isHopeless: findFatalErrorCode(diagnoses, blockingFindings, mayEnd) !== undefined,
    needsCapacity: diagnoses.some(({ kind }) => kind === 'unplaced'),
  });
  const { isEarlierActive, isQueued } = peer.readExcuses();
  return isEarlierActive || isQueued;
}

function findRepeatedKills({ progress }: DeploymentState, { ours, diagnoses }: AppCheck): RepeatedKills[] {
  const diagnosedIds = diagnoses.map(({ app }) => app);
  return progress.findRepeatedKills([...ours.apps, ...ours.pods], diagnosedIds);
}

function reportAppProgress(
  { options }: DeploymentState,
  check: AppCheck,
  kills: readonly RepeatedKills[],
  isExcused: boolean,
): void {
  const { responses, ours, diagnoses } = check;
  if (!responses || !options.onAppProgress) return;
  const [workloads, killedIds] = [[...ours.apps, ...ours.pods], kills.map(({ app }) => app)];
  options.onAppProgress(
    listAppProgress({ workloads, deployments: responses.deployments, diagnoses, killedIds, isExcused }),
  );
}

async function waitForNextCheck(state: DeploymentState, needs: Need, stayUpMs = 0): Promise<void> {
  const { progress, signal } = state;
  const countMsLeft = () => readDeadline(state) - performance.now();
  // The pauses of a command's deployments end at the same moments, so that their checks share one reading.
  const waitForUpdate = (periodMs: number) =>
    progress.waitForUpdate(Math.max(0, Math.min(countMsToNextTick(periodMs), countMsLeft())));
  if (needs === 'change') await waitForUpdate(checkIntervalMs);
  if (needs !== 'uptime') return;
  // While all apps run, no check is needed until an event arrives, they have stayed up, or the deadline passes.
  while (!(await waitForUpdate(tickMs)) && progress.upMs() < stayUpMs && countMsLeft() > 0) signal.throwIfAborted();
}

/** A timer may fire a moment early, which must not count as the next tick. */
const countMsToNextTick = (periodMs: number): number => periodMs + 5 - ((performance.now() + 5) % periodMs);

async function checkApps(state: DeploymentState): Promise<AppCheck> {
  const { isOurs, progress, options, lastCheck } = state;
  const eventsBefore = progress.summarize();
  const responses = await fetchResponses(state);
  const ours = {
    apps: responses?.apps.filter(({ id }) => isOurs(id)) ?? [],
    pods: responses?.pods.filter(({ id }) => isOurs(id)) ?? [],
  };
  progress.recordMissedStarts([...ours.apps, ...ours.pods].flatMap(listTasks));
  const sources = options.verification?.evidence ?? noEvidence;
  // Crashes from before the change are ignored, because their cause may be fixed by now.
  const evidence = { ...sources, mesos: { ...sources.mesos, ends: async () => progress.endOf } };
  const found = responses ? await diagnoseApps({ ...responses, ...ours }, evidence) : (lastCheck?.diagnoses ?? []);
  const diagnoses = await Promise.all(found.map((diagnosis) => retryOutdatedPull(state, diagnosis)));
  const check = { responses, ours, diagnoses, blockingFindings: lastCheck?.blockingFindings ?? [], eventsBefore };
  // If the deadline passes during the preflight check, the error still gets these diagnoses.
  state.lastCheck = check;
  return { ...check, blockingFindings: await selectBlockingFindings(state, diagnoses) };
}

async function fetchResponses(state: DeploymentState): Promise<MarathonResponses | undefined> {
  state.hasResponded = false;
  // Marathon may be without a leader for a moment.
  const responses = await fetchMarathonState(state.client).catch(fallBackTo(undefined));
  state.hasResponded = responses !== undefined;
  return responses;
}
