/**
 * The steps by which commands and the console remove apps and pods from upstream agents, which delete a destroyed volume.
 * The apps are stopped first, and the sidecars clone their volumes for the trash. No step changes a volume, so an
 * interruption leaves at worst a stopped app with all of its data, and needs no journal.
 */

import { DevclusterError } from '../support/errors.ts';
import { fallBackTo } from '../support/ignored-errors.ts';
import { countDesiredInstances, definitionOf, type Workload } from './marathon/workload.ts';

/** An app or pod as it was before the removal. */
interface RemovedWorkload {
  id: string;
  instances: number;
}

export interface RemovalEffects<App> {
  signal: AbortSignal;
  fetchWorkloads(): Promise<Workload[]>;
  /** Scales the app to 0, and waits until `startApp` is safe. */
  stopApp(app: App): Promise<void>;
  cloneVolumes(app: App): Promise<void>;
  /** Scales the app back to its earlier instances. */
  startApp(app: App, current: Workload): Promise<void>;
  /** Whether the error proves that Marathon hasn't stored the change. */
  isRefusal(error: unknown): boolean;
  /** Is called if an app's data can't be kept. @returns whether the removal goes on nevertheless */
  acceptLoss?(app: App, error: unknown): boolean;
}

export interface UpstreamRemoval<App> {
  effects: RemovalEffects<App>;
  /** The apps that this removal may have scaled to 0. */
  scaled: Set<App>;
  /** Those of them that a failure starts again. */
  restartable: Set<App>;
}

export function createRemoval<App>(effects: RemovalEffects<App>): UpstreamRemoval<App> {
  return { effects, scaled: new Set(), restartable: new Set() };
}

/** Prepares the apps' data for the trash. After a failure, the caller calls `undoStops`. */
export async function stopAndClone<App extends RemovedWorkload>(
  removal: UpstreamRemoval<App>,
  apps: readonly App[],
): Promise<void> {
  const { effects } = removal;
  const stoppedApps = await runForEachApp(effects, apps, (app) => stopIfRunning(removal, app));
  const versions = await fetchStoppedVersions(effects);
  const clonedApps = await runForEachApp(effects, stoppedApps, effects.cloneVolumes);
  // A start would have outdated the clones.
  const laterVersions = await fetchStoppedVersions(effects);
  await runForEachApp(effects, clonedApps, async (app) => {
    if (versions.has(app.id) && laterVersions.get(app.id) === versions.get(app.id)) return;
    removal.scaled.delete(app);
    throw new DevclusterError('conflict', 'VOLUMES_DIFFER', `Somebody has changed ${app.id} meanwhile`, {
      hint: 'Run the command again.',
    });
  });
}

/** Follows the request that removes the apps, since its result decides whether they may be started again. */
export async function trackSubmission<App, T>(removal: UpstreamRemoval<App>, submission: Promise<T>): Promise<T> {
  // Marathon may store the removal without responding. A start would then outdate the clones, or create an empty pod.
  const { restartable } = removal;
  removal.restartable = new Set();
  try {
    const result = await submission;
    removal.scaled.clear();
    return result;
  } catch (error) {
    if (removal.effects.isRefusal(error)) removal.restartable = restartable;
    throw error;
  }
}

/** Scales each stopped app back if that is safe. */
export function undoStops<App extends RemovedWorkload>(
  removal: UpstreamRemoval<App>,
): Promise<{ app: App; hasStarted: boolean }[]> {
  const apps = [...removal.scaled];
  removal.scaled.clear();
  return Promise.all(
    apps.map(async (app) => ({ app, hasStarted: await startIfSafe(removal, app).catch(fallBackTo(false)) })),
  );
}

/** @returns the apps for which the step has succeeded */
async function runForEachApp<App>(
  { signal, acceptLoss }: RemovalEffects<App>,
  apps: readonly App[],
  step: (app: App) => Promise<void>,
): Promise<App[]> {
  const succeeded: App[] = [];
  for (const app of apps) {
    signal.throwIfAborted();
    try {
      await step(app);
      succeeded.push(app);
    } catch (error) {
      signal.throwIfAborted();
      if (!acceptLoss?.(app, error)) throw error;
    }
  }
  signal.throwIfAborted();
  return succeeded;
}

async function stopIfRunning<App extends RemovedWorkload>(removal: UpstreamRemoval<App>, app: App): Promise<void> {
  if (app.instances === 0) return;
  const { effects, scaled } = removal;
  scaled.add(app);
  try {
    await effects.stopApp(app);
  } catch (error) {
    // The refusal may be that of a later request, which only followed the stop.
    if (effects.isRefusal(error) && (await isUnscaled(effects, app).catch(fallBackTo(false)))) scaled.delete(app);
    throw error;
  }
  removal.restartable.add(app);
}

async function isUnscaled<App extends RemovedWorkload>(effects: RemovalEffects<App>, { id }: App): Promise<boolean> {
  return !(await fetchStoppedVersions(effects)).has(id);
}

async function startIfSafe<App extends RemovedWorkload>(removal: UpstreamRemoval<App>, app: App): Promise<boolean> {
  if (!removal.restartable.has(app)) return false;
  const current = (await fetchStoppedWorkloads(removal.effects)).find(({ id }) => id === app.id);
  if (current) await removal.effects.startApp(app, current);
  return current !== undefined;
}

async function fetchStoppedWorkloads<App>(effects: RemovalEffects<App>): Promise<Workload[]> {
  return (await effects.fetchWorkloads()).filter((each) => countDesiredInstances(each) === 0);
}

async function fetchStoppedVersions<App>(effects: RemovalEffects<App>): Promise<Map<string, string>> {
  return new Map((await fetchStoppedWorkloads(effects)).map((each) => [each.id, definitionOf(each).version]));
}
