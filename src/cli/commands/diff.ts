import { planDeployment } from '../../features/deploy/deploy.ts';
import { findingToJson } from '../../features/preflight/findings.ts';
import { warnOfOutdatedApps } from '../cluster/outdated-apps.ts';
import type { Context } from '../commands.ts';
import { formatPlan } from '../deploying/changes-text.ts';
import { openDestination, withScopeUnlessTarget } from '../deploying/destination.ts';
import { readSelection, rethrowExplained } from '../deploying/named-ids.ts';
import { warnOfPendingSettings } from '../deploying/pending-settings.ts';
import { readPlanOptions } from '../deploying/plan-options.ts';

/** `diff [FILE|FOLDER|ID…]`: shows what `deploy` would change, without building or changing anything. */
export async function run(command: Context<'diff'>): Promise<void> {
  const context = await withScopeUnlessTarget(command);
  const destination = await openDestination(context);
  await warnOfPendingSettings(context, destination);
  const options = await readPlanOptions(context, destination, false, await readSelection(context, 'diff'));
  const planned = await planDeployment(context, destination, options).catch((error: unknown) =>
    rethrowExplained(context, 'diff', error),
  );
  const { changes } = planned;
  context.output.result(
    {
      changed: changes.some(({ change }) => change !== 'none'),
      changes,
      findings: planned.findings.map(findingToJson),
    },
    formatPlan(planned, context.output.style),
  );
  await warnOfOutdatedApps(context, destination.cluster, (id) => changes.every((change) => change.id !== id));
}
