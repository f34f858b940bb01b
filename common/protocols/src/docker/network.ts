/** Detects a container that has lost the network namespace that it shares with its node's holder container. */

/** The fields of `GET /containers/<id>/top` that are used here. */
export interface ContainerProcesses {
  Titles: string[] | null;
  Processes: string[][] | null;
}

/** The arguments for the `ps` that the Docker engine runs for that request. */
export const psArguments = '-eo pid,netns';

export interface StartedContainer {
  id: string;
  /** The time in the Docker engine's format, which sorts as text. */
  startedAt: string;
  /** The id of its first process. */
  pid: number;
}

/**
 * Checks whether a container has lost its network because the holder, whose network it joined, was restarted. Start
 * times and increasing process ids usually show that, but clocks may be set back and process ids wrap around. So unless
 * both show that the container is younger than the holder, their network namespaces are compared. That is the slow way,
 * because the Docker engine's machine has to list all of its processes.
 * @param top asks the engine for a container's processes with `psArguments`
 */
export async function hasLostNetwork(
  container: StartedContainer,
  holder: StartedContainer,
  top: (id: string) => Promise<ContainerProcesses>,
): Promise<boolean> {
  const startedBeforeHolder = container.startedAt < holder.startedAt;
  if (!startedBeforeHolder && container.pid > holder.pid) return false;
  const [containerNamespace, holderNamespace] = await Promise.all(
    // The request fails if the container has just ended, or if the Docker engine's machine has a different `ps`.
    [container, holder].map(({ id, pid }) =>
      top(id).then(
        (processes) => findNetworkNamespace(processes, pid),
        () => undefined,
      ),
    ),
  );
  // If a namespace can't be read, the start times decide.
  return containerNamespace === undefined || holderNamespace === undefined
    ? startedBeforeHolder
    : containerNamespace !== holderNamespace;
}

/** The network namespace of a container's first process, which needn't be the first in the list. */
function findNetworkNamespace({ Titles, Processes }: ContainerProcesses, pid: number): string | undefined {
  const column = (title: string) => Titles?.indexOf(title) ?? -1;
  return Processes?.find((row) => row[column('PID')] === String(pid))?.[column('NETNS')];
}

/** Whether no packet leaves Docker's machine through this network. Other drivers than `bridge` may join a real network. */
export function isClosedNetwork({ Driver, Internal }: { Driver?: string; Internal?: boolean }): boolean {
  return Driver === 'bridge' && Internal === true;
}
