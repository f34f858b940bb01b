// Listens on the stable port of each catalog entry, and passes connections on to the entry's task.

import { isResident } from '#protocols/marathon/definition/normalize';
import type { AppInfo } from '#protocols/marathon/types';
import type { Network } from '#support/net/network';
import { createClusterClients } from '../../../cluster/access/clients.ts';
import { listEntryPortCandidates } from '../../../runtime/allocation/candidates.ts';
import type { EntryPorts } from '../../../runtime/entry-forwarder.ts';
import type { ClusterPlan } from '../../../topology/types.ts';
import { findUrlPortOf, listAppsWithUrlPort } from '../../catalog/installed.ts';
import { listAppBackends } from './backends.ts';
import { fetchWorkload, type Listener, listenForApp, shareLookup, type Targets } from './listener.ts';

export interface EntryListeners {
  /** Opens a port for each new entry, and closes those of removed entries. The others keep their connections. */
  update(): Promise<EntryPorts>;
  close(): void;
}

const marathonTimeoutMs = 10_000;

/** @param readPlan is called for each connection, since `up` may add nodes */
export function createEntryListeners(readPlan: () => Promise<ClusterPlan>, network: Network): EntryListeners {
  const listeners = new Map<string, Listener>();
  const closeAllExcept = (apps: readonly AppInfo[]) => {
    for (const [id, listener] of listeners) {
      if (apps.some((app) => app.id === id)) continue;
      listener.close();
      listeners.delete(id);
    }
  };
  const listen = (firstPlan: ClusterPlan, firstApp: AppInfo) => {
    const { id } = firstApp;
    const findTargets = shareLookup(findEntryTargets(firstPlan, firstApp), async () => {
      const plan = await readPlan();
      return findEntryTargets(plan, await fetchWorkload(plan, firstApp));
    });
    return listenForApp({ id, network, findTargets, warn() {} }, listEntryPortCandidates(firstPlan.name, id));
  };
  return {
    async update() {
      const plan = await readPlan();
      const { marathon } = createClusterClients(plan, marathonTimeoutMs);
      const apps = listAppsWithUrlPort(await marathon.appsWithTasks(), plan.domain);
      closeAllExcept(apps);
      for (const app of apps) if (!listeners.has(app.id)) listeners.set(app.id, await listen(plan, app));
      return Object.fromEntries([...listeners].map(([id, { port }]) => [id, port]));
    },
    close: () => closeAllExcept([]),
  };
}

/** The last lookup may be days old, and only a task with a volume keeps its node and its ports for that long. */
function findEntryTargets(plan: ClusterPlan, app: AppInfo | undefined): Targets {
  const urlPort = app && findUrlPortOf(app, { domain: plan.domain, isInDocker: plan.runtime === 'docker' });
  if (!urlPort) return { plan, backends: [] };
  return { plan, backends: listAppBackends(app, urlPort.findHostPort), expires: !isResident(app) };
}
