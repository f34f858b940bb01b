// Notices that a failed app runs its saved files after all, as it may once its database is up, or another command has run.

import { definitionOf, type Workload } from '#protocols/marathon/workload';
import { untilAborted } from '#support/async/promises';
import { sleep } from '#support/async/retry';
import { fallBackTo } from '#support/ignored-errors';
import { withIncidents } from '../../app-state/judge.ts';
import { observeApps } from '../../app-state/observe.ts';
import { computeStayUpMs } from '../../app-state/stay-up.ts';
import type { OperationContext } from '../../context.ts';
import { fetchIncidents } from '../../incidents/follow.ts';
import { openPrepareRecord } from '../../jobs/prepare-record.ts';
import { planApp } from '../../planner/plan.ts';
import { isFailedDeployment } from '../../rollout/deployment-error.ts';
import type { Destination } from '../../targets/destination.ts';
import type { MemberPlan } from './member-plans.ts';

/** What is known about an attempt that has failed. */
export type Attempt = Pick<MemberPlan, 'changes'> & { plan: MemberPlan; error: unknown; needsRestart: boolean };

const checkIntervalMs = 2000;

/**
 * Resolves when the app runs the attempt's definition, and has outlasted its crashes.
 * @throws the signal's reason
 */
export async function waitForRecovery(
  context: OperationContext,
  destination: Destination,
  attempt: Attempt,
): Promise<void> {
  const failedAt = Date.now();
  const query = { isSelected: (id: string) => id === attempt.plan.id, podVersions: new Map() };
  let failedVersion: string | undefined;
  const hasRecovered = async () => {
    const [app] = await observeApps(destination, query);
    const version = app ? definitionOf(app.workload).version : '';
    failedVersion ??= version;
    if (!app || !['running', 'stopped'].includes(app.state) || !hasDefinition(app.workload, attempt)) return false;
    // Unless Marathon is still trying, an equal definition may run older files, or lack its job.
    const isDeployed = isFailedDeployment(attempt.error) || version !== failedVersion;
    if (!isDeployed && !(await hasJobSucceeded(context, destination, attempt, failedAt))) return false;
    if (computeStayUpMs([app.workload], Date.now()) > 0) return false;
    const incidents = (await fetchIncidents(destination, { ...query, needsInspection: () => false })) ?? [];
    const crashes = incidents.filter(({ kind }) => kind === 'ended');
    return withIncidents(app, crashes, Date.now()).state !== 'degraded';
  };
  while (!(await untilAborted(hasRecovered().catch(fallBackTo(false)), context.signal)))
    await sleep(checkIntervalMs, context.signal);
}

/** Another command may have deployed another version, or the same one from a later commit. */
function hasDefinition(workload: Workload, { plan }: Attempt): boolean {
  if (plan.kind !== 'app') return false;
  const running = { apps: new Map([[plan.id, definitionOf(workload)]]) };
  return planApp({ ...plan, runsFromFolder: false }, running, { now: new Date() }).change === 'none';
}

/** Whether an unchanged app has only lacked its jobs, and another command has run them. */
async function hasJobSucceeded(
  context: OperationContext,
  destination: Destination,
  { plan, changes, needsRestart }: Attempt,
  since: number,
): Promise<boolean> {
  if (plan.jobs.length === 0 || needsRestart || changes.some(({ change }) => change !== 'none')) return false;
  const success = await openPrepareRecord(context, destination, plan.id).readSuccess(plan.jobs.map(({ run }) => run));
  return success !== undefined && success.at > since;
}
