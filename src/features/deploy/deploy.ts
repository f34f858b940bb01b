/**
 * The workflow of `deploy`, as its steps. `planDeployment` works out what will change, which is all that `diff` needs.
 * `pushPlannedImages` and `deployPlan` then carry the plan out. `up` and the library load their own definitions, and join
 * at `deployDefinitions`, so the earlier steps are loaded on demand.
 */

import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import type { OperationContext } from '../context.ts';
import { allApps } from '../definitions/definition.ts';
import { orderByDependencies } from '../definitions/deployment-order.ts';
import { finishInterruptedCommand } from '../recovery/interrupted.ts';
import type { Deployed } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';
import { noteEarlierData } from '../trash/notices.ts';
import { assertRemovalsConfirmed } from './confirmed-removals.ts';
import {
  announceRemovals,
  assignLabelOwners,
  completeChange,
  runPrepareJobs,
  stopRestartedApps,
  submitBatch,
  undoAfterFailure,
} from './internal/batch-steps.ts';
import { createEnclosingGroups } from './internal/create-groups.ts';
import { warnOfUnmountedVolumes } from './internal/image-volumes.ts';
import { createOwnVolumes } from './internal/own-volumes.ts';
import { runBatches, suggestParallel } from './internal/run-batches.ts';
import { watchVips } from './moved-vips.ts';
import { recordPatchedFields } from './patched-fields.ts';
import type {
  BatchRun,
  DefinitionFiles,
  DefinitionsOptions,
  DeployRequest,
  PlannedDeployment,
  PlanOptions,
} from './types.ts';

/** Loads and checks definitions, labels them with their source, and compares them with what runs. */
export async function planDeployment(
  context: OperationContext,
  destination: Destination,
  options: PlanOptions,
): Promise<PlannedDeployment> {
  const steps = await import('./internal/planning.ts');
  const buildRun = steps.createPlanRun(context, destination, options);
  const loaded = await steps.loadAndBuild(buildRun);
  const run = steps.withOneReading(buildRun);
  const found = await steps.validateWithPreflight(run, loaded);
  await steps.warnOfProjectMistakes(run, loaded);
  const planned = await steps.planActions(run, loaded);
  const problems = await steps.warnOfOrphans(run, loaded, planned, found);
  steps.reportProblems(run, problems, planned);
  await (run.isDryRun ? steps.warnInPreview(run, loaded) : steps.prepareToDeploy(run, loaded, planned));
  return steps.summarizePlan(run, { loaded, planned, findings: problems.findings });
}

/**
 * Checks the ids of a selection before `--watch` begins, which reports all other errors and goes on.
 * @throws UnknownIdError
 */
export async function checkSelectedIds(
  context: OperationContext,
  destination: Destination,
  options: PlanOptions,
): Promise<void> {
  if (!options.selection) return;
  const steps = await import('./internal/planning.ts');
  await steps.assertIdsAreKnown(steps.createPlanRun(context, destination, options));
}

/** Gives a target the plan's images, once the user has confirmed the plan. */
export async function pushPlannedImages(
  context: OperationContext,
  destination: Destination,
  { images }: PlannedDeployment,
): Promise<void> {
  const { pushImages } = await import('./internal/push-images.ts');
  await pushImages(context, destination, images);
}

/** Makes the changes of a plan. */
export async function deployPlan(
  context: OperationContext,
  destination: Destination,
  planned: PlannedDeployment,
  { forcesJobs, ...options }: DefinitionsOptions & { forcesJobs?: boolean | undefined },
): Promise<Deployed[]> {
  const { selectForcedJobs } = await import('../jobs/prepare-warnings.ts');
  const forcedJobs = forcesJobs ? selectForcedJobs(context, planned) : undefined;
  return deployDefinitions(context, destination, { ...planned, forcedJobs, titlePrefix: 'deploy ' }, options);
}

/** Deploys definitions in the order of their dependencies. Each batch is one deployment of Marathon. */
export async function deployDefinitions(
  context: OperationContext,
  destination: Destination,
  request: DeployRequest,
  options: DefinitionsOptions,
): Promise<Deployed[]> {
  const { definitions, local, project } = request;
  const appsWithJobs = local?.prepare?.map(({ app }) => toAbsoluteId(app));
  const batches = orderByDependencies(definitions, appsWithJobs);
  const warnOfEffects = await beginDeployments(context, destination, definitions, 'deploy');
  const { results, errors } = await runBatches({ context, destination, request, options }, batches, deployBatch);
  await warnOfEffects();
  if (errors.length > 0) throw errors[0];
  if (project && project.parallel === undefined) suggestParallel(context, batches, results);
  return results;
}

/** Takes the steps that precede all batches. @returns a function for after them, which warns of their side effects */
export async function beginDeployments(
  context: OperationContext,
  destination: Destination,
  definitions: DefinitionFiles,
  command: 'deploy' | 'watch',
): Promise<() => Promise<void>> {
  if (destination.cluster) await finishInterruptedCommand(context, destination.cluster);
  await createEnclosingGroups(destination, definitions);
  await createOwnVolumes(destination, definitions);
  await noteEarlierData(context, destination, definitions);
  await recordPatchedFields(context, destination, definitions);
  const warnOfMovedVips = await watchVips(context, destination);
  return async () => {
    await warnOfMovedVips();
    // An image may only have been pulled by now.
    await warnOfUnmountedVolumes(context, destination, definitions.flatMap(allApps), command);
  };
}

/** Runs the jobs that are due for a batch whose apps stay as they are. */
export { runPrepareJobs as prepareBatch };

export async function deployBatch(run: BatchRun): Promise<Deployed> {
  await runPrepareJobs(run);
  await stopRestartedApps(run);
  // If a job has failed, its app keeps its labels, so their owner only changes now.
  const labelledBefore = await assignLabelOwners(run);
  const { change, removedIds } = await completeChange(run);
  assertRemovalsConfirmed(removedIds, run.options.confirmedRemovals, run.options.watch ? undefined : run.earlierRoots);
  const losses = await announceRemovals(run, removedIds);
  try {
    return await submitBatch(run, { change, removedIds }, losses);
  } catch (error) {
    throw await undoAfterFailure(run, error, { labelledBefore, losses });
  }
}
