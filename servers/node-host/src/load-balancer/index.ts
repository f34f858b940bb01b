// The balancer is a service of each node. As a Marathon app, it would need an image and an offered port for every
// service port, compete with apps for port 80, appear among the user's apps, and not check which user connects.
import type { StartService } from '#protocols/devcluster/service';
import type { RouteTable } from '#protocols/marathon-lb/route-table';
import { type BalancerHealth, type BalancerSettings, balancerVariable } from '#protocols/marathon-lb/settings';
import { createScope, type Scope } from '#support/async/scope';
import { createHttpServer } from '#support/http/server';
import { createFailedRequestsRoute } from '../proxies/failed-requests.ts';
import { createFailover, type Failover } from '../proxies/failover.ts';
import { type Balancer, createBalancer, sweepConnections } from './balancer.ts';
import { createConnections } from './connections.ts';
import { createListeners, type Listeners, listenForClients } from './listeners.ts';
import { watchMarathon } from './marathon.ts';
import { listRouteEntries } from './route-table.ts';
import { buildRoutes } from './routes.ts';

const sweepMs = 1_000;

/**
 * Starts a node's load balancer, which stands in for marathon-lb: it follows Marathon's apps, and routes HTTP requests
 * and TCP connections to their tasks according to the apps' HAPROXY_* labels.
 */
export const start: StartService = async (context) => {
  const balancer = createBalancer(JSON.parse(context.env[balancerVariable] ?? '') as BalancerSettings, context);
  const scope = createScope();
  try {
    const { listeners, failover } = await serveClients(balancer, scope);
    const listRouteProblems = followApps(balancer, listeners, scope);
    const listProblems = () => [...listRouteProblems(), ...listeners.listProblems(), ...failover.listProblems()];
    await serveApi(balancer, failover, listProblems, scope);
  } catch (error) {
    await scope.close();
    throw error;
  }
  return { exited: new Promise(() => {}), ready: Promise.resolve(), stop: () => scope.close() };
};

async function serveClients(balancer: Balancer, scope: Scope): Promise<{ listeners: Listeners; failover: Failover }> {
  const { settings, context, routes: initialRoutes } = balancer;
  const connections = createConnections(balancer);
  scope.defer(connections.close);
  const listeners = createListeners(balancer, connections.accept, () => !settings.sharesAddress || failover.hasPort());
  scope.defer(listeners.close);
  const failover: Failover = createFailover({
    ownPort: settings.browsers.port,
    settings: settings.failover,
    context,
    scope,
    listen: (port) => listenForClients(balancer, { host: settings.browsers.host, port }, connections.accept),
    isReady: () => balancer.routes !== initialRoutes,
    onChange: listeners.update,
  });
  await failover.start();
  return { listeners, failover };
}

async function serveApi(balancer: Balancer, failover: Failover, listProblems: () => string[], scope: Scope) {
  const { settings, context } = balancer;
  const reportHealth = (): BalancerHealth => ({ problems: listProblems() });
  const reportRoutes = (): RouteTable => ({ routes: listRouteEntries(balancer.routes), problems: listProblems() });
  const server = createHttpServer({
    log: context.log,
    allowedHosts: { names: [] },
    routes: [
      { method: 'GET', path: /^\/health$/, handler: () => ({ status: 200, body: reportHealth() }) },
      { method: 'GET', path: /^\/routes$/, handler: () => ({ status: 200, body: reportRoutes() }) },
      createFailedRequestsRoute(balancer.failedRequests),
      failover.route,
    ],
  });
  scope.defer(() => server.close());
  await server.listen(settings.statusPort, settings.address, context.network);
}

/** @returns a function that lists what is wrong with the routes */
function followApps(balancer: Balancer, listeners: Listeners, scope: Scope): () => readonly string[] {
  const { settings, context } = balancer;
  let staleReason: string | undefined;
  if (context.watchTaskPorts) scope.defer(context.watchTaskPorts(listeners.yieldPorts));
  scope.defer(
    context.clock.every(sweepMs, () => {
      sweepConnections(balancer);
      listeners.update();
    }),
  );
  const watchEnded = watchMarathon({
    settings,
    context,
    signal: scope.signal,
    onChange(workloads) {
      balancer.routes = buildRoutes(workloads, settings, balancer.routes);
      listeners.update();
    },
    onStale: (reason) => (staleReason = reason),
  });
  scope.defer(() => watchEnded);
  return () => [
    ...(staleReason ? [`the load balancer's routes are stale: ${staleReason}`] : []),
    ...balancer.routes.problems,
  ];
}
