import type Docker from 'dockerode';
import { hasLostNetwork, psArguments, type StartedContainer } from '#protocols/docker/network';
import { labels } from '../../components/docker-names.ts';
import { ignoreStatuses } from './engine/errors.ts';

export interface InspectedContainer extends StartedContainer {
  state: string;
  hash: string | undefined;
  /** The engine's restart policy for it. */
  restart: string | undefined;
  /** From its label. */
  cluster: string | undefined;
  /** When its last run has ended, by the engine's clock. */
  finishedAt: string;
}

export async function inspectContainer(docker: Docker, name: string): Promise<InspectedContainer | undefined> {
  const found = await ignoreStatuses(docker.getContainer(name).inspect(), 404);
  if (!found) return undefined;
  const { Id, State, Config, HostConfig } = found;
  const { [labels.configHash]: hash, [labels.cluster]: cluster } = Config.Labels;
  const restart = HostConfig.RestartPolicy?.Name;
  const { Status: state, StartedAt: startedAt, FinishedAt: finishedAt, Pid: pid } = State;
  return { id: Id, state, hash, cluster, restart, startedAt, finishedAt, pid };
}

/** Whether a container has lost its network for good. @param holder the container whose network it joined */
export function hasLostHolderNetwork(
  docker: Docker,
  own: InspectedContainer,
  holder: InspectedContainer,
): Promise<boolean> {
  return hasLostNetwork(own, holder, (id) => docker.getContainer(id).top({ ps_args: psArguments }));
}
