// Prepares the change that replaces a failed upgrade, so that Marathon 1.9 to 1.11 keeps the healthy tasks. The commands, the
// library and the console's page all use this.
//
// The failed version's tasks are wiped while its deployment still holds the lock. Marathon forgets them at once, and
// launches no others until an old task ends. If the change never follows, the old tasks keep running. Neither a plain kill
// nor a forced cancellation will do, since both start Marathon's scale check, which stops running tasks first.
// `instances` is never raised to cover the surplus, since a command that dies would leave the app too large.

import { sleep } from '#support/async/retry';
import { DevclusterError, messageOf } from '#support/errors';
import { sameJson } from '#support/values/same-json';
import { omitResponseFields } from '../marathon/app-fields.ts';
import { listFixedHostPorts } from '../marathon/fixed-ports.ts';
import { findKillOrder } from '../marathon/known-version.ts';
import type { AppInfo, AppJson, DeploymentInfo, MarathonInfo } from '../marathon/types.ts';
import { findSurplus, type UpgradeState } from '../marathon/upgrade-surplus.ts';
import { declaresPersistentVolume, listTasks } from '../marathon/workload.ts';

export interface UpgradeEffects {
  info(): Promise<MarathonInfo>;
  deployments(): Promise<DeploymentInfo[]>;
  queue(): Promise<UpgradeState['queue']>;
  /** Fetches the app with its tasks. The result is undefined if there is no such app. */
  findApp(id: string): Promise<AppInfo | undefined>;
  /** The result is undefined if Marathon no longer has the version. */
  findVersion(id: string, version: string): Promise<AppJson | undefined>;
  /** Sends `POST /v2/tasks/delete?wipe=true`, which also destroys the tasks' persistent volumes. */
  wipeTasks(ids: readonly string[]): Promise<unknown>;
  /** Lists the app's tasks that Marathon is stopping. Only the embedded one tells, so any other has to be waited for. */
  listStoppingTasks?: ((id: string) => Promise<string[]>) | undefined;
}

export interface WipeOptions {
  /** On the clock of `performance.now()`. */
  deadline: number;
  signal?: AbortSignal | undefined;
  /** Whether a request got no response, so that the next reading has to show what it did. */
  isUnanswered?(error: unknown): boolean;
  /** The ids of the instances that events have shown as scheduled, by their apps. */
  scheduledIds?: ReadonlyMap<string, ReadonlySet<string>> | undefined;
  /**
   * Whether the deployment is only cancelled. A restart's tasks then stay: they run the same definition as the old ones,
   * and so may get ready at any moment, which would cost an old task too.
   */
  isCancellation?: boolean;
}

export interface WipeResult {
  /** The apps that have lost tasks. */
  wipedIds: string[];
  /** The apps that keep a surplus of instances which wait for room, since their ids are unknown. */
  queuedIds: string[];
}

/** The state of the work on one app. */
interface AppWipe extends WipeOptions {
  effects: UpgradeEffects;
  id: string;
  /** The tasks that a wipe was sent for. None is sent again, even if the response was lost. */
  wipedIds: Set<string>;
  wipeCount: number;
  /** The versions that were read. Those that Marathon has dropped are undefined. */
  versions: Map<string, AppJson | undefined>;
  /** Since when only instances in the launch queue have been too many. */
  queuedSince?: number | undefined;
  /** The latest reading. */
  app?: AppInfo | undefined;
}

const pollIntervalMs = 200;
/** An instance that has room gets its task, and so its id, within this time. Any other is left in the queue. */
const launchWaitMs = 3000;
/** Marathon 1.11 launches new tasks once for each old one that ends. A lenient embedded one does so after every wipe. */
const maxExtraWipes = 3;

/**
 * Wipes the failed tasks of the apps whose upgrades are unfinished, and waits for the old tasks that are stopping, unless
 * Marathon can forget those too.
 * @param ids the apps that the next change replaces
 * @throws DevclusterError UPGRADE_NOT_REPLACED, after which the change must not be sent
 */
export async function wipeFailedUpgrades(
  effects: UpgradeEffects,
  ids: readonly string[],
  options: WipeOptions,
): Promise<WipeResult> {
  const wipes = ids.map(
    (id): AppWipe => ({ ...options, effects, id, wipedIds: new Set(), wipeCount: 0, versions: new Map() }),
  );
  try {
    if (ids.length === 0 || !findKillOrder((await effects.info()).version)) return { wipedIds: [], queuedIds: [] };
    const keepTrying = (error: unknown) =>
      options.isUnanswered?.(error) && performance.now() < options.deadline ? false : Promise.reject(error);
    // All apps are read in every round, since one may get new tasks while another is waited for.
    while (!(await advanceWipes(effects, wipes).catch(keepTrying))) {
      if (performance.now() > options.deadline) throw new Error("the upgrade's extra tasks haven't ended in time");
      await sleep(pollIntervalMs, options.signal);
    }
  } catch (error) {
    throw options.signal?.aborted ? error : createUnreplacedError(wipes, error);
  }
  return {
    wipedIds: wipes.filter(({ wipeCount }) => wipeCount > 0).map(({ id }) => id),
    queuedIds: wipes.filter(({ queuedSince }) => queuedSince !== undefined).map(({ id }) => id),
  };
}

