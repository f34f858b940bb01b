// The upstream Marathon keeps health results by instance and version, and an instance with volumes keeps its id in an
// upgrade. So its task also shows the last results of earlier versions, which make a failed one look healthy, and the
// reverse. Source: `statuses` in MarathonHealthCheckManager.scala of Marathon 1.11.24.

import type { AppInfo, Task } from './types.ts';

/** Removes the health results of earlier tasks from Marathon's response, and corrects its counts. */
export function withoutStaleHealth(app: AppInfo): AppInfo {
  const tasks = app.tasks?.map((task) => dropStaleResults(task, app.healthChecks?.length ?? 0));
  if (!tasks?.some((task, i) => task !== app.tasks![i])) return app;
  const results = tasks.flatMap(({ stagedAt, healthCheckResults }) =>
    stagedAt && healthCheckResults?.length ? [healthCheckResults] : [],
  );
  const tasksHealthy = results.filter((each) => each.every(({ alive }) => alive)).length;
  return { ...app, tasks, tasksHealthy, tasksUnhealthy: results.length - tasksHealthy };
}

function dropStaleResults(task: Task, checkCount: number): Task {
  const { stagedAt, localVolumes, healthCheckResults: results = [] } = task;
  if (!stagedAt || !localVolumes?.length) return task;
  const listTimes = ({ firstSuccess, lastSuccess, lastFailure }: (typeof results)[number]) =>
    [firstSuccess, lastSuccess, lastFailure].flatMap((time) => time ?? []);
  const own = results.filter((result) => listTimes(result).some((time) => time >= stagedAt));
  // A failure within the grace period has no time, so it can only stand for a check that has no other result.
  const undated = results.filter((result) => listTimes(result).length === 0);
  const kept = [...own, ...undated.slice(0, Math.max(0, checkCount - own.length))];
  return kept.length < results.length ? { ...task, healthCheckResults: kept } : task;
}
