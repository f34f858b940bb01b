import type Docker from 'dockerode';
import { ignoreStatuses } from '../engine/errors.ts';

/**
 * Inspects the images that apps name. A name that Docker rejects counts as missing, and is left for the agent to report.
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
