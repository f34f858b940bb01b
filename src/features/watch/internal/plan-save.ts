// Plans one save as far as its files allow, and finds out which apps each failure belongs to.
import { resolve } from 'node:path';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { folderContains } from '#support/files/links';
import { fallBackTo } from '#support/ignored-errors';
import { fetchDeployedDefinitions, fetchWorkloads } from '../../../clients/workloads.ts';
import type { ImageSource } from '../../builds/image.ts';
import type { OperationContext } from '../../context.ts';
import { allApps, type Definitions } from '../../definitions/definition.ts';
import { listDependencies } from '../../definitions/deployment-order.ts';
import { selectApps } from '../../definitions/select-apps.ts';
import { assertRemovalsConfirmed } from '../../deploy/confirmed-removals.ts';
import { planDeployment } from '../../deploy/deploy.ts';
import { planBatches } from '../../deploy/plan-batches.ts';
import type { PlannedChange, PlannedDeployment, PlanOptions } from '../../deploy/types.ts';
import type { WatchClaim } from '../../deploy/watched-apps.ts';
import type { FailureIsolation } from '../../loading/failure-isolation.ts';
import { listChangedIds } from '../../loading/problems.ts';
import { listDefinitionPaths, toProjectPaths } from '../../outdated/project-paths.ts';
import type { Destination } from '../../targets/destination.ts';
import type { WatchFront } from '../front.ts';
import { type AppFiles, listAppFiles } from './app-files.ts';
import type { SavePlan } from './apply-plan.ts';
import type { SaveDecision } from './decide-save.ts';
import type { WatchedOutput } from './follow-output.ts';
import type { createImageCleaner } from './image-cleaner.ts';
import { type LiveApp, listImagesOfBuilds, selectLiveApps } from './live-apps.ts';
import { type LiveState, withoutOutputAsSaves } from './live-state.ts';
import { planMembers } from './member-plans.ts';
import { isClusterRemoved, isTemporary } from './outages.ts';
import type { Scheduler } from './scheduler.ts';
import { withoutCopiedOutputAsSaves } from './watched-files.ts';
import {
  type WatchedSources,
  watchConfiguredSources,
  watchImageInputs,
  watchPlannedSources,
  watchPrograms,
} from './watched-sources.ts';

/** What the planning keeps between saves. */
export interface Planner extends WatchedSources, Pick<WatchedOutput, 'followedApps'> {
  destination: Destination;
  front: WatchFront;
  images: ReturnType<typeof createImageCleaner>;
  /** The files of each app. An app whose definition can't be read stays as it was last seen. */
  appFiles: Map<string, AppFiles>;
  /** Where the cluster's apps were defined when the command began. */
  definitionPaths?: readonly string[];
  claim: WatchClaim;
  scheduler: Scheduler;
  live: LiveState;
  /** The apps that any save so far has changed. */
  changedIds?: ReadonlySet<string>;
  /** The only apps that a save may remove, once the user was asked. */
  confirmedRemovals?: Set<string> | undefined;
}

