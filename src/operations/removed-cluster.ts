import { createRecords, type PlannedRecord } from '../cluster/record.ts';
import { DevclusterError } from '../support/errors.ts';
import { sleep } from '../support/retry.ts';
import type { OperationContext } from './context.ts';

const lookAgainMs = 500;

export function removedError(name: string, cause?: unknown): DevclusterError {
  return new DevclusterError('notFound', 'CLUSTER_REMOVED', `The cluster '${name}' was removed`, { cause });
}

/**
 * Runs `act`, but throws if the cluster is removed meanwhile, since `act` might then wait for ever. A stopped cluster
 * doesn't end the wait, since it may be started again.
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
    // If the record can't be read at the moment, the cluster is assumed to exist.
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
