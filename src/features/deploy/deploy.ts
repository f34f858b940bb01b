import type { GroupInput } from '../../clients/marathon.ts';
import { toAbsoluteId } from '../../protocols/marathon/definition/path-id.ts';
import { measureCriticalPath, runTaskGraph } from '../../support/async/task-graph.ts';
import { DevclusterError, ifFound, messageOf } from '../../support/errors.ts';
import type { OperationContext } from '../context.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { type Batch, listPredecessors, orderByDependencies } from '../definitions/deployment-order.ts';
import { listRemovedByGroup } from '../definitions/group-removals.ts';
import type { LocalSettings } from '../definitions/local-settings.ts';
import { toChange } from '../deployments/change.ts';
import { isFailedDeployment } from '../deployments/deployment-error.ts';
import { type Deployed, type DeployOptions, runDeployment } from '../deployments/run-deployment.ts';
import type { JobWatch } from '../jobs/job-watch.ts';
import { withMaskedOutput } from '../loading/masked-output.ts';
import { finishInterruptedSnapshot } from '../snapshots/interrupted.ts';
import type { Destination } from '../targets/destination.ts';
import { announceLosses, noteEarlierData, type VolumeLoss } from '../trash/notices.ts';
import { warnOfUnmountedVolumes } from './internal/image-volumes.ts';
import { recordLabelOwners } from './internal/label-owners.ts';
import { watchVips } from './moved-vips.ts';
import { recordPatchedFields } from './patched-fields.ts';

export interface DefinitionsOptions extends DeployOptions {
  /** Precedes the apps' names in the titles of the steps. */
  titlePrefix?: string;
  /** Is called after each deployment, with the ids of its apps or of its group. */
  onDeployed?: (outcome: Deployed, roots: readonly string[]) => void;
  /** The settings with the jobs of `prepare`. Without them, none runs. */
  local?: LocalSettings | undefined;
  /** The apps whose jobs run even if they aren't due. */
  forcedJobs?: ReadonlySet<string> | undefined;
  /** What `deploy --watch` knows about the latest run of each app's jobs. Each run updates it. */
  jobWatch?: JobWatch | undefined;
  /** The apps whose source labels are from `up`. */
  labelledByUp?: ReadonlySet<string> | undefined;
  /** Whether the tasks' output follows, as under --watch. */
  isWatching?: boolean;
  /** Stops such a job. By default, that is the context's signal. */
  jobSignal?: AbortSignal;
  /** Whether deployments that don't depend on each other run at once. */
  parallel?: boolean | undefined;
  /** Is told how many seconds `parallel` would have saved. */
  onPossibleSaving?: ((seconds: number) => void) | undefined;
}

export type DefinitionFiles = readonly Pick<Definitions, 'apps' | 'groups' | 'shellValues' | 'patchedFields'>[];

/** Each running deployment follows Marathon's events and checks its apps. */
const maxParallelDeployments = 32;

const listRoots = ({ apps, groups }: Batch) => [...apps, ...groups].map(({ id }) => id);

