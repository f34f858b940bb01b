// Turns what the planner has decided for each app into the input of plan-batches.ts.

import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { listAffectedIds } from '#protocols/marathon/workload';
import { listServicePorts } from '#protocols/marathon-lb/services';
import { fallBackTo } from '#support/ignored-errors';
import type { Preparation } from '../../../config/types.ts';
import { isPod, omitApps } from '../../definitions/definition.ts';
import type { RenderedDefinitions } from '../../definitions/render.ts';
import { toAppDefinition } from '../../definitions/responses.ts';
import type { AppPlan } from '../../planner/types.ts';
import { listCrowdedApps } from '../../preflight/crowded-apps.ts';
import { createNamedAppFinder } from '../../preflight/needed-apps.ts';
import { parseDefinitions } from '../../preflight/workloads.ts';
import type { Destination } from '../../targets/destination.ts';
import type { PlannedFiles } from '../plan-files.ts';
import type { AppStep, OrderFacts, PlanOptions } from '../types.ts';

type StepOptions = Pick<PlanOptions, 'isForTests' | 'deployedInputs'> & { prepare: readonly Preparation[] | undefined };

/** @returns the steps, and the definitions that they need */
export function listSteps(
  { definitions, plans, running }: PlannedFiles,
  { isForTests, deployedInputs, prepare = [] }: StepOptions,
): { definitions: RenderedDefinitions[]; steps: AppStep[] } {
  const staysDeleted = ({ id, change, inputs }: AppPlan) =>
    isForTests && change === 'create' && inputs !== undefined && deployedInputs?.get(id) === inputs;
  const deletedIds = plans.filter(staysDeleted).map(({ id }) => id);
  const toStep = ({ id, change, action, definition, inputs, ...plan }: AppPlan): AppStep => ({
    id,
    change,
    action,
    inputs,
    isPod: isPod(definition ?? running.apps.get(id) ?? {}),
    jobs: change === 'remove' ? [] : prepare.filter(({ app }) => toAbsoluteId(app) === id),
    isKept: plan.keepsOutsideChange,
    isForSave: plan.isForSave,
    hasSameSource: plan.hasSameSource,
    stopsFirst: isForTests && action.kind === 'replace',
  });
  return {
    definitions: deletedIds.length > 0 ? definitions.map((file) => omitApps(file, deletedIds)) : definitions,
    steps: plans.filter(({ id }) => !deletedIds.includes(id)).map(toStep),
  };
}

/** @returns undefined for a target, whose batches run in turn */
export async function readOrderFacts(
  { cluster, marathon }: Destination,
  { definitions, plans, running }: PlannedFiles,
  { isForTests }: Pick<PlanOptions, 'isForTests'>,
): Promise<OrderFacts | undefined> {
  if (!cluster) return undefined;
  const { network, nodes } = cluster.record.config;
  // A single app waits for nothing.
  const workloads = plans.length > 1 ? parseDefinitions(definitions).workloads : [];
  const findNamedApps = createNamedAppFinder(definitions, workloads, network);
  const changedIds = new Set(plans.filter(({ action }) => action.kind !== 'keep').map(({ id }) => id));
  const starting = workloads.filter(({ id }) => changedIds.has(id));
  const deployed = [...running.apps.values()];
  const apps = starting.length > 1 ? deployed.map((app) => toAppDefinition(app)) : [];
  const deployments = await marathon.deployments().catch(fallBackTo([]));
  return {
    namedIds: new Map(workloads.map(({ id }) => [id, findNamedApps(id).map((need) => need.id)])),
    lockedIds: deployments.map(listAffectedIds),
    usedPortCount: deployed.flatMap((app) => ('containers' in app ? [] : listServicePorts(app))).length,
    crowdedIds: new Set(
      listCrowdedApps(starting, parseDefinitions([{ source: 'Marathon', apps, groups: [] }]).workloads, nodes),
    ),
    isUnordered: isForTests,
  };
}
