// Gathers what `decideSave` needs to know: where the saved files lie, and the condition of the apps that mount them.
import { relative } from 'node:path';
import { parentOf } from '#protocols/marathon/definition/path-id';
import type { AppInfo } from '#protocols/marathon/types';
import { ifFound } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { readCodeVersion } from '../../builds/code-version.ts';
import { withoutIgnored } from '../../checkout/ignored.ts';
import type { OperationContext } from '../../context.ts';
import { readInstanceCount, withInstances } from '../../definitions/definition.ts';
import { readLiveVersion } from '../../definitions/live-fields.ts';
import type { WorkloadDefinition } from '../../definitions/shape.ts';
import { planApp } from '../../planner/plan.ts';
import type { Destination } from '../../targets/destination.ts';
import type { AppFiles } from './app-files.ts';
import type { LiveCondition, SavedFile, WatchedApp } from './decide-save.ts';
import {
  findLiveFolder,
  isFolder,
  type LiveBuild,
  listLiveFolders,
  readLiveFields,
  restartsOnSave,
} from './live-folders.ts';
import type { RetryThroughOutages } from './outages.ts';
import type { Attempt } from './schedule.ts';
import type { Scheduler } from './scheduler.ts';
import { type FileSelection, selectCopied } from './watched-files.ts';

interface WatchedProject extends FileSelection {
  appFiles: ReadonlyMap<string, AppFiles>;
  definitionFiles: ReadonlySet<string>;
  destination: Destination;
  scheduler: Scheduler;
  retryThroughOutages: RetryThroughOutages;
}

type Context = Pick<OperationContext, 'cwd' | 'signal'>;

export async function inspectSave(
  context: Context,
  watch: WatchedProject,
  paths: readonly string[],
): Promise<{ files: SavedFile[]; apps: Map<string, WatchedApp> }> {
  const files = describeFiles(context, watch, paths);
  const apps = new Map<string, WatchedApp>();
  for (const [id, appFiles] of watch.appFiles) {
    const build = watch.live.apps.get(id);
    const hasLiveFile = build && files.some(({ liveIds }) => liveIds.includes(id));
    const condition = hasLiveFile ? await fetchCondition(context, watch, id, build) : undefined;
    apps.set(id, { ...appFiles, liveBuild: build?.index, condition });
  }
  return { files, apps };
}

function describeFiles({ cwd }: Context, watch: WatchedProject, paths: readonly string[]): SavedFile[] {
  const files = paths.map((path) => {
    const isSettings = watch.definitionFiles.has(path);
    const liveIds = [...watch.live.apps].flatMap(([id, build]) =>
      !isSettings && findLiveFolder(build, path) ? id : [],
    );
    return { path, name: relative(cwd, path), isSettings, liveIds };
  });
  // Outside of live folders, an ignored file is only watched if a `COPY` names it.
  const livePaths = files.flatMap(({ path, liveIds }) => (liveIds.length > 0 ? path : []));
  const ignored = new Set(livePaths);
  for (const path of withoutIgnored(livePaths)) ignored.delete(path);
  for (const path of selectCopied(watch, [...ignored])) ignored.delete(path);
  return files.map((file) => ({ ...file, isIgnored: ignored.has(file.path) }));
}

async function fetchCondition(
  { cwd, signal }: Context,
  watch: WatchedProject,
  id: string,
  build: LiveBuild,
): Promise<LiveCondition> {
  const { attempts, errors } = watch.scheduler.schedule;
  const attempt = attempts.get(id);
  // The saved file may be the correction of a failed build or job, which only a new image contains.
  if (attempt?.plan.kind !== 'app' || errors.apps.has(id) || !isPastItsJobs(attempt))
    return { kind: 'unready', reason: "its last build or job hasn't succeeded" };
  const { definition } = attempt.plan;
  const fetchApp = () => ifFound(watch.destination.marathon.app(id));
  const app = await watch.retryThroughOutages(signal, fetchApp).catch(fallBackTo(undefined));
  const running = app && readLiveVersion(app);
  if (!running) return { kind: 'unready', reason: "it doesn't run with its live folders" };
  const missing = listLiveFolders(build).filter((folder) => !isFolder(folder));
  if (missing.length > 0) return { kind: 'lacksFolders', names: missing.map((folder) => relative(cwd, folder)) };
  if (restartsOnSave(build)) return { kind: 'restarts' };
  if (running.id !== readLiveFields(build).version.id)
    return { kind: 'restarts', reason: 'one of its live folders was replaced' };
  if (readInstanceCount(definition) > 0 && !app.tasksRunning && !app.tasksStaged)
    return { kind: 'restarts', reason: 'none is running' };
  if (!hasDefinition(app, definition))
    return { kind: 'restarts', reason: 'the running version differs from its definition' };
  return { kind: 'reloads' };
}

function isPastItsJobs({ phase, sent, goal, origin }: Attempt): boolean {
  if (phase === 'done' || sent || origin.skipsJobs) return true;
  return phase !== 'failed' && (goal === 'jobs' || goal === 'confirm');
}

/**
 * Compares all but the number of instances. What Marathon stores depends on its engine, and on whether the app was sent
 * with its group, so any of those forms counts.
 */
function hasDefinition(app: AppInfo, planned: WorkloadDefinition): boolean {
  const { id } = app;
  if (readCodeVersion(app).contents.join() !== readCodeVersion(planned).contents.join()) return false;
  const definition = withInstances(planned, readInstanceCount(app));
  const isSame = (group: string | undefined, dropsFields: boolean) => {
    const running = { apps: new Map([[id, app]]), dropsFields };
    return planApp({ id, definition, group, runsFromFolder: false }, running, { now: new Date() }).change === 'none';
  };
  return [undefined, parentOf(id)].some((group) => isSame(group, false) || isSame(group, true));
}
