import { relative, resolve } from 'node:path';
import { withoutIgnored } from '../../apps/source/ignored.ts';
import { mentionsFolder } from '../../apps/source/named-paths.ts';
import { createTaskFinder, liveTasks } from '../../apps/tasks/app-tasks.ts';
import { readTaskLogs } from '../../apps/tasks/logs.ts';
import { deployDefinitions } from '../../operations/deploy/deploy-definitions.ts';
import { type PlannedDeployment, planDeployment, pushImages } from '../../operations/deploy/plan.ts';
import type { Destination } from '../../operations/destination.ts';
import { statePaths } from '../../runtime/paths.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError, exitCodes } from '../../support/errors.ts';
import { type FileWatch, watchFiles } from '../../support/files/file-watch.ts';
import { isOpenPipe, resolveUserPath } from '../../support/files/text-file.ts';
import type { Context } from '../commands.ts';
import { formatError } from '../errors.ts';
import { createStyle } from '../terminal/style.ts';
import { createTaskLinePrinter } from '../terminal/task-lines.ts';
import { createAppWrittenFilter } from './app-written-files.ts';
import { readDeployOptions } from './change-apps.ts';
import { formatChanges } from './changes-text.ts';
import { confirmChange } from './destination.ts';
import { definitionPaths, readPlanOptions } from './plan-options.ts';

/** How many lines of earlier output to show. */
const earlierLines = 10;
/** How many saved files to name. */
const maxNamedFiles = 10;

/**
 * Deploys, and deploys again whenever a definition or a file that its apps may run is saved, until Ctrl-C. Each
 * deployment replaces the previous one if that is still running. Meanwhile, the output of the tasks is shown.
 */
export async function watchDeployment(context: Context<'deploy'>, destination: Destination): Promise<number> {
  const paths = definitionPaths(context).map((path) => resolveUserPath(context.cwd, path));
  if (paths.some(isOpenPipe))
    throw new DevclusterError('usage', 'USAGE', 'A pipe can be read only once, so there is nothing to watch', {
      hint: 'Name a file or a folder, or leave out --watch.',
    });
  const { file: patchFile } = (await destination.readPatches?.()) ?? {};
  const definitionFiles = new Set(patchFile === undefined || isOpenPipe(patchFile) ? paths : [...paths, patchFile]);
  const files = watchFiles([...definitionFiles], statePaths(context.env).root, (text) => context.progress.warn(text));
  const followedApps = new Set<string>();
  const undeployedFiles = new Set<string>();
  const splitChanges = createAppWrittenFilter();
  const nextChanges = async (startedAt: number): Promise<string[]> => {
    for (;;) {
      const { changes, appWritten } = splitChanges(
        await waitForSavedSources(files, definitionFiles),
        performance.now() - startedAt,
      );
      for (const file of appWritten) context.progress.warn(describeAppWritten(relative(context.cwd, file)));
      if (changes.length > 0) return changes;
    }
  };
  // Only the first deployment asks for confirmation.
  await confirmChange(context, destination, `Deploy ${paths.join(', ')} whenever something is saved`);
  // This runs until Ctrl-C, and picks up the apps that `onPlanned` adds to the set.
  void followOutput(context, destination, followedApps);
  const onPlanned = ({ definitions }: PlannedDeployment) => {
    for (const { id } of definitions.flatMap((each) => [...each.apps, ...each.groups])) followedApps.add(id);
    for (const { source } of definitions) definitionFiles.add(resolve(context.cwd, source));
  };
  while (!context.signal.aborted) {
    const startedAt = performance.now();
    const round = new AbortController();
    const signal = AbortSignal.any([context.signal, round.signal]);
    const deploymentPromise = deployAgain({ ...context, signal }, destination, {
      files,
      saved: [...undeployedFiles],
      onPlanned,
    }).then(
      () => undeployedFiles.clear(),
      (error: unknown) => {
        // If the cluster was removed, the caller ends the command and reports that.
        const isOver = signal.aborted || (error instanceof DevclusterError && error.code === 'CLUSTER_REMOVED');
        if (!isOver) context.progress.note(formatError(error, createStyle(false), false).trimEnd());
      },
    );
    for (const file of await nextChanges(startedAt)) undeployedFiles.add(file);
    round.abort();
    await deploymentPromise;
  }
  return exitCodes.interrupted;
}

