// Finds and removes the old images of apps that this state folder has built, and that no version uses.
//
// Any cluster in the engine may use such an image, since names are shared. So no image counts as unused while there is a
// cluster whose versions can't be read: one that is stopped, or one of another state folder.

import type Docker from 'dockerode';
import { dockerLabels } from '#protocols/devcluster/docker-labels';
import { createClusterClients } from '../../cluster/access/clients.ts';
import { type ClusterContext, openCluster } from '../../cluster/context.ts';
import { readTrashes } from '../../cluster/data/trash.ts';
import { openEngine } from '../../runtime/docker/engine/engine.ts';
import { findOldImages, type OwnTag, type PruneResult, removeTags } from '../../runtime/docker/images/prune.ts';
import { appImages, formatStateFolderLabel } from '../builds/image.ts';
import type { WorkloadFields } from '../definitions/shape.ts';
import { listImageReferences, listVersions } from '../versions/used-images.ts';

export interface UnusedImages {
  tags: OwnTag[];
  /** The cluster that may use old images, if that is why none is listed. */
  unreadCluster?: string;
}

/** @param doomed the clusters that are about to be removed, and whose versions don't count */
export async function findUnusedImages(context: ClusterContext, doomed: readonly string[]): Promise<UnusedImages> {
  if (!(await context.detectDocker())?.available) return { tags: [] };
  return withDocker(context, (docker) => selectUnusedImages(context, docker, doomed));
}

/** Removes those of the images that are still unused, since a deployment may have run while the user was prompted. */
export function removeUnusedImages(
  context: ClusterContext,
  confirmed: readonly OwnTag[],
): Promise<Omit<PruneResult, 'kept'>> {
  const isConfirmed = ({ reference, id }: OwnTag) =>
    confirmed.some((tag) => tag.reference === reference && tag.id === id);
  return withDocker(context, async (docker) => {
    const { tags } = await selectUnusedImages(context, docker, []);
    return removeTags(docker, tags.filter(isConfirmed));
  });
}

function withDocker<T>({ env }: ClusterContext, work: (docker: Docker) => Promise<T>): Promise<T> {
  const engine = openEngine(env);
  return engine.with(work).finally(() => engine.close());
}

async function selectUnusedImages(
  context: ClusterContext,
  docker: Docker,
  doomed: readonly string[],
): Promise<UnusedImages> {
  const { old } = await findOldImages(docker, [{ ...appImages, requiredLabel: formatStateFolderLabel(context.env) }]);
  if (old.length === 0) return { tags: [] };
  const used = new Set<string>();
  for (const [name, folders] of await listClustersInEngine(docker)) {
    const isOwn =
      folders.length > 0 && folders.every((folder) => folder === context.records.paths.cluster(name).folder);
    if (isOwn && doomed.includes(name)) continue;
    const references = isOwn ? await readImageReferences(context, name).catch(() => undefined) : undefined;
    context.signal.throwIfAborted();
    if (!references) return { tags: [], unreadCluster: name };
    for (const reference of references) used.add(reference);
  }
  return { tags: old.filter(({ reference, id }) => !used.has(reference) && !used.has(id)) };
}

/** Maps the name of each cluster that has containers or volumes to the folders that their labels name. */
async function listClustersInEngine(docker: Docker): Promise<Map<string, string[]>> {
  const filters = { label: [dockerLabels.cluster] };
  const [containers, { Volumes }] = await Promise.all([
    docker.listContainers({ all: true, filters }),
    docker.listVolumes({ filters }),
  ]);
  const clusters = new Map<string, string[]>();
  for (const { Labels } of [...containers, ...(Volumes ?? [])]) {
    const { [dockerLabels.cluster]: name = '', [dockerLabels.folder]: folder } = Labels;
    clusters.getOrInsert(name, []).push(...(folder === undefined ? [] : [folder]));
  }
  return clusters;
}

/** The definitions in the trash count too, since `trash restore` deploys them. @throws if a part doesn't respond */
async function readImageReferences(context: ClusterContext, name: string): Promise<string[] | undefined> {
  const { record, runtime } = await openCluster(context, name);
  // Another cluster may have got the ports of a stopped one.
  if (record.phase !== 'up' || record.runtime !== 'docker') return undefined;
  const trashes = await readTrashes({ plan: record.plan, runtime }, context.signal);
  if (trashes.some(({ state }) => state === 'unreachable')) return undefined;
  const versions = trashes.flatMap(({ entries }) =>
    entries.flatMap(({ definition }) => (definition as WorkloadFields | undefined) ?? []),
  );
  for (const { read } of await listVersions(createClusterClients(record.plan).marathon)) versions.push(await read());
  return versions.flatMap(listImageReferences);
}
