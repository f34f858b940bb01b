import type { ErrorBody } from '#protocols/marathon/types';
import { amendError, DevclusterError } from '#support/errors';
import { isUnreachable } from '../../clients/http.ts';
import type { ChangeOptions } from '../../clients/marathon.ts';
import type { Destination } from '../targets/destination.ts';
import type { AcceptedChange, ChangeRequest, MarathonChange } from './change.ts';
import { type SubmitLimits, submitOnce } from './submit-once.ts';

/**
 * Sends a change to Marathon. If running deployments lock its apps and all of them are abandoned, they are cancelled.
 * @param force cancels the locking deployments even if they aren't abandoned
 * @throws DevclusterError conflict / MARATHON_CONFLICT if somebody still waits for a locking deployment, or if cancelling
 * one would cost an app its volumes
 */
export async function submitWhenUnlocked(
  { marathon, ownDeployments }: Pick<Destination, 'marathon' | 'ownDeployments'>,
  change: MarathonChange,
  force = false,
  limits: SubmitLimits = {},
): Promise<AcceptedChange> {
  const submitWith = async (options: ChangeOptions) => {
    const submit = (request: ChangeRequest) => submitOnce(marathon, request, options, limits);
    if (typeof change === 'function') return change(submit);
    const requests = [change].flat();
    for (const request of requests.slice(0, -1)) await submit(request);
    return submit(requests.at(-1)!);
  };
  try {
    return await submitWith(force ? { force } : {});
  } catch (error) {
    const locks = locksOf(error);
    if (locks.length === 0 || !locks.every(ownDeployments.isAbandoned)) throw error;
    return submitWith({ force: true });
  }
}

/** Adds what became of a change to the error, if that says that Marathon is unreachable. */
export function withNoteIfUnreachable(error: unknown, note: string, details: object): unknown {
  if (!(error instanceof DevclusterError) || !isUnreachable(error)) return error;
  return amendError(error, {
    message: `${error.message}\n${note}`,
    details: { ...(error.details as object), ...details },
  });
}

/** Lists the deployments for which Marathon has rejected a change. */
export function locksOf(error: unknown): string[] {
  if (!(error instanceof DevclusterError) || error.code !== 'MARATHON_CONFLICT') return [];
  return ((error.details as ErrorBody).deployments ?? []).map(({ id }) => id);
}
