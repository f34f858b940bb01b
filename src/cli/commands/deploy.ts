import { withSaveWording } from '#support/wording';
import { deployPlan, planDeployment, pushPlannedImages } from '../../features/deploy/deploy.ts';
import { findingToJson } from '../../features/preflight/findings.ts';
import { failIfClusterRemoved } from '../../features/targets/removed-cluster.ts';
import { warnOfOutdatedApps } from '../cluster/outdated-apps.ts';
import type { Context } from '../commands.ts';
import { readDeployOptions, reportDeployments } from '../deploying/change-apps.ts';
import { formatChanges, formatPlan, selectUserChanges } from '../deploying/changes-text.ts';
import { confirmPlan } from '../deploying/confirm-plan.ts';
import { openDestination, withScopeUnlessTarget } from '../deploying/destination.ts';
import { readSelection, rethrowExplained } from '../deploying/named-ids.ts';
import { warnOfPendingSettings } from '../deploying/pending-settings.ts';
import { readPlanOptions } from '../deploying/plan-options.ts';
import { fetchAppUrls } from '../status/app-urls.ts';

/** `deploy [FILE|FOLDER|ID…]`: compares definitions with what runs, and deploys the changes. */
export async function run(
  command: Context<'deploy'>,
  { listsUnchanged = true, warnsOfOutdatedApps = true } = {},
): Promise<number> {
  const context = await withScopeUnlessTarget(command);
  const destination = await openDestination(context);
  const selection = await readSelection(context, 'deploy');
  if (context.options.watch === true) {
    const { runWatch } = await import('../deploying/run-watch.ts');
    const watching = { ...context, interruptEffect: 'ends --watch; a save replaces this version' };
    const watch = () =>
      failIfClusterRemoved(context, destination.cluster, () => runWatch(watching, destination, selection));
    return context.progress.isTerminal && !context.output.json ? withSaveWording(watch) : watch();
  }
  await warnOfPendingSettings(context, destination);
  const dryRun = context.options.dryRun === true;
  const planOptions = await readPlanOptions(context, destination, !dryRun, selection);
  const planned = await planDeployment(context, destination, planOptions).catch((error: unknown) =>
    rethrowExplained(context, 'deploy', error),
  );
  const { changes } = planned;
  const ids = changes.map(({ id }) => id);
  const warnOfOtherApps = () => warnOfOutdatedApps(context, destination.cluster, (id) => !ids.includes(id));
  if (dryRun) {
    context.output.result(
      { changes, findings: planned.findings.map(findingToJson) },
      formatPlan(planned, context.output.style),
    );
    await warnOfOtherApps();
    return 0;
  }
  // The differences aren't printed if all apps are new. Unchanged apps are sent too, and Marathon leaves them alone.
  // A target gets every detail, since the user is about to confirm them.
  const relevant = listsUnchanged ? changes : changes.filter(({ change }) => change !== 'none');
  const listed = context.progress.isBrief && destination.cluster ? selectUserChanges(planned) : relevant;
  if (listed.length > 0 && changes.some(({ change }) => change !== 'create'))
    context.progress.note(formatChanges(listed, context.renderer.style, planned));
  const confirmedRemovals = await confirmPlan(context, destination, planned);
  const options = { ...(await readDeployOptions(context, destination)), confirmedRemovals };
  await pushPlannedImages(context, destination, planned);
  const preparedIds: string[] = [];
  const jobOptions = { forcesJobs: context.options.prepare, onPrepared: (id: string) => void preparedIds.push(id) };
  const deployed = await deployPlan(context, destination, planned, { ...options, ...jobOptions });
  const [appUrls] = await Promise.all([
    fetchAppUrls(destination.cluster?.plan, (id) => ids.includes(id)),
    warnsOfOutdatedApps && warnOfOtherApps(),
  ]);
  return reportDeployments(context, deployed, { definedIds: ids, appUrls, preparedIds });
}
