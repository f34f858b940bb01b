// Lets a server in the cluster's network relay the router's list of refused connections.
import { messageOf } from '#support/errors';
import { httpJson } from '#support/http/client';
import { HttpError, type Route } from '#support/http/server';
import { refusedConnectionsPath } from './refused-connections.ts';

/** The router may wait a moment for a task's status, and a dead router doesn't refuse connections. */
const timeouts = { timeoutMs: 5000, connectTimeoutMs: 500 };

/** @returns no route unless the cluster is isolated */
export function createRefusalRelay(routerUrl: string | undefined): Route[] {
  if (routerUrl === undefined) return [];
  const handler = async () => {
    const { status, json } = await httpJson<object>(routerUrl + refusedConnectionsPath, timeouts).catch(
      (error: unknown) => {
        throw new HttpError(503, { message: `The router doesn't respond: ${messageOf(error)}` });
      },
    );
    return { status, body: json ?? '' };
  };
  return [{ method: 'GET', path: new RegExp(`^${refusedConnectionsPath}$`), handler }];
}
