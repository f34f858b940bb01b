import type { PodJson } from '../../protocols/marathon/pods.ts';
import type { AppJson } from '../../protocols/marathon/types.ts';
import { getJson } from './requests.ts';

const versionsPath = (id: string, isPod: boolean) =>
  isPod ? `pods${encodeURI(id)}::versions` : `apps${encodeURI(id)}/versions`;

/** The versions that Marathon has kept of an app or pod, newest first. */
export async function readVersions(id: string, isPod: boolean, signal?: AbortSignal): Promise<string[]> {
  const response = await getJson<string[] | { versions: string[] }>(`marathon/v2/${versionsPath(id, isPod)}`, signal);
  return [...('versions' in response ? response.versions : response)].sort().reverse();
}

export function readVersion(
  id: string,
  isPod: boolean,
  version: string,
  signal?: AbortSignal,
): Promise<AppJson | PodJson> {
  return getJson(`marathon/v2/${versionsPath(id, isPod)}/${encodeURIComponent(version)}`, signal);
}

/** How many instances a suspended app or pod had before. */
export async function findEarlierInstanceCount(id: string, isPod: boolean): Promise<number> {
  for (const version of await readVersions(id, isPod)) {
    const definition = await readVersion(id, isPod, version);
    const instances = 'scaling' in definition ? definition.scaling.instances : definition.instances;
    if (instances > 0) return instances;
  }
  return 1;
}
