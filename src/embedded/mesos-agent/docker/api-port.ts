import { connect } from 'node:net';
import type { Endpoint } from '../../../support/net/network.ts';
import { type ForwardOptions, openForward } from '../../../support/net/port-forward.ts';

/**
 * Exposes the Docker engine's API at a TCP port of the agent, for frameworks that manage their containers themselves.
 * Only clients that may use the cluster are admitted.
 * @returns a function that closes the port and its connections
 */
export function openApiPort(
  socketPath: string,
  at: Endpoint,
  { network, clock }: Pick<ForwardOptions, 'clock'> & { network: Pick<ForwardOptions['network'], 'listen'> },
): Promise<() => void> {
  // Every connection goes to the socket, so the target address that `to` returns below is ignored.
  const toEngine: ForwardOptions['network'] = {
    listen: network.listen,
    connect: (_port, _host, options) => connect({ ...options, path: socketPath }),
  };
  return openForward({ protocol: 'tcp', at, to: () => at }, { network: toEngine, clock });
}
