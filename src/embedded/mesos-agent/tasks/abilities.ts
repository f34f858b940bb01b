import type { NetworkInfo, TaskInfo } from '../../../protocols/mesos/types.ts';
import { imageOf, isDockers } from './infos.ts';

/** Which kinds of tasks an agent can run. */
export interface Abilities {
  /** Tasks without an image, as processes of the agent. */
  mesos: boolean;
  /** Tasks with an image, by a Docker engine. */
  docker: boolean;
  /** Tasks without an image in networks of their own: the Docker engine has the agent's own image for them. */
  ownNetworks: boolean;
}

type Contained = Pick<TaskInfo, 'container'>;

/** Returns why this agent can't run a task, with the remedy, or undefined if it can. */
export function refuseContainer(task: Contained, can: Abilities): string | undefined {
  const enabled = isDockers(task) ? can.docker : can.mesos;
  const image = imageOf(task.container);
  if (image !== undefined && !can.docker)
    return `Failed to launch container: the task needs the image '${image}', but this agent runs tasks as local processes. Run the cluster with '--runtime docker', or remove the image from the definition`;
  return enabled
    ? undefined
    : `None of the enabled containerizers (${can.docker ? 'docker' : 'mesos'}) could create a container for the provided TaskInfo/ExecutorInfo message`;
}

/**
 * Whether Docker has to run the task: because of its image, or because of a network of its own, which a process can't
 * have.
 * @param networks of the task's executor
 */
export function needsDocker(task: Contained, networks: readonly NetworkInfo[], can: Abilities): boolean {
  if (!can.docker) return false;
  return isDockers(task) || imageOf(task.container) !== undefined || (can.ownNetworks && networks.length > 0);
}
