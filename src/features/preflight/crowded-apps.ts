// Finds the apps whose place on a node depends on the order in which a project's apps are placed.

import { multiplyResources, type Resources, resourceNames, resourcesOf, sumResources } from './internal/demand.ts';
import type { ParsedDefinition } from './types.ts';

/**
 * An instance fits in any order, unless the other instances can leave every node with less than it needs.
 * @param starting the apps and pods that get new tasks, which may run beside their old ones
 */
export function listCrowdedApps(
  starting: readonly ParsedDefinition[],
  running: readonly ParsedDefinition[],
  nodes: readonly Resources[],
): string[] {
  const demands = [...starting, ...running].map((each) => multiplyResources(resourcesOf(each), each.spec.instances));
  const total = sumResources(demands);
  const isCrowded = (workload: ParsedDefinition) => {
    const own = resourcesOf(workload);
    return resourceNames.some((name) => {
      const slack = nodes.reduce((sum, node) => sum + Math.max(0, node[name] - own[name]), 0);
      return own[name] > 0 && total[name] - own[name] > slack;
    });
  };
  return starting.filter((each) => each.spec.instances > 0 && isCrowded(each)).map(({ id }) => id);
}
