// Finds the apps whose tasks get more time to stop, by the inventory that snapshots use.
import { hasSidecar } from '../../../topology/services.ts';
import { declaredVolumes } from '../../definitions/volumes.ts';
import { createSession, fetchInventory } from '../../recovery/session.ts';
import type { StoppingApp } from '../../volumes/grace-periods.ts';
import { assertNoneUnavailable } from '../../volumes/nodes.ts';
import type { AppsRequest } from '../types.ts';
import type { Member } from './selection.ts';

/**
 * Returns the members that have persistent volumes on the root disks of embedded agents. On upstream agents, a stop
 * doesn't depend on the sidecars: its deployment requests the time as any other does, and only warns.
 * @throws DevclusterError if a volume's agent is unreachable, which would kill its task too early when it returns
 */
export async function fetchAppsWithData(request: AppsRequest, members: readonly Member[]): Promise<StoppingApp[]> {
  const { context, destination, options } = request;
  const withVolumes = members.filter(({ definition }) => declaredVolumes(definition).length > 0);
  if (withVolumes.length === 0 || destination.cluster.plan.nodes.some(hasSidecar)) return [];
  const isSelected = (id: string) => withVolumes.some((member) => member.id === id);
  const { apps, unavailable, nodes } = await fetchInventory(createSession(context, destination, options));
  assertNoneUnavailable(unavailable.filter(isSelected), nodes);
  return apps.filter(({ id }) => isSelected(id));
}
