import { createServer, type Socket } from 'node:net';
import { type ConsoleSettings, readConsoleSettings } from '#protocols/devcluster/console';
import { createRefusalRelay } from '#protocols/devcluster/refusal-relay';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import type { ServiceContext, StartService } from '#protocols/devcluster/service';
import { createScope, type Scope } from '#support/async/scope';
import { messageOf } from '#support/errors';
import { createHttpServer, type Route } from '#support/http/server';
import { createFailedRequestCounts, createFailedRequestsRoute } from '../proxies/failed-requests.ts';
import { createFailover } from '../proxies/failover.ts';
import { type FindAlias, serveHttpsAliases } from './alias-server.ts';
import type { ConsoleServer } from './console.ts';

/**
 * Starts the console's server, which serves the cluster's web UI, forwards its requests to the cluster's services, and
 * proxies the web pages of apps. To save memory, the code for all this is only loaded at the first request.
 */
export const start: StartService = async (context) => {
  const settings = readConsoleSettings(context.env);
  const scope = createScope();
  const failedRequests = createFailedRequestCounts(context.clock);
  let loading: Promise<ConsoleServer> | undefined;
  const load = () =>
    (loading ??= import('./console.ts').then(({ createConsole }) => createConsole(settings, context, failedRequests)));
  scope.defer(async () => (await loading)?.close());
  try {
    const apps = createAppsListener(settings, context, load, scope);
    await apps?.start();
    await serveHttpsAliases(context, settings.listen.host, createClientHandler(context, load, scope), scope);
    const appRoutes = apps ? [apps.route, createFailedRequestsRoute(failedRequests)] : [];
    const refusalRelay = createRefusalRelay(readServerSettings(context.env).routerUrl);
    await listenForPages(settings, context, { load, routes: [...appRoutes, ...refusalRelay] }, scope);
  } catch (error) {
    await scope.close();
    throw error;
  }
  return { exited: new Promise(() => {}), ready: Promise.resolve(), stop: () => scope.close() };
};

type Load = () => Promise<ConsoleServer>;

async function listenForPages(
  { listen }: ConsoleSettings,
  context: ServiceContext,
  { load, routes }: { load: Load; routes: Route[] },
  scope: Scope,
) {
  const { log, network } = context;
  const server = createHttpServer({
    log,
    allowedHosts: { names: [] },
    // The page of another node's console requests /ready, and browsers send no credentials across origins.
    openPaths: /^\/ready$/,
    onError(error, { method, path }) {
      log.error('request failed', { method, path, error: messageOf(error) });
      return { status: 500, body: { message: messageOf(error) } };
    },
    upgrade: async (request, socket, head) => (await load()).upgrade(request, socket, head),
    routes: [
      { method: 'GET', path: /^\/health$/, handler: () => ({ status: 200, body: '' }) },
      ...routes,
      { method: '*', path: /^/, handler: async (request, response) => (await load()).handleRequest(request, response) },
    ],
  });
  scope.defer(() => server.close());
  const port = await server.listen(listen.port, listen.host, network);
  log.info('serving', { http: `${listen.host}:${port}` });
}

/** Apps get a separate server without the console's security headers, since each app decides what its pages may do. */
function createAppsListener(settings: ConsoleSettings, context: ServiceContext, load: Load, scope: Scope) {
  const { apps, failover } = settings;
  if (!apps) return undefined;
  const serve = createClientHandler(context, load, scope);
  const listen = async (port: number) => {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => serve(client));
    await context.network.listen(server, { host: apps.host, port, forApps: true });
    return server;
  };
  return createFailover({ ownPort: apps.port, settings: failover, context, scope, listen });
}

/** Returns a function that passes a client to the proxy to apps, and owns its connection. */
function createClientHandler({ log }: ServiceContext, load: Load, scope: Scope) {
  const clients = new Set<Socket>();
  scope.defer(() => {
    for (const client of clients) client.destroy();
  });
  return (client: Socket, findAlias?: FindAlias): void => {
    clients.add(client);
    client.on('error', () => {}).once('close', () => clients.delete(client));
    const fail = (error: unknown) => {
      log.error('request failed', { error: messageOf(error) });
      client.destroy();
    };
    load().then(({ apps }) => apps.serve(client, fail, findAlias), fail);
  };
}