/** Deploys definitions in the order of their dependencies; by default, one deployment after the other. */
export async function deployDefinitions(
  context: OperationContext,
  destination: Destination,
  definitions: DefinitionFiles,
  options: DefinitionsOptions,
): Promise<Deployed[]> {
  const batches = orderByDependencies(
    definitions,
    options.local?.prepare?.map(({ app }) => toAbsoluteId(app)),
  );
  if (destination.cluster) await finishInterruptedSnapshot(context, destination.cluster);
  await noteEarlierData(context, destination, definitions);
  await recordPatchedFields(context, destination, definitions);
  const warnOfMovedVips = await watchVips(context, destination);
  const predecessors = options.parallel ? listPredecessors(batches) : batches.map((_, i) => (i > 0 ? [i - 1] : []));
  const { results, errors, skipped } = await runTaskGraph(predecessors, maxParallelDeployments, (i) => {
    const earlierApps = batches.slice(0, i).flatMap(listRoots);
    // Node.js warns of more than ten listeners on one signal, so each deployment gets its own.
    const ownContext = { ...context, signal: AbortSignal.any([context.signal]) };
    return deployBatch(ownContext, destination, { batch: batches[i]!, earlierApps, definitions }, options);
  });
  if (!context.signal.aborted) for (const error of errors.slice(1)) context.progress.warn(messageOf(error));
  if (skipped.length > 0)
    context.progress.warn(`not deployed: ${skipped.flatMap((i) => listRoots(batches[i]!)).join(', ')}`);
  await warnOfMovedVips();
  // An image may only have been pulled by now.
  await warnOfUnmountedVolumes(
    context,
    destination,
    definitions.flatMap(allApps),
    options.isWatching ? 'watch' : 'deploy',
  );
  if (errors.length > 0) throw errors[0];
  const seconds = results.map((outcome) => ('seconds' in outcome ? outcome.seconds : 0));
  options.onPossibleSaving?.(
    measureCriticalPath(predecessors, seconds) - measureCriticalPath(listPredecessors(batches), seconds),
  );
  return results;
}

async function deployBatch(
  context: OperationContext,
  destination: Destination,
  { batch, earlierApps, definitions }: { batch: Batch; earlierApps: string[]; definitions: DefinitionFiles },
  { titlePrefix = '', onDeployed, local, jobSignal = context.signal, ...options }: DefinitionsOptions,
): Promise<Deployed> {
  const { cluster } = destination;
  if (cluster && local?.prepare?.length) {
    const { prepareApps } = await import('../jobs/prepare.ts');
    await withMaskedOutput(context, definitions, (masked) =>
      prepareApps(masked, { ...destination, cluster }, batch, { ...options, local, jobSignal }),
    );
  }
  // If a job has failed, its app keeps its labels, so their owner only changes now.
  const ids = allApps(batch).map(({ id }) => id);
  const labelledBefore = await recordLabelOwners(context, destination, ids, options.labelledByUp);
  const apps = listRoots(batch);
  const deployment = { title: `${titlePrefix}${apps.join(', ')}`, apps, change: toChange(batch), earlierApps };
  const losses = await announceLosses(context, destination, await listRemovedApps(destination, batch.groups[0]));
  if (losses.length > 0 && destination.cluster) context.progress.note(`Using the cluster '${destination.name}'.`);
  const outcome = await withMaskedOutput(context, definitions, (masked) =>
    runDeployment(masked, destination, deployment, options),
  ).catch(async (error: unknown) => {
    if (error instanceof DevclusterError && error.code === 'ROLLED_BACK')
      await recordLabelOwners(context, destination, ids, labelledBefore);
    throw await restoreDataAfterRollback(context, destination, error, { ...options, losses });
  });
  onDeployed?.(outcome, apps);
  return outcome;
}

async function listRemovedApps({ marathon }: Destination, group: GroupInput | undefined): Promise<string[]> {
  const existingGroup = group && (await ifFound(marathon.group(group.id)));
  return group && existingGroup ? listRemovedByGroup(group, existingGroup) : [];
}

/**
 * A rollback brings removed apps back with empty volumes, so their data is restored from the trash.
 * @returns the error to throw
 */
async function restoreDataAfterRollback(
  context: OperationContext,
  destination: Destination,
  error: unknown,
  options: DeployOptions & { losses: VolumeLoss[] },
): Promise<unknown> {
  if (!options.rollback || options.losses.length === 0 || !(error instanceof DevclusterError)) return error;
  // The error keeps the deployment's code if the rollback has failed too.
  if (error.code !== 'ROLLED_BACK' && !isFailedDeployment(error)) return error;
  const { withDataRestored } = await import('../trash/restore-after-rollback.ts');
  return withDataRestored(context, destination, error, options);
}
