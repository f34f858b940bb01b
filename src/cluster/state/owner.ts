import { randomUUID } from 'node:crypto';
import { readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, valueOr } from '#support/errors';
import { bootId, identifyProcess, isAlive, type ProcessIdentity } from '#support/processes/process';
import { isOwnerSocketClosed } from './owner-socket.ts';

/** The process that a temporary cluster was created for. It is stored in the record before anything is started. */
export interface ClusterOwner extends ProcessIdentity {
  /** Distinguishes owners in one process: the end of a worker thread must not remove the clusters of others. */
  id: string;
  /** The id of the boot from which the process's start time counts, on systems that count it that way. */
  boot?: string;
  /** The PID namespace in which the pid is valid; empty on systems without them. Releases up to 0.5.0 omit it. */
  pidNamespace?: string;
  /** Distinguishes a reboot from another machine with the same state folder. Releases up to 0.5.0 omit it. */
  hostname?: string;
}

/** Creates an owner that stands for this process. */
export function createProcessOwner(): ClusterOwner {
  const identity = identifyProcess(process.pid) ?? { pid: process.pid, startTime: '' };
  const boot = bootId();
  const location = { pidNamespace: readPidNamespace(), hostname: hostname() };
  return { id: randomUUID(), ...identity, ...location, ...(boot === undefined ? {} : { boot }) };
}

/** Whether the owner's process still runs; after a reboot another process may have its pid, and even its start time. */
export function isOwnerAlive(owner: ClusterOwner): boolean {
  return (owner.boot === undefined || owner.boot === bootId()) && isAlive(owner);
}

/**
 * Finds out whether an owner has ended, also if containers share the state folder.
 * @param folder the folder of the owner's cluster
 * @returns `alive` also if the owner may run in another container of this machine; `unknown` if its process isn't here,
 * but the record is from another machine or doesn't say where the owner ran
 */
export async function probeOwner(owner: ClusterOwner, folder: string): Promise<'alive' | 'ended' | 'unknown'> {
  if (isOwnerAlive(owner)) return 'alive';
  if (owner.pidNamespace === undefined) return 'unknown';
  const isSameBoot = owner.boot !== undefined && owner.boot === bootId();
  if (!isSameBoot) return owner.hostname === hostname() ? 'ended' : 'unknown';
  return owner.pidNamespace === readPidNamespace() || (await isOwnerSocketClosed(folder)) ? 'ended' : 'alive';
}

function readPidNamespace(): string {
  return valueOr(() => readlinkSync('/proc/self/ns/pid'), '');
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
    hint: adaptCommands`A test cluster needs a unique name: leave the name out, or choose another. \`devcluster down -c ${existingCluster.name}\` removes that cluster, unless it has data.`,
    details: { cluster: existingCluster.name },
  });
}
