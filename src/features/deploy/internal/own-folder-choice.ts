// Decides which host folders a test's or a worktree's cluster replaces by its own.
import { folderContains } from '#support/files/links';

/** An app's mount of a host path outside the checkout. */
export interface HostMount {
  app: string;
  /** The path as the definition has it. */
  source: string;
  /** The same path with its links resolved. */
  path: string;
  /** Whether one of the project's apps can write to it. */
  isProjectWriter: boolean;
}

/** The files of these folders are the kernel's, and a program that mounts one needs the real one. */
export function isKernelPath(path: string): boolean {
  return /^\/(proc|sys|dev(?!\/shm(\/|$)))(\/|$)/.test(path);
}

/**
 * Selects the writers, and the mounts that must see what those write. A reader of an enclosing folder isn't selected.
 * @param ownFolders the folders that earlier deployments have replaced
 */
export function selectOwnMounts(mounts: readonly HostMount[], ownFolders: readonly string[]): HostMount[] {
  const written = [...ownFolders, ...mounts.filter((mount) => mount.isProjectWriter).map(({ path }) => path)];
  return mounts.filter(({ path }) => written.some((folder) => folderContains(folder, path)));
}

/** Lists each folder that no earlier deployment has replaced, with the ids of its writers. */
export function listNewFolders(
  mounts: readonly HostMount[],
  ownFolders: readonly string[],
): { apps: string; source: string }[] {
  const writers = mounts.filter(({ isProjectWriter, path }) => isProjectWriter && !ownFolders.includes(path));
  return [...Map.groupBy(writers, ({ path }) => path).values()].map((group) => ({
    apps: [...new Set(group.map(({ app }) => app))].join(', '),
    source: group[0]!.source,
  }));
}

export function describeTestFolder(apps: string, source: string, isReadOnlyEnforced: boolean): string {
  const caution = isReadOnlyEnforced ? '' : ', but local processes can write to it even then';
  return `This temporary cluster gives ${apps} an empty folder in place of ${source}, so that tests can't change your files. Mount it as RO to share it${caution}.`;
}

/** The note doesn't advise a read-only mount, since readers keep the replacement as long as the cluster has its data. */
export function describeWorktreeMount(apps: string, replacement: string, source: string): string {
  return `This worktree's cluster gives ${apps} ${replacement} in place of ${source}. It is deleted with the cluster's data, and snapshots don't cover it.`;
}
