import { isUnreachable, mayHaveBeenProcessed } from '../../clients/http.ts';
import type { MarathonClient } from '../../clients/marathon.ts';
import { mayBeStoredNote } from '../../clients/timeout.ts';
import type { DeploymentResult, ErrorBody } from '../../protocols/marathon/types.ts';
import { retry } from '../../support/async/retry.ts';
import { amendError, DevclusterError } from '../../support/errors.ts';
import { type MarathonChange, sendChange } from './change.ts';

/** How long it may take until another Marathon leads. */
const takeoverMs = 30_000;

/**
 * Sends a change to Marathon. If running deployments lock its apps and all of them are abandoned, they are cancelled.
 * If Marathon fails before it responds, the change is repeated on the next leader; only a restart can take effect
 * twice that way. If no Marathon responds in the end, the error says that the change may still take effect.
 * @param force cancels the locking deployments even if they aren't abandoned
 * @throws DevclusterError conflict / MARATHON_CONFLICT if somebody still waits for a locking deployment
 */
export async function submitWhenUnlocked(
  marathon: MarathonClient,
  change: MarathonChange,
  isAbandoned: (deployment: string) => boolean,
  force = false,
): Promise<DeploymentResult> {
  const submit = async () => {
    try {
      return await sendChange(marathon, change, force ? { force } : {});
    } catch (error) {
      const locks = locksOf(error);
      if (locks.length === 0 || !locks.every(isAbandoned)) throw error;
      return sendChange(marathon, change, { force: true });
    }
  };
  return submit().catch((error: unknown) => {
    if (!mayHaveBeenProcessed(error)) throw error;
    return retry(submit, { timeoutMs: takeoverMs, retryable: isUnreachable }).catch((lastError: unknown) => {
      throw withNoteIfUnreachable(lastError, mayBeStoredNote, { unanswered: true });
    });
  });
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
