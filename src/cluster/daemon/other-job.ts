import type { DevclusterError } from '#support/errors';
import type { ClusterContext } from '../context.ts';
import { loadDockerFeatures } from '../docker-features.ts';
import type { ClusterRecord } from '../state/record.ts';

type Cluster = Pick<ClusterRecord, 'name' | 'runtime'>;

/** Returns an error if Docker's cluster of this name belongs to another job, which may still need it. */
export async function findOtherJobError(
  context: Pick<ClusterContext, 'runtime'>,
  { name, runtime }: Cluster,
): Promise<DevclusterError | undefined> {
  return runtime === 'docker' ? (await loadDockerFeatures(context)).daemons.findOtherJobError(name) : undefined;
}

/** @throws DevclusterError conflict */
export async function assertNoOtherJob(context: Pick<ClusterContext, 'runtime'>, cluster: Cluster): Promise<void> {
  const error = await findOtherJobError(context, cluster);
  if (error) throw error;
}
