import type { ConsoleCluster, ConsoleSettings } from '../../protocols/console.ts';
import { HttpError, type HttpHandler, type HttpRequest, type handled } from '../../support/http-server.ts';
import type { ServiceContext } from '../service.ts';
import { streamActivity } from './activity.ts';
import { dnsUrl } from './cluster-info.ts';
import type { EventHub } from './events.ts';
import { streamLog } from './logs.ts';
import { actOnNode } from './node-actions.ts';
import { passOn } from './proxy.ts';
import { commonHeaders } from './rules.ts';
import type { Services } from './services.ts';
import { readZnode } from './znodes.ts';

/** A route of the console's API. The handler's `params` are still percent-encoded. */
export interface ApiRoute {
  path: RegExp;
  handler: HttpHandler;
}

/** The services' own APIs, below the console's address. */
export function serviceRoutes(settings: ConsoleSettings, services: Services): ApiRoute[] {
  /** Returns the request's path and query without the path's first segments. */
  const rest = ({ url }: HttpRequest, words: number) =>
    `/${url
      .split('/')
      .slice(words + 1)
      .join('/')}`;
  return [
    {
      path: /^\/api\/marathon\//,
      handler: (request, response) => passOn(request, response, (call) => services.marathon(rest(request, 2), call)),
    },
    {
      path: /^\/api\/mesos\//,
      handler: (request, response) => passOn(request, response, (call) => services.mesos(rest(request, 2), call)),
    },
    {
      path: /^\/api\/agents\/(?<id>[^/]+)\//,
      handler(request, response) {
        const id = decodeURIComponent(request.params.id ?? '');
        return passOn(request, response, (call) => services.agent(id, rest(request, 3), call));
      },
    },
    {
      path: /^\/api\/dns\/(?<node>[^/]+)\//,
      async handler(request, response): Promise<typeof handled> {
        const url = `${await dnsUrl(settings, services, request.params.node ?? '')}${rest(request, 3)}`;
        return passOn(request, response, (call) => services.at('Mesos-DNS', url, call));
      },
    },
  ];
}

/** The console's own API. */
export function ownRoutes(
  settings: ConsoleSettings,
  context: ServiceContext,
  { services, cluster, events }: { services: Services; cluster: () => Promise<ConsoleCluster>; events: EventHub },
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
      path: /^\/api\/zookeeper$/,
      handler({ query }) {
        if (settings.zookeeper === undefined)
          throw new HttpError(404, { message: "This console isn't connected to a ZooKeeper" });
        return readZnode(settings.zookeeper, query.get('path') ?? '/', context);
      },
    },
    {
      path: /^\/api\/nodes\/(?<node>[^/]+)\/(?<action>[^/]+)$/,
      handler({ method, params }) {
        if (method !== 'POST')
          throw new HttpError(405, { message: 'Actions on nodes require POST' }, { Allow: 'POST' });
        return actOnNode(settings, params);
      },
    },
    { path: /^\/api\/activity$/, handler: (_request, response) => streamActivity(services, context.clock, response) },
    { path: /^\/api\/events$/, handler: (_request, response) => events.attach(response) },
  ];
}
