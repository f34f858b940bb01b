import { createNetwork, type Network } from '../../support/net/network.ts';
import { createSocketLookup } from '../../support/net/socket-lookup.ts';
import { canIdentifyPeers } from './access.ts';

/** Creates a network whose listeners admit only this user and root, if the system can identify a connection's user. */
export function createOwnerNetwork(): Network {
  if (!canIdentifyPeers()) return createNetwork();
  const lookUpSocket = createSocketLookup();
  return createNetwork(undefined, async (local, remote) => {
    const owner = await lookUpSocket(local, remote);
    return owner !== undefined && owner.inode !== 0 && (owner.uid === 0 || owner.uid === process.getuid?.());
  });
}
