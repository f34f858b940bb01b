import { describeFullDisk, fullDiskHint } from '../../cluster/state/full-disk.ts';
import type { AppDiagnosisSummary, NodeReport } from '../../cluster/status.ts';
import type { WorkloadState } from '../../features/app-state/state.ts';
import { formatRefusalHint } from '../../features/diagnosis/refusal-text.ts';
import type { StatusWithDisk } from './disk.ts';

/** The differences between two statuses of a cluster, as short sentences. */
export function describeStatusChanges(before: StatusWithDisk, after: StatusWithDisk): string[] {
  const changes: string[] = [];
  const compare = (what: string, old: string | number | null | undefined, now: string | number | null | undefined) => {
    if (old !== now) changes.push(`${what}: ${old ?? 'none'} → ${now ?? 'none'}`);
  };
  compare(`cluster ${after.name}`, before.state, after.state);
  const { fullDisk, outage } = after;
  if (fullDisk && !before.fullDisk) changes.push(`${describeFullDisk(fullDisk)}. ${fullDiskHint(fullDisk)}`);
  if (!fullDisk && before.fullDisk) changes.push('The disk is no longer full');
  if (outage && outage.message !== before.outage?.message) changes.push(`${outage.message}. ${outage.hint}`);
  const nodes = new Map(before.nodes.map((node) => [node.name, node]));
  for (const node of after.nodes) changes.push(...describeNodeChanges(nodes.get(node.name), node));
  for (const { name } of before.nodes)
    if (!after.nodes.some((node) => node.name === name)) changes.push(`${name}: gone`);
  if (before.nodes.length > 0 && after.nodes.length > 0) {
    compare('leading master', before.mesos?.leader, after.mesos?.leader);
    compare('leading Marathon', before.marathon?.leader, after.marathon?.leader);
    compare('agents', before.mesos?.agents, after.mesos?.agents);
    compare('tasks running', before.mesos?.tasksRunning, after.mesos?.tasksRunning);
    compare('apps', before.marathon?.apps, after.marathon?.apps);
    compare('deployments', before.marathon?.deployments, after.marathon?.deployments);
  }
  if (before.troubles && after.troubles) changes.push(...describeDiagnosisChanges(before.troubles, after.troubles));
  return [...changes, ...describeNewRefusals(before, after)];
}

function describeNewRefusals(before: StatusWithDisk, { incidents = [] }: StatusWithDisk): string[] {
  return incidents
    .filter((incident) => incident.kind === 'refused')
    .filter(({ id }) => !before.incidents?.some((each) => each.id === id))
    .map((incident) => `${incident.app}: ${incident.sentence}. ${formatRefusalHint([incident])}`);
}

function describeDiagnosisChanges(
  before: readonly AppDiagnosisSummary[],
  after: readonly AppDiagnosisSummary[],
): string[] {
  const isSame = (a: AppDiagnosisSummary) => (b: AppDiagnosisSummary) => a.app === b.app && a.kind === b.kind;
  return after.filter((diagnosis) => !before.some(isSame(diagnosis))).map(({ app, sentence }) => `${app}: ${sentence}`);
}

export function describeStateChanges(before: readonly WorkloadState[], after: readonly WorkloadState[]): string[] {
  const earlier = new Map(before.map(({ workload, state }) => [workload.id, state]));
  return after
    .filter(({ workload, state }) => earlier.get(workload.id) !== state)
    .map(({ workload, state }) => `${workload.id}: ${state}`);
}

function describeNodeChanges(before: NodeReport | undefined, after: NodeReport): string[] {
  if (!before) return [`${after.name}: ${after.state}`];
  const changes = before.state === after.state ? [] : [`${after.name}: ${before.state} → ${after.state}`];
  if (after.failure && after.failure.message !== before.failure?.message)
    changes.push(`${after.name}: ${after.failure.message}`);
  // If a node stops or fails, it is obvious what happens to its services.
  if (after.state !== 'running' || before.state !== 'running') return changes;
  for (const service of after.services) {
    const old = before.services.find(({ component }) => component === service.component);
    if (old && old.ready !== service.ready)
      changes.push(
        `${after.name}/${service.component}: ${service.ready ? 'ready' : `not ready${service.reason ? `, ${service.reason}` : ''}`}`,
      );
  }
  return changes;
}
