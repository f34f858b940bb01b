import type Docker from 'dockerode';
import { silentProgress } from '../../../support/progress.ts';
import { statePaths } from '../../paths.ts';
import type { EngineFacts } from '../engine/client.ts';
import { hasImage, type ImageOptions, preferredImage } from './embedded-image.ts';

/**
 * Makes sure that the engine has the image with this build's embedded servers. A missing image is built and checked.
 * @returns the image's reference
 * @throws DevclusterError
 */
export async function ensureEmbeddedImage(
  docker: Docker,
  facts: EngineFacts,
  options: ImageOptions = { paths: statePaths(), progress: silentProgress },
): Promise<string> {
  const image = preferredImage(facts);
  if (await hasImage(docker, image.reference)) return image.reference;
  // The image usually exists, so the code that builds it is loaded on demand.
  const { provideImage } = await import('./provide.ts');
  return provideImage(docker, facts, image, options);
}
