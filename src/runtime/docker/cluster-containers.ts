import type Docker from 'dockerode';
import type { ContainerInfo } from 'dockerode';
import { taskLabels } from '#protocols/devcluster/docker-labels';
import { settleAll } from '#support/async/promises';
import { retry } from '#support/async/retry';
import type { Build } from '#support/package/build-info';
import { compareProgram, type OtherProgram } from '../../compatibility/node-programs.ts';
import { labels, nodeContainerName, portForwarderName, routerName } from '../../components/docker-names.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { engineMessage, ignoreStatuses, statusOf } from './engine/errors.ts';

type ContainerKind = 'node' | 'holder' | 'service' | 'port-forwarder' | 'router' | 'task';

/** The kinds of containers that the runtime creates. Agents create the containers of tasks. */
const ownKinds: readonly ContainerKind[] = ['node', 'holder', 'service', 'port-forwarder', 'router'];

/** A container of a cluster, as the engine's list shows it. */
export interface ClusterContainer {
  id: string;
  name: string;
  kind: ContainerKind;
  node: string;
  /** For a service's container. */
  component: string;
  /** The id of the task that runs in the container, if Marathon or an embedded agent has labelled it. */
  taskId: string | undefined;
  /** Whether a node host runs in the container. */
  isHost: boolean;
  /** `created`, `running`, `paused`, `restarting`, `exited`, `removing` or `dead`. */
  state: string;
  /** Is only set if the container has exited. */
  exitCode: number | undefined;
  image: string;
  /** The state folder of its cluster; tasks have none. */
  folder: string | undefined;
  /** Describes the build of devcluster that the node runs, if it differs from this one. */
  other: OtherProgram | undefined;
  /** The networks that it is connected to. */
  networks: readonly string[];
}

/** All containers of a cluster, in any state, whether devcluster or an agent has created them. */
export async function listClusterContainers(docker: Docker, cluster: string): Promise<ClusterContainer[]> {
  const found = await docker.listContainers({ all: true, filters: { label: [`${labels.cluster}=${cluster}`] } });
  return found.map(toClusterContainer);
}

/**
 * The containers of a cluster whose names contain one of these names, as those of a node's services contain its own. The
 * engine takes some milliseconds for each container that it lists, so callers that need no tasks use this.
 */
export async function listNamedContainers(
  docker: Docker,
  cluster: string,
  names: readonly string[],
): Promise<ClusterContainer[]> {
  const filters = { label: [`${labels.cluster}=${cluster}`], name: [...names] };
  return (await docker.listContainers({ all: true, filters })).map(toClusterContainer);
}

/** The containers of the plan's nodes, their services, the port forwarder and the router, by name. */
export async function listPlannedContainers(docker: Docker, plan: ClusterPlan): Promise<Map<string, ClusterContainer>> {
  const nodeNames = plan.nodes.map((node) => nodeContainerName(plan.name, node.name));
  const names = [...nodeNames, portForwarderName(plan.name), routerName(plan.name)];
  return new Map((await listNamedContainers(docker, plan.name, names)).map((each) => [each.name, each]));
}

function toClusterContainer(info: ContainerInfo): ClusterContainer {
  const kind = info.Labels[labels.kind];
  const code = /^Exited \((\d+)\)/.exec(info.Status)?.[1];
  return {
    id: info.Id,
    name: info.Names[0]?.slice(1) ?? info.Id,
    kind: ownKinds.find((own) => own === kind) ?? 'task',
    node: info.Labels[labels.node] ?? '',
    component: info.Labels[labels.component] ?? '',
    taskId: info.Labels[taskLabels.task] ?? info.Labels.MESOS_TASK_ID,
    isHost: runsNodeHost(info),
    state: info.State,
    exitCode: code === undefined ? undefined : Number(code),
    image: info.Image,
    folder: info.Labels[labels.folder],
    other: otherProgram(info),
    networks: Object.entries(info.NetworkSettings?.Networks ?? {})
      .filter(([, network]) => network.NetworkID !== '')
      .map(([name]) => name),
  };
}

const runsNodeHost = ({ Command }: Pick<ContainerInfo, 'Command'>): boolean => Command.includes('/node-host.cjs');

function otherProgram({ Command, Labels }: ContainerInfo): OtherProgram | undefined {
  // Only node hosts run devcluster's servers.
  if (!runsNodeHost({ Command })) return undefined;
  const build = Labels[labels.build];
  return compareProgram(build === undefined ? undefined : (JSON.parse(build) as Build));
}

export const isContainerAlive = ({ state }: ClusterContainer): boolean =>
  state === 'running' || state === 'paused' || state === 'restarting';

/**
 * Stops and removes a container with its anonymous volumes. An engine (28.5) may refuse that while it is restarting the
 * container, so this retries.
 */
export async function removeContainer(container: Docker.Container): Promise<void> {
  await retry(() => container.remove({ force: true, v: true }), {
    delayMs: 50,
    timeoutMs: 10_000,
    retryable: (error) => statusOf(error) === 500 && /could not kill/i.test(engineMessage(error)),
  });
}

/** Applies `work` to containers in parallel; one that is gone or already in the wanted state counts as done. */
export async function forEachContainer(
  docker: Docker,
  containers: readonly Pick<ClusterContainer, 'id'>[],
  work: (container: Docker.Container) => Promise<unknown>,
): Promise<void> {
  // 304: already in that state; 404: gone; 409: it has ended, or is being removed.
  await settleAll(containers.map(({ id }) => ignoreStatuses(work(docker.getContainer(id)), 304, 404, 409)));
}
