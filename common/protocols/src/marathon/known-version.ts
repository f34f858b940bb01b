/** Whether this is a version of Marathon 1.11, the only one whose rules for definitions devcluster knows. */
export function isKnownVersion(version: string): boolean {
  return /^v?1\.11\./.test(version);
}

/** How an upgrade chooses the old instances that it stops first. */
export type KillOrder = 'unhealthyFirst' | 'arbitrary';

/**
 * Source: TaskReplaceActor.scala of 1.9.32, 1.9.109, 1.10.5, 1.10.26 and 1.11.24, all of which wipe instances alike.
 * @returns undefined for any other version
 */
export function findKillOrder(version: string): KillOrder | undefined {
  if (/^v?1\.1[01]\./.test(version)) return 'unhealthyFirst';
  return /^v?1\.9\./.test(version) ? 'arbitrary' : undefined;
}
