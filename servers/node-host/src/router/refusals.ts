// Records the connections that the router has refused, and serves their list. The master remembers when each task has
// run, so its state is only read when somebody asks for the list, and otherwise seldom.

import { createServer } from 'node:http';
import { type RefusedConnection, refusedConnectionsPath } from '#protocols/devcluster/refused-connections';
import { type RouterSettings, type RouterSpec, routerPort } from '#protocols/devcluster/router';
import { sleep } from '#support/async/retry';
import type { Scope } from '#support/async/scope';
import type { Logger } from '#support/logging/logger';
import { systemClock } from '#support/time/clock';
import { createRefusalList, type Refusal } from './refusal-list.ts';
import { listTaskSpans, type MasterState, type TaskSpan } from './task-spans.ts';
import { fetchUnresolvedNames } from './unresolved-names.ts';

export interface RefusalLog {
  /** Is called at most once a second for each client, host and port. */
  record(refusal: Refusal): void;
  applySettings(settings: RouterSettings): void;
  /** Opens the router's port. Agents start tasks once it responds, so the list must be in force by then. */
  listen(): Promise<void>;
}

/** A master forgets the tasks that have ended, so the waiting refusals are attributed this often in any case. */
const attributionIntervalMs = 10_000;
/** A response waits this long for tasks that are starting, since a failed job asks only once. */
const responseDelay = { maxMs: 400, stepMs: 100 };
const masterTimeoutMs = 2000;
/** The log gets at most this many refusals in each interval, since an app may retry for days. */
const logLimit = { lines: 20, intervalMs: 60_000 };

export function createRefusalLog(
  spec: RouterSettings & Pick<RouterSpec, 'address'>,
  { scope, log, port = routerPort }: { scope: Scope; log: Logger; port?: number },
): RefusalLog {
  let settings: RouterSettings = spec;
  const refusals = createRefusalList(settings);
  const logged = new Set<string>();
  scope.defer(systemClock.every(logLimit.intervalMs, () => logged.clear()));
  let attribution: Promise<void> | undefined;
  const attribute = () => {
    const readAt = Date.now();
    attribution ??= fetchTaskSpans(settings.masters).then((spans) => {
      attribution = undefined;
      refusals.attribute(spans, readAt);
    });
    return attribution;
  };
  const listRefusals = async (): Promise<RefusedConnection[]> => {
    refusals.setUnresolved(await fetchUnresolvedNames(settings));
    const askedAt = Date.now();
    for (let round = 0; refusals.hasPending(askedAt) && Date.now() - askedAt < responseDelay.maxMs; round++) {
      if (round > 0) await sleep(responseDelay.stepMs);
      await attribute();
    }
    return refusals.list();
  };
  scope.defer(systemClock.every(attributionIntervalMs, () => refusals.hasPending(Infinity) && void attribute()));
  const server = createServer(async (request, response) => {
    if (request.url !== refusedConnectionsPath) return void response.writeHead(404).end();
    const body = JSON.stringify(await listRefusals());
    response.writeHead(200, { 'Content-Type': 'application/json' }).end(body);
  });
  scope.defer(() => void server.close().closeAllConnections());
  return {
    listen: () => new Promise((resolve, reject) => server.once('error', reject).listen(port, spec.address, resolve)),
    record(refusal) {
      if (isNodesLookup(settings, refusal)) return;
      refusals.add(refusal, Date.now());
      const key = JSON.stringify(refusal);
      if (logged.size >= logLimit.lines || logged.has(key)) return;
      logged.add(key);
      log.info('a connection was refused', { ...refusal });
    },
    applySettings(next) {
      settings = next;
      refusals.applySettings(next);
    },
  };
}

/** A node that `up` has yet to restart may ask a nameserver directly, which is no app's fault. */
function isNodesLookup({ nodes, nameservers }: RouterSettings, { client, host, port }: Refusal): boolean {
  const isToNameserver = nameservers.some((each) => each.host === host && each.port === port);
  return isToNameserver && nodes.some(({ address }) => address === client);
}

/** Only the leading master responds with its state, since the others redirect. @returns undefined if none does */
async function fetchTaskSpans(masters: readonly string[]): Promise<TaskSpan[] | undefined> {
  const fetchFrom = async (url: string) => {
    // The router's start is part of every `up`, and doesn't need the client.
    const { httpJson } = await import('#support/http/client');
    const { status, json } = await httpJson<MasterState>(`${url}/state`, { timeoutMs: masterTimeoutMs });
    if (status !== 200 || !json) throw new Error(`${url} answered ${status}`);
    return listTaskSpans(json);
  };
  return Promise.any(masters.map(fetchFrom)).catch(() => undefined);
}
