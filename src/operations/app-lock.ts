import { statePaths } from '../runtime/paths.ts';
import { DevclusterError } from '../support/errors.ts';
import { withLock } from '../support/files/lock.ts';
import type { OperationContext } from './context.ts';
import type { Destination } from './destination.ts';

interface AppLockOptions {
  /** The app or catalog entry to lock. */
  id: string;
  /** The command that takes the lock, as other commands show it while they wait. */
  command: string;
  timeoutSeconds: number;
}

/**
 * Runs `work` while no other command of this user adds, removes or restores the same app at this destination. If another
 * command holds the lock, it is named to the user and waited for.
 */
export async function withAppLock<T>(
  context: OperationContext,
  destination: Destination,
  { id, command, timeoutSeconds }: AppLockOptions,
  work: () => Promise<T>,
): Promise<T> {
  const { locksDir } = statePaths(context.env);
  const lock = { holder: `${command}, pid ${process.pid}`, signal: context.signal };
  let hasStarted = false;
  const runLocked = () => {
    hasStarted = true;
    return work();
  };
  const tryLock = (timeoutMs: number) =>
    withLock(locksDir, `${id} of ${destination.name}`, runLocked, { ...lock, timeoutMs });
  try {
    return await tryLock(0);
  } catch (error) {
    if (hasStarted || !(error instanceof DevclusterError) || error.code !== 'LOCK_HELD') throw error;
    context.progress.note(`${id}: waits for another command (${(error.details as { holder: string }).holder})`);
    return tryLock(timeoutSeconds * 1000);
  }
}
