import { requireMethod } from '../../../protocols/mesos/api-content.ts';
import { stateTagHeader } from '../../../protocols/mesos/state-tag.ts';
import { versionInfo } from '../../../protocols/mesos/version-info.ts';
import { HttpError, type HttpRequest, type Route } from '../../../support/http-server.ts';
import { removeFramework } from '../core/frameworks.ts';
import type { Cluster } from '../core/model.ts';
import { act, type Leader } from '../leader.ts';
import { metricsView } from '../views/metrics.ts';
import { overviewPage } from '../views/page.ts';
import { frameworksView, slavesView, stateView, tasksView } from '../views/state.ts';
import { rolesView, summaryView } from '../views/summary.ts';
import { leaderBase, leading, type MasterServer, masterRoute } from './server.ts';

/**
 * The master's endpoints outside of the v1 API, such as /state. Source: the routes of src/master/master.cpp of Apache
 * Mesos, and recorded responses.
 */
export function endpointRoutes(server: MasterServer): Route[] {
  const whole = createCache();
  const present = createCache();
  const view = (path: string, make: (cluster: Cluster, request: HttpRequest) => object): Route =>
    masterRoute(path, (request) => ({ status: 200, body: make(leading(server, request).cluster, request) }));
  return [
    masterRoute('/health', () => ({ status: 200 })),
    { method: '*', path: /^\/version\/?$/, handler: () => ({ status: 200, body: versionInfo }) },
    masterRoute('/flags', () => ({ status: 200, body: { flags: server.facts().flags } })),
    {
      method: '*',
      path: /^\/metrics\/snapshot\/?$/,
      handler: () => {
        const leader = server.leader();
        const streams = leader?.subscribers.operators.size ?? 0;
        return { status: 200, body: metricsView(leader?.cluster, server.facts(), server.now(), streams) };
      },
    },
    masterRoute('/redirect', (request) => {
      throw new HttpError(307, '', { Location: leaderBase(server, request) });
    }),
    masterRoute('/state', async (request) => {
      const known = request.headers[stateTagHeader];
      const follows = typeof known === 'string';
      if (follows) await leading(server, request).stateWaits.passed(known);
      const leader = leading(server, request);
      const body = follows
        ? present(leader, () => stateView(withoutPast(leader.cluster), server.facts()))
        : whole(leader, () => stateView(leader.cluster, server.facts()));
      const headers = { 'Content-Type': 'application/json', [stateTagHeader]: leader.stateWaits.tag() };
      return { status: 200, headers, body };
    }),
    view('/state-summary', (cluster) => summaryView(cluster, server.facts())),
    view('/slaves', (cluster, { query }) => slavesView(cluster, query.get('slave_id') ?? undefined)),
    view('/frameworks', (cluster, { query }) => frameworksView(cluster, query.get('framework_id') ?? undefined)),
    view('/tasks', (cluster, request) =>
      tasksView(cluster, {
        limit: amount(request, 'limit', 100),
        offset: amount(request, 'offset', 0),
        ascending: request.query.get('order') === 'asc',
        frameworkId: request.query.get('framework_id') ?? undefined,
        taskId: request.query.get('task_id') ?? undefined,
      }),
    ),
    view('/roles', (cluster) => rolesView(cluster)),
    view('/quota', () => ({})),
    view('/weights', (cluster) => [...cluster.settings.weights].map(([role, weight]) => ({ role, weight }))),
    view('/maintenance/schedule', () => ({})),
    view('/maintenance/status', () => ({})),
    masterRoute('/teardown', async (request) => {
      leading(server, request);
      requireMethod(request, 'POST');
      const id = new URLSearchParams((await request.body()).toString('utf8')).get('frameworkId');
      if (id === null) throw new HttpError(400, "Missing 'frameworkId' query parameter in the request body");
      const leader = leading(server, request);
      const framework = leader.cluster.frameworks.get(id);
      if (!framework) throw new HttpError(400, 'No framework found with specified ID');
      act(leader, (cluster) => removeFramework(cluster, framework));
      return { status: 200 };
    }),
    {
      method: 'GET',
      path: /^\/$/,
      handler: (request) => ({
        status: 200,
        headers: { 'Content-Type': 'text/html; charset=utf-8' },
        body: overviewPage(
          server.leader()?.cluster,
          server.facts(),
          server.leaderInfo() && leaderBase(server, request),
        ),
      }),
    },
  ];
}

function withoutPast(cluster: Cluster): Cluster {
  const frameworks: Cluster['frameworks'] = new Map();
  for (const [id, framework] of cluster.frameworks) frameworks.set(id, { ...framework, completedTasks: [] });
  return { ...cluster, frameworks, completedFrameworks: new Map() };
}

/** As in the upstream master, an invalid number means the default. */
function amount({ query }: HttpRequest, name: string, fallback: number): number {
  const text = query.get(name);
  return text !== null && /^\d+$/.test(text) ? Number(text) : fallback;
}

/** Caches a serialised response until the cluster changes, because many clients poll /state. */
function createCache() {
  let last: { leader: Leader; revision: number; text: string } | undefined;
  return (leader: Leader, make: () => object): string => {
    if (last?.leader !== leader || last.revision !== leader.revision)
      last = { leader, revision: leader.revision, text: JSON.stringify(make()) };
    return last.text;
  };
}
