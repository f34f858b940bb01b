// Joins what `apps`, `history`, `status` and the agents know about one app or pod. Everything in this file is pure.

import { definitionOf } from '#protocols/marathon/workload';
import { maskSecrets } from '#support/secrets/mask';
import type { NodeReport, StatusDocument } from '../../cluster/status.ts';
import type { ListedTask } from '../../features/app-state/listing.ts';
import type { WorkloadState } from '../../features/app-state/state.ts';
import { listMounts, type MountSource } from '../../features/definitions/mounts.ts';
import type { AppVersion } from '../../features/versions/history.ts';
import type { AppVolume } from '../../features/volumes/app-volumes.ts';
import { type FetchedRows, toAppDocument } from './app-rows.ts';

export interface AppStatusInputs extends Pick<FetchedRows, 'incidentSearch'> {
  row: FetchedRows['rows'][number];
  cluster: Pick<StatusDocument, 'nodes' | 'mesos'>;
  /** It is undefined if the app's history couldn't be read. */
  version: AppVersion | undefined;
  volumes: readonly AppVolume[];
  /** The values that must not be shown. */
  secrets: readonly string[];
}

/** With `isStateUnknown`, `state` is only what Marathon has heard last. */
export type StatusTask = ListedTask & { isStateUnknown?: true };

type CodeFields = 'commit' | 'codeCommit' | 'definitionCommit' | 'otherCommits' | 'branch' | 'image';

/** What `status APP --json` prints: the app's entry of `apps --json`, with further fields. */
export type AppStatusDocument = Omit<ReturnType<typeof toAppDocument>, 'tasks'> &
  Pick<AppVersion, CodeFields> & {
    tasks: StatusTask[];
    volumes: readonly AppVolume[];
    mounts: MountSource[];
    /** Sentences about what couldn't be found out, and why. */
    unknown: string[];
  };

/** The document, with the extra values that the text needs. */
export interface AppStatus {
  document: AppStatusDocument;
  state: WorkloadState;
}

export function summarizeAppStatus(inputs: AppStatusInputs): AppStatus {
  const { row, version, volumes, secrets } = inputs;
  const tasks = row.document.tasks.map(
    (task): StatusTask => (row.state.unseenTaskIds.includes(task.id) ? { ...task, isStateUnknown: true } : task),
  );
  const { version: _, current, instances, failure, differences, image, ...commits } = version ?? {};
  const document = {
    ...toAppDocument(row),
    tasks,
    ...commits,
    ...maskSecrets(
      { ...(image && { image }), mounts: listMounts({ ...definitionOf(row.state.workload) }) },
      { known: secrets, onlyKnown: true },
    ),
    volumes,
    unknown: listUnknowns(inputs),
  };
  return { document, state: row.state };
}

/** Says why a node's agent can't report on its tasks, if it can't. */
export function findAgentProblem({ name, state, services }: NodeReport): string | undefined {
  const isAgentReady = services.some(({ component, ready }) => component === 'mesos-agent' && ready);
  if (state === 'paused' || state === 'partitioned' || state === 'stopped') return `${name} is ${state}`;
  return isAgentReady ? undefined : `the agent of ${name} isn't ready`;
}

/** Marathon keeps reporting a task's last state until Mesos notices that its agent is gone, which may take minutes. */
function explainUnknownState(task: ListedTask, { nodes, mesos }: AppStatusInputs['cluster']): string {
  const node = nodes.find(({ name }) => name === task.node);
  const reason = node && findAgentProblem(node);
  return reason ?? (mesos?.leader === null ? 'Mesos has no leader' : "its agent didn't respond");
}

function explainUnknownSize({ id, node: name }: AppVolume, nodes: readonly NodeReport[]): string | undefined {
  const node = nodes.find((each) => each.name === name);
  // No instance has got this volume yet.
  if (id === undefined) return undefined;
  if (!node) return "a volume's node wasn't found";
  return findAgentProblem(node) ?? `${name} hasn't measured it`;
}

function listUnknowns({ row, cluster, version, volumes, incidentSearch }: AppStatusInputs): string[] {
  const describe = (subject: string, reasons: readonly (string | undefined)[]) => {
    const distinct = [...new Set(reasons.filter(Boolean))];
    return distinct.length > 0 ? [`${subject} is unknown: ${distinct.join(', ')}.`] : [];
  };
  const taskReasons = row.document.tasks
    .filter(({ id }) => row.state.unseenTaskIds.includes(id))
    .map((task) => explainUnknownState(task, cluster));
  const unmeasured = volumes.filter(({ bytes }) => bytes === undefined);
  const sizeReasons = unmeasured.map((volume) => explainUnknownSize(volume, cluster.nodes));
  return [
    ...describe("A task's state", taskReasons),
    ...describe("A volume's used space", sizeReasons),
    ...(version ? [] : ["The commit is unknown: Marathon didn't return the app's versions."]),
    ...(incidentSearch === 'complete' ? [] : ["Incidents may be missing: a server didn't respond in time."]),
  ];
}
