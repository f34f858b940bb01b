// Gathers the facts from which the page derives incidents. A browser has six connections, so it gets them in one response.

import type { Component } from '#protocols/devcluster/components';
import type { ConsoleCluster, IncidentFacts } from '#protocols/devcluster/console';
import { type FailedLookup, failedLookupsPath } from '#protocols/devcluster/failed-lookups';
import { type FailedRequests, failedRequestsPath, incidentWindowMs } from '#protocols/devcluster/failed-requests';
import { type RefusedConnection, refusedConnectionsPath } from '#protocols/devcluster/refused-connections';
import { readStoredSecrets } from '#protocols/devcluster/stored-secrets';
import { type MemoryExcess, memoryExcessPath } from '#protocols/mesos/task-inspection';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { listAddressSpellings, maskSecrets } from '#support/secrets/mask';
import type { Clock } from '#support/time/clock';
import { fetchActivity, readJsonResponse, type ServiceClient } from './service-client.ts';

const timeoutMs = 1000;

/** A server that doesn't respond is skipped, and a slow one makes the facts incomplete. @throws HttpError if Marathon doesn't */
export async function fetchIncidentFacts(
  { nodes }: ConsoleCluster,
  services: ServiceClient,
  { clock, secretsDir, routerUrl }: { clock: Clock; secretsDir: string | undefined; routerUrl: string | undefined },
): Promise<IncidentFacts> {
  const call = () => ({ signal: createTimeoutSignal(timeoutMs + clock.lagAllowanceMs()) });
  let isIncomplete = false;
  const fetchList = <T>(serviceName: string, url: string): Promise<T[]> => {
    const { signal } = call();
    return services
      .at(serviceName, url, { signal })
      .then(readJsonResponse<T[]>)
      .catch(() => {
        isIncomplete ||= signal.aborted;
        return [];
      });
  };
  const fetchLists = async <T>(components: readonly Component[], path: string): Promise<T[]> => {
    const servers = nodes
      .flatMap((node) => node.services)
      .filter(
        ({ component, engine, state }) => components.includes(component) && engine === 'embedded' && state !== 'down',
      );
    const lists = servers.map(({ component, address }) => fetchList<T>(component, `http://${address}${path}`));
    return (await Promise.all(lists)).flat();
  };
  const fetchEntries = async (type: string) =>
    (await fetchActivity(services, { type, since: clock.now() - incidentWindowMs }, call()))?.entries;
  const [crashes, checks = [], requests, lookups, excesses, refusals] = await Promise.all([
    fetchEntries('crash'),
    fetchEntries('unhealthy'),
    fetchLists<FailedRequests>(['load-balancer', 'console'], failedRequestsPath),
    fetchLists<FailedLookup>(['mesos-dns'], failedLookupsPath),
    fetchLists<MemoryExcess>(['mesos-agent'], memoryExcessPath),
    routerUrl ? fetchList<RefusedConnection>('The router', routerUrl + refusedConnectionsPath) : undefined,
  ]);
  const mask = await createMask(
    requests.length + lookups.length + (refusals?.length ?? 0) > 0 ? secretsDir : undefined,
  );
  return {
    entries: crashes && [...crashes, ...checks],
    requests: requests.map((each) => {
      const request = mask(each.request);
      return request === each.request ? each : { ...each, request, route: request };
    }),
    lookups,
    secretNames: lookups.map(({ name }) => name).filter((name) => mask(name) !== name),
    excesses,
    ...(refusals && { refusals: refusals.map((each) => ({ ...each, host: mask(each.host) })) }),
    ...(isIncomplete ? { isIncomplete } : {}),
  };
}

/** The page doesn't know the stored secrets, so this server looks for them. */
async function createMask(secretsDir: string | undefined): Promise<(text: string) => string> {
  const values = secretsDir === undefined ? [] : await readStoredSecrets(secretsDir);
  const spellings = listAddressSpellings(values);
  return (text) => maskSecrets(text, { known: spellings, onlyKnown: true });
}
