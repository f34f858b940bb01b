// Finds out whether Docker can isolate a cluster, for `doctor`, and so that `up` refuses before it stops any app.
import type { AllocationRequest } from '../../types.ts';
import type { DockerEngine } from '../engine/engine.ts';
import { adaptRoute, decideRoute } from '../route.ts';
import { assertForeignNetworksAreClosed } from './named-networks.ts';
import { assertRoomForRouter } from './network.ts';
import { probeMachine } from './probe.ts';
import { tryRouter } from './router-trial.ts';

/**
 * @param image the image of the nodes, without which only the settings are checked
 * @throws DevclusterError CANNOT_ISOLATE
 */
export async function assertCanIsolate(
  engine: DockerEngine,
  { dockerNetworks = [], publish, subnet }: Pick<AllocationRequest, 'dockerNetworks' | 'publish' | 'subnet'>,
  image: string | undefined,
): Promise<void> {
  if (subnet !== undefined) assertRoomForRouter(subnet);
  // The probe can only change the result for published ports.
  const machine = await (image && publish !== undefined ? probeMachine(engine, image) : engine.machine());
  adaptRoute(decideRoute(machine, publish), { isIsolated: true, publish });
  await engine.with((docker) => assertForeignNetworksAreClosed(docker, dockerNetworks));
  if (image) await engine.with((docker) => tryRouter(docker, machine, image));
}
