import { statePaths } from '../runtime/paths.ts';
import { DevclusterError } from '../support/errors.ts';
import { withLock } from '../support/lock.ts';
import type { OperationContext } from './context.ts';
import type { Destination } from './destination.ts';

interface AppLockOptions {
  /** The app or catalog entry to lock. */
  id: string;
  /** The command that takes the lock, as other commands show it while they wait. */
  doing: string;
  timeoutSeconds: number;
}

/**
 * Runs `work` while no other command of this user adds, removes or restores the same app at this destination. If another
 * command holds the lock, it is named to the user and waited for.
 */
export async function inTurn<T>(
  context: OperationContext,
  destination: Destination,
  { id, doing, timeoutSeconds }: AppLockOptions,
  work: () => Promise<T>,
): Promise<T> {
  const { locksDir } = statePaths(context.env);
  const lock = { holder: `${doing}, pid ${process.pid}`, signal: context.signal };
  let begun = false;
  const begin = () => {
    begun = true;
    return work();
  };
  const within = (patienceMs: number) =>
    withLock(locksDir, `${id} of ${destination.name}`, begin, { ...lock, patienceMs });
  try {
    return await within(0);
  } catch (error) {
    if (begun || !(error instanceof DevclusterError) || error.code !== 'LOCK_HELD') throw error;
    context.progress.note(`${id}: waits for another command (${(error.details as { holder: string }).holder})`);
    return within(timeoutSeconds * 1000);
  }
}
