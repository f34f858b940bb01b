import { isIsolated, withDefaultIsolation } from '../../config/isolation.ts';
import type { ClusterConfig } from '../../config/types.ts';
import type { EngineMachine } from '../../runtime/docker/engine/machine.ts';
import { adaptRoute, decideRoute, type Route } from '../../runtime/docker/route.ts';

/**
 * Returns the route that `up` would give a new cluster in Docker.
 * @throws DevclusterError CANNOT_ISOLATE if `up` would refuse
 */
export function predictRoute(machine: EngineMachine, config: Pick<ClusterConfig, 'network'>): Route {
  const { publish } = config.network;
  return adaptRoute(decideRoute(machine, publish), { isIsolated: isIsolated(withDefaultIsolation(config)), publish });
}
