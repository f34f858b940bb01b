import type Docker from 'dockerode';
import { repositoryOf } from '#support/text/image-name';
import { engineMessage, statusOf } from '../engine/errors.ts';

/** A kind of images that devcluster builds. */
export interface OwnImages {
  /** The label that identifies them; images with the same value form a group. */
  label: string;
  /** Another label that they must have, as `NAME=VALUE`. */
  requiredLabel?: string;
  /** Their repository: an image that others built from one of ours inherits the label, but not the name. */
  repository(label: string): string;
  /** How many of each group are always kept. */
  keep: number;
}

/** One of the names of an image that devcluster built. */
export interface OwnTag {
  /** The image's id if it has lost its name, as by a `docker rmi` while it was in use. */
  reference: string;
  nameless?: true;
  id: string;
  /** Images of one group are versions of the same image. */
  group: string;
  /** Seconds since 1970. */
  created: number;
  bytes: number;
}

export interface PruneResult {
  removed: OwnTag[];
  /** Bytes of the images that were removed; layers shared with other images are included. */
  freed: number;
  kept: OwnTag[];
  /** Images that the engine refused to remove, with its reason. */
  notRemoved: { tag: OwnTag; reason: string }[];
}

/**
 * The tags that aren't needed any more: all but the newest ones of each group, and images without a name, except those
 * that a container uses.
 * @param used ids of the images of all containers, running or not
 * @param keep how many of each group are always kept
 */
export function findOldTags(tags: readonly OwnTag[], used: ReadonlySet<string>, keep: number): OwnTag[] {
  const groups = new Map<string, OwnTag[]>();
  for (const tag of tags) if (!tag.nameless) groups.getOrInsert(tag.group, []).push(tag);
  const older = [...groups.values()].flatMap((group) =>
    group.sort((a, b) => b.created - a.created || (a.reference < b.reference ? -1 : 1)).slice(keep),
  );
  return [...older, ...tags.filter(({ nameless }) => nameless)].filter(({ id }) => !used.has(id));
}

/** Removes old images that devcluster has built, and no others. */
export async function pruneImages(docker: Docker, kinds: readonly OwnImages[]): Promise<PruneResult> {
  const { tags, old } = await findOldImages(docker, kinds);
  const result = await removeTags(docker, old);
  return { ...result, kept: tags.filter((tag) => !result.removed.includes(tag)) };
}

/** Lists all tags of these kinds, and the old ones among them. */
export async function findOldImages(
  docker: Docker,
  kinds: readonly OwnImages[],
): Promise<{ tags: OwnTag[]; old: OwnTag[] }> {
  const [tagsOfKinds, containers] = await Promise.all([
    Promise.all(kinds.map((kind) => listOwnTags(docker, kind))),
    docker.listContainers({ all: true }),
  ]);
  const used = new Set(containers.map(({ ImageID }) => ImageID));
  return { tags: tagsOfKinds.flat(), old: tagsOfKinds.flatMap((found, i) => findOldTags(found, used, kinds[i]!.keep)) };
}

export async function removeTags(docker: Docker, tags: readonly OwnTag[]): Promise<Omit<PruneResult, 'kept'>> {
  const removed: OwnTag[] = [];
  const notRemoved: PruneResult['notRemoved'] = [];
  let freed = 0;
  for (const tag of tags) {
    try {
      const removals = (await docker.getImage(tag.reference).remove()) as { Deleted?: string }[];
      removed.push(tag);
      if (removals.some(({ Deleted }) => Deleted === tag.id)) freed += tag.bytes;
    } catch (error) {
      if (statusOf(error) === undefined) throw error;
      if (statusOf(error) !== 404) notRemoved.push({ tag, reason: engineMessage(error) });
    }
  }
  return { removed, freed, notRemoved };
}

async function listOwnTags(docker: Docker, { label, requiredLabel, repository }: OwnImages): Promise<OwnTag[]> {
  const found = await docker.listImages({ filters: { label: requiredLabel ? [label, requiredLabel] : [label] } });
  const tags = await Promise.all(
    found.map(async ({ Id, RepoTags, Labels, Created, Size }): Promise<OwnTag[]> => {
      const group = Labels?.[label] ?? '';
      const common = { id: Id, group, created: Created, bytes: Size };
      const names = (RepoTags ?? []).filter((reference) => reference !== '<none>:<none>');
      if (names.length === 0)
        return (await isOneLayer(docker, Id)) ? [{ ...common, reference: Id, nameless: true }] : [];
      return names
        .filter((reference) => repositoryOf(reference) === repository(group))
        .map((reference) => ({ ...common, reference }));
    }),
  );
  return tags.flat();
}

/** Whether it has a single layer like the nodes' images, so that it wasn't built from another. */
async function isOneLayer(docker: Docker, id: string): Promise<boolean> {
  const layers = await docker
    .getImage(id)
    .inspect()
    .then(({ RootFS }) => RootFS.Layers)
    .catch(() => undefined);
  return layers?.length === 1;
}