/** Plans a deployment, and from now on watches the files and follows the apps that it has. */
export async function planSave(
  context: OperationContext,
  planner: Planner,
  saved: SaveDecision,
): Promise<{ planned: PlannedDeployment; plan: SavePlan }> {
  const { destination, front, scheduler, live } = planner;
  const startedAt = new Date();
  const options = await front.readPlanOptions(context);
  const items = await watchConfiguredSources(front.configSources, destination, planner, options);
  const knownPaths = (planner.definitionPaths ??= await fetchDefinitionPaths(context, destination));
  let renderedApps = new Map<string, AppFiles>();
  const isolation = createIsolation(context, scheduler, (definitions, imageSet) => {
    for (const { id } of definitions.flatMap((each) => [...each.apps, ...each.groups])) planner.followedApps.add(id);
    const readPaths = definitions.map(({ source }) => resolve(context.cwd, source));
    const project = toProjectPaths([...knownPaths, ...readPaths], destination.cluster?.record.configFile);
    renderedApps = listAppFiles(definitions, imageSet, project);
    watchPlannedSources(context, planner, { definitions, apps: renderedApps.values() }, startedAt);
    front.output.names?.addApps([...renderedApps.keys()]);
    planner.claim.add([...renderedApps.keys()]);
    const newApps = [...renderedApps].filter(([id]) => !planner.appFiles.has(id));
    for (const [id, files] of newApps) planner.appFiles.set(id, files);
    scheduler.dispatch({ kind: 'appsFound', ids: newApps.map(([id]) => id) });
  });
  const keptBuilds = listKeptBuilds(live, saved);
  const kept = new Map([...live.images].filter(([index]) => keptBuilds.has(index)));
  const hasBefore = items.some(({ before }, index) => before !== undefined && !kept.has(index));
  const onImage = (source: ImageSource) => watchImageInputs(planner, source, startedAt, hasBefore);
  const image = { ...options.image, onImage, onBuilt: planner.images.onBuilt, kept };
  // An app that another command has deployed without its live folders gets them back with its next save.
  const deployedInputs = new Map(
    [...scheduler.schedule.deployedInputs].filter(([id]) => !saved.apps.get(id)?.redeploys),
  );
  let liveApps = new Map<string, LiveApp>();
  let builtImages = live.images;
  const planOptions: PlanOptions = {
    ...options,
    image,
    save: {
      outdatedIds: [...scheduler.schedule.outdatedIds],
      ownerIds: saved.owners.flat(),
      watchedIds: new Set(deployedInputs.keys()),
    },
    isolation,
    deployedInputs,
    earlierChangedIds: planner.changedIds,
    async findLiveVersions(loaded) {
      await watchPrograms(planner, loaded, startedAt);
      liveApps = await selectLiveApps(planner, loaded, isolation);
      builtImages = listImagesOfBuilds(loaded.imageSet);
      return mapValues(liveApps, ({ fields }) => fields.version);
    },
  };
  const plan = () =>
    withoutOutputAsSaves(live, keptBuilds, context.signal, () => planDeployment(context, destination, planOptions));
  const planned = await (hasBefore
    ? withoutCopiedOutputAsSaves(planner, [...kept.values()], context.signal, plan)
    : plan());
  live.apps = mapValues(liveApps, ({ build }) => build);
  live.images = builtImages;
  planner.changedIds = new Set([...(planner.changedIds ?? []), ...listChangedIds(planned.changes)]);
  await rejectUnconfirmedRemovals(planned, isolation, planner.confirmedRemovals);
  const fileErrors = new Map([...isolation.files].map(([path, error]) => [resolve(context.cwd, path), error]));
  const planErrors = attributeErrors(planner, renderedApps, fileErrors, isolation.apps);
  const sound = omitFailedApps(planned, isolation, planErrors);
  const hasUnknownApps = [...fileErrors.values()].some((error) => ![...planErrors.values()].includes(error));
  const unknownIds = new Set(hasUnknownApps ? await findUnknownDependencies(planner, sound) : []);
  const plans = planMembers({ ...sound, liveFields: mapValues(liveApps, ({ fields }) => fields) }, [
    ...planErrors.keys(),
    ...unknownIds,
  ]);
  return { planned: sound, plan: { plans, errors: { files: fileErrors, apps: planErrors }, unknownIds, saved } };
}

async function fetchDefinitionPaths(context: OperationContext, { cluster, marathon }: Destination): Promise<string[]> {
  return cluster ? listDefinitionPaths(context, cluster, await fetchWorkloads(marathon).catch(fallBackTo([]))) : [];
}

/** Lists the indexes of the items of `build` that run neither their `before` nor their build. */
function listKeptBuilds({ apps, images }: LiveState, saved: SaveDecision): Set<number> {
  if (saved.isOnlyLive) return new Set(images.keys());
  return new Set([...apps].flatMap(([id, { index }]) => (saved.apps.get(id)?.builds ? [] : index)));
}

