// Reads from the state of the Mesos master when each task has run, and at which addresses.
import { parseTaskId } from '#protocols/devcluster/console-activity';
import type { SuspectTask } from '#protocols/devcluster/refused-connections';
import { jobLabel, prepareLabel } from '#protocols/mesos/jobs';
import { isTerminal, type TaskState } from '#protocols/mesos/types';

/** The fields of a master's `/state` that the router needs. */
export interface MasterState {
  slaves: { id: string; pid: string }[];
  frameworks: StateFramework[];
  completed_frameworks: StateFramework[];
}

interface StateFramework {
  tasks: StateTask[];
  completed_tasks: StateTask[];
}

interface StateTask {
  id: string;
  slave_id: string;
  labels?: { key: string; value?: string }[];
  container?: { docker?: { network?: string }; network_infos?: unknown[] };
  statuses: {
    state: TaskState;
    timestamp: number;
    container_status?: { network_infos?: { ip_addresses?: { ip_address?: string }[] }[] };
  }[];
}

/** Times are in milliseconds since 1970, and `Infinity` stands for what hasn't happened yet. */
export interface TaskSpan extends SuspectTask {
  endedAt: number;
  nodeAddress: string | undefined;
  hasOwnNetwork: boolean;
  /** The addresses that only this task or its pod has. A container that exits at once reports none. */
  addresses: string[];
  /** `starting` lasts until the task runs or ends, and `failed` means that it has ended before its program began. */
  launch: 'starting' | 'failed' | 'done';
}

export function listTaskSpans({ slaves, frameworks, completed_frameworks }: MasterState): TaskSpan[] {
  const nodeAddresses = new Map(slaves.map(({ id, pid }) => [id, /@(.+):/.exec(pid)?.[1]]));
  return [...frameworks, ...completed_frameworks]
    .flatMap(({ tasks, completed_tasks }) => [...tasks, ...completed_tasks])
    .map((task) => toSpan(task, nodeAddresses.get(task.slave_id)));
}

function toSpan({ id, labels = [], container, statuses }: StateTask, nodeAddress: string | undefined): TaskSpan {
  const addresses = statuses
    .flatMap((status) => status.container_status?.network_infos ?? [])
    .flatMap((network) => network.ip_addresses ?? [])
    .flatMap(({ ip_address }) => (ip_address && ip_address !== nodeAddress ? ip_address : []));
  const asksForNetwork = (container?.docker?.network ?? 'HOST') !== 'HOST' || Boolean(container?.network_infos?.length);
  const isJob = labels.some(({ key }) => key === jobLabel);
  const end = statuses.find(({ state }) => isTerminal(state));
  const hasRun = statuses.some(({ state }) => state === 'TASK_RUNNING');
  const unfinishedLaunch = end ? 'failed' : 'starting';
  return {
    id,
    app: isJob ? labels.find(({ key }) => key === prepareLabel)?.value : parseTaskId(id)?.app,
    isJob,
    startedAt: (statuses[0]?.timestamp ?? Infinity) * 1000,
    endedAt: (end?.timestamp ?? Infinity) * 1000,
    nodeAddress,
    hasOwnNetwork: asksForNetwork || addresses.length > 0,
    addresses,
    launch: hasRun ? 'done' : unfinishedLaunch,
  };
}
