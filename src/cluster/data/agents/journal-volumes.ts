// Finds the persistent volumes in an embedded agent's journal.

import {
  type AgentRecords,
  type AgentTask,
  isTaskTerminal,
  iterateExecutors,
  listEndedExecutors,
} from '#protocols/mesos/agent-records';
import type { Resource } from '#protocols/mesos/types';
import type { StoredVolume } from './types.ts';

/** `folder` is the path within the agent's work folder, for a volume on the root disk. */
export type LocatedVolume = StoredVolume & { folder: string };

/** The result includes the destroyed volumes that couldn't be moved to the trash yet. */
export function listJournalVolumes(records: AgentRecords): LocatedVolume[] {
  const destroyed = (records.destroyed ?? []).map(({ volume }) => volume);
  return [...(records.resources ?? []), ...destroyed].flatMap((resource) => {
    const id = resource.disk?.persistence?.id;
    if (id === undefined) return [];
    const reservation = resource.reservations?.at(-1) ?? resource.reservation;
    return {
      id,
      folder: `volumes/roles/${reservation?.role ?? resource.role ?? '*'}/${id}`,
      isOnRootDisk: !resource.disk?.source,
      isInUse: !listTasksOfVolume(records, id).every(isTaskTerminal),
    };
  });
}

/** Lists the tasks that have had a volume. */
function listTasksOfVolume(records: AgentRecords, id: string): AgentTask[] {
  const hasVolume = ({ resources = [] }: { resources?: Resource[] }) =>
    resources.some(({ disk }) => disk?.persistence?.id === id);
  // The volumes of a pod belong to its executor.
  return [...listEndedExecutors(records), ...iterateExecutors(records)].flatMap((executor) =>
    [...executor.completedTasks, ...executor.tasks.values()].filter(({ info }) =>
      [info, executor.info].some(hasVolume),
    ),
  );
}
