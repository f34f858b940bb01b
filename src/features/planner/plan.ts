/**
 * Decides what a command does to each app and pod. Every reason for a restart is in `listReasons`, and everything in this
 * file is pure.
 *
 * Marathon replaces an app's tasks if any label changes. So an app without a reason is sent with the source labels and the
 * image names that it runs with.
 */

import { type AppField, appFields } from '#protocols/marathon/app-fields';
import { parentOf } from '#protocols/marathon/definition/path-id';
import { type PodJson, podFieldsKeepingTasks } from '#protocols/marathon/pods';
import { sourceLabels } from '#protocols/marathon/source-labels';
import type { AppInfo } from '#protocols/marathon/types';
import { isSentInParts } from '#protocols/marathon/upstream-rules/groups';
import { repositoryOf } from '#support/text/image-name';
import {
  type BuiltImages,
  commitOf,
  hasSameSource,
  labelImages,
  readCodeVersion,
  withSourceOf,
} from '../builds/code-version.ts';
import {
  type Definitions,
  isPod,
  listFolderApps,
  mapApps,
  readInstanceCount,
  replaceImage,
  withInstances,
} from '../definitions/definition.ts';
import { divideOmittedMembers } from '../definitions/keep-members.ts';
import { readLiveVersion, removeLiveFields } from '../definitions/live-fields.ts';
import { imagesOf, namesNoPort, type WorkloadDefinition, type WorkloadFields } from '../definitions/shape.ts';
import { compareApp, type Difference, differencesOf } from '../versions/differences.ts';
import { keepStoredForms } from '../versions/equivalent-values.ts';
import { toStoredForm } from './dropped-fields.ts';
import { identifyInputs } from './inputs.ts';
import type { Action, AppPlan, DesiredApp, Observation, Policy, RunningState } from './types.ts';

/**
 * Plans the apps and pods of a file, and the removals by its groups.
 * @returns also the file as it is to be sent, and the members that stay although its groups lack them
 */
export function planFile<D extends Definitions>(
  { file, images = new Map() }: { file: D; images?: BuiltImages },
  running: RunningState,
  policy: Policy,
): { definitions: D; plans: AppPlan[]; omittedIds: string[] } {
  const folderApps = listFolderApps(file);
  const plans: AppPlan[] = [];
  const omittedIds: string[] = [];
  const planMember = (app: WorkloadDefinition, id: string, isSplitOff = false) => {
    const group = file.apps.includes(app) ? undefined : parentOf(id);
    const definition = labelImages(app, images);
    const runsFromFolder = folderApps.includes(id);
    const plan = planApp({ id, definition, group, isSplitOff, images, runsFromFolder }, running, policy);
    plans.push(plan);
    return plan.definition;
  };
  const { apps } = mapApps({ ...file, groups: [] }, planMember);
  const groups = file.groups.flatMap((group) => {
    const planned = mapApps({ ...file, apps: [], groups: [group] }, (app, id) =>
      planMember(app, id, isSentInParts(group)),
    );
    const { keptIds, removedIds } = divideOmittedMembers(group, running.groups?.get(group.id), policy.mustStay);
    omittedIds.push(...keptIds);
    for (const id of removedIds)
      plans.push({ id, change: 'remove', differences: [], action: createAction('remove', running.apps.get(id)) });
    return planned.groups;
  });
  return { definitions: { ...file, apps, groups }, plans, omittedIds };
}

/** An app that exists, with what differs in its desired definition. */
interface Comparison extends DesiredApp {
  current: AppInfo | PodJson;
  policy: Policy;
  differences: Difference[];
  /** The differences without the commit's label, and without new names for the same images. */
  fieldChanges: Difference[];
  /** The desired definition, with the labels and image names that keep the tasks. */
  keptDefinition: WorkloadDefinition;
  isObserved(observation: Observation): boolean;
}

type SentPlan = AppPlan & { definition: WorkloadDefinition };

/** These show new code or values that an app's inputs may miss. */
const signsOfNewCode: readonly Observation[] = [
  'fileSaved',
  'folderUnreadable',
  'folderUnversioned',
  'imageReplaced',
  'otherFilesStarted',
  'secretChanged',
];

