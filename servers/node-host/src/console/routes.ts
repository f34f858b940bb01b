import { dirname, join } from 'node:path';
import type { ConsoleCluster, ConsoleSettings } from '#protocols/devcluster/console';
import { warningHeader } from '#protocols/devcluster/console-errors';
import { nodeFiles } from '#protocols/devcluster/node-files';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import type { ServiceContext } from '#protocols/devcluster/service';
import { valueOr } from '#support/errors';
import { readTextIfExists } from '#support/files/file-io';
import { HttpError, type HttpHandler, type HttpRequest, type handled } from '#support/http/server';
import { listRolledBackApps, streamActivity } from './activity.ts';
import { commonHeaders } from './browser-security.ts';
import { findApiUrl } from './cluster-info.ts';
import type { EventHub } from './events.ts';
import { fetchIncidentFacts } from './incident-facts.ts';
import { streamLog } from './logs.ts';
import { relayToMarathon } from './marathon-changes.ts';
import type { MarathonRelay } from './marathon-relay.ts';
import { runNodeAction } from './node-actions.ts';
import { proxyToService } from './proxy.ts';
import { serveAppRequests } from './requests.ts';
import type { ServiceClient } from './service-client.ts';
import { readZnode } from './znodes.ts';

/** A route of the console's API. The handler's `params` are still percent-encoded. */
export interface ApiRoute {
  path: RegExp;
  /** `*` stands for any method. Without a method, the route can only be read. */
  method?: 'POST' | '*';
  handler: HttpHandler;
}

/** The services' own APIs, below the console's address. */
export function createServiceRoutes(
  settings: ConsoleSettings,
  services: ServiceClient,
  relay: MarathonRelay,
): ApiRoute[] {
  /** Returns the request's path and query without the path's first segments. */
  const stripPrefix = ({ url }: HttpRequest, segmentCount: number) =>
    `/${url
      .split('/')
      .slice(segmentCount + 1)
      .join('/')}`;
  return [
    {
      path: /^\/api\/marathon\//,
      method: '*',
      handler(request, response) {
        const warn = (message: string) => response.appendHeader(warningHeader, encodeURIComponent(message));
        return proxyToService(request, response, (call) => relayToMarathon(relay, stripPrefix(request, 2), call, warn));
      },
    },
    {
      path: /^\/api\/mesos\//,
      method: '*',
      handler: (request, response) =>
        proxyToService(request, response, (call) => services.mesos(stripPrefix(request, 2), call)),
    },
    {
      path: /^\/api\/agents\/(?<id>[^/]+)\//,
      method: '*',
      handler(request, response) {
        const id = decodeURIComponent(request.params.id ?? '');
        return proxyToService(request, response, (call) => services.agent(id, stripPrefix(request, 3), call));
      },
    },
    {
      path: /^\/api\/dns\/(?<node>[^/]+)\//,
      method: '*',
      async handler(request, response): Promise<typeof handled> {
        const url = `${await findApiUrl(settings, services, request.params.node ?? '', 'mesos-dns')}${stripPrefix(request, 3)}`;
        return proxyToService(request, response, (call) => services.at('Mesos-DNS', url, call));
      },
    },
    {
      path: /^\/api\/balancer\/(?<node>[^/]+)\/routes$/,
      async handler(request, response): Promise<typeof handled> {
        const url = await findApiUrl(settings, services, request.params.node ?? '', 'load-balancer');
        return proxyToService(request, response, (call) => services.at('The load balancer', `${url}/routes`, call));
      },
    },
  ];
}

/** The console's own API. */
export function createConsoleRoutes(
  settings: ConsoleSettings,
  context: ServiceContext,
  { services, cluster, events }: { services: ServiceClient; cluster: () => Promise<ConsoleCluster>; events: EventHub },
): ApiRoute[] {
  return [
    {
      path: /^\/api\/cluster$/,
      handler: async () => ({ status: 200, headers: commonHeaders, body: await cluster() }),
    },
    {
      path: /^\/api\/logs\/(?<node>[^/]+)\/(?<component>[^/]+)$/,
      handler: (request, response) => streamLog(settings, request, response, context.clock),
    },
    {
      path: /^\/api\/patches$/,
      async handler() {
        const text = settings.patchesFile && (await readTextIfExists(settings.patchesFile));
        const body: Record<string, unknown> = valueOr(() => JSON.parse(text ?? ''), {});
        for (const id of await listRolledBackApps(services)) delete body[id];
        return { status: 200, headers: commonHeaders, body };
      },
    },
    {
      path: /^\/api\/project-apps$/,
      async handler() {
        // All `nodeFiles` are in one folder.
        const file = settings.patchesFile && join(dirname(settings.patchesFile), nodeFiles.projectApps);
        const text = file && (await readTextIfExists(file));
        return { status: 200, headers: commonHeaders, body: valueOr(() => JSON.parse(text ?? ''), []) };
      },
    },
    {
      path: /^\/api\/zookeeper$/,
      handler({ query }) {
        if (settings.zookeeper === undefined)
          throw new HttpError(404, { message: "This console isn't connected to a ZooKeeper" });
        return readZnode(settings.zookeeper, query.get('path') ?? '/', context);
      },
    },
    {
      path: /^\/api\/nodes\/(?<node>[^/]+)\/(?<action>[^/]+)$/,
      method: 'POST',
      handler: ({ params }) => runNodeAction(settings, params),
    },
    { path: /^\/api\/requests$/, handler: ({ query }) => serveAppRequests(settings, query, context.clock) },
    {
      path: /^\/api\/activity$/,
      handler: ({ query }, response) => {
        const { withLoaded, ...scope } = Object.fromEntries(query);
        return streamActivity(services, context.clock, response, scope, { withLoaded: withLoaded === 'true' });
      },
    },
    {
      path: /^\/api\/incident-facts$/,
      handler: async () => ({
        status: 200,
        headers: commonHeaders,
        body: await fetchIncidentFacts(await cluster(), services, {
          clock: context.clock,
          secretsDir: settings.secretsDir,
          routerUrl: readServerSettings(context.env).routerUrl,
        }),
      }),
    },
    { path: /^\/api\/events$/, handler: (_request, response) => events.attach(response) },
  ];
}
