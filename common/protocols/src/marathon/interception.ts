/**
 * The protocol of `devcluster intercept`, which only the embedded Marathon speaks. While the command line holds a
 * connection to the leader, the leader launches relays in place of the app's tasks. Relays and the command line both
 * connect to the leader, which joins their connections, so the host machine needs no port that the cluster can reach.
 *
 * Each connection begins with an HTTP CONNECT request, which web pages can't send.
 *
 * After `kill -9`, the closed socket restores the app. A stored interception would need a timeout instead.
 */
import { request } from 'node:http';
import type { Socket } from 'node:net';
import { HttpError } from '#support/http/server';

export const interceptionPath = '/devcluster/interception';
/** The command line makes up a token for each interception. Only its relays are given that token. */
export const tokenHeader = 'x-interception-token';

/** The query of a CONNECT request. */
export type TunnelRequest =
  /**
   * The command line intercepts the app until this connection closes. It reads one `InterceptionEvent` per line.
   * `ports` lists the command's ports, with commas, for the activity log.
   */
  | { action: 'hold'; app: string; runtime: 'docker' | 'process'; ports?: string }
  /** A relay reports that its ports are open. */
  | { action: 'listening'; task: string }
  /** A relay passes on a connection to the app's port with this index. */
  | { action: 'relay'; portIndex: string }
  /** The command line takes over a relay's connection. */
  | { action: 'accept'; connection: string }
  /** The command line connects to an address in the cluster. */
  | { action: 'dial'; host: string; port: string };

export type InterceptionEvent =
  /** This event repeats, so it is also the heartbeat. `isReady` means that only relays run, and that they listen. */
  { type: 'status'; isReady: boolean } | { type: 'connection'; connection: string; portIndex: number };

/** The variable in which a relay gets its `RelaySpec`. */
export const relayVariable = 'DEVCLUSTER_RELAY';

export interface RelaySpec {
  marathon: { host: string; port: number };
  token: string;
  taskId: string;
  host: string;
  /** The ports to listen on, with their indexes among the app's ports. */
  ports: { port: number; index: number }[];
}

const responseTimeoutMs = 10_000;

/**
 * Sends a CONNECT request on a new connection to Marathon, and resolves with that connection.
 * @throws HttpError if Marathon rejects the request, and otherwise the system's error
 */
export function openTunnel(
  socket: Socket,
  token: string,
  query: TunnelRequest,
  headers: Record<string, string> = {},
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => socket.destroy(new Error('Marathon did not respond in time')), responseTimeoutMs);
    socket.on('error', () => {}).once('close', () => clearTimeout(timer));
    const path = `${interceptionPath}?${new URLSearchParams(query)}`;
    request({ method: 'CONNECT', path, headers: { ...headers, [tokenHeader]: token }, createConnection: () => socket })
      .on('error', reject)
      .once('connect', ({ statusCode = 500, statusMessage = '' }, _socket, head) => {
        clearTimeout(timer);
        if (statusCode !== 200) {
          socket.destroy();
          return reject(new HttpError(statusCode, statusMessage));
        }
        if (head.length > 0) socket.unshift(head);
        resolve(socket);
      })
      .end();
  });
}
