import { type Activity, activityPath } from '../../../protocols/marathon/activity.ts';
import { canonical } from '../../../protocols/marathon/definition/path-id.ts';
import { type HttpAnswer, HttpError, type HttpRequest, type Route } from '../../../support/http-server.ts';
import { type ApiContext, routes } from './context.ts';

/** The routes of the activity log. Upstream Marathon has no such log, so they are outside of `/v2`. */
export function activityRoutes(context: ApiContext): Route[] {
  const path = new RegExp(`^${activityPath}$`);
  return routes(context, [
    ['GET', path, read],
    ['DELETE', path, clear],
  ]);
}

/** Responds after the entries are stored, so that the next leader has every entry that a client has seen. */
async function read(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const { activity, settleWrites } = context.scheduler();
  const [since, after] = [numberOf(request, 'since'), numberOf(request, 'after')];
  const query = { app: appOf(request), since, after, type: request.query.get('type') ?? undefined };
  await activity.update(query);
  const body: Activity = { entries: activity.read(query), partial: false };
  await settleWrites();
  return { status: 200, body };
}

/** Responds with the removed entries after the removal is stored, so that the next leader won't have them either. */
async function clear(context: ApiContext, request: HttpRequest): Promise<HttpAnswer> {
  const { activity, settleWrites } = context.scheduler();
  const app = appOf(request);
  await activity.update({ app, type: 'crash' });
  const body: Activity = { entries: activity.read({ app }), partial: false };
  activity.clear(app);
  await settleWrites();
  return { status: 200, body };
}

function appOf({ query }: HttpRequest): string {
  return canonical(query.get('app') || '/');
}

function numberOf({ query }: HttpRequest, name: string): number {
  const value = Number(query.get(name) ?? 0);
  if (Number.isNaN(value)) throw new HttpError(400, { message: `'${name}' must be a number` });
  return value;
}
