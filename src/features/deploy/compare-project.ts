// Compares the apps of a configuration with what runs, by the rules of `up`.

import { type DeployedDefinitions, fetchDeployedDefinitions } from '../../clients/workloads.ts';
import { commitOf } from '../builds/code-version.ts';
import type { OperationContext } from '../context.ts';
import { allApps } from '../definitions/definition.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import type { LoadedDefinitions } from '../loading/load.ts';
import type { Destination } from '../targets/destination.ts';
import type { PlannedChanges } from '../versions/plan-changes.ts';
import { copyFolderLabels, hideSourceLabels, listFolderApps, startsNewTasks } from '../versions/up-labels.ts';
import { compareWithRunning } from './internal/compare.ts';
import { type LabelOwners, readLabelOwners } from './internal/label-owners.ts';

/** The running apps, and those of them that have source labels, by the command that has set them. */
export interface LabelledApps extends LabelOwners {
  running: DeployedDefinitions;
  byDeploy: ReadonlySet<string>;
}

export async function fetchLabelledApps(context: OperationContext, destination: Destination): Promise<LabelledApps> {
  const running = await fetchDeployedDefinitions(destination.marathon);
  const ids = [...running.values()].filter((app) => commitOf(app) !== undefined).map(({ id }) => id);
  const { byUp, alone } = await readLabelOwners(context, destination, ids);
  const deployIds = ids.filter((id) => !byUp.has(id));
  return {
    running,
    byUp,
    alone: new Set(deployIds.filter((id) => alone.has(id))),
    byDeploy: new Set(deployIds.filter((id) => !alone.has(id))),
  };
}

interface ComparedProject extends Pick<LoadedDefinitions, 'definitions' | 'images' | 'unreadFolders'> {
  labelled: LabelledApps;
  /** Renders the files of these apps again, with labels about their folder. */
  renderWithLabels(ids: ReadonlySet<string>): Promise<RenderedDefinitions[]>;
}

/**
 * An app that hasn't changed keeps the labels and the image's name that it has, and with them its tasks. An app that runs
 * from a folder gets new labels only if it starts anew anyway.
 */
export async function compareProject(
  context: OperationContext,
  destination: Destination,
  { labelled: { running, byUp }, renderWithLabels, ...loaded }: ComparedProject,
): Promise<{ planned: PlannedChanges<RenderedDefinitions>[]; labelledByUp: Set<string> }> {
  const unlabelledApps = loaded.definitions
    .flatMap(allApps)
    .filter(({ definition }) => !commitOf(definition as object));
  const unlabelledIds = new Set(unlabelledApps.map(({ id }) => id));
  const hiddenIds = new Set([...byUp].filter((id) => unlabelledIds.has(id)));
  const planned = await compareWithRunning(context, destination, {
    ...loaded,
    running: hideSourceLabels(running, hiddenIds),
  });

  // A temporary cluster starts faster without asking git.
  const folderApps = destination.cluster?.record.owner ? [] : loaded.definitions.flatMap(listFolderApps);
  const startingIds = new Set(planned.flatMap(({ changes }) => changes.filter(startsNewTasks).map(({ id }) => id)));
  const freshIds = new Set(folderApps.filter((id) => startingIds.has(id) && unlabelledIds.has(id)));
  const fresh = freshIds.size > 0 ? (await renderWithLabels(freshIds)).flatMap(allApps) : [];
  const labelSources = new Map<string, object>([
    ...[...hiddenIds].filter((id) => !startingIds.has(id)).map((id) => [id, running.get(id)!] as const),
    ...fresh.filter(({ id }) => freshIds.has(id)).map(({ id, definition }) => [id, definition] as const),
  ]);
  return {
    planned: planned.map((each) => ({ ...each, definitions: copyFolderLabels(each.definitions, labelSources) })),
    labelledByUp: new Set(labelSources.keys()),
  };
}
