// Decides, without resolving a name, what `network.allowed` means for a task's connection to an outside host.
import { isIP } from 'node:net';
import { isHostListed, parseAllowedHosts } from '#protocols/devcluster/allowed-hosts';

/**
 * - `open`: the cluster isn't isolated.
 * - `listed`: an entry names the host.
 * - `by-address`: no entry names the host, but it is reachable if it resolves to a listed address.
 * - `refused`: the router refuses the connection.
 */
export type HostAccess = 'open' | 'listed' | 'by-address' | 'refused';

/** This sentence ends the advice about an outside host if the cluster isn't isolated. */
export const isolationRemedy = "In Docker, `network.allowed` stops all hosts that you don't list.";

/**
 * @param allowed undefined if the cluster isn't isolated
 * @param port without it, an entry for any port counts
 */
export function decideHostAccess(allowed: readonly string[] | undefined, host: string, port?: number): HostAccess {
  if (!allowed) return 'open';
  if (isHostListed(allowed, host, port)) return 'listed';
  const hasAddresses = parseAllowedHosts(allowed).some(
    (entry) => entry.addresses && (port === undefined || entry.port === undefined || entry.port === port),
  );
  return hasAddresses && !isIP(host) ? 'by-address' : 'refused';
}
