/**
 * The one path from files to tasks. `planDefinitions` works out what loaded definitions will change, which is all that
 * `diff` needs, and `deployDefinitions` carries that out. `up`, `run`, `--watch` and the library take the same steps.
 */

import { assertLoginsAreCurrent, readLogins } from '../catalog/logins.ts';
import type { OperationContext } from '../context.ts';
import { hasFilledValues } from '../definitions/catalog-values.ts';
import { allApps } from '../definitions/definition.ts';
import type { DesiredFiles } from '../loading/load.ts';
import { finishInterruptedCommand } from '../recovery/interrupted.ts';
import type { Deployed } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';
import { noteEarlierData } from '../trash/notices.ts';
import { assertRemovalsConfirmed } from './confirmed-removals.ts';
import { withRecordedInputs } from './deployed-inputs.ts';
import {
  completeChange,
  recordNewTasks,
  runPrepareJobs,
  stopRestartedApps,
  submitBatch,
} from './internal/batch-steps.ts';
import { createEnclosingGroups } from './internal/create-groups.ts';
import { warnOfUnmountedVolumes } from './internal/image-volumes.ts';
import { createOwnVolumes } from './internal/own-volumes.ts';
import type { PlanRun } from './internal/planning.ts';
import { runBatches } from './internal/run-batches.ts';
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

/** Loads definitions, labels them with their source, and plans them. */
export async function planDeployment(
  context: OperationContext,
  destination: Destination,
  options: PlanOptions,
): Promise<PlannedDeployment> {
  const steps = await import('./internal/planning.ts');
  const run = steps.createPlanRun(context, destination, options);
  return planLoaded(steps, run, await steps.loadAndBuild(run));
}

/** Plans definitions that were loaded before their cluster existed, or that are a program's objects. */
export async function planDefinitions(
  context: OperationContext,
  destination: Destination,
  loaded: DesiredFiles,
  options: Omit<PlanOptions, 'image'>,
): Promise<PlannedDeployment> {
  const steps = await import('./internal/planning.ts');
  const run = steps.createPlanRun(context, destination, { ...options, image: loaded.imageSet.options });
  return planLoaded(steps, run, loaded);
}

/** Checks definitions, and compares them with what runs. */
async function planLoaded(
  steps: typeof import('./internal/planning.ts'),
  planRun: PlanRun,
  unfilled: DesiredFiles,
): Promise<PlannedDeployment> {
  const run = await steps.withLogins(steps.withOneReading(planRun));
  const loaded = await steps.replaceHostFolders(run, await steps.fillInCatalog(run, unfilled));
  const protection = await steps.decideProtection(run, loaded);
  const found = await steps.validateWithPreflight(run, loaded, protection);
  await steps.warnOfProjectMistakes(run, loaded);
  const planned = await steps.planActions(run, loaded, protection);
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

/** Deploys the batches of a plan, each as soon as it may start. */
export async function deployDefinitions(
  context: OperationContext,
  destination: Destination,
  request: DeployRequest,
  options: DefinitionsOptions,
): Promise<Deployed[]> {
  const warnOfEffects = await beginDeployments(context, destination, request.definitions, 'deploy');
  const { results, errors } = await runBatches({ context, destination, request, options }, deployBatch);
  await warnOfEffects();
  if (errors.length > 0) throw errors[0];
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
  if (definitions.flatMap(allApps).some(({ definition }) => hasFilledValues(definition)))
    assertLoginsAreCurrent(definitions, readLogins(await destination.marathon.apps()));
  await createEnclosingGroups(destination, definitions);
  await createOwnVolumes(context, destination, definitions);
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
  run.turn.reach('prepared');
  await stopRestartedApps(run);
  const completed = await completeChange(run);
  const deployedRoots = run.options.watch ? undefined : run.turn.listOtherRoots();
  assertRemovalsConfirmed(completed.removedIds, run.options.confirmedRemovals, deployedRoots);
  try {
    return await withRecordedInputs(run, () => submitBatch(run, completed));
  } finally {
    await recordNewTasks(run);
  }
}
