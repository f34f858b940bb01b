// The steps of `deployBatch` in deploy.ts.
import { DevclusterError, ifFound } from '../../../support/errors.ts';
import { allApps } from '../../definitions/definition.ts';
import { listRemovedByGroup } from '../../definitions/group-removals.ts';
import { toChange } from '../../deployments/change.ts';
import { isFailedDeployment } from '../../deployments/deployment-error.ts';
import { type Deployed, runDeployment } from '../../deployments/run-deployment.ts';
import { withMaskedOutput } from '../../loading/masked-output.ts';
import { announceLosses, type VolumeLoss } from '../../trash/notices.ts';
import type { BatchRun } from '../types.ts';
import { type LabelOwners, readLabelOwners, writeLabelOwners } from './label-owners.ts';

/** Runs the jobs of `prepare` that are due for the batch's apps. A target never runs any. */
export async function runPrepareJobs({ context, destination, request, options, batch }: BatchRun): Promise<void> {
  const { cluster } = destination;
  const { definitions, local, forcedJobs } = request;
  if (!cluster || !local?.prepare?.length) return;
  const { prepareApps } = await import('../../jobs/prepare.ts');
  const { timeoutSeconds, watch } = options;
  const jobSignal = watch?.jobSignal ?? context.signal;
  const jobOptions = { local, forcedJobs, timeoutSeconds, jobSignal, jobWatch: watch?.jobs };
  await withMaskedOutput(context, definitions, (masked) =>
    prepareApps(masked, { ...destination, cluster }, batch, jobOptions),
  );
}

/** Records how the batch's apps get their labels. @returns what was recorded until now */
export async function assignLabelOwners({ context, destination, request, batch }: BatchRun): Promise<LabelOwners> {
  const ids = listIds(batch);
  const before = await readLabelOwners(context, destination, ids);
  // Only the files of a selection have `enclosingGroups`, even if that list is empty.
  const selectedIds = request.definitions.filter(({ enclosingGroups }) => enclosingGroups).flatMap(listIds);
  const owners = request.project
    ? { byUp: request.project.labelledByUp ?? new Set<string>(), alone: before.alone }
    : { byUp: new Set<string>(), alone: new Set(selectedIds) };
  await writeLabelOwners(context, destination, ids, owners);
  return before;
}

const listIds = (batch: BatchRun['batch']): string[] => allApps(batch).map(({ id }) => id);

/** Says what becomes of the data of apps that the batch's group no longer has. */
export async function announceRemovals({ context, destination, batch, change }: BatchRun): Promise<VolumeLoss[]> {
  const [group] = change ? [] : batch.groups;
  const existingGroup = group && (await ifFound(destination.marathon.group(group.id)));
  const removedIds = group && existingGroup ? listRemovedByGroup(group, existingGroup) : [];
  const losses = await announceLosses(context, destination, removedIds);
  if (losses.length > 0 && destination.cluster) context.progress.note(`Using the cluster '${destination.name}'.`);
  return losses;
}

/** Sends the batch to Marathon and waits until its apps run, or rolls it back on request. */
export function submitBatch(run: BatchRun): Promise<Deployed> {
  const { context, destination, request, options, batch, roots, change = toChange(batch) } = run;
  const title = `${request.titlePrefix ?? ''}${roots.join(', ')}`;
  const deployment = { title, apps: run.awaitedApps ?? roots, change, earlierApps: run.earlierRoots };
  return withMaskedOutput(context, request.definitions, (masked) =>
    runDeployment(masked, destination, deployment, options),
  );
}

/**
 * Completes a rollback. The apps' labels get their earlier owner, and removed apps, which have come back with empty
 * volumes, get their data from the trash.
 * @returns the error to throw
 */
export async function undoAfterFailure(
  run: BatchRun,
  error: unknown,
  { labelledBefore, losses }: { labelledBefore: LabelOwners; losses: VolumeLoss[] },
): Promise<unknown> {
  const { context, destination, options } = run;
  if (!(error instanceof DevclusterError)) return error;
  if (error.code === 'ROLLED_BACK') await writeLabelOwners(context, destination, listIds(run.batch), labelledBefore);
  if (!options.rollback || losses.length === 0) return error;
  // The error keeps the deployment's code if the rollback has failed too.
  if (error.code !== 'ROLLED_BACK' && !isFailedDeployment(error)) return error;
  const { withDataRestored } = await import('../../trash/restore-after-rollback.ts');
  return withDataRestored(context, destination, error, { ...options, losses });
}