/** @returns whether the change may be sent now */
async function advanceWipes(effects: UpgradeEffects, wipes: readonly AppWipe[]): Promise<boolean> {
  const results: boolean[] = [];
  for (const wipe of wipes) {
    // The queue is read before the tasks, so that an instance that is launched meanwhile isn't missed.
    const queue = await effects.queue();
    wipe.app = await effects.findApp(wipe.id);
    const state = wipe.app && { app: wipe.app, queue, deployments: await effects.deployments() };
    results.push(!state || (await advanceWipe(wipe, { ...state, scheduledIds: wipe.scheduledIds?.get(wipe.id) })));
  }
  return results.every(Boolean);
}

async function advanceWipe(wipe: AppWipe, state: UpgradeState): Promise<boolean> {
  const surplus = findSurplus(state);
  if (!surplus?.hasExtraInstances) wipe.queuedSince = undefined;
  if (!surplus || wipe.wipeCount > state.app.instances + maxExtraWipes) return true;
  // A task that gets ready between the reading and the wipe costs an old one, so nothing else may lie between them.
  if (await readNewVersions(wipe, state.app)) return false;
  if (hasVolumes(wipe, state.app) || (wipe.isCancellation && isRestart(wipe, state.app))) return true;
  const taskIds = surplus.failedTaskIds.filter((id) => !wipe.wipedIds.has(id));
  if (taskIds.length > 0) {
    wipe.signal?.throwIfAborted();
    for (const id of taskIds) wipe.wipedIds.add(id);
    wipe.wipeCount++;
    await wipe.effects.wipeTasks(taskIds);
  }
  if (taskIds.length === 0 && surplus.hasExtraTasks) await forgetStoppingTasks(wipe);
  if (taskIds.length > 0 || surplus.hasExtraTasks) {
    wipe.queuedSince = undefined;
    return false;
  }
  if (!surplus.hasExtraInstances) return true;
  wipe.queuedSince ??= performance.now();
  return performance.now() - wipe.queuedSince >= launchWaitMs;
}

/** The tasks keep their time to stop. One is waited for if the next task may need its port, or write to its volume. */
async function forgetStoppingTasks(wipe: AppWipe): Promise<void> {
  const { effects, id, versions, wipedIds, signal } = wipe;
  const sharesNothing = (app: AppJson | undefined) =>
    app !== undefined &&
    listFixedHostPorts(app).length === 0 &&
    !app.container?.volumes?.some((volume) => 'mode' in volume && volume.mode === 'RW');
  if (!effects.listStoppingTasks || ![...versions.values()].every(sharesNothing)) return;
  const taskIds = (await effects.listStoppingTasks(id)).filter((each) => !wipedIds.has(each));
  if (taskIds.length === 0) return;
  signal?.throwIfAborted();
  for (const each of taskIds) wipedIds.add(each);
  await effects.wipeTasks(taskIds);
}

/** @returns whether a task had a version that wasn't known yet */
async function readNewVersions({ effects, versions }: AppWipe, app: AppInfo): Promise<boolean> {
  const all = [app, ...(app.tasks ?? [])].flatMap(({ version }) => version ?? []);
  const unknown = new Set(all.filter((version) => !versions.has(version)));
  for (const version of unknown) versions.set(version, await effects.findVersion(app.id, version));
  return unknown.size > 0;
}

/**
 * Whether any version that still has instances has a persistent volume. Such an app has no surplus. A task names its
 * volumes even if it has ended, or if Marathon has dropped its version.
 */
function hasVolumes({ versions }: AppWipe, app: AppInfo): boolean {
  const definitions = [app, ...versions.values()].filter((each) => each !== undefined);
  return (
    definitions.some(declaresPersistentVolume) || (app.tasks ?? []).some(({ localVolumes }) => localVolumes?.length)
  );
}

/** Whether all tasks have the app's present definition. */
function isRestart({ versions }: AppWipe, { version: current, tasks = [] }: AppInfo): boolean {
  const [first, ...others] = [current, ...tasks.flatMap(({ version }) => version ?? [])].map((each) =>
    versions.get(each),
  );
  const toConfiguration = (app: AppJson) => ({ ...omitResponseFields(app), instances: 0 });
  return others.every((other) => first && other && sameJson(toConfiguration(first), toConfiguration(other)));
}

function createUnreplacedError(wipes: readonly AppWipe[], cause: unknown): DevclusterError {
  const states = wipes.flatMap(({ id, app }) => {
    const working = app && listTasks(app).filter((task) => task.state === 'TASK_RUNNING' && task.isHealthy !== false);
    return working ? `${id} has ${working.length} of ${app.instances} healthy tasks, and its upgrade goes on.` : [];
  });
  const ids = wipes.map(({ id }) => id).join(', ');
  const message = `The change wasn't sent, since it could stop healthy tasks of ${ids}: ${messageOf(cause)}`;
  return new DevclusterError('deployment', 'UPGRADE_NOT_REPLACED', [message, ...states].join('\n'), {
    hint: 'Try again, with a longer timeout if old tasks are slow to stop. If one never ends, stop the deployment in the console.',
    cause,
  });
}
