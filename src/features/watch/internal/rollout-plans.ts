// Divides a plan into rollouts, which succeed and fail on their own. Everything in this file is pure.
import { isIdInGroup, parentOf, toAbsoluteId } from '../../../protocols/marathon/definition/path-id.ts';
import { sourceLabels } from '../../../protocols/marathon/source-labels.ts';
import { repositoryOf } from '../../../support/text/image-name.ts';
import { omitSourceLabels } from '../../builds/code-version.ts';
import { allApps, replaceImage } from '../../definitions/definition.ts';
import { type Batch, listDependencies, orderByDependencies } from '../../definitions/deployment-order.ts';
import { selectMembers } from '../../definitions/select-apps.ts';
import { type AppShape, type GroupShape, imagesOf } from '../../definitions/shape.ts';
import type { PlannedChange, PlannedDeployment } from '../../deploy/types.ts';

/** A deployment of plain `deploy`: the apps of a file, a pod or a group. Its rollouts are reported together. */
interface PlannedBatch {
  index: number;
  /** The ids of its apps, or of its group. */
  roots: string[];
  /** The roots of the batches that precede it. */
  earlierRoots: string[];
}

interface PlanBase {
  /** Identifies the rollouts of the same app or group in different saves. */
  key: string;
  id: string;
  batch: PlannedBatch;
  /** It changes with what the rollout deploys, and not with what runs. */
  fingerprint: string;
  /** The change of the app, which may be `none`, or the group's removals. */
  changes: PlannedChange[];
  /** The keys of the rollouts that have to succeed first, directly or indirectly. */
  needs: string[];
  hasJobs: boolean;
}

/** The plan for one app or pod. Its key is its id. */
export interface AppPlan extends PlanBase {
  kind: 'app';
  /** The definition with absolute ids, which can be sent without its group. */
  definition: AppShape;
  /** The batch without its other apps, from which the app's jobs learn the dependencies of its groups. */
  ownBatch: Batch;
}

/** The plan for a group's own fields, its subgroups, and the removal of its former members. */
export interface GroupPlan extends PlanBase {
  kind: 'group';
  /** Marathon keeps the lists that a group omits, so this leaves its apps and pods alone. */
  definition: GroupShape;
}

export type RolloutPlan = AppPlan | GroupPlan;

type Planned = Pick<PlannedDeployment, 'definitions' | 'changes' | 'images' | 'local'>;

export interface PlanGaps {
  /** The apps that couldn't be planned. */
  missingIds: readonly string[];
  /** Whether every file was read. Otherwise an app that seems to be gone may be in another one, so none is removed. */
  hasAllFiles: boolean;
}

/** Lists the rollouts in the order in which plain `deploy` would deploy them. */
export function planRollouts(planned: Planned, gaps: PlanGaps): RolloutPlan[] {
  const appsWithJobs = planned.local?.prepare?.map(({ app }) => toAbsoluteId(app));
  const batches = orderByDependencies(planned.definitions, appsWithJobs);
  const roots = batches.map(({ apps, groups }) => [...apps, ...groups].map(({ id }) => id));
  const all = batches.flatMap((members, index) => {
    const batch = { index, roots: roots[index]!, earlierRoots: roots.slice(0, index).flat() };
    const groups = members.groups.map((group) => planGroup(planned, batch, group, gaps));
    const apps = allApps(members).map(({ id, definition }) => {
      const plan = planApp(planned, batch, members, { ...definition, id });
      return { ...plan, needs: groups.map(({ key }) => key), dependencies: listDependencies(members, id) };
    });
    return [...groups.map((group) => ({ ...group, dependencies: [] })), ...apps];
  });
  // Of two definitions of one app, the second wins.
  return linkDependencies([...new Map(all.map((plan) => [plan.key, plan])).values()], gaps.missingIds);
}

function planApp(planned: Planned, batch: PlannedBatch, members: Batch, app: AppShape): AppPlan {
  const { id, dependencies } = app;
  const isRelative = members.groups.length > 0 && Array.isArray(dependencies);
  const definition = isRelative
    ? { ...app, dependencies: dependencies.map((each) => toAbsoluteId(String(each), parentOf(id))) }
    : app;
  const jobs = planned.local?.prepare?.filter((item) => toAbsoluteId(item.app) === id) ?? [];
  return {
    kind: 'app',
    key: id,
    id,
    batch,
    definition,
    ownBatch: selectMembers(members, (each) => each === id),
    fingerprint: JSON.stringify([withoutProvenance(definition, planned), jobs]),
    changes: planned.changes.filter((change) => change.id === id).slice(-1),
    needs: [],
    hasJobs: jobs.length > 0,
  };
}

/** Drops the labels and the tags of built images, which a save of any file may change. The images' contents stay. */
function withoutProvenance(app: AppShape, { images }: Planned): AppShape {
  const { [sourceLabels.imageIds]: _, ...labels } = omitSourceLabels(app as object);
  const built = imagesOf(app).filter((image) => images.some(({ name }) => repositoryOf(name) === repositoryOf(image)));
  return built.reduce((each, image) => replaceImage(each, image, repositoryOf(image)), { ...app, labels } as AppShape);
}

function planGroup(planned: Planned, batch: PlannedBatch, group: GroupShape, { hasAllFiles }: PlanGaps): GroupPlan {
  const { id } = group;
  const omitMembers = ({ apps: _apps, pods: _pods, groups, ...fields }: GroupShape): GroupShape => ({
    ...fields,
    ...(groups && hasAllFiles && { groups: groups.map(omitMembers) }),
  });
  const definition = omitMembers(group);
  const changes = planned.changes.filter((each) => hasAllFiles && each.change === 'remove' && isIdInGroup(each.id, id));
  // One file may define the group's apps, and another one its subgroups.
  const key = `${id} in ${planned.definitions.find(({ groups }) => groups.includes(group))?.source}`;
  const fingerprint = JSON.stringify(definition);
  return { kind: 'group', key, id, batch, definition, fingerprint, changes, needs: [], hasJobs: false };
}

/** Adds the apps that each plan depends on to its `needs`. Depending on a group means depending on all that is in it. */
function linkDependencies(
  plans: (RolloutPlan & { dependencies: string[] })[],
  missingIds: readonly string[],
): RolloutPlan[] {
  const appIds = [...plans.filter(({ kind }) => kind === 'app').map(({ id }) => id), ...missingIds];
  const direct = new Map(
    plans.map(({ key, dependencies }) => [
      key,
      dependencies.flatMap((root) => appIds.filter((id) => isIdInGroup(id, root))),
    ]),
  );
  const reached = new Map([...direct].map(([key, ids]) => [key, new Set(ids)]));
  // The loop also visits the ids that it adds, so it finds indirect dependencies.
  for (const ids of reached.values()) for (const id of ids) for (const next of direct.get(id) ?? []) ids.add(next);
  return plans.map(({ dependencies: _, ...plan }) => {
    // Marathon doesn't validate the dependencies of pods, so they may form a cycle, in which none can wait.
    const needed = [...reached.get(plan.key)!].filter((id) => !reached.get(id)?.has(plan.key));
    return { ...plan, needs: [...plan.needs, ...needed] };
  });
}