/** An app is compared without its live fields, so that gaining or losing them alone makes none of its jobs due. */
export function planApp(desired: DesiredApp, running: RunningState, policy: Policy): SentPlan {
  const { id, definition, group } = desired;
  const current = running.apps.get(id);
  const [runningLive, desiredLive] = [current && readLiveVersion(current), policy.liveVersions?.get(id)];
  // An edit of a running app, such as `scale`, has the live fields in its definition.
  if (!current || !(runningLive || desiredLive) || readLiveVersion(definition))
    return planWithInputs(desired, running, policy);
  const apps = new Map([[id, removeLiveFields(current, definition)]]);
  const { keptCode: _, ...plan } = planWithInputs(desired, { ...running, apps }, policy);
  if (runningLive?.id === desiredLive?.id) return plan;
  const isLeftAlone = plan.change === 'none' && policy.deployedInputs && plan.inputs === policy.deployedInputs.get(id);
  if (isLeftAlone) return { ...plan, keepsOutsideChange: true };
  const reasons = [...plan.action.reasons, desiredLive ? 'it gets its live folders' : 'its live folders are dropped'];
  const action = { ...createAction('replace', current, plan.definition), reasons };
  const { differences } = desiredLive ? plan : compareApp(current, { ...plan.definition, id }, group);
  return { ...plan, change: 'update', differences, action };
}

/** For a save, a rerun and `run --attach`, an app whose inputs are unchanged stays as other commands have left it. */
function planWithInputs(desired: DesiredApp, running: RunningState, policy: Policy): SentPlan {
  const plan = planDifferences(desired, running, policy);
  const { id, definition, change } = plan;
  const inputs = identifyInputs(desired, policy.liveVersions?.get(id)?.id);
  if (!policy.deployedInputs) return { ...plan, inputs };
  const hasNewCode = signsOfNewCode.some((sign) => running.observations?.[sign]?.includes(id));
  const current = running.apps.get(id);
  const mayStay = inputs === policy.deployedInputs.get(id) && !policy.brokenIds?.includes(id);
  if (!current || change === 'none' || !mayStay) return { ...plan, inputs };
  if (hasNewCode) {
    // If the files are known to be the same, the app is only restarted, which undoes no `scale` or `stop`.
    const hasSameFiles = desired.definition.labels?.[sourceLabels.files] !== undefined;
    if (!hasSameFiles || readInstanceCount(current) === readInstanceCount(definition)) return { ...plan, inputs };
    const scaled = withInstances(desired.definition, readInstanceCount(current));
    return { ...planDifferences({ ...desired, definition: scaled }, running, policy), inputs };
  }
  const action = createAction('keep', current, current);
  return { id, change: 'none', differences: [], action, definition, inputs, keepsOutsideChange: true };
}

function planDifferences(desired: DesiredApp, running: RunningState, policy: Policy): SentPlan {
  const { id, definition } = desired;
  const current = running.apps.get(id);
  if (!current)
    return { id, change: 'create', differences: [], definition, action: createAction('create', undefined, definition) };
  const isSentInGroup = desired.group !== undefined && !desired.isSplitOff;
  const keepsExecutorResources = isSentInGroup || current.executorResources !== undefined;
  const storable = running.dropsFields ? toStoredForm(definition, keepsExecutorResources) : definition;
  const comparison = compare({ ...desired, definition: storable }, current, running, policy);
  const reasons = listReasons(comparison);
  const plan =
    reasons.length > 0
      ? { ...planReplacement(comparison, reasons), ...describeReplacement(comparison, reasons) }
      : planSameTasks(comparison);
  const isReplacedAnyway = reasons.some(({ isGuess }) => !isGuess) || comparison.isObserved('upgradeCancelled');
  const awaitsBuild = imagesOf(definition).some((name) => desired.images?.get(name)?.isPending);
  return { ...plan, action: { ...plan.action, dependsOnBuild: awaitsBuild && !isReplacedAnyway } };
}

interface Reason {
  text: string;
  /** Whether the definition doesn't show it, so that only a new time label makes Marathon replace the tasks. */
  isHidden?: boolean;
  isAboutFiles?: boolean;
  /** Whether it only holds if a build gives an image other content. */
  isGuess?: boolean;
}

