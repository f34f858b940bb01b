// The repository that a cluster belongs to. A path doesn't identify one, since folders are moved, deleted and used again.

/** A checkout as it was when it took the cluster. A project outside git counts as a repository of its own. */
export interface Repository {
  /** The top of the checkout. */
  folder: string;
  /** The main checkout's folder, which the remotes of local clones name. */
  mainFolder: string;
  /** The path of the project's folder in the checkout. */
  path: string;
  /** The inode and birth time of git's folder or, outside git, of the project's. A move keeps them. */
  id: string;
  isVersioned: boolean;
  /** The addresses of the remotes, as `host/path` or as local paths. */
  remotes: readonly string[];
  /** Recent commits, of which a record keeps only a sample. */
  commits: readonly string[];
}

/** Whether two checkouts are the same one, or clones, forks or worktrees of one repository. */
export function isSameRepository(one: Repository, other: Repository): boolean {
  const names = (from: Repository, to: Repository) => from.remotes.includes(to.mainFolder);
  if (one.id === other.id || names(one, other) || names(other, one) || overlaps(one.remotes, other.remotes))
    return true;
  if (one.commits.length === 0 || other.commits.length === 0) return one.mainFolder === other.mainFolder;
  // A repository that was made from a template shares its commits too, but unlike a fork, it has another name.
  const [own, others] = [listHostedNames(one), listHostedNames(other)];
  return overlaps(one.commits, other.commits) && (own.length === 0 || others.length === 0 || overlaps(own, others));
}

/** Keeps every hundredth commit and the oldest, so that a checkout that is ahead or behind still has one of them. */
export function toStoredRepository(repository: Repository): Repository {
  return { ...repository, commits: repository.commits.filter((_, i, all) => i % 100 === 0 || i === all.length - 1) };
}

function listHostedNames({ remotes }: Repository): string[] {
  return remotes.filter((address) => !/^[./]/.test(address)).map((address) => address.replace(/.*\//, ''));
}

const overlaps = (one: readonly string[], other: readonly string[]): boolean =>
  !new Set(one).isDisjointFrom(new Set(other));
