// Finds what would keep an existing cluster from being isolated, so that `up` refuses before it stops any app.
import type { AllocationRequest } from '../../types.ts';
import type { DockerEngine } from '../engine/engine.ts';
import { adaptRoute, decideRoute } from '../route.ts';
import { assertForeignNetworksAreClosed } from './named-networks.ts';
import { assertRoomForRouter } from './network.ts';

/** @throws DevclusterError CANNOT_ISOLATE */
export async function assertCanIsolate(
  engine: DockerEngine,
  { dockerNetworks = [], publish, subnet }: Pick<AllocationRequest, 'dockerNetworks' | 'publish' | 'subnet'>,
): Promise<void> {
  if (subnet !== undefined) assertRoomForRouter(subnet);
  adaptRoute(decideRoute(await engine.machine(), publish), { isIsolated: true, publish });
  await engine.with((docker) => assertForeignNetworksAreClosed(docker, dockerNetworks));
}
