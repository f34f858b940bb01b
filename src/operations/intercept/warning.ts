import type { OperationContext } from '../context.ts';
import type { Destination } from '../destination.ts';

/**
 * Warns of each intercepted app that a deployment changes. It never throws, so a deployment needn't wait for it.
 * @param ids of apps and groups
 */
export async function warnOfInterceptions(
  { progress }: OperationContext,
  { marathon, cluster }: Destination,
  ids: readonly string[],
): Promise<void> {
  const isAffected = (appId: string) => ids.some((id) => `${appId}/`.startsWith(id.replace(/\/?$/, '/')));
  for (const { id, intercepted } of cluster ? await marathon.apps().catch(() => []) : [])
    if (intercepted && isAffected(id))
      progress.warn(`${id} is intercepted, so a new version runs only when the interception ends`);
}
