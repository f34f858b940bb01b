// Releases up to 0.10.0 left an agent's folder in its container's own file system, if `work_dir` had moved it. That data
// would end with the container, so it is copied to the folder's volume before the container is replaced or removed.

/** The two places in Docker in which an agent's moved folder can lie. */
export interface AgentStorage<Container extends { id: string }> {
  findContainer(): Promise<Container | undefined>;
  /** @returns undefined if there is no volume; `copiedFrom` is the id of the container whose copy it holds */
  inspectVolume(): Promise<{ copiedFrom: string | undefined } | undefined>;
  /** Creates the volume anew, with the content of the container's folder. */
  copyToVolume(container: Container): Promise<void>;
}

/**
 * Finds the container that still has the folder, and from which it must be read. A copy of that container's folder may be
 * incomplete or outdated. Any other volume has the data: a container without it has begun anew after a downgrade.
 */
export async function findUnmigratedContainer<Container extends { id: string }>(
  storage: AgentStorage<Container>,
): Promise<Container | undefined> {
  const [container, volume] = await Promise.all([storage.findContainer(), storage.inspectVolume()]);
  return !volume || volume.copiedFrom === container?.id ? container : undefined;
}

/** @param willEnd tells whether the caller is about to replace or remove the container */
export async function migrateAgentFolder<Container extends { id: string }>(
  storage: AgentStorage<Container>,
  willEnd: (container: Container) => boolean = () => true,
): Promise<void> {
  const container = await findUnmigratedContainer(storage);
  if (container && willEnd(container)) await storage.copyToVolume(container);
}
