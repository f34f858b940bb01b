// Explains why no node takes an app's next task.
import type { PodStatus } from '../../../protocols/marathon/pods.ts';
import type { AppInfo } from '../../../protocols/marathon/types.ts';
import { fixedPorts } from '../capacity.ts';
import { isCurrent } from '../cause.ts';
import { demandOfPod, locateInstance } from '../pod-cause.ts';
import type { RuleResult, Situation } from './types.ts';

/** An upgrade, in the same form for apps and pods. */
interface Upgrade {
  instances: number;
  minimumHealthCapacity: number;
  /** The field that has `minimumHealthCapacity`. */
  field: string;
  runningTasks: readonly { isOld: boolean; ports: readonly number[] }[];
  fixedPorts: readonly number[];
  constraintOperators: readonly string[];
}

function describeUpgrade(workload: AppInfo | PodStatus): Upgrade {
  if ('spec' in workload) {
    const { scaling, scheduling, version } = workload.spec;
    return {
      instances: scaling.instances,
      minimumHealthCapacity: scheduling.upgrade.minimumHealthCapacity,
      field: 'scheduling.upgrade',
      runningTasks: workload.instances
        .map((instance) => ({ ...locateInstance(instance), isOld: !instance.specReference.endsWith(version) }))
        .filter(({ state }) => state === 'TASK_RUNNING'),
      fixedPorts: fixedPorts(demandOfPod(workload)),
      constraintOperators: (scheduling.placement.constraints ?? []).map(({ operator }) => operator),
    };
  }
  return {
    instances: workload.instances,
    minimumHealthCapacity: workload.upgradeStrategy.minimumHealthCapacity,
    field: 'upgradeStrategy',
    runningTasks: (workload.tasks ?? [])
      .filter(({ state }) => state === 'TASK_RUNNING')
      .map(({ ports, version }) => ({ ports, isOld: !isCurrent(workload, version) })),
    fixedPorts: fixedPorts(workload),
    constraintOperators: (workload.constraints ?? []).map(([, operator]) => operator),
  };
}

export function findBlockingOldTasks({ cause, workload }: Situation): RuleResult {
  if (cause.kind !== 'unplaced' || cause.tooLarge || cause.away) return undefined;
  const upgrade = describeUpgrade(workload);
  const { instances, runningTasks, field } = upgrade;
  const mayStopOne = runningTasks.length > Math.ceil(upgrade.minimumHealthCapacity * instances);
  if (runningTasks.length === 0 || mayStopOne || !runningTasks.every(({ isOld }) => isOld)) return undefined;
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
  return {
    fact: `Its old tasks hold ${held.join(' and ')}, and none may stop before a new one runs.`,
    remedy: `Set \`${field}.minimumHealthCapacity\` to ${capacity}, so that an old task stops first.`,
  };
}

export function findUnmetDemand({ cause, workload }: Situation): RuleResult {
  if (cause.kind !== 'unplaced' || cause.away || cause.absent) return undefined;
  if (cause.tooLarge?.startsWith('needs port'))
    return { remedy: 'Let Marathon choose the host port with 0, or add it to `network.fixedPorts` in devcluster.yml.' };
  if (cause.tooLarge) return { remedy: 'Ask for less (`mem` and `disk` count megabytes), or enlarge the nodes.' };
  const upgrade = describeUpgrade(workload);
  // During an upgrade, new tasks wait until old ones have made way.
  const isReplacing = new Set(upgrade.runningTasks.map(({ isOld }) => isOld)).size > 1;
  const reason = isReplacing ? '' : (cause.reasons.at(-1)?.reason ?? '');
  if (reason === 'UnfulfilledConstraint')
    return { remedy: 'Relax its constraints, or provide nodes that satisfy them.' };
  if (reason === 'InsufficientPorts' && upgrade.fixedPorts.length > 0)
    return { remedy: 'Let Marathon choose the host port with 0, since a fixed one serves one task on each node.' };
  return /Cpus|Memory|Disk/.test(reason)
    ? { remedy: 'Ask for less, stop other apps, or enlarge the nodes.' }
    : undefined;
}
