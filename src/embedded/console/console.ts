import type { ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { ConsoleSettings } from '../../protocols/console.ts';
import { type HttpAnswer, HttpError, type HttpRequest, type handled } from '../../support/http-server.ts';
import type { ServiceContext } from '../service.ts';
import { createAppInstances } from './app-instances.ts';
import { type AppProxy, createAppProxy } from './app-proxy.ts';
import { createClusterInfo } from './cluster-info.ts';
import { createEventHub } from './events.ts';
import { createNodeProbe } from './node-probe.ts';
import { page } from './pages.ts';
import { ownRoutes, serviceRoutes } from './routes.ts';
import { pagePolicy, refusal } from './rules.ts';
import { createServices, type Services } from './services.ts';
import { createSilentNodes } from './silent-nodes.ts';
import { marathonEvents, mesosEvents } from './sources.ts';

export interface Console {
  answer(request: HttpRequest, response: ServerResponse): Promise<HttpAnswer | typeof handled>;
  /** Accepts the page's WebSocket for a shell in a task. */
  upgrade(request: HttpRequest, socket: Duplex, head: Buffer): Promise<void>;
  /** Serves the host names below `<cluster>.localhost`. */
  apps: AppProxy;
  close(): void;
}

/** The parts of the console that are only loaded when somebody opens it. */
export function createConsole(settings: ConsoleSettings, context: ServiceContext): Console {
  const { clock, log, network } = context;
  const services = createServices(settings, network);
  const sources = [
    ...(settings.marathon.length > 0 ? [marathonEvents(services, clock)] : []),
    ...(settings.mesos.length > 0 || settings.cluster.target !== undefined ? [mesosEvents(services, clock)] : []),
  ];
  const probeNodes = createNodeProbe(settings, network, services, clock);
  const cluster = createClusterInfo(settings, services, probeNodes);
  const events = createEventHub(sources, { name: 'cluster', document: cluster }, clock, log);
  const isSilent = createSilentNodes(settings, network, clock);
  const policy = pagePolicy(settings.cluster.consoles.slice(1));
  const routes = [...serviceRoutes(settings, services), ...ownRoutes(settings, context, { services, cluster, events })];
  return {
    async answer(request, response) {
      const { path } = request;
      if (path === '/ready') return readiness(services);
      if (!path.startsWith('/api/')) return page(request, policy);
      const reason = refusal(request.raw);
      if (reason !== undefined) throw new HttpError(403, { message: reason });
      for (const route of routes) {
        const match = route.path.exec(path);
        if (match) return route.handler({ ...request, params: { ...match.groups } }, response);
      }
      throw new HttpError(404, { message: `The console has no ${path}` });
    },
    async upgrade(request, socket, head) {
      const taskId = /^\/api\/tasks\/([^/]+)\/shell$/.exec(request.path)?.[1];
      if (taskId === undefined) throw new HttpError(404, '');
      if (refusal(request.raw) !== undefined) throw new HttpError(403, '');
      const { openShell } = await import('./shell.ts');
      openShell({ request: request.raw, socket, head }, decodeURIComponent(taskId), {
        services,
        network,
        authorization: settings.authorization,
      });
    },
    apps: createAppProxy(
      { domain: `${settings.cluster.name}.localhost`, console: settings.cluster.consoles[0] ?? '' },
      { instances: createAppInstances(services, isSilent, clock), isSilent, network, clock },
    ),
    close: () => events.close(),
  };
}

/** How long Marathon may take to name its leader. */
const leaderMs = 1_000;

/**
 * Reports whether this console can reach a leading Marathon. A page whose own node is gone checks this before it moves
 * here.
 */
async function readiness(services: Services): Promise<HttpAnswer> {
  const leader = await services.leadingMarathon(AbortSignal.timeout(leaderMs)).catch(() => undefined);
  // The page of another node's console has another origin.
  return { status: leader === undefined ? 503 : 200, headers: { 'Access-Control-Allow-Origin': '*' }, body: '' };
}
