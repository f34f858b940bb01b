// Collects the definitions that tasks have run, since only these tell which values in the tasks' output are secret.
import { createLimiter } from '#support/async/limiter';
import { fallBackTo } from '#support/ignored-errors';
import { isObject } from '#support/values/is-object';
import type { MarathonClient } from '../../../clients/marathon.ts';
import { fetchDeployedDefinitions } from '../../../clients/workloads.ts';
import { isPod } from '../../definitions/definition.ts';

/** One version of an app or a pod. */
export interface KnownVersion {
  id: string;
  /** When Marathon stored it, in milliseconds since 1970, or 0 if that isn't known. */
  storedAt: number;
  definition: object;
}

const maxParallelRequests = 8;

/** Fetches the versions that Marathon has kept. If any of an app's can't be read, only its present one is returned. */
export async function fetchKnownVersions(marathon: MarathonClient): Promise<KnownVersion[]> {
  const limit = createLimiter(maxParallelRequests);
  const fetchVersions = async (current: { id: string; version: string }) => {
    const { id } = current;
    const [list, fetch] = isPod(current)
      ? [marathon.podVersions, marathon.podVersion]
      : [marathon.versions, marathon.version];
    const others = (await limit(() => list(id))).filter((version) => version !== current.version);
    return Promise.all(others.map((version) => limit<typeof current>(() => fetch(id, version))));
  };
  const deployed = [...(await fetchDeployedDefinitions(marathon)).values()];
  const earlier = await Promise.all(deployed.map((each) => fetchVersions(each).catch(fallBackTo([]))));
  return [...deployed, ...earlier.flat()].map((definition) => ({
    id: definition.id,
    storedAt: Date.parse(definition.version),
    definition,
  }));
}

/** Lists the apps and pods in the definition of a group that Marathon no longer has. */
export function listGroupMembers(group: unknown): KnownVersion[] {
  if (!isObject(group)) return [];
  const members = [group.apps, group.pods].flat().filter(isObject);
  return [
    ...members.map((definition) => ({ id: String(definition.id), storedAt: 0, definition })),
    ...[group.groups].flat().flatMap(listGroupMembers),
  ];
}
