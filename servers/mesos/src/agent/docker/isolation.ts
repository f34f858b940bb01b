/**
 * Keeps the tasks of an isolated cluster behind its router. Any other network with a way out could become a container's
 * default route. templates/docker/agent-docker-isolation.sh has the same rule for upstream agents.
 */
import { dockerLabels } from '#protocols/devcluster/docker-labels';
import { statusMarkers } from '#protocols/devcluster/markers';
import { retryWhileEngineDown } from '#protocols/docker/engine';
import { isClosedNetwork } from '#protocols/docker/network';
import type { ContainerNetwork } from './network.ts';
import type { DockerTools } from './tools.ts';

type Tools = Pick<DockerTools, 'engine' | 'flags' | 'placement'>;

/** The cluster's other containers aren't behind the router: the port forwarder, and the router itself. */
const routedKinds = ['node', 'holder', 'service', 'task'];

/** @throws Error with a message for the task's status */
export async function assertNoWayOut(
  docker: Tools,
  { mode, others }: ContainerNetwork,
  signal: AbortSignal,
): Promise<void> {
  if (docker.placement.routerUrl === undefined) return;
  for (const name of [mode, ...others]) {
    const problem = await retryWhileEngineDown(() => findProblem(docker, name), signal, docker.flags.launchTimeoutMs);
    if (problem) throw new Error(problem);
  }
}

/** @param mode a `NetworkMode` of the engine's API */
async function findProblem({ engine, placement }: Tools, mode: string): Promise<string | undefined> {
  if ([placement.network, 'none', `container:${placement.nodeContainer}`].includes(mode)) return undefined;
  const container = /^container:(.+)/.exec(mode)?.[1];
  if (container !== undefined) {
    const labels = (await engine.inspect(container))?.Config.Labels ?? {};
    const isRouted =
      labels[dockerLabels.cluster] === placement.cluster && routedKinds.includes(labels[dockerLabels.kind] ?? '');
    return isRouted
      ? undefined
      : `the network '${mode}' isn't that of a node or a task of this cluster, ${statusMarkers.isolated}`;
  }
  // The engine takes an empty name for its default bridge.
  const name = mode || 'bridge';
  const network = await engine.findNetwork(name);
  if (!network) return `Docker has no network '${name}'`;
  if (network.Name === placement.network || isClosedNetwork(network)) return undefined;
  return `the Docker network '${name}' has its own way out, ${statusMarkers.isolated}`;
}
