import type Docker from 'dockerode';
import { ignoreStatuses } from '../engine/errors.ts';

/**
 * Inspects images. A malformed name, which engines reject with 400 or 500, counts as missing.
 * @returns those that the engine has, by the given names or ids
 */
export async function inspectImages(
  docker: Docker,
  names: readonly string[],
): Promise<Map<string, Docker.ImageInspectInfo>> {
  const inspect = async (name: string) => {
    const image = await ignoreStatuses(docker.getImage(encodeURI(name)).inspect(), 400, 404, 500);
    return image ? [[name, image] as const] : [];
  };
  return new Map((await Promise.all([...new Set(names)].map(inspect))).flat());
}
