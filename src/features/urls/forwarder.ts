// Gives apps loopback ports in this process, which lead to whichever of their tasks runs.
// Such a port needs no resolver, `Host` header or console, and closes with its owner.

import { createHash } from 'node:crypto';
import type { Workload } from '#protocols/marathon/workload';
import { DevclusterError } from '#support/errors';
import { fetchLiveTaskIds } from '../../cluster/access/live-tasks.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import { createOwnerNetwork } from '../../runtime/process/owner-network.ts';
import { hasTcpHostPort, listBackends } from './internal/backends.ts';
import {
  awaitBriefly,
  fetchWorkload,
  type Listener,
  listenForApp,
  shareLookup,
  type Targets,
} from './internal/listener.ts';

export interface AppForwarder {
  /**
   * Returns the URL of an app or pod, which is the same for each call.
   * @throws DevclusterError notFound / NO_ADDRESS
   */
  open(workload: Workload): Promise<string>;
  /** Closes all ports and connections. */
  close(): void;
}

/**
 * @param warn receives the reason for which a connection is reset
 * @param keepsPorts whether an app gets the same port from each forwarder, if that port is free
 */
export function createAppForwarder(
  cluster: OpenCluster,
  warn: (text: string) => void,
  keepsPorts = false,
): AppForwarder {
  const closing = new AbortController();
  const network = createOwnerNetwork();
  const listeners: Listener[] = [];
  const listen = async (workload: Workload) => {
    const { id } = workload;
    const options = { id, network, warn, findTargets: createTargetLookup(cluster, workload) };
    const listener = await listenForApp(options, keepsPorts ? [choosePort(cluster.record.name, id)] : []);
    listeners.push(listener);
    if (closing.signal.aborted) listener.close();
    closing.signal.throwIfAborted();
    return `http://127.0.0.1:${listener.port}`;
  };
  const urls = new Map<string, Promise<string>>();
  return {
    async open(workload) {
      const { id } = workload;
      if (!hasTcpHostPort(workload))
        throw new DevclusterError('notFound', 'NO_ADDRESS', `${id} has no TCP port on its node`, {
          hint: 'Give it an item in `portDefinitions`, or `"hostPort": 0` in a port mapping or an endpoint.',
        });
      return urls.getOrInsertComputed(id, () => listen(workload));
    },
    close() {
      closing.abort();
      for (const listener of listeners) listener.close();
      network.close();
    },
  };
}

/** These ports lie above those that Marathon gives its first services, and below those of clusters and of the system. */
const keptPorts = { first: 12_000, count: 8000 };

function choosePort(cluster: string, id: string): number {
  return keptPorts.first + (createHash('sha256').update(`${cluster}${id}`).digest().readUInt32BE() % keptPorts.count);
}

function createTargetLookup({ record: { plan }, runtime }: OpenCluster, workload: Workload): () => Promise<Targets> {
  const lookUp = async () => {
    const present = await fetchWorkload(plan, workload);
    return { plan, backends: present ? listBackends(present) : [] };
  };
  // Marathon still lists the tasks of a lost node, whose ports may accept connections without ever responding.
  const putLiveTasksFirst = async ({ backends }: Targets) => {
    if (backends.length < 2 || plan.nodes.length < 2) return { plan, backends };
    const liveIds = await awaitBriefly(fetchLiveTaskIds({ plan, runtime }), new Set<string>());
    return {
      plan,
      backends: backends.toSorted((a, b) => Number(liveIds.has(b.taskId)) - Number(liveIds.has(a.taskId))),
    };
  };
  return shareLookup({ plan, backends: listBackends(workload) }, lookUp, putLiveTasksFirst);
}
