import { DevclusterError, exitCodes } from '#support/errors';
import { isPlanned } from '../../cluster/state/record.ts';
import { fetchClusterStatus, type StatusDocument } from '../../cluster/status.ts';
import { createDiagnoser } from '../../features/app-state/observe.ts';
import { warnOfInterruptedCommand } from '../../features/recovery/interrupted.ts';
import { openCluster, resolveClusterName, toClusterContext } from '../cluster/open-cluster.ts';
import { describeRunningStart } from '../cluster/running-start.ts';
import type { Context } from '../commands.ts';
import type { AppRow } from '../status/app-rows.ts';
import { checkApp, checkCluster } from '../status/check.ts';
import { withDisk } from '../status/disk.ts';
import { noteLiveApps } from '../status/live-apps.ts';
import { readOpenNote } from '../status/open-note.ts';
import { withRefusals } from '../status/refusals.ts';
import { describeUnrecordedCluster } from '../status/unrecorded-cluster.ts';

/**
 * `status [APP]`: prints the state of the cluster, or of one app. Without an app, it also prints a status for a cluster
 * that doesn't exist, and exits with 5.
 */
export async function run(context: Context<'status'>): Promise<number> {
  if (context.options.check && context.options.watch)
    throw new DevclusterError('usage', 'USAGE', "--check and --watch can't be used together", {
      hint: 'Leave one out.',
    });
  if (context.arguments.app !== undefined) return runForApp(context, context.arguments.app);
  const name = await resolveClusterName(context);
  const { output } = context;
  await context.targetChoice.noteDefault();
  if (context.options.watch === true) return (await import('../status/watch.ts')).watchStatus(context, name);
  const status = await withDisk(
    context,
    await withRefusals(context, await fetchClusterStatus(toClusterContext(context), name, createDiagnoser(context))),
  );
  const record = status.state === 'running' ? await toClusterContext(context).records.read(name) : undefined;
  const { withAppUrls } = await import('../status/app-urls.ts');
  const { formatStatus } = await import('../status/text.ts');
  const unrecorded = status.state === 'absent' ? await describeUnrecordedCluster(context, name) : undefined;
  output.result(
    record && output.json ? await withAppUrls(status, record.plan) : status,
    unrecorded ?? formatStatus(status, output.style, await readOpenNote(context, name)),
  );
  if (unrecorded && output.json) context.progress.warn(unrecorded);
  if (status.warning) context.progress.warn(status.warning);
  if (isPlanned(record)) {
    await warnOfInterruptedCommand(context, record);
    await noteLiveApps(context, record.plan);
  }
  const runningStart = status.state !== 'running' && (await describeRunningStart(context));
  if (runningStart) context.progress.warn(`${runningStart}; wait until it is done`);
  return context.options.check ? checkCluster(context, status, () => fetchAllAppRows(context)) : exitCodeOf(status);
}

async function runForApp(context: Context<'status'>, app: string): Promise<number> {
  const [{ assertNoTargetForIds }, { openClusterDestination }, { assertNotWatching, printAppStatus }] =
    await Promise.all([
      import('../cluster/ids-on-targets.ts'),
      import('../deploying/destination.ts'),
      import('../status/print-app-status.ts'),
    ]);
  await assertNoTargetForIds(context, 'status', [app]);
  assertNotWatching(context, app);
  const destination = await openClusterDestination(context, { allowsIncompatibleNodes: true });
  const status = await printAppStatus(context, destination, app);
  return context.options.check ? checkApp(status) : exitCodes.ok;
}

/** Reads the apps as `status APP` does. */
async function fetchAllAppRows(context: Context<'status'>): Promise<AppRow[]> {
  const [{ toCommandDestination }, { fetchAppRows }, cluster] = await Promise.all([
    import('../deploying/destination.ts'),
    import('../status/app-rows.ts'),
    openCluster(context, { allowsIncompatibleNodes: true }),
  ]);
  return (await fetchAppRows(context.progress, toCommandDestination(context, cluster), { withTasks: false })).rows;
}

function exitCodeOf(status: StatusDocument): number {
  return status.state === 'absent' ? exitCodes.notFound : exitCodes.ok;
}
