import type { OpenCluster } from '../context.ts';

/** Whether a unit, or a service within a running unit, doesn't run. */
export async function hasStoppedServices({ record, runtime }: OpenCluster): Promise<boolean> {
  const units = await runtime.inspect(record.plan);
  return units.some(({ state, stoppedServices }) => state !== 'running' || stoppedServices.length > 0);
}
