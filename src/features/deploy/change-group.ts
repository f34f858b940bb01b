// Deploys a group that no plan of `deploy` covers, such as the samples or an entry of the catalog.

import { ifFound } from '#support/errors';
import type { OperationContext } from '../context.ts';
import type { ChangeRequest } from '../rollout/change.ts';
import { type Deployed, type Deployment, type DeployOptions, runDeployment } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';
import { applyKeepRule, createKeepRule } from './internal/keep-rule.ts';

/** Runs a deployment. If it replaces a group, the members with data stay, as they do with `deploy`. */
export async function runGroupChange(
  context: OperationContext,
  destination: Destination,
  deployment: Deployment & { change: ChangeRequest },
  options: DeployOptions,
): Promise<Deployed> {
  const { change } = deployment;
  const running = change.kind === 'putGroup' && (await ifFound(destination.marathon.group(change.group.id)));
  if (!running) return runDeployment(context, destination, deployment, options);
  const { group, keptIds, removedIds, awaitedIds } = applyKeepRule(change.group, running, createKeepRule(destination));
  const [{ warnOfOmittedApps }, { announceLosses }] = await Promise.all([
    import('./orphans.ts'),
    import('../trash/notices.ts'),
  ]);
  await warnOfOmittedApps(context, destination, keptIds);
  await announceLosses(context, destination, removedIds);
  const completed = { ...deployment, apps: awaitedIds ?? deployment.apps, change: { ...change, group } };
  return runDeployment(context, destination, completed, options);
}
