// Decides where a cluster is once the user has switched to another Docker socket. The decision rests on what each socket
// has of the cluster, since one daemon can have several sockets, and two daemons can report the same id.
import type { DaemonContent } from '../../runtime/types.ts';

/**
 * - `current`: the recorded socket leads to the current daemon, or has nothing of the cluster.
 * - `recorded`: the recorded daemon has the cluster, and the current one hasn't.
 * - `both`: each daemon has its own copy.
 * - `unknown`: the recorded daemon can't be reached.
 */
export type ClusterLocation = 'current' | 'recorded' | 'both' | 'unknown';

/** @param recorded undefined if the recorded daemon can't be reached */
export function decideLocation(current: DaemonContent, recorded: DaemonContent | undefined): ClusterLocation {
  if (!recorded) return 'unknown';
  // A start that failed in the current daemon leaves empty volumes there, so volumes don't outweigh containers.
  const kind = recorded.containers.length > 0 ? 'containers' : 'volumes';
  if (recorded[kind].length === 0 || recorded[kind].some((id) => current[kind].includes(id))) return 'current';
  return current[kind].length > 0 ? 'both' : 'recorded';
}
