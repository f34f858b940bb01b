import { type Activity, activityPath } from '#protocols/marathon/activity';
import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { HttpError, type HttpRequest, type HttpResult, type Route } from '#support/http/server';
import { type ApiContext, bindRoutes } from './context.ts';

/** The routes of the activity log. Upstream Marathon has no such log, so they are outside of `/v2`. */
export function activityRoutes(context: ApiContext): Route[] {
  const path = new RegExp(`^${activityPath}$`);
  return bindRoutes(context, [
    ['GET', path, readActivity],
    ['PATCH', path, excuseCrashes],
    ['DELETE', path, clearActivity],
  ]);
}

/** Responds after the entries are stored, so that the next leader has every entry that a client has seen. */
async function readActivity(context: ApiContext, request: HttpRequest): Promise<HttpResult> {
  const { activity, waitForWrites } = context.scheduler();
  const [since, after] = [readNumberParameter(request, 'since'), readNumberParameter(request, 'after')];
  const type = request.query.get('type') ?? undefined;
  const query = { app: readAppParameter(request), since, after, type };
  await activity.update(query);
  const body: Activity = { entries: activity.read(query), partial: false };
  await waitForWrites();
  return { status: 200, body };
}

/** Marks the crashes of an app's present version, which has only lacked other apps, and responds with its crashes. */
async function excuseCrashes(context: ApiContext, request: HttpRequest): Promise<HttpResult> {
  const { activity, waitForWrites } = context.scheduler();
  const app = readAppParameter(request);
  activity.excuseCrashes(app);
  await waitForWrites();
  return { status: 200, body: { entries: activity.read({ app, type: 'crash' }), partial: false } satisfies Activity };
}

/** Responds with the removed entries after the removal is stored, so that the next leader won't have them either. */
async function clearActivity(context: ApiContext, request: HttpRequest): Promise<HttpResult> {
  const { activity, waitForWrites } = context.scheduler();
  const app = readAppParameter(request);
  await activity.update({ app, type: 'crash' });
  const body: Activity = { entries: activity.read({ app }), partial: false };
  activity.clear(app);
  await waitForWrites();
  return { status: 200, body };
}

function readAppParameter({ query }: HttpRequest): string {
  return toAbsoluteId(query.get('app') || '/');
}

function readNumberParameter({ query }: HttpRequest, name: string): number {
  const value = Number(query.get(name) ?? 0);
  if (Number.isNaN(value)) throw new HttpError(400, { message: `'${name}' must be a number` });
  return value;
}
