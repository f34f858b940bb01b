import { randomUUID } from 'node:crypto';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import { bootId, identifyProcess, isAlive, type ProcessIdentity } from '../../support/processes/process.ts';

/** The process that a temporary cluster was created for. It is stored in the record before anything is started. */
export interface ClusterOwner extends ProcessIdentity {
  /** Distinguishes owners in one process: the end of a worker thread must not remove the clusters of others. */
  id: string;
  /**
   * When the process became an owner, as an ISO 8601 time. Without this field, release 57d14b0 removes the owner's
   * clusters if it uses the same state folder.
   * @deprecated Only 57d14b0 reads it.
   */
  // biome-ignore lint/suspicious/noExplicitAny: programs for b77af15 leave it out, and others read it as a string
  since?: any;
  /** The id of the boot from which the process's start time counts, on systems that count it that way. */
  boot?: string;
}

/** Creates an owner that stands for this process. */
export function createProcessOwner(): ClusterOwner {
  const identity = identifyProcess(process.pid) ?? { pid: process.pid, startTime: '' };
  const boot = bootId();
  const since = new Date().toISOString();
  return { id: randomUUID(), ...identity, since, ...(boot === undefined ? {} : { boot }) };
}

/** Whether the owner's process still runs; after a reboot another process may have its pid, and even its start time. */
export function isOwnerAlive(owner: ClusterOwner): boolean {
  return (owner.boot === undefined || owner.boot === bootId()) && isAlive(owner);
}

/**
 * A temporary cluster is removed when its owner ends, so it must never take over somebody else's existing cluster.
 * @throws DevclusterError conflict
 */
export function assertSameOwner(
  existingCluster: { name: string; owner?: ClusterOwner } | undefined,
  owner: ClusterOwner | undefined,
): void {
  if (!owner || !existingCluster || existingCluster.owner?.id === owner.id) return;
  throw new DevclusterError('conflict', 'CLUSTER_EXISTS', `There is already a cluster '${existingCluster.name}'`, {
    hint: adaptCommands`A test cluster needs a unique name: leave the name out, or choose another. \`devcluster down -c ${existingCluster.name}\` would delete that cluster's data.`,
    details: { cluster: existingCluster.name },
  });
}
