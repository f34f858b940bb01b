// A task that hasn't passed a health check shows that it works by staying up for a moment.
import type { PodStatus } from '../../../protocols/marathon/pods.ts';
import type { AppInfo } from '../../../protocols/marathon/types.ts';
import {
  countDesiredInstances,
  isCurrent,
  isPodStatus,
  listInstances,
  type Workload,
  type WorkloadTask,
} from '../../../protocols/marathon/workload.ts';
import type { MarathonResponses } from '../../diagnosis/cause.ts';

export type Workloads = Pick<MarathonResponses, 'apps' | 'pods'>;

/** This is short, but long enough to catch programs that crash at start-up. The help of `deploy` states it. */
export const defaultStayUpMs = 1000;

export function lacksHealthCheck({ healthChecks = [] }: AppInfo): boolean {
  return healthChecks.length === 0;
}

/** A task of an app that has ended before may be part of a crash loop, until it is this old. */
const recoveryMs = 60_000;

/**
 * Whether apps and pods without a diagnosis still have to stay up, because they have neither passed health checks, nor had
 * stayed up before the deployment.
 * @param version the deployment's version, which is a time on Marathon's clock
 */
export function needsUptime({ apps, pods }: Workloads, version: string, stayUpMs: number): boolean {
  const unchecked = [...apps.filter(lacksHealthCheck), ...pods.filter((pod) => !hasPassedHealthChecks(pod))];
  return unchecked.some((workload) => {
    const latestStart = Date.parse(version) - Math.max(stayUpMs, hasEndedBefore(workload) ? recoveryMs : 0);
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
function hasPassedHealthChecks({ spec, instances }: PodStatus): boolean {
  return (
    spec.containers.every(({ healthCheck }) => healthCheck !== undefined) &&
    instances.filter(({ status }) => status === 'STABLE').length >= spec.scaling.instances
  );
}
