import { type GracefulStopRequest, gracefulStopsPath } from '#protocols/devcluster/graceful-stops';
import { HttpError, type HttpRequest, type HttpResult, type Route } from '#support/http/server';
import { isObject } from '#support/values/is-object';
import type { GracefulStops } from '../tasks/graceful-stops.ts';
import { readJsonBody } from '../trash/requests.ts';

/** A timer can't be set for much more than this. */
const maxGraceMs = 2_000_000_000;

/** The routes that `#protocols/devcluster/graceful-stops` describes. */
export function gracefulStopRoutes(gracefulStops: GracefulStops): Route[] {
  const path = new RegExp(`^${gracefulStopsPath}/(?<id>[^/]+)$`);
  return [
    {
      method: 'GET',
      path,
      handler: async (request) => ({ status: 200, body: gracefulStops.readProgress(idOf(request)) }),
    },
    { method: 'PUT', path, handler: (request) => acceptRequest(gracefulStops, request) },
    {
      method: 'DELETE',
      path,
      handler: async (request) => ({ status: 200, body: gracefulStops.withdraw(idOf(request)) }),
    },
  ];
}

const idOf = ({ params }: HttpRequest): string => params.id!;

async function acceptRequest(gracefulStops: GracefulStops, request: HttpRequest): Promise<HttpResult> {
  const { volumes, taskIds } = await readJsonBody<GracefulStopRequest>(request);
  if (!Array.isArray(volumes) || !volumes.every(isRequestedVolume))
    throw new HttpError(400, "Expected 'volumes', each with an 'id' and a 'graceMs'");
  if (taskIds !== undefined && !(Array.isArray(taskIds) && taskIds.every((id) => typeof id === 'string')))
    throw new HttpError(400, "Expected 'taskIds' to be a list of strings");
  gracefulStops.request(idOf(request), { volumes, ...(taskIds && { taskIds }) });
  return { status: 200, body: {} };
}

function isRequestedVolume(volume: unknown): boolean {
  if (!isObject(volume)) return false;
  const { id, graceMs } = volume;
  return typeof id === 'string' && typeof graceMs === 'number' && graceMs >= 0 && graceMs <= maxGraceMs;
}
