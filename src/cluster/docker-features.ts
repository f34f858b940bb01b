import type { DockerFeatures } from '../runtime/types.ts';
import type { ClusterContext } from './context.ts';

/** Loads what only Docker can do, for a step that must not be skipped. */
export async function loadDockerFeatures(context: Pick<ClusterContext, 'runtime'>): Promise<DockerFeatures> {
  const { docker } = await context.runtime('docker');
  if (!docker) throw new Error("This step needs Docker's runtime");
  return docker;
}
