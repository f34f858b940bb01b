// No response of Marathon names an instance that has never been launched, and a wipe needs its id. So a command collects
// the ids from the events of its deployment, and leaves them to the next command if that deployment goes on.

import type { DeploymentInfo, MarathonEvent } from '#protocols/marathon/types';
import type { MarathonClient } from '../../clients/marathon.ts';
import type { Destination } from '../targets/destination.ts';

/** Returns a client whose event streams tell the destination which instances wait for their launch. */
export function withScheduledIdsRecorded({ marathon, scheduledIds }: Destination): MarathonClient {
  const record = (event: MarathonEvent) => {
    if (event.eventType !== 'instance_changed_event') return;
    const ids = scheduledIds?.get(event.runSpecId) ?? new Set();
    if (event.condition === 'Scheduled') scheduledIds?.set(event.runSpecId, ids.add(event.instanceId));
    else ids.delete(event.instanceId);
  };
  return {
    ...marathon,
    async *events(signal, types) {
      for await (const event of marathon.events(signal, types)) {
        record(event);
        yield event;
      }
    },
  };
}

/** Adds the ids that earlier commands have left with these deployments. */
export function recallScheduledIds(
  { ownDeployments, scheduledIds }: Pick<Destination, 'ownDeployments' | 'scheduledIds'>,
  deployments: readonly DeploymentInfo[],
): void {
  for (const { id, affectedApps } of deployments)
    for (const [app, ids] of Object.entries(ownDeployments.readScheduledIds(id)))
      if (affectedApps.includes(app) && !scheduledIds?.has(app)) scheduledIds?.set(app, new Set(ids));
}
