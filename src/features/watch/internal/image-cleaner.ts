// Removes the images that `deploy --watch` has built from uncommitted files, once no cluster can run them again.
// `rollback` needs the images of earlier versions, and another cluster or watcher may use the same tag. So a label on
// the image wouldn't be enough, and the histories of all the user's clusters are read.
import { statSync } from 'node:fs';
import { createClusterClients } from '../../../cluster/access/clients.ts';
import { createRecordStore, type RecordStore } from '../../../cluster/state/record.ts';
import { openEngine } from '../../../runtime/docker/engine/engine.ts';
import { ignoreStatuses } from '../../../runtime/docker/engine/errors.ts';
import type { ImageOptions } from '../../builds/images.ts';
import { type ListedVersion, listImageReferences, listVersions } from '../../versions/used-images.ts';

const uncommittedTag = /:(\w+-dirty\.|unversioned)[^/]*$/;

export function createImageCleaner(env: NodeJS.ProcessEnv) {
  const builtIds = new Set<string>();
  /** Maps the names of removable images, and the ids of those that lost their name, to how a version refers to them. */
  const candidates = new Map<string, string>();
  const imagesByVersion = new Map<string, string[]>();
  const onBuilt: ImageOptions['onBuilt'] = ({ name, id, previous }) => {
    if (id === previous?.id) return;
    builtIds.add(id);
    if (previous || uncommittedTag.test(name)) candidates.set(previous?.id ?? name, previous?.content ?? name);
  };
  /** @param signal aborts at the next save, which may use one of the images again */
  const removeUnused = async (signal: AbortSignal) => {
    if (candidates.size === 0) return;
    const used = await listImagesInHistories(createRecordStore(env), imagesByVersion);
    const engine = openEngine(env);
    const removal = engine.with(async (docker) => {
      // Docker would take a name from an image that a container uses, if the image has a second name.
      for (const { Image } of await docker.listContainers({ all: true })) used.push(Image);
      for (const [name] of [...candidates].filter((pair) => !pair.some((each) => used.includes(each)))) {
        const image = await ignoreStatuses(docker.getImage(name).inspect(), 404);
        signal.throwIfAborted();
        const isOwn = image && builtIds.has(image.Id) && (name !== image.Id || !image.RepoTags?.length);
        if (!isOwn || (await ignoreStatuses(docker.getImage(name).remove(), 404, 409))) candidates.delete(name);
      }
    });
    await removal.finally(() => engine.close());
  };
  return { onBuilt, removeUnused };
}

/** Lists the images of all versions in all clusters. @throws DevclusterError if a cluster doesn't respond */
async function listImagesInHistories(records: RecordStore, cache: Map<string, string[]>): Promise<string[]> {
  const versions: ListedVersion[] = [];
  for (const name of await records.names()) {
    const { plan, phase } = (await records.read(name)) ?? {};
    // A cluster that was stopped before this program began has none of its images.
    const file = `${records.paths.cluster(name).folder}/cluster.json`;
    const wasStoppedBefore = phase && phase !== 'up' && statSync(file).mtimeMs < performance.timeOrigin;
    if (plan?.runtime !== 'docker' || plan.endpoints.marathon.length === 0 || wasStoppedBefore) continue;
    for (const { key, read } of await listVersions(createClusterClients(plan).marathon))
      versions.push({ key: name + key, read });
  }
  // An earlier call may still be using the cache, so the result doesn't come from there.
  const current = new Map<string, string[]>();
  for (const { key, read } of versions) current.set(key, cache.get(key) ?? listImageReferences(await read()));
  cache.clear();
  for (const [key, images] of current) cache.set(key, images);
  return [...current.values()].flat();
}
