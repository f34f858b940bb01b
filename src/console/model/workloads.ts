import { definitionOf, isPodStatus, listTasks, type Workload } from '#protocols/marathon/workload';
import { judgeWorkload, type WorkloadContext } from '../../features/app-state/judge.ts';
import type { RuntimeState } from '../../features/app-state/state.ts';
import { toAppState } from '../../features/app-state/state.ts';
import { demandOfPod } from '../../features/diagnosis/capacity.ts';
import type { Diagnosis } from '../../features/diagnosis/diagnose.ts';
import { usesResources } from '../../features/diagnosis/lost-nodes.ts';
import { formatCpus, formatMemory, plural } from './format.ts';
import { type Condition, isStuck } from './reasons.ts';

/** An app or a pod as lists show it. */
export interface AppSummary {
  readonly id: string;
  readonly pod: boolean;
  readonly condition: Condition;
  /** The reason for the condition. */
  readonly detail: string | undefined;
  /** Whether a task has been starting for suspiciously long. */
  readonly isStuck: boolean;
  readonly runtime: RuntimeState;
  readonly instances: number;
  readonly running: number;
  /** undefined without health checks. */
  readonly healthy: number | undefined;
  readonly unhealthy: number;
  /** The instances of earlier versions that run, and pass their health checks if they have any. */
  readonly oldInstancesUp: number;
  /** Of one instance; `mem` in MiB. */
  readonly cpus: number;
  readonly mem: number;
  /** The names of the nodes where it runs. */
  readonly nodes: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly deploying: boolean;
  /** It is false if the counts are only what Marathon, or the page, has heard last. */
  readonly isCertain: boolean;
  readonly unseenTaskIds: readonly string[];
}

export function summarizeWorkload(workload: Workload, context: WorkloadContext): AppSummary {
  const { runtime, counts, diagnosis, ...state } = judgeWorkload(workload, context);
  const { cpus, mem } = isPodStatus(workload) ? demandOfPod(workload) : workload;
  const nodes = listTasks(workload)
    .filter(usesResources)
    .map(({ host, agentId }) => context.findNode?.(host, agentId)?.name ?? host);
  return {
    id: workload.id,
    pod: isPodStatus(workload),
    condition: state.state,
    detail: state.detail,
    isStuck: diagnosis !== undefined && isStuck(diagnosis),
    runtime,
    instances: counts.desired,
    running: counts.running,
    healthy: state.hasHealthChecks ? counts.serving : undefined,
    unhealthy: state.unhealthyTaskIds.length,
    oldInstancesUp: counts.servingOld,
    cpus,
    mem,
    nodes: [...new Set(nodes)].sort(),
    labels: definitionOf(workload).labels ?? {},
    deploying: state.deploymentIds.length > 0,
    isCertain: state.isCertain,
    unseenTaskIds: state.unseenTaskIds,
  };
}

/** Whether the user should look at it. An app that waits for its turn or for a snapshot gets on by itself. */
export function needsAttention({ condition, runtime, isStuck }: AppSummary): boolean {
  if (condition === 'waiting') return runtime !== 'held' && runtime !== 'interrupted';
  return isStuck || ['crashing', 'unhealthy', 'outdated', 'degraded'].includes(condition);
}

/** What has arrived about an app or a pod as it is now. */
export interface Coverage {
  /** Whether the page has caught up with the cluster since it last lost touch. */
  isUpToDate: boolean;
  hasDiagnosis: boolean;
  hasIncidents: boolean;
}

/** Replaces a condition that the facts don't bear out yet by `checking`. A known problem stays until it is disproved. */
export function applyCoverage(summary: AppSummary, coverage: Coverage): AppSummary {
  const { isUpToDate, hasDiagnosis, hasIncidents } = coverage;
  const isKnown = hasDiagnosis && (hasIncidents || summary.condition !== 'running');
  // Only Marathon can tell whether the instance of a lost node has been replaced meanwhile.
  const stays = summary.runtime === 'finished' || (needsAttention(summary) && summary.runtime !== 'lost');
  const condition = isKnown || stays ? summary.condition : 'checking';
  return { ...summary, condition, isCertain: summary.isCertain && isUpToDate };
}

/** Formats how many instances serve, such as `2 of 3`. */
export function formatUpCount({ isCertain, healthy, running, instances }: AppSummary): string {
  return `${isCertain ? (healthy ?? running) : '?'} of ${instances}`;
}

export function describeInstanceCount(summary: AppSummary): string {
  const { runtime, instances, running, healthy, oldInstancesUp } = summary;
  if (!summary.isCertain) return `? of ${instances} running`;
  const [count, state] = healthy === undefined ? [running, 'running'] : [healthy, 'healthy'];
  if (oldInstancesUp > 0 && runtime !== 'running' && needsAttention(summary))
    return `new version ${toAppState(runtime)}; ${plural(oldInstancesUp, 'old instance')} ${state}`;
  return count > instances ? `${count} ${state}, ${instances} wanted` : `${count} of ${instances} ${state}`;
}

/** More new instances than this may be a typing mistake, which could fill the machine. */
const maxUnquestionedGrowth = 50;

/** Words the warning about a number of instances that is far above the present one. */
export function describeLargeGrowth(
  { id, instances, cpus, mem }: Pick<AppSummary, 'id' | 'instances' | 'cpus' | 'mem'>,
  desired: number,
): string | undefined {
  const added = desired - instances;
  if (added <= maxUnquestionedGrowth) return undefined;
  const demand = `${formatCpus(added * cpus)} cpu and ${formatMemory(added * mem)}`;
  return `${id} gets ${plural(added, 'more instance')}, which need ${demand}. Marathon starts as many as fit.`;
}

/** Computes the seconds until the next launch, `seconds` after the diagnosis was made. */
export function secondsLeft(diagnosis: Diagnosis, seconds: number): number {
  return diagnosis.kind === 'ended' ? Math.max(0, diagnosis.nextTrySeconds - Math.floor(seconds)) : 0;
}