/** Lists why an app needs new tasks. */
function listReasons(comparison: Comparison): Reason[] {
  const { policy, isObserved } = comparison;
  const reasons = [
    ...(policy.restarts ? [{ text: 'it is restarted' }] : []),
    ...listFieldReasons(comparison),
    ...listImageReasons(comparison),
    ...(isObserved('secretChanged') ? [{ text: 'one of its secrets has changed', isHidden: true }] : []),
    ...listFileReasons(comparison).map((reason) => ({ ...reason, isAboutFiles: true })),
  ];
  return reasons.length > 0 || comparison.fieldChanges.length === 0 ? reasons : listScalingObstacles(comparison);
}

function listFieldReasons({ fieldChanges, images, current }: Comparison): Reason[] {
  const hasKnownContent = readCodeVersion(current).contents.length > 0;
  return fieldChanges.filter(replacesTasks).map((difference) => {
    const image = isNewTag(difference) ? images?.get(String(difference.after)) : undefined;
    if (image) return { text: imageReason, isGuess: hasKnownContent && image.isPending === true };
    return { text: isLabel(difference, 'image') ? imageReason : `${difference.path} changes` };
  });
}

const imageReason = 'its image has changed';

function listImageReasons({ keptDefinition, images, isObserved }: Comparison): Reason[] {
  const isRebuilt = imagesOf(keptDefinition).some((name) => images?.get(name)?.isRebuilt);
  return isRebuilt || isObserved('imageReplaced') ? [{ text: imageReason, isHidden: true }] : [];
}

function listFileReasons({ current, definition, runsFromFolder, isObserved }: Comparison): Reason[] {
  if (isObserved('fileSaved')) return [{ text: 'one of its files was saved', isHidden: true }];
  if (!runsFromFolder) return [];
  if (isObserved('folderUnreadable')) return [{ text: "git can't compare its files", isHidden: true }];
  if (isObserved('folderUnversioned'))
    return [{ text: 'it runs from a folder outside git, or without a commit', isHidden: true }];
  if (!hasSameSource(current, definition) && !isObserved('onlyOutputChanged')) {
    // The commit's label misses what git overlooks, such as a file's mode.
    const isHidden = commitOf(current) === commitOf(definition);
    return [{ text: 'the folder that it runs from has changed', isHidden }];
  }
  return isObserved('otherFilesStarted') ? [{ text: 'a task has started from other files', isHidden: true }] : [];
}

/** Lists why an app can't keep its tasks, although its changed fields would allow that. */
function listScalingObstacles(comparison: Comparison): Reason[] {
  const { current, definition, keptDefinition, group, policy, isObserved } = comparison;
  if (policy.recordsCommitsInLabels && isObserved('definitionCommitted'))
    return [{ text: "a target records the definition's new commit in a label" }];
  // Without a container, nothing has kept the image with the earlier name from being pruned.
  if (readInstanceCount(current) === 0 && imagesOf(definition).join() !== imagesOf(keptDefinition).join())
    return [{ text: 'its image has a new name' }];
  if (group !== undefined) return [];
  if (isPod(current) && readInstanceCount(current) === readInstanceCount(definition))
    return [{ text: 'Marathon restarts a pod at any change but scaling' }];
  if ('healthChecks' in current && current.healthChecks?.some(namesNoPort))
    return [{ text: 'Marathon adds a portIndex to its health check' }];
  return [];
}

function describeReplacement(comparison: Comparison, reasons: Reason[]): Pick<AppPlan, 'isForSave' | 'hasSameSource'> {
  const { current, definition, fieldChanges, isObserved } = comparison;
  const [before, after] = [current, definition].map(({ labels }) => labels?.[sourceLabels.files]);
  const isOnlyAboutFiles = fieldChanges.length === 0 && reasons.every(({ isAboutFiles }) => isAboutFiles);
  return {
    ...(isObserved('fileSaved') && { isForSave: true }),
    ...(isOnlyAboutFiles && before !== undefined && before === after && { hasSameSource: true }),
  };
}

function planReplacement({ id, current, definition, differences, policy }: Comparison, reasons: Reason[]): SentPlan {
  const texts = [...new Set(reasons.map(({ text }) => text))];
  const action = { ...createAction('replace', current, definition), reasons: texts };
  if (!reasons.some(({ isHidden }) => isHidden)) {
    // Pods have no route for a restart, and the upstream Marathon keeps their instances unless a difference replaces them.
    const needsLabel = isPod(current) && (policy.restarts || !differences.some(replacesTasks));
    const sent = needsLabel ? forceNewTasks(definition, policy.now, 'restarted') : definition;
    return { id, change: 'update', differences, action, definition: sent };
  }
  const time: Difference = { path: `labels.${sourceLabels.time}`, kind: 'added', after: policy.now.toISOString() };
  const relabelled = forceNewTasks(definition, policy.now);
  return { id, change: 'update', differences: [...differences, time], action, definition: relabelled };
}

