import { taskLabels } from '#protocols/devcluster/docker-labels';
import { EngineError, retryWhileEngineDown } from '#protocols/docker/engine';
import { assertNoWayOut } from './isolation.ts';
import { useSubpathMounts } from './subpath-mounts.ts';
import type { TaskContainer } from './task-container.ts';
import type { DockerTools } from './tools.ts';

/**
 * Creates a task's container and connects it to its networks, without starting it. If the engine's response is lost,
 * the next attempt uses the container that exists by then.
 * @param containerId the id in Mesos
 * @returns the engine's id of the container
 * @throws EngineError, an Error for a network that an isolated cluster forbids, or the signal's reason
 */
export async function createTaskContainer(
  docker: DockerTools,
  containerId: string,
  { request: declared, network }: Pick<TaskContainer, 'request' | 'network'>,
  signal: AbortSignal,
): Promise<string> {
  const { engine, flags, nameOf } = docker;
  const { subpathVolumes, ownVolumes } = docker.placement;
  await assertNoWayOut(docker, network, signal);
  const name = nameOf(containerId);
  const requestWithBinds = ownVolumes
    ? await retryWhileEngineDown(() => engine.useOwnVolumes(declared, ownVolumes), signal, flags.launchTimeoutMs)
    : declared;
  const request = subpathVolumes ? await useSubpathMounts(requestWithBinds, subpathVolumes) : requestWithBinds;
  let tries = 0;
  const create = async () => {
    tries++;
    try {
      return await engine.create(name, request);
    } catch (error) {
      // Status 409 means that a container with this name exists.
      if (!(error instanceof EngineError) || error.status !== 409) throw error;
      const existing = await engine.inspect(name);
      if (!existing || existing.Config.Labels?.[taskLabels.container] !== containerId) throw error;
      // An earlier attempt has created the container, but its response was lost.
      if (tries > 1) return existing.Id;
      // The container is left from an earlier run of this agent.
      await engine.remove(existing.Id);
      return await engine.create(name, request);
    }
  };
  const container = await retryWhileEngineDown(create, signal, flags.launchTimeoutMs);
  const { mode, others, reachedIn } = network;
  const join = async (name: string) => {
    try {
      await engine.connect(name, container);
    } catch (error) {
      // Status 403 means that the container is connected already, by an attempt whose response was lost.
      if (!(error instanceof EngineError && error.status === 403)) throw error;
    }
  };
  // The container was created in the network `mode`. It also joins the task's other networks, and `reachedIn`, the
  // network that it shares with its node.
  for (const name of new Set([...others, reachedIn]))
    if (name !== mode) await retryWhileEngineDown(() => join(name), signal, flags.launchTimeoutMs);
  return container;
}

/** The exit code of `docker run` for an error message of the engine. */
export function toDockerRunExitCode(message: string): number {
  if (/not found|no such file or directory|cannot find the file/i.test(message) && !/network|volume/i.test(message))
    return 127;
  return /permission denied|not a directory/i.test(message) ? 126 : 125;
}
