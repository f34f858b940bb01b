import { components, componentTable } from '#protocols/devcluster/components';
import { createLimiter } from '#support/async/limiter';
import { settleAll } from '#support/async/promises';
import type { Runtime } from '../../runtime/types.ts';
import type { ClusterPlan, UnitPlan } from '../../topology/types.ts';

/**
 * Sorts units so that those which others wait for come first: upstream ZooKeepers, which then boot while the other
 * containers are created, then masters, and so on. Node hosts with embedded servers rank first too, unless they only
 * run devcluster's own additions, such as the console. Sidecars and gates start with the agents.
 */
export function sortByStartOrder(units: readonly UnitPlan[]): UnitPlan[] {
  const rank = ({ services, sidecar, gate }: UnitPlan) => {
    if (services.some(({ component, engine }) => engine === 'embedded' && !componentTable[component].own)) return 0;
    if (sidecar || gate) return components.indexOf('mesos-agent');
    return Math.min(...services.map(({ component }) => components.indexOf(component)));
  };
  return [...units].sort((a, b) => rank(a) - rank(b));
}

/** Starts units in dependency order, as many in parallel as the runtime allows. After a failure no more are started. */
export async function startUnits(
  runtime: Runtime,
  plan: ClusterPlan,
  units: readonly UnitPlan[],
  options: { signal: AbortSignal; onStarted?: (unit: UnitPlan) => void },
): Promise<void> {
  const limiter = createLimiter(runtime.startsAtOnce);
  let hasFailed = false;
  const start = async (unit: UnitPlan) => {
    if (hasFailed) return;
    try {
      options.signal.throwIfAborted();
      await runtime.start(plan, unit);
      options.onStarted?.(unit);
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  };
  await settleAll(sortByStartOrder(units).map((unit) => limiter(() => start(unit))));
}
