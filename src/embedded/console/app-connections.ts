import type { Socket } from 'node:net';
import type { Clock } from '../../support/clock.ts';
import { systemCode } from '../../support/errors.ts';
import { HttpError } from '../../support/http-server.ts';
import type { Network } from '../../support/network.ts';
import type { AppInstances, Instance } from './app-instances.ts';
import type { IsSilent } from './silent-nodes.ts';

/** One request to an app, for which several instances may be tried. */
export interface Visit {
  /** The app, see {@link AppInstances.of}. */
  readonly name: string;
  /** The addresses of the instances that didn't respond. */
  readonly failed: Set<string>;
  /** The error of the last failed instance, and its monotonic time. */
  failure?: { error: HttpError; at: number };
}

export interface Reached {
  instance: Instance;
  socket: Socket;
}

/** What the proxy needs to connect to an app. */
export interface Surroundings {
  instances: AppInstances;
  isSilent: IsSilent;
  network: Network;
  clock: Clock;
}

/** After this time without a connection, the next instance is tried too: the node of the first may be dead. */
const nextMs = 250;
/** How long the last instance may take to accept the connection. */
const lastMs = 5_000;

/**
 * Connects to an instance that hasn't failed during this visit.
 * @returns undefined if the app doesn't exist @throws HttpError
 */
export async function connectToApp(around: Surroundings, visit: Visit): Promise<Reached | undefined> {
  let since: number | undefined;
  for (;;) {
    const usable = await around.instances.of(visit.name, since);
    if (!usable) return undefined;
    const untried = usable.instances.filter((instance) => !visit.failed.has(addressOf(instance)));
    const reached = await connectToAny(around, visit, untried);
    if (reached) return reached;
    const { failure } = visit;
    if (!failure || usable.instances.length === 0) throw new HttpError(503, usable.lack);
    if (untried.length === 0 && since === failure.at) throw failure.error;
    // The instances may have been replaced since Marathon listed them, so fetch a newer list.
    since = failure.at;
  }
}

/** Records that an instance doesn't respond. */
export function noteFailure({ instances, clock }: Surroundings, visit: Visit, instance: Instance, error: Error): void {
  instances.failed(instance);
  visit.failed.add(addressOf(instance));
  visit.failure = { error: new HttpError(502, unanswered(instance, error)), at: clock.monotonic() };
}

/** @returns the first connection that opens; undefined if none does */
function connectToAny(around: Surroundings, visit: Visit, all: readonly Instance[]): Promise<Reached | undefined> {
  const { network, clock } = around;
  const left = [...all];
  const opening = new Map<Socket, Instance>();
  return new Promise((resolve) => {
    let cancel = () => {};
    const finish = (reached?: Reached) => {
      cancel();
      for (const [socket, instance] of opening) {
        noteFailure(around, visit, instance, new Error('it accepts no connection'));
        socket.destroy();
      }
      resolve(reached);
    };
    const tryNext = () => {
      cancel();
      const instance = left.shift();
      if (!instance) return finish();
      const socket = network.connect(instance.port, instance.host);
      opening.set(socket, instance);
      cancel = clock.after(left.length > 0 ? nextMs : lastMs, tryNext);
      socket.once('connect', () => {
        if (opening.delete(socket)) finish({ instance, socket });
      });
      socket.on('error', (error) => {
        if (!opening.delete(socket)) return;
        noteFailure(around, visit, instance, error);
        if (left.length > 0 || opening.size === 0) tryNext();
      });
    };
    tryNext();
  });
}

const addressOf = ({ host, port }: Instance) => `${host}:${port}`;

function unanswered(instance: Instance, error: Error): string {
  const address = addressOf(instance);
  return systemCode(error) === 'ECONNREFUSED'
    ? `Nothing listens at ${address}. Unless the app is just starting, it must listen there: at $HOST or all addresses, on the port in $PORT0`
    : `The app's instance at ${address} does not answer: ${error.message}`;
}
