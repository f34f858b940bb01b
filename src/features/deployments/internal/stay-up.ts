// A task that hasn't passed a health check shows that it works by staying up for a moment.
import type { PodStatus } from '../../../protocols/marathon/pods.ts';
import type { AppInfo } from '../../../protocols/marathon/types.ts';
import type { MarathonResponses } from '../../diagnosis/cause.ts';

export type Workloads = Pick<MarathonResponses, 'apps' | 'pods'>;

/** This is short, but long enough to catch programs that crash at start-up. The help of `deploy` states it. */
export const defaultStayUpMs = 1000;

export function lacksHealthCheck({ healthChecks = [] }: AppInfo): boolean {
  return healthChecks.length === 0;
}

/** Whether apps and pods without a diagnosis still have to stay up, because not all have passed health checks. */
export function needsUptime({ apps, pods }: Workloads): boolean {
  return apps.some((app) => app.instances > 0 && lacksHealthCheck(app)) || !pods.every(hasPassedHealthChecks);
}

/** Unlike an app, a running pod has no diagnosis while its first health checks are pending. */
function hasPassedHealthChecks({ spec, instances }: PodStatus): boolean {
  return (
    spec.containers.every(({ healthCheck }) => healthCheck !== undefined) &&
    instances.filter(({ status }) => status === 'STABLE').length >= spec.scaling.instances
  );
}
