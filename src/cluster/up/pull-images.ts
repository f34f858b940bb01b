import { trace } from '#support/logging/trace';
import { listNeededImages } from '../../components/image-sets.ts';
import type { PullPolicy, Runtime } from '../../runtime/types.ts';
import type { ClusterContext } from '../context.ts';
import type { PlannedRecord } from '../state/record.ts';

/**
 * Pulls the images of the cluster's upstream programs; by default only the missing ones.
 * @returns the seconds that it took; they don't count as the cluster's start-up time
 */
export async function pullImages(
  { progress, signal }: ClusterContext,
  runtime: Runtime,
  { config, configFolder, engine, allocation }: PlannedRecord,
  policy: PullPolicy = 'missing',
): Promise<number> {
  const images = listNeededImages(config, engine, allocation.imageSet ?? 'clusterd', allocation.clusterdTag);
  if (!runtime.docker || images.length === 0) return 0;
  const startedMs = performance.now();
  const hasPulled = await runtime.docker.ensureImages({ images, policy, configFolder, progress, signal });
  trace('images are available');
  return hasPulled ? (performance.now() - startedMs) / 1000 : 0;
}