const describeAppWritten = (file: string) =>
  `${file} changes after each deployment, as if an app wrote it. Such changes are ignored from now on; ` +
  'better let the app write into its sandbox, or name the file in .gitignore.';

/** One round of `deploy --watch`. */
interface WatchRound {
  files: FileWatch;
  /** The files that were saved since the last successful deployment. */
  saved: readonly string[];
  onPlanned: (planned: PlannedDeployment) => void;
}

async function deployAgain(
  context: Context<'deploy'>,
  destination: Destination,
  { files, saved, onPlanned }: WatchRound,
): Promise<void> {
  const startedAt = new Date();
  const planned = await planDeployment(context, destination, { ...(await readPlanOptions(context, true)), saved });
  onPlanned(planned);
  // A file may be saved during the first build, before its folder is known.
  files.add(listSourceFolders(planned), startedAt);
  if (saved.length > 0) {
    const named = saved.slice(0, maxNamedFiles).map((file) => relative(context.cwd, file));
    const more = saved.length > maxNamedFiles ? ` and ${saved.length - maxNamedFiles} more` : '';
    context.progress.note(`saved: ${named.join(', ')}${more}`);
    const changed = planned.changes.filter(({ change }) => change !== 'none');
    for (const line of formatChanges(changed, createStyle(false)).split('\n')) context.progress.note(line);
  }
  if (planned.losses.length > 0) {
    const apps = planned.losses.map(({ app }) => app).join(', ');
    throw new DevclusterError(
      'conflict',
      'WOULD_DELETE_DATA',
      `Not deployed: that would remove ${apps} with its data`,
      {
        hint: adaptCommands(
          'Correct the definition and save it. If you mean it, run `devcluster deploy` once without --watch.',
        ),
      },
    );
  }
  const options = await readDeployOptions(context, destination);
  await pushImages(context, destination, planned.images);
  const outcomes = await deployDefinitions(context, destination, planned.definitions, { ...options, verb: 'deploy ' });
  if (context.output.json) for (const outcome of outcomes) context.output.event({ deployment: outcome }, '');
}

/** The folders with files that apps may run. */
function listSourceFolders({ definitions, images }: PlannedDeployment): string[] {
  const mentionedFolders = definitions.flatMap(({ sources, apps, groups }) =>
    sources && mentionsFolder(sources, [apps, groups]) ? [sources] : [],
  );
  return [...mentionedFolders, ...images.map(({ folder }) => folder)];
}

/** Waits until a definition is saved, or another file that git doesn't ignore. */
async function waitForSavedSources(files: FileWatch, definitions: ReadonlySet<string>): Promise<string[]> {
  for (;;) {
    const saved = await files.next();
    const unignoredFiles = new Set(await withoutIgnored(saved));
    const sources = saved.filter((file) => unignoredFiles.has(file) || definitions.has(file));
    if (sources.length > 0) return sources;
  }
}

async function followOutput(
  context: Context<'deploy'>,
  destination: Destination,
  apps: ReadonlySet<string>,
): Promise<void> {
  const mesos = await destination.mesos().catch(() => undefined);
  if (!mesos) return context.progress.warn(`${destination.name} doesn't say where its Mesos is, so no output is shown`);
  const finders = new Map<string, ReturnType<typeof createTaskFinder>>();
  const preexistingTasks = new Set((await liveTasks(destination.marathon).catch(() => [])).map(({ id }) => id));
  const tasks = async () => {
    for (const id of apps)
      if (!finders.has(id)) finders.set(id, createTaskFinder(destination.marathon, mesos, id, { finished: false }));
    // Errors are ignored, because Marathon doesn't know a new app until it has been submitted.
    return (await Promise.all([...finders.values()].map((find) => find().catch(() => [])))).flat();
  };
  const tail = (id: string) => (preexistingTasks.has(id) ? earlierLines : undefined);
  const options = { follow: true, streams: ['stdout', 'stderr'] as const, signal: context.signal, tasks, tail };
  await readTaskLogs(mesos, options, createTaskLinePrinter(context));
}
