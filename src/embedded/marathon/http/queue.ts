import { problems } from '../../../protocols/marathon/definition/problem.ts';
import type { HttpAnswer, HttpRequest, Route } from '../../../support/http-server.ts';
import { delayedUntil, resetDelay } from '../core/delays.ts';
import { queueItem } from '../model/app-info.ts';
import { type ApiContext, idOf, notFound, routes } from './context.ts';

/** `/v2/queue`. Source: api/v2/QueueResource.scala. */
export function queueRoutes(context: ApiContext): Route[] {
  return routes(context, [
    ['GET', /^\/v2\/queue\/?$/, list],
    ['DELETE', /^\/v2\/queue\/(?<id>.+?)\/delay\/?$/, reset],
  ]);
}

function list(context: ApiContext, request: HttpRequest): HttpAnswer {
  const { marathon } = context.scheduler();
  const withOffers = request.query.getAll('embed').includes('lastUnusedOffers');
  const now = context.clock.now();
  const queue = [];
  for (const [id, { ids, record }] of marathon.queue) {
    const app = marathon.specs.get(id);
    if (!app) continue;
    const backoffUntil = delayedUntil(marathon, app);
    const state = {
      ...record,
      count: ids.size + (marathon.backlog.get(id) ?? 0),
      lastOffers: [...record.lastOffers.values()],
      ...(backoffUntil === undefined ? {} : { backoffUntil }),
    };
    queue.push(queueItem(app, state, now, withOffers));
  }
  return { status: 200, body: { queue } };
}

function reset(context: ApiContext, request: HttpRequest): HttpAnswer {
  const { marathon, act } = context.scheduler();
  const id = idOf(request);
  const app = marathon.specs.get(id);
  if (!app || !marathon.queue.has(id)) throw notFound(problems.notQueued(id));
  act(() => resetDelay(marathon, app));
  return { status: 204 };
}
