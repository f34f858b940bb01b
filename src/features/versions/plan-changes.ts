import type { AppInput, GroupInput, MarathonClient } from '../../clients/marathon.ts';
import { type DeployedDefinitions, fetchDeployedDefinitions } from '../../clients/workloads.ts';
import { parentOf } from '../../protocols/marathon/definition/path-id.ts';
import type { PodJson } from '../../protocols/marathon/pods.ts';
import { sourceLabels } from '../../protocols/marathon/source-labels.ts';
import type { AppInfo } from '../../protocols/marathon/types.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { ifFound } from '../../support/errors.ts';
import { repositoryOf } from '../../support/text/image-name.ts';
import { sameJson } from '../../support/values/same-json.ts';
import { chooseDeployWording } from '../../support/wording.ts';
import {
  type BuiltImages,
  commitOf,
  hasSameSource,
  labelImages,
  readCodeVersion,
  withPinsOf,
  withSourceOf,
} from '../builds/code-version.ts';
import { mentionsFolder } from '../checkout/named-paths.ts';
import { allApps, appsOfGroup, type Definitions, mapApps, replaceImage } from '../definitions/definition.ts';
import { listRemovedByGroup } from '../definitions/group-removals.ts';
import { imagesOf } from '../definitions/shape.ts';
import type { KeptCode } from './commit-aliases.ts';
import { type AppChange, compareApp, type Difference } from './differences.ts';
import { mayRunUndoneCommit } from './history.ts';

/** Definitions, and what deploying them changes. */
export interface PlannedChanges<D extends Definitions> {
  definitions: D;
  changes: AppChange[];
  /** The code of the apps that stay as they are, which their labels therefore don't name. */
  keptCode: KeptCode[];
}

/**
 * Compares definitions with the running apps. An app or pod that only differs in its source labels, or in the name of
 * an image with the same content, keeps the old labels and name. Its tasks then survive a repeated deployment, a commit
 * of what was already deployed, and a commit to files that it doesn't use.
 * @param isStale whether an app must be replaced although its definition is unchanged
 * @param built the images that were built for the definitions
 * @param snapshot what runs, if the caller has read it for several files
 */
export async function planChanges<D extends Definitions>(
  marathon: MarathonClient,
  unlabelled: D,
  isStale: (app: AppInput, id: string) => boolean = () => false,
  built: BuiltImages = new Map(),
  snapshot?: DeployedDefinitions,
): Promise<PlannedChanges<D>> {
  const definitions = mapApps(unlabelled, (app) => labelImages(app, built));
  const current = snapshot ?? (await fetchDeployedDefinitions(marathon));
  const appChanges: AppChange[] = [
    ...definitions.apps.map((app) => compareApp(current.get(app.id), app)),
    ...(await Promise.all(definitions.groups.map((group) => groupChanges(marathon, group, current)))).flat(),
  ];
  const changes = new Map(appChanges.map((each) => [each.id, each]));
  const outdated = await findOutdated(marathon, definitions, current);
  const keptCode: KeptCode[] = [];
  const plannedDefinitions = mapApps(definitions, (app, id) => {
    const [change, deployed] = [changes.get(id), current.get(id)];
    const renamed = change && deployed ? renamedImages(change, deployed, built) : [];
    const withOldImageName = renamed.reduce((each, { before, after }) => replaceImage(each, after, before), app);
    if (deployed && (isStale(withOldImageName, id) || outdated.has(id))) {
      // A new value of the time label makes Marathon replace the tasks.
      const after = new Date().toISOString();
      const timeDifference: Difference = { path: `labels.${sourceLabels.time}`, kind: 'added', after };
      changes.set(id, { id, change: 'update', differences: [...(change?.differences ?? []), timeDifference] });
      return { ...app, labels: { ...(app.labels as object | undefined), [sourceLabels.time]: after } };
    }
    if (!change || !deployed) return app;
    if (!isUnchanged(change, renamed, app, deployed, definitions.sources))
      return isScaling(change, app) ? withPinsOf(app, deployed) : app;
    keptCode.push({ app: id, running: readCodeVersion(deployed), desired: readCodeVersion(app as object) });
    changes.set(id, { id, change: 'none', differences: [] });
    return withSourceOf(withOldImageName, deployed);
  });
  return { definitions: plannedDefinitions, changes: [...changes.values()], keptCode };
}

