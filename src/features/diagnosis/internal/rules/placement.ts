// Explains why no node takes an app's next task.

import { listFixedHostPorts } from '#protocols/marathon/fixed-ports';
import { hasUncountedTasks } from '#protocols/marathon/upgrade-stall';
import { countDesiredInstances, isPodStatus, listInstances, type Workload } from '#protocols/marathon/workload';
import { chooseDestinationWording } from '#support/wording';
import { demandOfPod } from '../../capacity.ts';
import { describeStallRemedy } from '../../stalled-upgrades.ts';
import { describeMesosCheck } from '../../upgrade-advice.ts';
import type { RuleResult, Situation } from './types.ts';

/** An upgrade, in the same form for apps and pods. */
interface Upgrade {
  minimumHealthCapacity: number;
  /** The field that has `minimumHealthCapacity`. */
  field: string;
  fixedPorts: readonly number[];
  constraintOperators: readonly string[];
}

function describeUpgrade(workload: Workload): Upgrade {
  if (isPodStatus(workload)) {
    const { scheduling } = workload.spec;
    return {
      minimumHealthCapacity: scheduling.upgrade.minimumHealthCapacity,
      field: 'scheduling.upgrade',
      fixedPorts: listFixedHostPorts(demandOfPod(workload)),
      constraintOperators: (scheduling.placement?.constraints ?? []).map(({ operator }) => operator),
    };
  }
  return {
    minimumHealthCapacity: workload.upgradeStrategy.minimumHealthCapacity,
    field: 'upgradeStrategy',
    fixedPorts: listFixedHostPorts(workload),
    constraintOperators: (workload.constraints ?? []).map(([, operator]) => operator),
  };
}

const listRunningInstances = (workload: Workload) =>
  listInstances(workload).filter(({ state }) => state === 'TASK_RUNNING');

export function findBlockingOldTasks({ cause, workload }: Situation): RuleResult {
  if (cause.kind !== 'unplaced' || cause.tooLarge || cause.away) return undefined;
  const upgrade = describeUpgrade(workload);
  const [instances, runningTasks] = [countDesiredInstances(workload), listRunningInstances(workload)];
  const mayStopOne = runningTasks.length > Math.ceil(upgrade.minimumHealthCapacity * instances);
  const stopsOne = mayStopOne && !cause.keepsOldTasks;
  if (runningTasks.length === 0 || stopsOne || runningTasks.some(({ isCurrent }) => isCurrent)) return undefined;
  const countDeclined = (pattern: RegExp) => cause.reasons.find(({ reason }) => pattern.test(reason))?.declined ?? 0;
  const port = upgrade.fixedPorts.find((each) => runningTasks.some(({ ports }) => ports.includes(each)));
  const limitsTasksPerNode = upgrade.constraintOperators.every((operator) => /^(UNIQUE|MAX_PER)$/.test(operator));
  const held = [
    ...(port !== undefined && countDeclined(/Ports/) > 0 ? [`port ${port}`] : []),
    ...(limitsTasksPerNode && countDeclined(/Constraint/) > 0 ? ['the nodes that its constraints allow'] : []),
    ...(countDeclined(/Cpus|Memory|Disk/) > 0 ? ['their resources'] : []),
  ];
  if (held.length === 0) return undefined;
  const capacity = runningTasks.length > Math.ceil(instances / 2) ? 0.5 : 0;
  const fact = `Its old tasks hold ${held.join(' and ')}, and none may stop before a new one runs.`;
  const edit = `Set \`${upgrade.field}.minimumHealthCapacity\` to ${capacity}, so that an old task stops first.`;
  if (isPodStatus(workload)) return { fact, remedy: edit };
  if (cause.keepsOldTasks)
    return {
      fact: `${fact} Marathon only stops a task first if Mesos runs its health check.`,
      remedy: `${describeStallRemedy(workload)}.${mayStopOne ? '' : ` ${edit}`}`,
    };
  const forUpstream = hasUncountedTasks(workload)
    ? ` For the upstream Marathon, also ${describeMesosCheck(workload)}.`
    : '';
  return { fact, remedy: edit + forUpstream };
}

export function findUnmetDemand({ cause, workload }: Situation): RuleResult {
  if (cause.kind !== 'unplaced' || cause.away || cause.absent) return undefined;
  if (cause.lacksPort)
    return {
      remedy: chooseDestinationWording({
        cluster: 'Let Marathon choose the host port with 0, or add it to `network.fixedPorts` in devcluster.yml.',
        target: 'Let Marathon choose the host port with 0, or take one that the nodes offer.',
      }),
    };
  if (cause.tooLarge) return { remedy: 'Ask for less (`mem` and `disk` count megabytes), or enlarge the nodes.' };
  const upgrade = describeUpgrade(workload);
  // During an upgrade, new tasks wait until old ones have made way.
  const isReplacing = new Set(listRunningInstances(workload).map(({ isCurrent }) => isCurrent)).size > 1;
  const reason = isReplacing ? '' : (cause.reasons.at(-1)?.reason ?? '');
  if (reason === 'UnfulfilledConstraint')
    return { remedy: 'Relax its constraints, or provide nodes that satisfy them.' };
  if (reason === 'InsufficientPorts' && upgrade.fixedPorts.length > 0)
    return { remedy: 'Let Marathon choose the host port with 0, since a fixed one serves one task on each node.' };
  return /Cpus|Memory|Disk/.test(reason)
    ? { remedy: 'Ask for less, stop other apps, or enlarge the nodes.' }
    : undefined;
}
