// Connects the pure planner to a destination.
import { identifyImages } from '../builds/images.ts';
import type { OperationContext } from '../context.ts';
import { mapApps } from '../definitions/definition.ts';
import { labelEnvPlaceholderValues, labelShellValues } from '../definitions/masked-values.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import type { DesiredFiles } from '../loading/load.ts';
import { planFile } from '../planner/plan.ts';
import type { AppPlan, Policy, RunningState } from '../planner/types.ts';
import type { Destination } from '../targets/destination.ts';
import { findBrokenApps, readRunningState } from './internal/read-running.ts';
import type { Save } from './types.ts';

export interface PlannedFiles {
  /** The files as they are to be sent. */
  definitions: RenderedDefinitions[];
  plans: AppPlan[];
  /** The apps and pods that stay although their groups' definitions lack them. */
  omittedIds: string[];
  running: RunningState;
}

/** Reads what runs, and plans the files. It changes nothing. */
export async function planFiles(
  context: OperationContext,
  destination: Destination,
  desired: DesiredFiles,
  commandPolicy: Pick<Policy, 'mustStay' | 'deployedInputs' | 'liveVersions'> = {},
  save?: Save,
): Promise<PlannedFiles> {
  const isTarget = destination.cluster === undefined;
  const rebuiltImages = desired.images.filter(({ isRebuilt }) => isRebuilt).map(({ name }) => name);
  if (rebuiltImages.length > 0 && isTarget)
    context.progress.warn(
      `agents that already have ${rebuiltImages.join(', ')} keep the old one, unless the app sets forcePullImage`,
    );
  const running = await readRunningState(context, destination, desired, save);
  const images = identifyImages(desired.images, !isTarget);
  const policy = { ...commandPolicy, now: new Date(), recordsCommitsInLabels: isTarget };
  const files = desired.definitions.map((file) =>
    mapApps(file, (app) => {
      const labelled = labelShellValues(app, file.shellValues ?? []);
      return isTarget ? labelled : labelEnvPlaceholderValues(labelled, file.envValues ?? []);
    }),
  );
  const planAll = (brokenIds: string[]) =>
    files.map((file) => planFile({ file, images }, running, { ...policy, brokenIds }));
  // A diagnosis takes several requests, so it is only made where it can change the plan.
  const draft = planAll([]);
  const keptIds = draft.flatMap(({ plans }) => plans).flatMap((plan) => (plan.keepsOutsideChange ? plan.id : []));
  const brokenIds = await findBrokenApps(
    destination,
    keptIds.filter((id) => save?.ownerIds.includes(id)),
  );
  const planned = brokenIds.length > 0 ? planAll(brokenIds) : draft;
  return {
    definitions: planned.map(({ definitions }) => definitions),
    plans: planned.flatMap(({ plans }) => plans),
    omittedIds: planned.flatMap(({ omittedIds }) => omittedIds),
    running,
  };
}
