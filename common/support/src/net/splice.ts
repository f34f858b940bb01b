import type { Socket } from 'node:net';

/**
 * Joins a client's connection with one that is still being opened. Data, half-closes and resets pass in both directions,
 * and the client is reset if the other connection fails. Both sockets need `allowHalfOpen`.
 * @param relayClientData passes on the client's data and its half-close, for a caller that has to read them
 */
export async function spliceSockets(
  client: Socket,
  opening: Socket | Promise<Socket>,
  relayClientData?: (upstream: Socket) => void,
): Promise<void> {
  client.on('error', () => {});
  const upstream = await Promise.resolve(opening).catch(() => undefined);
  if (!upstream) return void client.resetAndDestroy();
  for (const [from, to] of [
    [client, upstream],
    [upstream, client],
  ] as const) {
    const passOnAbort = () => (from.readableEnded && from.writableFinished) || to.resetAndDestroy();
    from.on('error', () => {}).once('close', passOnAbort);
    if (from.destroyed) passOnAbort();
    else if (from === client && relayClientData) relayClientData(upstream);
    else from.pipe(to);
  }
}
