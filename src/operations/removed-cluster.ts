import { createRecords, type PlannedRecord } from '../cluster/record.ts';
import { DevclusterError } from '../support/errors.ts';
import { sleep } from '../support/retry.ts';
import type { OperationContext } from './context.ts';

const lookAgainMs = 500;

export function removedError(name: string, cause?: unknown): DevclusterError {
  return new DevclusterError('notFound', 'CLUSTER_REMOVED', `The cluster '${name}' was removed`, { cause });
}

/**
 * Does something that may wait for a cluster, which would take for ever once that is removed. A cluster that is stopped
 * may be started again, so it is waited for.
 * @param cluster undefined for a target
 * @throws DevclusterError notFound / CLUSTER_REMOVED; errors of `act`
 */
export async function whileItExists<T>(
  context: OperationContext,
  cluster: { record: PlannedRecord } | undefined,
  act: () => Promise<T>,
): Promise<T> {
  if (!cluster) return act();
  const { name, id } = cluster.record;
  const records = createRecords(context.env);
  const checkThere = async (cause?: unknown) => {
    // A record that can't be read at the moment is there.
    const now = await records.read(name).catch(() => cluster.record);
    if (now?.id === id && now.phase !== 'kept') return;
    throw removedError(name, cause);
  };
  const done = new AbortController();
  const removal = async (): Promise<never> => {
    for (;;) {
      await sleep(lookAgainMs, done.signal);
      await checkThere();
    }
  };
  try {
    return await Promise.race([act(), removal()]);
  } catch (error) {
    if (!context.signal.aborted) await checkThere(error);
    throw error;
  } finally {
    done.abort();
  }
}
