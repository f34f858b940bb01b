// Finds the persistent volumes in an embedded agent's journal, which tells whose they are while Marathon can't.

import type { AppInfo } from '../../../protocols/marathon/types.ts';
import {
  type AgentRecords,
  type AgentTask,
  iterateExecutors,
  listEndedExecutors,
} from '../../../protocols/mesos/agent-records.ts';
import type { Resource } from '../../../protocols/mesos/types.ts';
import { parseVolume } from '../../definitions/volumes.ts';
import type { UncoveredData } from './inventory.ts';

export interface JournalVolume {
  /** The persistence id. */
  id: string;
  app: string;
  name: string;
  instance: string;
  /** The path within the agent's work folder. */
  folder: string;
  /** Whether the instance would run again with its node, unlike one that was scaled down. */
  isActive: boolean;
  /** The time of the last status of its last task, in seconds since 1970. */
  usedAt: number;
  /** The app, as far as its last task shows it. */
  lastApp: AppInfo | undefined;
}

const timeOf = (task: AgentTask | undefined) => task?.statuses.at(-1)?.timestamp ?? 0;

export function listJournalVolumes(records: AgentRecords): { volumes: JournalVolume[]; uncovered: UncoveredData[] } {
  const volumes: JournalVolume[] = [];
  const uncovered: UncoveredData[] = [];
  const destroyed = (records.destroyed ?? []).map(({ volume }) => volume);
  for (const resource of [...(records.resources ?? []), ...destroyed]) {
    const id = resource.disk?.persistence?.id;
    if (id === undefined) continue;
    const owner = parseVolume(id);
    if (!owner) uncovered.push({ app: id, kind: 'framework', source: id });
    else if (resource.disk?.source) uncovered.push({ app: owner.app, kind: 'disk', source: owner.name });
    else if (destroyed.includes(resource)) uncovered.push({ app: owner.app, kind: 'unused', source: owner.name });
    else volumes.push({ id, ...owner, ...locateVolume(resource, id), ...describeLastUse(records, id) });
  }
  return { volumes, uncovered };
}

function locateVolume(resource: Resource, id: string): Pick<JournalVolume, 'instance' | 'folder'> {
  const reservation = resource.reservations?.at(-1) ?? resource.reservation;
  return {
    instance: reservation?.labels?.labels?.find(({ key }) => key === 'marathon_task_id')?.value ?? id,
    folder: `volumes/roles/${reservation?.role ?? resource.role ?? '*'}/${id}`,
  };
}

function describeLastUse(records: AgentRecords, id: string): Pick<JournalVolume, 'isActive' | 'usedAt' | 'lastApp'> {
  const hasVolume = ({ resources = [] }: { resources?: Resource[] }) =>
    resources.some(({ disk }) => disk?.persistence?.id === id);
  // The volumes of a pod belong to its executor.
  const tasks = [...listEndedExecutors(records), ...iterateExecutors(records)].flatMap((executor) =>
    [...executor.completedTasks, ...executor.tasks.values()].filter(({ info }) =>
      [info, executor.info].some(hasVolume),
    ),
  );
  const task = tasks.sort((a, b) => timeOf(a) - timeOf(b)).at(-1);
  return {
    isActive: task !== undefined && task.killed?.cause !== 'asked',
    usedAt: timeOf(task),
    lastApp: task && toApp(task, records.agent?.hostname),
  };
}

/** The result has only the fields that describe the data of a catalog entry. */
function toApp({ info, statuses }: AgentTask, host: string | undefined): AppInfo {
  const image = info.container?.docker?.image;
  const hasWorked = statuses.some(({ state, healthy }) => state === 'TASK_RUNNING' && (healthy ?? !info.health_check));
  return {
    labels: Object.fromEntries((info.labels?.labels ?? []).map(({ key, value = '' }) => [key, value])),
    cmd: info.command?.value,
    args: info.command?.arguments,
    container: image === undefined ? undefined : { docker: { image } },
    healthChecks: [],
    instances: 1,
    tasksRunning: hasWorked ? 1 : 0,
    tasks: [{ host }],
  } as unknown as AppInfo;
}
