// Warns of upgrades in which the upstream Marathon runs old and new tasks together, against the definition's strategy.

import { forbidsExtraTask, hasUncountedTasks } from '#protocols/marathon/upgrade-stall';
import { createFinding } from './findings.ts';
import type { Finding, ParsedDefinition } from './types.ts';
import { appOf } from './workloads.ts';

/**
 * Marathon only stops those old tasks first that it counts as healthy. Without spare capacity, the upgrade stalls, which
 * has a warning of its own. The overlap harms only some apps, so strict mode doesn't reject it.
 */
export function checkOverlappingUpgrade(workload: ParsedDefinition): Finding[] {
  const app = appOf(workload);
  if (!app || app.instances === 0 || app.upgradeStrategy.minimumHealthCapacity > 0) return [];
  if (!hasUncountedTasks(app) || forbidsExtraTask(app)) return [];
  return [
    createFinding(workload, {
      kind: 'upgrade',
      field: 'upgradeStrategy',
      problem:
        'the upstream Marathon 1.11 runs old and new tasks together although `minimumHealthCapacity` is 0, since Mesos runs none of their health checks',
      remedy: 'If the old tasks must stop first, use a health check that Mesos runs, such as MESOS_HTTP.',
    }),
  ];
}
