// Decides how long the tasks of a deployment or a start must stay up, if no health check speaks for them.

import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import {
  countDesiredInstances,
  isCurrent,
  isPodStatus,
  listInstances,
  listTasks,
  type Workload,
  type WorkloadTask,
} from '#protocols/marathon/workload';
import type { MarathonResponses } from '../diagnosis/cause.ts';
import { crashMemoryMs } from '../diagnosis/past-ends.ts';
import { isServing } from './counts.ts';

/** This is short, but long enough to catch programs that crash at start-up. The help of `deploy` states it. */
export const defaultStayUpMs = 1000;

export type Workloads = Pick<MarathonResponses, 'apps' | 'pods'>;

function lacksHealthCheck({ healthChecks = [] }: AppInfo): boolean {
  return healthChecks.length === 0;
}

/**
 * Whether apps and pods without a diagnosis still have to stay up, because they have neither passed health checks, nor had
 * stayed up before the deployment.
 * @param version the deployment's version, which is a time on Marathon's clock
 */
export function needsUptime({ apps, pods }: Workloads, version: string, stayUpMs: number): boolean {
  const unchecked = [...apps.filter(lacksHealthCheck), ...pods.filter((pod) => !hasPassedHealthChecks(pod))];
  return unchecked.some((workload) => {
    const latestStart = Date.parse(version) - Math.max(stayUpMs, hasEndedBefore(workload) ? crashMemoryMs : 0);
    const isProven = ({ state, startedAt = '' }: WorkloadTask) =>
      state === 'TASK_RUNNING' && Date.parse(startedAt) <= latestStart;
    const proven = listInstances(workload).filter(({ tasks }) => tasks.length > 0 && tasks.every(isProven));
    return proven.length < countDesiredInstances(workload);
  });
}

function hasEndedBefore(workload: Workload): boolean {
  if (isPodStatus(workload)) return workload.terminationHistory?.length > 0;
  return workload.lastTaskFailure !== undefined && isCurrent(workload, workload.lastTaskFailure.version);
}

/** Unlike an app, a running pod has no diagnosis while its first health checks are pending. */
function hasPassedHealthChecks(pod: PodStatus): boolean {
  return pod.spec.containers.every(({ healthCheck }) => healthCheck !== undefined) && isServing(pod);
}

/** Computes for how much longer the youngest task without a health check has to stay up. */
export function computeStayUpMs(workloads: readonly Workload[], now: number): number {
  const tasks = workloads.filter((each) => isPodStatus(each) || lacksHealthCheck(each)).flatMap(listTasks);
  const latest = tasks.reduce((most, { startedAt = '' }) => Math.max(most, Date.parse(startedAt) || 0), 0);
  return Math.min(defaultStayUpMs, Math.max(0, latest + defaultStayUpMs - now));
}
