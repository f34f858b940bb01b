import type { DockerEngine } from './engine.ts';
import { ignoreStatuses } from './errors.ts';

/**
 * Returns the tags of those images that the engine has. Each image is inspected, since containerd's store takes seconds
 * to list a few hundred images, and fails if one of them is removed meanwhile.
 * @throws DevclusterError
 */
export function findPulledImages(engine: DockerEngine, references: readonly string[]): Promise<Set<string>> {
  return engine.with(async (docker) => {
    // Depending on its version, an engine rejects a malformed name with 400 or 500.
    const inspect = (name: string) => ignoreStatuses(docker.getImage(name).inspect(), 400, 404, 500);
    const images = await Promise.all([...new Set(references)].map(inspect));
    return new Set(images.flatMap((image) => image?.RepoTags ?? []));
  });
}
