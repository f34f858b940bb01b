import { inspectImages } from '../images/inspect.ts';
import type { DockerEngine } from './engine.ts';

/**
 * Returns the tags of those images that the engine has. Each image is inspected, since containerd's store takes seconds
 * to list a few hundred images, and fails if one of them is removed meanwhile.
 * @throws DevclusterError
 */
export function findPulledImages(engine: DockerEngine, references: readonly string[]): Promise<Set<string>> {
  return engine.with(async (docker) => {
    const images = await inspectImages(docker, references);
    return new Set([...images.values()].flatMap(({ RepoTags }) => RepoTags ?? []));
  });
}
