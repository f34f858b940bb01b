import type { ServerResponse } from 'node:http';
import { dirname, join } from 'node:path';
import type { Duplex } from 'node:stream';
import { createAliasReader } from '#protocols/devcluster/alias-file';
import type { ConsoleSettings } from '#protocols/devcluster/console';
import { nodeFiles } from '#protocols/devcluster/node-files';
import type { ServiceContext } from '#protocols/devcluster/service';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { HttpError, type HttpRequest, type HttpResult, type handled } from '#support/http/server';
import { createHostWatch } from '#support/net/lost-hosts';
import { createCrashNotes } from '../proxies/crash-note.ts';
import type { FailedRequestCounts } from '../proxies/failed-requests.ts';
import { createAppInstances } from './app-instances.ts';
import { type AppProxy, createAppProxy } from './app-proxy.ts';
import { buildPagePolicy, findOriginViolation } from './browser-security.ts';
import { createClusterInfo } from './cluster-info.ts';
import { createMarathonEventSource, createMesosEventSource } from './event-sources.ts';
import { createEventHub } from './events.ts';
import { createNodeProbe } from './node-probe.ts';
import { createConsoleRoutes, createServiceRoutes } from './routes.ts';
import { createServiceClient, readJsonResponse, type ServiceClient } from './service-client.ts';
import { serveStaticFile } from './static-files.ts';
import type { TokenRoute } from './token-route.ts';
import { createUnresponsiveCheck } from './unresponsive-nodes.ts';

export interface ConsoleServer {
  handleRequest(request: HttpRequest, response: ServerResponse): Promise<HttpResult | typeof handled>;
  /** Accepts the page's WebSocket for a shell in a task. */
  upgrade(request: HttpRequest, socket: Duplex, head: Buffer): Promise<void>;
  /** Serves the host names below `<cluster>.localhost`. */
  apps: AppProxy;
  close(): void;
}

/** The parts of the console that are only loaded when somebody opens it. */
export function createConsole(
  settings: ConsoleSettings,
  context: ServiceContext,
  failedRequests: FailedRequestCounts,
): ConsoleServer {
  const { clock, log, network } = context;
  const services = createServiceClient(settings, network, clock);
  const sources = [
    ...(settings.marathon.length > 0 ? [createMarathonEventSource(services, clock)] : []),
    // For a Marathon outside of devcluster (`target`), no masters are configured, but Marathon names the leading one.
    ...(settings.mesos.length > 0 || settings.cluster.target !== undefined
      ? [createMesosEventSource(services, clock)]
      : []),
  ];
  const probeNodes = createNodeProbe(settings, network, services, clock);
  const describeCluster = createClusterInfo(settings, services, probeNodes, createAliasReader(context.env));
  const events = createEventHub(sources, { name: 'cluster', document: describeCluster }, clock, log);
  const isUnresponsive = createUnresponsiveCheck(settings, network, clock);
  // The first address in `consoles` is this console's own.
  const policy = buildPagePolicy(settings.cluster.consoles.slice(1));
  const closing = new AbortController();
  const routes = [
    ...createServiceRoutes(settings, services, { settings, services, clock, log, signal: closing.signal }),
    ...createConsoleRoutes(settings, context, { services, cluster: describeCluster, events }),
  ];
  const addCrashNote = createCrashNotes(
    settings.cluster.name,
    async (path, signal) => readJsonResponse(await services.marathon(path, { signal })),
    clock,
  );
  return {
    async handleRequest(request, response) {
      const { path } = request;
      if (!path.startsWith('/api/')) assertMethod(request);
      if (path === '/ready') return checkReadiness(services);
      if (!path.startsWith('/api/')) return serveStaticFile(request, policy);
      const reason = findOriginViolation(request.raw);
      if (reason !== undefined) throw new HttpError(403, { message: reason });
      for (const route of routes) {
        const match = route.path.exec(path);
        if (!match) continue;
        assertMethod(request, route.method);
        return route.handler({ ...request, params: { ...match.groups } }, response);
      }
      throw new HttpError(404, { message: `The console has no ${path}` });
    },
    async upgrade(request, socket, head) {
      const taskId = /^\/api\/tasks\/([^/]+)\/shell$/.exec(request.path)?.[1];
      if (taskId === undefined) throw new HttpError(404, '');
      if (findOriginViolation(request.raw) !== undefined) throw new HttpError(403, '');
      const { openShell } = await import('./shell.ts');
      openShell({ request: request.raw, socket, head }, decodeURIComponent(taskId), {
        services,
        network,
        authorization: settings.authorization,
      });
    },
    apps: createAppProxy(
      {
        domain: `${settings.cluster.name}.localhost`,
        console: settings.cluster.consoles[0] ?? '',
        hostClients: settings.hostClients,
        tokenRoute: locateTokenRoute(settings),
      },
      {
        instances: createAppInstances(services, isUnresponsive, clock),
        isUnresponsive,
        watchHost: createHostWatch({ network, clock }),
        network,
        clock,
        log,
        failedRequests,
        addCrashNote,
      },
    ),
    close() {
      closing.abort();
      events.close();
    },
  };
}

/** All `nodeFiles` are in one folder, so the token needs no setting, whose change would restart the node. */
function locateTokenRoute({ patchesFile, listen }: ConsoleSettings): TokenRoute | undefined {
  return patchesFile ? { tokenFile: join(dirname(patchesFile), nodeFiles.consoleToken), server: listen } : undefined;
}

/** @throws HttpError 405, so that a write to something that can only be read doesn't seem to succeed */
function assertMethod({ method, path }: HttpRequest, allowed = 'GET'): void {
  if (allowed === '*' || allowed === (method === 'HEAD' ? 'GET' : method)) return;
  throw new HttpError(405, { message: `${path} requires ${allowed}` }, { Allow: allowed });
}

/** How long Marathon may take to name its leader. */
const leaderTimeoutMs = 1_000;

/**
 * Reports whether this console can reach a leading Marathon. A page whose own node is gone checks this before it moves
 * here.
 */
async function checkReadiness(services: ServiceClient): Promise<HttpResult> {
  const leader = await services.leadingMarathon(createTimeoutSignal(leaderTimeoutMs)).catch(() => undefined);
  // The page of another node's console has another origin.
  return { status: leader === undefined ? 503 : 200, headers: { 'Access-Control-Allow-Origin': '*' }, body: '' };
}
