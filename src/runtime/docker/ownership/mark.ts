// A cluster's folder and an empty volume share a random id. The id has a volume of its own, since labels can't change,
// and `up` must be able to take back a cluster whose folder is lost.
import { hash, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { valueOr } from '#support/errors';
import { writeFileAtomicSync } from '#support/files/file-io';
import { labels, ownerMarkName } from '../../../components/docker-names.ts';
import { removeVolume } from '../remove.ts';

export function readOwnerId(clusterFolder: string): string | undefined {
  return /^[0-9a-f]{16}$/.exec(valueOr(() => readFileSync(join(clusterFolder, 'owner-id'), 'utf8'), ''))?.[0];
}

function createOwnerId(clusterFolder: string): string {
  const id = randomBytes(8).toString('hex');
  writeFileAtomicSync(join(clusterFolder, 'owner-id'), id, { flush: true });
  return id;
}

/**
 * Makes this state folder the cluster's only owner. The caller holds the cluster's lock, and has written its record.
 * @param repository is kept with the mark, so that it outlasts a lost record, as the data does
 */
export async function markAsOwn(docker: Docker, cluster: string, folder: string, repository = ''): Promise<void> {
  const id = readOwnerId(folder) ?? createOwnerId(folder);
  const Name = ownerMarkName(cluster, hash('sha256', id + repository).slice(0, 16));
  const Labels = {
    [labels.cluster]: cluster,
    [labels.folder]: folder,
    [labels.kind]: 'volume',
    [labels.owner]: id,
    [labels.repository]: repository,
  };
  await docker.createVolume({ Name, Labels });
  const label = [labels.owner, `${labels.cluster}=${cluster}`, `${labels.folder}=${folder}`];
  const { Volumes } = await docker.listVolumes({ filters: { label } });
  for (const mark of Volumes ?? []) if (mark.Name !== Name) await removeVolume(docker.getVolume(mark.Name));
}

export async function fetchMarkedRepository(docker: Docker, cluster: string): Promise<string | undefined> {
  const { Volumes } = await docker.listVolumes({ filters: { label: [labels.owner, `${labels.cluster}=${cluster}`] } });
  return Volumes?.map(({ Labels }) => Labels[labels.repository]).find(Boolean);
}