function planSameTasks(comparison: Comparison): SentPlan {
  const { id, current, definition, fieldChanges, isObserved } = comparison;
  const [before, after] = [readInstanceCount(current), readInstanceCount(definition)];
  // The deployment restarts a cancelled upgrade at its end, so the definition needn't change for that.
  const action = isObserved('upgradeCancelled')
    ? { ...createAction('replace', current, definition), reasons: ['its last upgrade was cancelled'] }
    : createAction(before === after ? 'keep' : 'scale', current, definition);
  const keptCode = {
    app: id,
    running: readCodeVersion(current),
    desired: readCodeVersion(definition),
    instances: after,
    scaledVersion: before === after ? undefined : current.version,
  };
  return {
    id,
    change: fieldChanges.length > 0 ? 'update' : 'none',
    differences: fieldChanges,
    action,
    definition: comparison.keptDefinition,
    keptCode,
  };
}

function compare(desired: DesiredApp, current: AppInfo | PodJson, running: RunningState, policy: Policy): Comparison {
  const { id, definition, group, images } = desired;
  const { differences } = compareApp(current, { ...definition, id }, group);
  const { contents } = readCodeVersion(current);
  const renamings = differences.filter(
    (each) => isNewTag(each) && contents.includes(images?.get(String(each.after))?.content ?? ''),
  );
  const withRunningImages = renamings.reduce(
    (app, { before, after }) => replaceImage(app, String(after), String(before)),
    definition,
  );
  return {
    ...desired,
    current,
    policy,
    differences,
    fieldChanges: differences.filter((each) => !isLabel(each, 'commit') && !renamings.includes(each)),
    keptDefinition: withSourceOf(keepStoredForms(withRunningImages, current), current),
    isObserved: (observation) => running.observations?.[observation]?.includes(id) === true,
  };
}

/**
 * Returns the action that Marathon takes when it is sent exactly this definition, or a removal if there is none.
 * @param restarts whether the request replaces the tasks even without a difference
 */
export function predictAction(
  current: AppInfo | PodJson | undefined,
  sent: WorkloadDefinition | undefined,
  restarts: boolean,
): Action {
  if (!current || !sent) return createAction(sent ? 'create' : 'remove', current, sent);
  if (restarts || differencesOf(current, sent, parentOf(sent.id)).some(replacesTasks))
    return createAction('replace', current, sent);
  return createAction(readInstanceCount(current) === readInstanceCount(sent) ? 'keep' : 'scale', current, sent);
}

function createAction(kind: Action['kind'], current: WorkloadFields | undefined, desired?: WorkloadFields): Action {
  const instances = {
    before: current ? readInstanceCount(current) : 0,
    after: desired ? readInstanceCount(desired) : 0,
  };
  return { kind, instances, reasons: [], dependsOnBuild: false };
}

/** Whether Marathon replaces the tasks when it is sent this difference. */
export function replacesTasks({ path }: Difference): boolean {
  const field = (appFields as Readonly<Record<string, AppField | undefined>>)[path.split('.')[0]!];
  return !field?.keepsTasks && !podFieldsKeepingTasks.test(path);
}

/** A new value of a label makes Marathon replace the tasks. Later plans count neither of these labels as a change. */
export function forceNewTasks(
  definition: WorkloadDefinition,
  now: Date,
  label: 'time' | 'restarted' = 'time',
): WorkloadDefinition {
  return { ...definition, labels: { ...definition.labels, [sourceLabels[label]]: now.toISOString() } };
}

const isLabel = ({ path }: Difference, name: keyof typeof sourceLabels): boolean =>
  path === `labels.${sourceLabels[name]}`;

const isNewTag = ({ path, before, after }: Difference): boolean =>
  /^container\.docker\.image$|^containers\.\d+\.image\.id$/.test(path) &&
  repositoryOf(String(before)) === repositoryOf(String(after));