function mapValues<K, V, T>(map: ReadonlyMap<K, V>, convert: (value: V) => T): Map<K, T> {
  return new Map([...map].map(([key, value]) => [key, convert(value)]));
}

function createIsolation(
  { signal }: OperationContext,
  scheduler: Scheduler,
  onRendered: FailureIsolation['onRendered'],
): FailureIsolation {
  const builds = new Map(scheduler.schedule.errors.builds);
  return {
    files: new Map(),
    apps: new Map(),
    builds,
    onRendered,
    attempt: (errors, key, work) =>
      work().catch((error: unknown) => {
        if (signal.aborted || isTemporary(error) || isClusterRemoved(error)) throw error;
        errors.set(key, error);
        if (errors === builds) scheduler.dispatch({ kind: 'buildFailed', key, error });
        return undefined;
      }),
  };
}

async function rejectUnconfirmedRemovals(
  { definitions, changes }: PlannedDeployment,
  isolation: FailureIsolation,
  confirmedIds: ReadonlySet<string> | undefined,
): Promise<void> {
  for (const file of confirmedIds ? definitions : []) {
    const ids = changes.filter(({ id, change }) => change === 'remove' && hasGroupOf(file, id)).map(({ id }) => id);
    await isolation.attempt(isolation.files, file.source, async () => assertRemovalsConfirmed(ids, confirmedIds));
  }
}

const hasGroupOf = ({ groups }: Definitions, app: string): boolean => groups.some(({ id }) => isIdInGroup(app, id));

/** Updates the known apps, and returns the error of each one that has failed by itself or with its file. */
function attributeErrors(
  { appFiles }: Planner,
  renderedApps: ReadonlyMap<string, AppFiles>,
  fileErrors: ReadonlyMap<string, unknown>,
  appErrors: ReadonlyMap<string, unknown>,
): Map<string, unknown> {
  const findFileError = ({ definitionFile }: AppFiles) =>
    [...fileErrors].find(([path]) => folderContains(path, definitionFile))?.[1];
  // An app stays with its broken file even if another file defines it too, since the broken one may win.
  const unreadApps = [...appFiles].filter(([, files]) => findFileError(files) !== undefined);
  appFiles.clear();
  for (const [id, files] of [...renderedApps, ...unreadApps]) appFiles.set(id, files);
  const errors = [...appFiles].map(([id, files]) => [id, findFileError(files) ?? appErrors.get(id)] as const);
  return new Map(errors.filter(([, error]) => error !== undefined));
}

function omitFailedApps(
  planned: PlannedDeployment,
  isolation: FailureIsolation,
  planErrors: ReadonlyMap<string, unknown>,
): PlannedDeployment {
  if (isolation.files.size + planErrors.size === 0) return planned;
  const soundFiles = planned.definitions.filter(({ source }) => !isolation.files.has(source));
  const definitions =
    planErrors.size === 0 ? soundFiles : soundFiles.map((file) => selectApps(file, (id) => !planErrors.has(id)));
  const isSound = ({ id, change }: Pick<PlannedChange, 'id' | 'change'>) =>
    !planErrors.has(id) && (change !== 'remove' || soundFiles.some((file) => hasGroupOf(file, id)));
  const steps = [...new Set(planned.batches.flatMap((batch) => batch.steps))].filter(isSound);
  const batches = planBatches(definitions, steps, planned.orderFacts);
  return { ...planned, definitions, batches, changes: planned.changes.filter(isSound) };
}

/** Lists the dependencies that no readable file defines, and that don't run either. */
async function findUnknownDependencies(
  { destination, appFiles }: Planner,
  { definitions }: PlannedDeployment,
): Promise<string[]> {
  const knownIds = [...appFiles.keys(), ...(await fetchDeployedDefinitions(destination.marathon)).keys()];
  const dependencies = definitions.flatMap((file) => allApps(file).flatMap(({ id }) => listDependencies(file, id)));
  return dependencies.filter((root) => !knownIds.some((id) => isIdInGroup(id, root)));
}
