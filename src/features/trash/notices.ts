/** Tells the user what a removal does to an app's data, and when the trash has data for an app. */

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { definitionOf } from '#protocols/marathon/workload';
import { fetchWorkloads } from '../../clients/workloads.ts';
import { findUnsupportedWorkDir } from '../../cluster/data/agents/choose.ts';
import { type NodeTrash, readTrashes } from '../../cluster/data/trash.ts';
import type { OperationContext } from '../context.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { declaredVolumes, volumesOf } from '../definitions/volumes.ts';
import { restoreCommand } from '../recovery/restore-command.ts';
import type { Destination } from '../targets/destination.ts';
import { listVolumesOf, readTrash } from './content.ts';
import { type DataLoss, describeLoss } from './loss.ts';
import { defaultRemoval, hasUsableData } from './removals.ts';

/** What happens to a removed app's data, with the persistence ids of its volumes. */
export interface VolumeLoss extends DataLoss {
  volumes: string[];
  /** Whether the data only reaches the trash if `runRemoval` has the volumes cloned first. */
  needsClones?: boolean;
}

/** What happens to data if these apps, pods and groups are removed. */
export async function findLosses(
  { signal, clonesRemovedVolumes = false }: OperationContext,
  { marathon, cluster }: Destination,
  removed: readonly string[],
): Promise<VolumeLoss[]> {
  if (removed.length === 0) return [];
  const appsWithVolumes = (await fetchWorkloads(marathon))
    .filter(({ id }) => removed.some((root) => isIdInGroup(id, root)))
    .map((each) => ({
      app: each.id,
      volumes: volumesOf(each).flat(),
      declared: declaredVolumes(definitionOf(each)),
    }))
    .filter(({ declared }) => declared.length > 0);
  const nodes = cluster && appsWithVolumes.length > 0 ? await readTrashes(cluster, signal) : undefined;
  return appsWithVolumes.flatMap(({ app, volumes, declared }): VolumeLoss | [] => {
    if (!declared.every(({ isOnRootDisk }) => isOnRootDisk)) return { app, outcome: 'disk', volumes };
    if (!nodes) return { app, outcome: 'target', volumes };
    if (cluster && findUnsupportedWorkDir(cluster)) return { app, outcome: 'workDir', volumes: [] };
    if (nodes.some(({ state, connections }) => state === 'upstream' || connections))
      return predictUpstreamLoss(app, volumes, nodes, clonesRemovedVolumes) ?? [];
    const outcome = predictEmbeddedOutcome(volumes, nodes);
    return outcome ? { app, outcome, volumes } : [];
  });
}

/**
 * An upstream agent deletes every volume that its sidecar hasn't cloned. The result is undefined if the app has no data.
 * @param listed the app's volumes according to Marathon
 */
function predictUpstreamLoss(
  app: string,
  listed: readonly string[],
  nodes: readonly NodeTrash[],
  clonesRemovedVolumes: boolean,
): VolumeLoss | undefined {
  const volumes = listVolumesOf(app, nodes);
  const unqueried = nodes.find(({ state }) => state !== 'ready');
  if (!unqueried && volumes.length === 0) return undefined;
  if (unqueried?.state === 'upstream') return { app, volumes, outcome: 'noSidecar' };
  if (!clonesRemovedVolumes) return { app, volumes, outcome: 'upstream' };
  const areAllFound = volumes.length > 0 && listed.every((id) => volumes.includes(id));
  if (unqueried && !areAllFound) return { app, volumes, outcome: 'unreachable', needsClones: volumes.length > 0 };
  return { app, volumes, outcome: 'trash', needsClones: true };
}

/** An embedded agent keeps a volume whoever destroys it. The result is undefined if the app has never had data. */
function predictEmbeddedOutcome(
  volumes: readonly string[],
  nodes: readonly NodeTrash[],
): DataLoss['outcome'] | undefined {
  if (volumes.length === 0) return undefined;
  return volumes.every((id) => nodes.some((node) => node.volumes.includes(id))) ? 'trash' : 'later';
}

/** Warns of each loss before it happens. */
export async function announceLosses(
  context: OperationContext,
  destination: Destination,
  removed: readonly string[],
): Promise<VolumeLoss[]> {
  const losses = await findLosses(context, destination, removed);
  for (const loss of losses) context.progress.warn(describeLoss(loss));
  return losses;
}

/** Tells the user which of the apps to deploy will start without data that the trash still has. */
export async function noteEarlierData(
  { progress, signal }: OperationContext,
  { marathon, cluster }: Destination,
  definitions: readonly Pick<Definitions, 'apps' | 'groups'>[],
): Promise<void> {
  const apps = definitions.flatMap(allApps).filter(({ definition }) => declaredVolumes(definition).length > 0);
  if (!cluster || apps.length === 0) return;
  const existing = (await fetchWorkloads(marathon)).map(({ id }) => id);
  for (const { id } of apps) {
    const removal = defaultRemoval((await readTrash({ cluster, marathon }, id, signal)).removals, id);
    if (removal?.isUnfinished) progress.warn(`The restore of ${id} is unfinished; ${restoreCommand(id)} finishes it.`);
    else if (removal && hasUsableData(removal) && !existing.includes(id))
      progress.note(`${id} starts empty. Its earlier data is in the trash; ${restoreCommand(id)} brings it back.`);
  }
}
