import { demandOfPod } from '../../features/diagnosis/capacity.ts';
import { isFullyRunning, unhealthyTasks } from '../../features/diagnosis/cause.ts';
import type { Diagnosis } from '../../features/diagnosis/diagnose.ts';
import { type FindTaskNode, usesResources } from '../../features/diagnosis/lost-nodes.ts';
import type { PodStatus } from '../../protocols/marathon/pods.ts';
import type { AppInfo } from '../../protocols/marathon/types.ts';
import { listInstances, type Workload } from '../../protocols/marathon/workload.ts';
import { plural } from './format.ts';
import { toneOf } from './reasons.ts';

/** The conditions of apps and pods, those that need attention first. */
export const conditions = ['failing', 'stuck', 'waiting', 'checking', 'starting', 'running', 'suspended'] as const;
export type Condition = (typeof conditions)[number];

/** An app or a pod as lists show it. */
export interface AppSummary {
  readonly id: string;
  readonly pod: boolean;
  readonly condition: Condition;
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
  /** Whether `devcluster intercept` runs the app on the host machine. */
  readonly intercepted?: true | undefined;
}

export function summarizeApp(app: AppInfo, diagnosis: Diagnosis | undefined, findNode: FindTaskNode): AppSummary {
  const activeTasks = (app.tasks ?? []).filter(usesResources);
  return {
    id: app.id,
    pod: false,
    condition: conditionOf(diagnosis, isFullyRunning(app), app.instances),
    instances: app.instances,
    running: app.tasksRunning ?? 0,
    healthy: (app.healthChecks ?? []).length > 0 ? (app.tasksHealthy ?? 0) : undefined,
    unhealthy: unhealthyTasks(app).length,
    oldInstancesUp: countOldInstancesUp(app),
    cpus: app.cpus,
    mem: app.mem,
    nodes: namesOf(activeTasks.map(({ host, slaveId }) => findNode(host, slaveId)?.name ?? host)),
    labels: app.labels,
    deploying: (app.deployments ?? []).length > 0,
    intercepted: app.intercepted,
  };
}

/** Whether the user should look at it. */
export function needsAttention({ condition }: Pick<AppSummary, 'condition'>): boolean {
  return condition === 'failing' || condition === 'stuck' || condition === 'waiting';
}

/** What has arrived about an app or a pod as it is now. */
export interface Coverage {
  hasDiagnosis: boolean;
  hasIncidents: boolean;
}

/** Replaces a condition that the facts don't bear out yet by `checking`. A known problem stays until it is disproved. */
export function applyCoverage(summary: AppSummary, { hasDiagnosis, hasIncidents }: Coverage): AppSummary {
  const isKnown = hasDiagnosis && (hasIncidents || summary.condition !== 'running');
  return isKnown || needsAttention(summary) ? summary : { ...summary, condition: 'checking' };
}

export function describeInstanceCount({ condition, instances, running, healthy, oldInstancesUp }: AppSummary): string {
  const [count, state] = healthy === undefined ? [running, 'running'] : [healthy, 'healthy'];
  if (oldInstancesUp > 0 && needsAttention({ condition }))
    return `new version ${condition}; ${plural(oldInstancesUp, 'old instance')} ${state}`;
  return count > instances ? `${count} ${state}, ${instances} wanted` : `${count} of ${instances} ${state}`;
}

function countOldInstancesUp(workload: Workload): number {
  return listInstances(workload).filter(
    ({ isCurrent, tasks }) =>
      !isCurrent && tasks.every(({ state, isHealthy }) => state === 'TASK_RUNNING' && isHealthy !== false),
  ).length;
}

function conditionOf(diagnosis: Diagnosis | undefined, isSettled: boolean, instances: number): Condition {
  if (diagnosis) return toneOf(diagnosis);
  if (!isSettled) return 'starting';
  return instances === 0 ? 'suspended' : 'running';
}

export function summarizePod(pod: PodStatus, diagnosis: Diagnosis | undefined, findNode: FindTaskNode): AppSummary {
  const { id, spec, status, instances } = pod;
  const { cpus, mem } = demandOfPod(pod);
  const desired = spec.scaling.instances;
  const runningInstances = instances.filter(({ containers }) =>
    containers.every(({ status: each }) => each === 'TASK_RUNNING'),
  );
  return {
    id,
    pod: true,
    condition: conditionOf(diagnosis, status === 'STABLE' && runningInstances.length === desired, desired),
    instances: desired,
    running: runningInstances.length,
    healthy: undefined,
    unhealthy: 0,
    oldInstancesUp: countOldInstancesUp(pod),
    cpus,
    mem,
    nodes: namesOf(
      runningInstances.map(
        ({ agentHostname = '', agentId }) => findNode(agentHostname, agentId)?.name ?? agentHostname,
      ),
    ),
    labels: spec.labels ?? {},
    deploying: false,
  };
}

function namesOf(nodes: readonly string[]): string[] {
  return [...new Set(nodes)].sort();
}

/** Computes the seconds until the next launch, `seconds` after the diagnosis was made. */
export function secondsLeft(diagnosis: Diagnosis, seconds: number): number {
  return diagnosis.kind === 'ended' ? Math.max(0, diagnosis.nextTrySeconds - Math.floor(seconds)) : 0;
}
