// Submits a change so that it takes effect once, even if its response is lost.
//
// Marathon's requests have no ids, so such a change is recognised by comparing versions, definitions and deployments
// with those read just before it. That costs a few reads for each change, but needs no labels, no synchronised clocks
// and only upstream's API. A change is only repeated while Marathon doesn't show it.
//
// Two limits remain. An identical change that another client makes at the same moment counts as this one. A restart
// happens twice if a proxy reports a failure, but still delivers the request after `restartSettleMs`.

import type { ResidentOptions } from '#protocols/operations/resident-changes';
import { graceMs } from '#support/async/deadline';
import { sleep } from '#support/async/retry';
import { amendError, DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { hasTimedOut, isUnreachable, mayHaveBeenProcessed } from '../../clients/http.ts';
import type { ChangeOptions, MarathonClient } from '../../clients/marathon.ts';
import { mayBeStoredNote } from '../../clients/timeout.ts';
import { type AcceptedChange, type ChangeRequest, sendChange } from './change.ts';
import type { ChangeOutcome, decideChangeOutcome } from './change-outcome.ts';
import { isRestart, pollIntervalMs, restartSettleMs, settleMs, takeoverMs } from './change-timing.ts';
import type { ChangeState } from './change-types.ts';
import { type ChangeStateWithLeader, fetchComparableChange, readChangeState } from './internal/change-state.ts';
import { assertUnlocked } from './internal/locks.ts';
import { protectVolumes } from './internal/protect-volumes.ts';

/** Other changes have the same result each time, so they are sent for as long as they are missing. */
const maxLostRestarts = 3;
/** Marathon forgets the id of a deployment when that ends. */
const forgottenDeploymentId = 'unknown';

/** A change isn't repeated after the caller has stopped waiting for it. */
export interface SubmitLimits {
  signal?: AbortSignal | undefined;
  /** On the clock of `performance.now()`. */
  deadline?: number | undefined;
  beforeSend?: BeforeSend;
  /** Runs the wait for tasks with volumes that are stopping. If it is set, that time doesn't count towards the deadline. */
  waitForVolumes?<T>(wait: (reports: Omit<ResidentOptions, 'deadline' | 'signal'>) => Promise<T>): Promise<T>;
}

/** Prepares for a change of the apps in `before`. It may return a function that undoes this if the change isn't stored. */
export type BeforeSend = (change: ChangeRequest, before: ChangeState) => Promise<(() => Promise<unknown>) | undefined>;

/** The state of the search for a change whose response was lost. */
interface Recovery {
  marathon: MarathonClient;
  change: ChangeRequest;
  options: ChangeOptions;
  before: ChangeStateWithLeader;
  /** The error of the latest request that lost its response. */
  error: DevclusterError;
  /** The leader when that request was sent. */
  leader: string | undefined;
  lostResponses: number;
  /** When Marathon was first seen without the change after that request. */
  missingSince?: number | undefined;
  /** How Marathon responded to the repeated request. */
  response?: { result: AcceptedChange } | { rejection: unknown };
}

/**
 * Sends a change. If the response is lost, it returns the deployment that Marathon has started for the change, and only
 * sends the change again if Marathon doesn't have it.
 * @throws DevclusterError MARATHON_CONFLICT, without sending it, if the change isn't forced and its apps are locked, or
 * if it would start an instance on empty volumes
 * @throws DevclusterError with `details.unanswered` if it stays unknown whether Marathon has stored the change
 */
export async function submitOnce(
  marathon: MarathonClient,
  request: ChangeRequest,
  options: ChangeOptions,
  limits: SubmitLimits = {},
): Promise<AcceptedChange> {
  const { change, before, deadline, undo } = await prepareSubmission(marathon, request, options, limits);
  // If those requests were slow, the caller has already reported its timeout.
  if (performance.now() > deadline + graceMs) {
    await undo();
    throw new DevclusterError('missing', 'SERVICE_UNREACHABLE', 'Marathon does not answer in time; nothing was sent');
  }
  try {
    return await sendChange(marathon, change, options, before.apps);
  } catch (error) {
    if (!isResponseLost(error)) {
      await undo(error);
      throw error;
    }
    const recovery = { marathon, change, options, before, error, leader: before.leader, lostResponses: 1 };
    return recoverChange(recovery, { ...limits, deadline });
  }
}

/** A change that may be sent now. */
interface Submission {
  change: ChangeRequest;
  before: ChangeStateWithLeader;
  deadline: number;
  /** Takes the preparations back, if Marathon doesn't store the change. */
  undo(rejection?: unknown): Promise<unknown>;
}

async function prepareSubmission(
  marathon: MarathonClient,
  change: ChangeRequest,
  options: ChangeOptions,
  { signal, deadline = Number.POSITIVE_INFINITY, beforeSend, waitForVolumes }: SubmitLimits,
): Promise<Submission> {
  // Without this reading, nothing shows whether the change is safe to send.
  const before = await readChangeState(marathon, change);
  if (!(change.options?.force ?? options.force)) await assertUnlocked(marathon, change, before);
  const undoBeforeSend = await beforeSend?.(change, before);
  const waitStart = performance.now();
  // This step comes last, since Marathon may begin to stop another task at any time.
  const protect = (limits: ResidentOptions) => protectVolumes(marathon, change, before, { signal, ...limits });
  const scaledDown = await (waitForVolumes?.(protect) ?? protect({ deadline })).catch(async (error: unknown) => {
    await undoBeforeSend?.();
    throw error;
  });
  return {
    change: scaledDown?.request ?? change,
    before: scaledDown ? await readChangeState(marathon, change) : before,
    deadline: deadline + (waitForVolumes ? performance.now() - waitStart : 0),
    // After a conflict, scaling back would cancel somebody else's deployment.
    undo: (rejection) => Promise.all([isConflict(rejection) || scaledDown?.undo(), undoBeforeSend?.()]),
  };
}

const isConflict = (error: unknown) => error instanceof DevclusterError && error.code === 'MARATHON_CONFLICT';

/** A proxy's 504, and the 500 of a Marathon that has forwarded the request, can also hide a stored change. */
function isResponseLost(error: unknown): error is DevclusterError {
  return mayHaveBeenProcessed(error) || (error instanceof DevclusterError && error.code === 'MARATHON_ERROR');
}

async function recoverChange(recovery: Recovery, limits: SubmitLimits): Promise<AcceptedChange> {
  // The comparison loads the schemas of definitions, which most commands don't need.
  const { decideChangeOutcome } = await import('./change-outcome.ts');
  const deadline = Math.min(performance.now() + takeoverMs, limits.deadline ?? Number.POSITIVE_INFINITY);
  const isAwaited = () => performance.now() < deadline && !limits.signal?.aborted;
  let note = mayBeStoredNote;
  do {
    const observed = await observeChange(recovery, decideChangeOutcome).catch(fallBackTo(undefined));
    const accepted = observed && (await concludeRecovery(recovery, observed.outcome));
    if (accepted) return accepted;
    note = observed ? "Marathon doesn't show the change yet, but may have received it." : mayBeStoredNote;
    if (observed?.outcome.kind === 'missing') {
      recovery.missingSince ??= performance.now();
      if (isAwaited() && performance.now() - recovery.missingSince >= chooseSettleTime(recovery, observed.leader)) {
        if (!isUnreachable(recovery.error) || hasUsedAllAttempts(recovery)) break;
        await repeatChange(recovery, observed.leader);
      }
    }
    await sleep(pollIntervalMs, limits.signal).catch(() => {});
  } while (isAwaited());
  if (recovery.response && 'result' in recovery.response) return recovery.response.result;
  throw createUnknownOutcomeError(recovery.error, note);
}

async function observeChange({ marathon, change, before }: Recovery, decide: typeof decideChangeOutcome) {
  const comparable = await fetchComparableChange(marathon, change);
  const now = await readChangeState(marathon, change);
  return { outcome: decide(comparable, before, now), leader: now.leader };
}

/**
 * Returns undefined if the search has to go on. Marathon's state outranks its response to a repeated request: if the
 * first request was only late, that response is a conflict or an empty deployment.
 */
async function concludeRecovery(
  { marathon, response, error }: Recovery,
  outcome: ChangeOutcome,
): Promise<AcceptedChange | undefined> {
  if (outcome.kind === 'running')
    return { deploymentId: outcome.deployment.id, version: outcome.deployment.version, plan: outcome.deployment };
  const result = response && 'result' in response ? response.result : undefined;
  if (outcome.kind === 'finished') {
    const version = outcome.version ?? (await marathon.group('/').catch(fallBackTo(undefined)))?.version ?? '';
    return { deploymentId: result?.deploymentId ?? forgottenDeploymentId, version, end: outcome.end };
  }
  if (outcome.kind === 'pending') return undefined;
  if (outcome.kind === 'conflicting' && !result) {
    const note = `Marathon may have stored the change, but now has another definition of ${outcome.apps.join(', ')}.`;
    const hint = 'Somebody else may have changed it meanwhile. Look at its history before you repeat the change.';
    throw amendError(createUnknownOutcomeError(error, note), { hint });
  }
  if (response && 'rejection' in response) throw response.rejection;
  return result;
}

const hasUsedAllAttempts = ({ change, lostResponses }: Recovery) =>
  isRestart(change) && lostResponses >= maxLostRestarts;

function chooseSettleTime({ change, error, leader }: Recovery, currentLeader: string | undefined): number {
  const hasNewLeader = leader !== undefined && currentLeader !== undefined && leader !== currentLeader;
  if (!isRestart(change) || hasNewLeader) return settleMs;
  // A leader that is only slow may process the request at any time.
  return hasTimedOut(error) ? Number.POSITIVE_INFINITY : restartSettleMs;
}

async function repeatChange(recovery: Recovery, leader: string | undefined): Promise<void> {
  const { marathon, change, options } = recovery;
  // The removal of an empty group shows in no app, so the first request may have succeeded.
  const repeated = change.kind === 'removeGroup' ? { ...change, mayBeGone: true } : change;
  try {
    recovery.response = { result: await sendChange(marathon, repeated, options, recovery.before.apps) };
  } catch (error) {
    if (isResponseLost(error))
      Object.assign(recovery, { error, leader, lostResponses: recovery.lostResponses + 1, missingSince: undefined });
    else if (!isUnreachable(error)) recovery.response = { rejection: error };
  }
}

function createUnknownOutcomeError(error: DevclusterError, note: string): DevclusterError {
  return amendError(error, {
    message: `${error.message}\n${note}`,
    details: { ...(error.details as object), unanswered: true },
  });
}
