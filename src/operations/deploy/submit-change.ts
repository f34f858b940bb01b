import { type MarathonChange, submitWhenUnlocked } from '../../apps/deployments/submit-when-unlocked.ts';
import { isUnreachable, mayHaveBeenProcessed } from '../../clients/http.ts';
import { mayBeStoredNote } from '../../clients/timeout.ts';
import type { DeploymentResult } from '../../protocols/marathon/types.ts';
import { DevclusterError } from '../../support/errors.ts';

/**
 * Submits a change through `submitWhenUnlocked`, which deals with other deployments that lock the same apps. If no
 * Marathon responds in the end, but one may have received the change, the error says that it may still take effect.
 */
export async function submitChange(
  change: MarathonChange,
  isAbandoned: (deployment: string) => boolean,
  force: boolean,
): Promise<DeploymentResult> {
  let unanswered = false;
  const attempt: MarathonChange = (options) =>
    change(options).catch((error: unknown) => {
      unanswered ||= mayHaveBeenProcessed(error);
      throw error;
    });
  try {
    return await submitWhenUnlocked(attempt, isAbandoned, force);
  } catch (error) {
    throw unanswered ? withNoteIfUnreachable(error, mayBeStoredNote, { unanswered }) : error;
  }
}

/** Adds to an error that the deployment continues, if Marathon became unreachable after it had accepted it. */
export function withAcceptedNote(error: unknown, deployment: string): unknown {
  return withNoteIfUnreachable(error, 'Marathon has stored the change, and continues with it when it is back.', {
    deployment,
  });
}

function withNoteIfUnreachable(error: unknown, note: string, details: object): unknown {
  if (!(error instanceof DevclusterError) || !isUnreachable(error)) return error;
  const { kind, code, message, hint } = error;
  return new DevclusterError(kind, code, `${message}\n${note}`, {
    hint,
    details: { ...(error.details as object | undefined), ...details },
    cause: error,
  });
}
