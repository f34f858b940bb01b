// Carries out one rollout with the steps of plain `deploy`.
import { sourceLabels } from '../../../protocols/marathon/source-labels.ts';
import { settleAll } from '../../../support/async/promises.ts';
import { ifFound } from '../../../support/errors.ts';
import type { OperationContext } from '../../context.ts';
import type { AppShape } from '../../definitions/shape.ts';
import { deployBatch, prepareBatch } from '../../deploy/deploy.ts';
import type { BatchRun, DefinitionsOptions, DeployRequest } from '../../deploy/types.ts';
import { type ChangeRequest, toChange } from '../../deployments/change.ts';
import { planRemoval } from '../../deployments/removal.ts';
import { type Deployed, runDeployment } from '../../deployments/run-deployment.ts';
import { withMaskedOutput } from '../../loading/masked-output.ts';
import type { Destination } from '../../targets/destination.ts';
import { mergeOutcomes } from './merge-outcomes.ts';
import type { AppPlan, GroupPlan } from './rollout-plans.ts';
import type { Rollout } from './schedule.ts';

/** What a rollout needs from the latest save. */
export interface RolloutRun {
  context: OperationContext;
  destination: Destination;
  request: DeployRequest;
  options: DefinitionsOptions;
}

/** Returns the work of a rollout, which may be repeated. That yields the outcome, unless only jobs were to run. */
export function createRolloutWork(
  run: RolloutRun,
  { plan, isOnlyJobs, needsRestart }: Rollout,
): () => Promise<Deployed | undefined> {
  if (plan.kind === 'group') return () => deployGroup(run, plan);
  const batchRun = toBatchRun(run, plan, needsRestart ? withNewTime(plan.definition) : plan.definition);
  return isOnlyJobs ? () => prepareBatch(batchRun).then(() => undefined) : () => deployBatch(batchRun);
}

function toBatchRun(run: RolloutRun, { id, ownBatch, batch }: AppPlan, definition: AppShape): BatchRun {
  const change = toChange({ apps: [definition], groups: [] });
  const earlierRoots = [...batch.earlierRoots, ...batch.roots.filter((root) => root !== id)];
  return { ...run, batch: ownBatch, roots: [id], earlierRoots, change };
}

/** A new value of the time label makes Marathon replace the tasks. */
function withNewTime(app: AppShape): AppShape {
  return { ...app, labels: { ...app.labels, [sourceLabels.time]: new Date().toISOString() } };
}

/** Removes the former members first, since a new one may need their ports or their id. */
async function deployGroup({ context, destination, request, options }: RolloutRun, plan: GroupPlan): Promise<Deployed> {
  const deploy = (title: string, change: ChangeRequest) =>
    withMaskedOutput(context, request.definitions, (masked) =>
      runDeployment(masked, destination, { title, apps: [], change }, options),
    );
  const removals = await settleAll(
    plan.changes.map(async ({ id }) => {
      const removal = await ifFound(planRemoval(destination.marathon, id));
      return removal ? [await deploy(`remove ${id}`, removal)] : [];
    }),
  );
  return mergeOutcomes([
    ...removals.flat(),
    await deploy(`deploy ${plan.id}`, { kind: 'putGroup', group: plan.definition }),
  ]);
}
