import type { Socket } from 'node:net';
import type { GatewayFailure } from '#protocols/devcluster/failed-requests';
import { systemCode } from '#support/errors';
import { HttpError } from '#support/http/server';
import type { WatchHost } from '#support/net/lost-hosts';
import type { Network } from '#support/net/network';
import type { ServerAddress } from '#support/net/server-address';
import type { AddCrashNote } from '../proxies/crash-note.ts';
import { isNodeFailure, type RequestRecord, type RequestRecorder } from '../proxies/request-log.ts';
import type { AppInstances } from './app-instances.ts';
import type { UnresponsiveCheck } from './unresponsive-nodes.ts';
import type { AppInstance } from './usable-instances.ts';

/** One request to an app, for which several instances may be tried. */
export interface Visit {
  /** The app's name, as {@link AppInstances.findUsable} takes it. */
  readonly name: string;
  readonly record: RequestRecord;
  /** The addresses of the instances that didn't respond. */
  readonly failed: Set<string>;
  /** The error of the last failed instance, and its monotonic time. */
  failure?: { error: HttpError; at: number };
}

export interface AppConnection {
  instance: AppInstance;
  socket: Socket;
}

/** What the proxy needs to connect to an app. */
export interface AppProxyDependencies extends RequestRecorder {
  addCrashNote: AddCrashNote;
  instances: AppInstances;
  isUnresponsive: UnresponsiveCheck;
  network: Network;
  watchHost: WatchHost;
}

/** After this time without a connection, the next instance is tried too: the node of the first may be dead. */
const tryNextAfterMs = 250;
/** How long the last instance may take to accept the connection. */
const lastInstanceTimeoutMs = 5_000;

/**
 * Connects to an instance that hasn't failed during this visit.
 * @returns undefined if the app doesn't exist @throws HttpError
 */
export async function connectToApp(
  dependencies: AppProxyDependencies,
  visit: Visit,
): Promise<AppConnection | undefined> {
  let listedAfter: number | undefined;
  for (;;) {
    const usable = await dependencies.instances.findUsable(visit.name, listedAfter);
    if (!usable) return undefined;
    visit.record.app = usable.app;
    const untried = usable.instances.filter((instance) => !visit.failed.has(addressOf(instance)));
    const connection = await connectToAny(dependencies, visit, untried);
    if (connection) return connection;
    const { failure } = visit;
    if (!failure || usable.instances.length === 0) throw new HttpError(503, usable.emptyReason);
    // Even a list from after the last failure has no other instance.
    if (untried.length === 0 && listedAfter === failure.at) throw failure.error;
    // The instances may have been replaced since Marathon listed them, so fetch a newer list.
    listedAfter = failure.at;
  }
}

/** Records that an instance doesn't respond. */
export function recordInstanceFailure(
  { instances, clock }: AppProxyDependencies,
  visit: Visit,
  instance: AppInstance,
  error: Error,
  gatewayFailure: GatewayFailure = 'unreachable',
): void {
  Object.assign(visit.record, { task: instance, gatewayFailure: isNodeFailure(error) ? undefined : gatewayFailure });
  instances.failed(instance);
  visit.failed.add(addressOf(instance));
  visit.failure = { error: new HttpError(502, describeConnectFailure(instance, error)), at: clock.monotonic() };
}

/** @returns the first connection that opens; undefined if none does */
function connectToAny(
  dependencies: AppProxyDependencies,
  visit: Visit,
  instances: readonly AppInstance[],
): Promise<AppConnection | undefined> {
  const { network, clock } = dependencies;
  const untried = [...instances];
  const connectingSockets = new Map<Socket, AppInstance>();
  return new Promise((resolve) => {
    let cancelTimer = () => {};
    const finish = (connection?: AppConnection) => {
      cancelTimer();
      for (const [socket, instance] of connectingSockets) {
        recordInstanceFailure(
          dependencies,
          visit,
          instance,
          Object.assign(new Error('it accepts no connection'), { code: 'ETIMEDOUT' }),
        );
        socket.destroy();
      }
      resolve(connection);
    };
    const tryNext = () => {
      cancelTimer();
      const instance = untried.shift();
      if (!instance) return finish();
      const socket = network.connect(instance.port, instance.host);
      connectingSockets.set(socket, instance);
      cancelTimer = clock.after(untried.length > 0 ? tryNextAfterMs : lastInstanceTimeoutMs, tryNext);
      socket.once('connect', () => {
        if (connectingSockets.delete(socket)) finish({ instance, socket });
      });
      socket.on('error', (error) => {
        if (!connectingSockets.delete(socket)) return;
        recordInstanceFailure(dependencies, visit, instance, error);
        if (untried.length > 0 || connectingSockets.size === 0) tryNext();
      });
    };
    tryNext();
  });
}

const addressOf = ({ host, port }: ServerAddress) => `${host}:${port}`;

function describeConnectFailure(instance: ServerAddress, error: Error): string {
  const address = addressOf(instance);
  return systemCode(error) === 'ECONNREFUSED'
    ? `Nothing listens at ${address}. Unless the app is just starting, it must listen there: at $HOST or all addresses, on the port in $PORT0`
    : `The app's instance at ${address} does not answer: ${error.message}`;
}
