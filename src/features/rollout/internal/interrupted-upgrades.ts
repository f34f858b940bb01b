import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { isPodStatus, type Workload } from '#protocols/marathon/workload';
import type { MarathonClient } from '../../../clients/marathon.ts';
import { toIdFilter } from '../../../clients/workloads.ts';
import { selectCancelledUpgrades } from '../../planner/cancelled-upgrades.ts';
import type { ChangeRequest } from '../change.ts';
import { planEdit } from '../edit.ts';

/**
 * Finds apps and pods whose upgrade was cancelled, each with the change that restarts it.
 * @param roots the apps and groups to look at
 */
export async function findInterruptedUpgrades(
  client: MarathonClient,
  roots: readonly string[],
): Promise<Map<string, ChangeRequest>> {
  const [apps, pods, deployments] = await Promise.all([
    client.appsWithTasks(toIdFilter(roots)),
    client.pods(),
    client.deployments(),
  ]);
  const ours = [...apps, ...pods].filter(({ id }) => roots.some((root) => isIdInGroup(id, root)));
  return new Map((await selectCancelledUpgrades(client, ours, deployments)).map((each) => [each.id, toRestart(each)]));
}

function toRestart(workload: Workload): ChangeRequest {
  return isPodStatus(workload)
    ? planEdit(workload.spec, 'restart', new Date()).request!
    : { kind: 'restartApp', id: workload.id };
}