/** Only labels the built images. An app that has the same images keeps its pins, since each build may give a new id. */
export async function pinImages<D extends Definitions>(
  marathon: MarathonClient,
  definitions: D,
  built: BuiltImages,
): Promise<D> {
  const current = await fetchDeployedDefinitions(marathon);
  const describeImages = (app: object) => [imagesOf({ ...app }), readCodeVersion(app).contents];
  return mapApps(definitions, (app, id) => {
    const [labelled, deployed] = [labelImages(app, built), current.get(id)];
    const keepsPins = labelled !== app && deployed && sameJson(describeImages(labelled), describeImages(deployed));
    return keepsPins ? withPinsOf(labelled, deployed) : labelled;
  });
}

/** Whether Marathon would keep a pinned app's tasks, unless its pins change. A new time label replaces them anyway. */
function isScaling({ differences }: AppChange, app: AppInput): boolean {
  const { deployedAt, imageIds } = readCodeVersion(app as object);
  return imageIds.size > 0 && !deployedAt && differences.every(({ path }) => /^(scaling\.)?instances$/.test(path));
}

/** Finds apps whose files have changed without git noticing, or whose tasks may run other files since a rollback. */
async function findOutdated(marathon: MarathonClient, definitions: Definitions, current: DeployedDefinitions) {
  const outdatedIds = new Set<string>();
  const check = async ({ id, definition }: ReturnType<typeof allApps>[number]) => {
    const deployed = current.get(id);
    if (!deployed || !definitions.sources || !mentionsFolder(definitions.sources, definition)) return;
    const desired = definition as unknown as AppInfo;
    const isOutdated = hasSameSource(deployed, desired)
      ? commitOf(deployed) !== undefined && (await ifFound(mayRunUndoneCommit(marathon, deployed)))
      : commitOf(deployed) === commitOf(desired);
    if (isOutdated) outdatedIds.add(id);
  };
  await Promise.all(allApps(definitions).map(check));
  return outdatedIds;
}

/**
 * Returns notes about unchanged apps that run files from a folder without git, where changes to files can't be
 * detected.
 */
export function describeUntrackedSources({
  definitions,
  changes,
}: Omit<PlannedChanges<Definitions & { isUnversioned?: boolean }>, 'keptCode'>): string[] {
  const { sources, isUnversioned } = definitions;
  if (!isUnversioned || !sources) return [];
  const unchangedIds = new Set(changes.filter(({ change }) => change === 'none').map(({ id }) => id));
  return allApps(definitions)
    .filter(({ id, definition }) => unchangedIds.has(id) && mentionsFolder(sources, definition))
    .map(({ id }) => {
      const remedy = chooseDeployWording({
        deploy: adaptCommands`run \`devcluster restart-app ${id}\``,
        save: `save one again for ${id}`,
      });
      return `If you changed files in ${sources}, ${remedy}: without a git commit there, they aren't compared.`;
    });
}

interface RenamedImage extends Difference {
  before: string;
  after: string;
}

/** The differences that are only another name for an image with the same content. */
function renamedImages({ differences }: AppChange, deployed: AppInfo | PodJson, built: BuiltImages): RenamedImage[] {
  const { contents } = readCodeVersion(deployed);
  const isRenamed = (each: Difference): each is RenamedImage =>
    /^container\.docker\.image$|^containers\.\d+\.image\.id$/.test(each.path) &&
    contents.includes(built.get(String(each.after))?.content ?? '') &&
    repositoryOf(String(each.before)) === repositoryOf(String(each.after));
  return differences.filter(isRenamed);
}

/** Whether the app's tasks can stay. Another source only matters to an app that runs files from the source folder. */
function isUnchanged(
  { differences }: AppChange,
  renamed: readonly Difference[],
  app: AppInput,
  deployed: AppInfo | PodJson,
  sources: string | undefined,
): boolean {
  const others = differences.filter((each) => !renamed.includes(each));
  const isSource = ({ path }: Difference) => path === `labels.${sourceLabels.commit}`;
  const hasOtherFiles = sources && mentionsFolder(sources, app) && !hasSameSource(deployed, app as unknown as AppInfo);
  return others.length === 0 || (others.every(isSource) && !hasOtherFiles);
}

async function groupChanges(
  marathon: MarathonClient,
  group: GroupInput,
  current: DeployedDefinitions,
): Promise<AppChange[]> {
  const desired = appsOfGroup(group);
  const before = await ifFound(marathon.group(group.id));
  return [
    ...desired.map(({ id, definition }) => compareApp(current.get(id), { ...definition, id }, parentOf(id))),
    ...(before ? listRemovedByGroup(group, before) : []).map(
      (id): AppChange => ({ id, change: 'remove', differences: [] }),
    ),
  ];
}
