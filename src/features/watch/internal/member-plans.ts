// Divides a plan into its apps and groups, which can fail on their own. Everything in this file is pure.
// While a part of the project can't be planned, no group loses an app, since that part may be the app under a new name.

import { isIdInGroup, parentOf, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import type { Preparation } from '../../../config/types.ts';
import { allApps } from '../../definitions/definition.ts';
import { listDependencies } from '../../definitions/deployment-order.ts';
import { addLiveFields, type LiveFields } from '../../definitions/live-fields.ts';
import type { GroupShape, WorkloadDefinition } from '../../definitions/shape.ts';
import { listIndirectWaits } from '../../deploy/schedule.ts';
import type { PlannedBatch, PlannedChange, PlannedDeployment } from '../../deploy/types.ts';
import { readInputDefinition, withoutProvenance } from '../../planner/inputs.ts';

/** A batch of a save's plan. Its waits include the indirect ones, since a save leaves most batches out. */
export interface SaveBatch extends PlannedBatch {
  index: number;
  /** The roots of the batches that precede it. */
  earlierRoots: string[];
  /** The apps that its group removes. */
  removedIds: string[];
}

interface PlanBase {
  /** Identifies the same app or group in different saves. */
  key: string;
  id: string;
  batch: SaveBatch;
  /** It changes with what is deployed, and not with what runs. */
  fingerprint: string;
  /** What the planner recognises an unchanged app by. */
  inputs?: string | undefined;
  /** The change of the app, which may be `none`, or the group's removals. */
  changes: PlannedChange[];
  /** Whether the planner replaces its tasks for a saved file. */
  isOutdated: boolean;
  /** The apps that it depends on, directly or indirectly. */
  needs: string[];
  jobs: Preparation[];
}

/** The plan for one app or pod. Its key is its id. */
interface AppMemberPlan extends PlanBase {
  kind: 'app';
  /** The definition with absolute ids, which can be sent without its group. Unlike the batch, it has the live fields. */
  definition: WorkloadDefinition;
}

/** The plan for a group's own fields, its subgroups, and the removal of its former members. */
interface GroupMemberPlan extends PlanBase {
  kind: 'group';
}

export type MemberPlan = AppMemberPlan | GroupMemberPlan;

type Planned = Pick<PlannedDeployment, 'definitions' | 'batches' | 'changes' | 'images'> & {
  liveFields?: ReadonlyMap<string, LiveFields>;
};

/**
 * Lists the apps and groups in the order in which plain `deploy` would deploy them.
 * @param missingIds the apps that couldn't be planned
 */
export function planMembers(planned: Planned, missingIds: readonly string[]): MemberPlan[] {
  const waits = listIndirectWaits(planned.batches);
  const all = planned.batches.flatMap((plannedBatch, index) => {
    const { definitions, steps } = plannedBatch;
    const removedIds = steps.filter(({ change }) => change === 'remove').map(({ id }) => id);
    const removals = planned.changes.filter(({ id, change }) => change === 'remove' && removedIds.includes(id));
    const earlierRoots = planned.batches.slice(0, index).flatMap(({ roots }) => roots);
    const batch = { ...plannedBatch, index, after: waits[index]!, earlierRoots, removedIds };
    return [
      ...definitions.groups.map((group) => planGroup(planned, batch, group, removals)),
      ...allApps(definitions).map(({ id, definition }) => planAppMember(planned, batch, { ...definition, id })),
    ];
  });
  // Of two definitions of one app, the second wins.
  const winners = new Map(all.map((plan) => [plan.key, plan]));
  return linkDependencies(
    all.filter((plan) => winners.get(plan.key) === plan),
    missingIds,
  );
}

function planAppMember(planned: Planned, batch: SaveBatch, app: WorkloadDefinition): AppMemberPlan {
  const { id, dependencies } = app;
  const isRelative = batch.definitions.groups.length > 0 && Array.isArray(dependencies);
  const definition = isRelative
    ? { ...app, dependencies: dependencies.map((each) => toAbsoluteId(String(each), parentOf(id))) }
    : app;
  const builtNames = planned.images.map(({ name }) => name);
  const { jobs = [], inputs, isForSave = false } = batch.steps.findLast((step) => step.id === id) ?? {};
  const live = planned.liveFields?.get(id);
  const desired = inputs ? readInputDefinition(inputs) : withoutProvenance(definition, builtNames);
  return {
    kind: 'app',
    key: id,
    id,
    batch,
    definition: live ? addLiveFields(definition, live) : definition,
    fingerprint: JSON.stringify([desired, jobs, live?.version.id]),
    inputs,
    changes: planned.changes.filter((change) => change.id === id).slice(-1),
    isOutdated: isForSave,
    needs: [],
    jobs,
  };
}

function planGroup(planned: Planned, batch: SaveBatch, group: GroupShape, changes: PlannedChange[]): GroupMemberPlan {
  const { id } = group;
  const omitMembers = ({ apps: _apps, pods: _pods, groups, ...fields }: GroupShape): GroupShape => ({
    ...fields,
    ...(groups && { groups: groups.map(omitMembers) }),
  });
  // One file may define the group's apps, and another one its subgroups.
  const key = `${id} in ${planned.definitions.find(({ groups }) => groups.includes(group))?.source}`;
  return {
    kind: 'group',
    key,
    id,
    batch,
    fingerprint: JSON.stringify(omitMembers(group)),
    changes,
    isOutdated: false,
    needs: [],
    jobs: [],
  };
}

/** Fills in `needs`. Depending on a group means depending on all that is in it. */
function linkDependencies(plans: MemberPlan[], missingIds: readonly string[]): MemberPlan[] {
  const apps = plans.filter(({ kind }) => kind === 'app');
  const appIds = [...apps.map(({ id }) => id), ...missingIds];
  const direct = new Map(
    apps.map(({ id, batch }) => [
      id,
      listDependencies(batch.definitions, id).flatMap((root) => appIds.filter((each) => isIdInGroup(each, root))),
    ]),
  );
  const indexes = new Map(apps.map(({ id, batch }) => [id, batch.index]));
  return plans.map((plan) => {
    const reached = new Set(direct.get(plan.key));
    // The loop also visits the ids that it adds, so it finds indirect dependencies.
    for (const id of reached) for (const next of direct.get(id) ?? []) reached.add(next);
    // Groups and pods may need each other, and then the earlier one can't wait.
    const needs = [...reached].filter((id) => id !== plan.key && (indexes.get(id) ?? 0) <= plan.batch.index);
    return { ...plan, needs };
  });
}
