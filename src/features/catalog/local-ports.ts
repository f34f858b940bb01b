// Keeps the stable ports of a cluster's entries open on this machine; see runtime/entry-forwarder.ts.

import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { AppInfo } from '#protocols/marathon/types';
import { messageOf } from '#support/errors';
import { createClusterClients } from '../../cluster/access/clients.ts';
import { isTemporary, type PlannedRecord } from '../../cluster/state/record.ts';
import { listEntryPortCandidates } from '../../runtime/allocation/candidates.ts';
import {
  type EntryPorts,
  endEntryForwarderUnlessFor,
  readEntryPorts,
  updateEntryForwarder,
} from '../../runtime/entry-forwarder.ts';
import { statePaths } from '../../runtime/paths.ts';
import { findOwnerUid } from '../../runtime/port-owner.ts';
import { publishedTaskHost, taskHost } from '../../topology/task-address.ts';
import type { OperationContext } from '../context.ts';
import { listAppsWithUrlPort, type TaskAddressing } from './installed.ts';

export type EntryPortContext = Pick<OperationContext, 'env' | 'progress' | 'signal'>;

/**
 * Opens the ports of the cluster's entries, and closes those of removed ones. A failure is only a warning, since an entry
 * without such a port is still reached at its task's address.
 * @param knownApps the cluster's apps, if the caller has fetched them
 */
export async function openEntryPorts(
  { env, progress, signal }: EntryPortContext,
  record: PlannedRecord,
  knownApps?: readonly AppInfo[],
): Promise<EntryPorts> {
  if (!getsEntryPorts(record)) return {};
  const { name, plan } = record;
  const paths = statePaths(env);
  // The ports admit the same users as the tasks' own ports, which only the port forwarder restricts.
  // Root may run this command on a user's cluster, so the folder tells who has started it.
  const owner = plan.portForwarder && findOwnerUid(plan, statSync(paths.cluster(name).folder).uid);
  await endEntryForwarderUnlessFor(paths, name, owner);
  const earlier = readEntryPorts(paths, name);
  try {
    const apps = knownApps ?? (await createClusterClients(plan).marathon.apps());
    const ids = listAppsWithUrlPort(apps, plan.domain).map(({ id }) => id);
    if (ids.length === Object.keys(earlier).length && ids.every((id) => id in earlier)) return earlier;
    const ports = await updateEntryForwarder(paths, { cluster: name, stateHome: dirname(paths.root), owner }, signal);
    for (const [id, port] of Object.entries(ports)) {
      const [usual] = listEntryPortCandidates(name, id);
      if (port !== usual && !(id in earlier))
        progress.note(`${id} is at port ${port} of this machine, since another program has its usual port ${usual}`);
    }
    return ports;
  } catch (error) {
    signal.throwIfAborted();
    progress.warn(`The addresses of catalog entries on this machine may change: ${messageOf(error)}`);
    return readEntryPorts(paths, name);
  }
}

/** Opens the entries' ports if necessary, and returns how this machine reaches the entries. */
export async function openEntryAddressing(
  context: EntryPortContext,
  record: PlannedRecord,
  apps: readonly AppInfo[],
): Promise<TaskAddressing> {
  const { plan } = record;
  return {
    domain: plan.domain,
    taskHost: (host) => taskHost(plan, host),
    isInDocker: plan.runtime === 'docker',
    localPorts: await openEntryPorts(context, record, apps),
  };
}

/** Nobody stores the address of a temporary cluster, and the URLs of a published one must also work on other machines. */
function getsEntryPorts(record: PlannedRecord): boolean {
  const { nodes, endpoints } = record.plan;
  const isLocal = nodes.every(({ allocation }) => publishedTaskHost(allocation) === '127.0.0.1');
  return isLocal && endpoints.marathon.length > 0 && !isTemporary(record);
}
