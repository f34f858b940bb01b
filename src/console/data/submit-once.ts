// Submits a change so that it takes effect once, even if the browser aborts its request or the response is lost.
//
// The commands' loop isn't reused, because it depends on the errors of Node.js.

import { withDeadline } from '#support/async/deadline';
import { sleep } from '#support/async/retry';
import { pollIntervalMs, restartSettleMs, settleMs, takeoverMs } from '../../features/rollout/change-timing.ts';
import { type ChangeCall, isUnanswered, RequestError, sendChangeCall } from './requests.ts';

/** `pending` means that the server has begun to store the change, and `conflicting` that it has stored another one. */
export type Arrival = 'arrived' | 'missing' | 'pending' | 'conflicting';

export type CheckArrival = () => Promise<Arrival>;

export interface Submission extends ChangeCall {
  /** Names the change in an error, such as “the restart of /web”. */
  name: string;
  /** Reads the state before the change, and returns the check that compares later states with it. */
  prepareCheck(): Promise<CheckArrival>;
  /** Whether a second request would take effect again, or would disturb the first one. */
  isRepeatHarmful?: boolean;
}

export class UnknownOutcomeError extends RequestError {
  constructor(name: string, cause: RequestError, hint = 'Look at the current state before you try again.') {
    super(0, `It is unknown whether ${name} took effect. ${cause.message}`, { hint });
    this.cause = cause;
  }
}

/** If the earlier state takes longer to read, the change is sent without a check. */
export const preparationTimeoutMs = 15_000;

/**
 * Sends a change. If the response is lost, it only sends the change again while the server's state doesn't show it.
 * @returns the body of the response, or undefined if that was lost
 * @throws UnknownOutcomeError if it stays unknown whether the change has arrived
 */
export async function submitOnce(submission: Submission): Promise<unknown> {
  const deadline = performance.now() + preparationTimeoutMs;
  const check = await withDeadline(submission.prepareCheck(), deadline, () => new Error('timeout')).catch(
    () => undefined,
  );
  try {
    return await sendChangeCall(submission);
  } catch (error) {
    if (!isResponseLost(submission, error)) throw error;
    if (!check) throw new UnknownOutcomeError(submission.name, error);
    return recoverChange({ submission, error }, check);
  }
}

/** A server error of Marathon, or of a proxy in front of it, can hide a stored change. */
function isResponseLost({ path }: ChangeCall, error: unknown): error is RequestError {
  return isUnanswered(error) || (error instanceof RequestError && error.status >= 500 && path.startsWith('marathon/'));
}

/** The state of the search for a change whose response was lost. */
interface Recovery {
  submission: Submission;
  /** The error of the latest request that lost its response. */
  error: RequestError;
  /** When the server was first seen without the change after that request. */
  missingSince?: number | undefined;
  /** Why the server has rejected the repeated request. */
  rejection?: unknown;
}

async function recoverChange(recovery: Recovery, check: CheckArrival): Promise<unknown> {
  const { submission } = recovery;
  const deadline = performance.now() + takeoverMs;
  while (performance.now() < deadline) {
    const arrival = await withDeadline(check(), deadline, () => recovery.error).catch(() => undefined);
    if (arrival === 'arrived') return undefined;
    if (arrival === 'conflicting')
      throw new UnknownOutcomeError(submission.name, recovery.error, 'Somebody else may have changed it meanwhile.');
    if (arrival === 'missing' && confirmMissing(recovery)) {
      if (!mayRepeat(recovery)) break;
      const response = await repeatChange(recovery);
      if (response) return response.body;
    }
    await sleep(pollIntervalMs);
  }
  throw new UnknownOutcomeError(submission.name, recovery.error);
}

/**
 * Records that the change is missing, and returns whether it has been so for long enough. The rejection of a repeated
 * request only counts now, since a late first request may have caused it.
 */
function confirmMissing(recovery: Recovery): boolean {
  if (recovery.rejection) throw recovery.rejection;
  recovery.missingSince ??= performance.now();
  const requiredMs = recovery.submission.isRepeatHarmful && mayRepeat(recovery) ? restartSettleMs : settleMs;
  return performance.now() - recovery.missingSince >= requiredMs;
}

async function repeatChange(recovery: Recovery): Promise<{ body: unknown } | undefined> {
  recovery.missingSince = undefined;
  try {
    return { body: await sendChangeCall(recovery.submission) };
  } catch (error) {
    if (isResponseLost(recovery.submission, error)) recovery.error = error;
    else recovery.rejection = error;
    return undefined;
  }
}

/** After a 502 or 503, a leader that is only slow may still process the request at any time. */
function mayRepeat({ submission, error }: Recovery): boolean {
  return isUnanswered(error) || (!submission.isRepeatHarmful && [502, 503].includes(error.status));
}
