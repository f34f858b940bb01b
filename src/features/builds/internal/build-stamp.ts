// A build's stamp is a hash of the image's id and of everything that Docker read for it. While the stamp matches, the
// image needn't be built again.
//
// An existing tag proves nothing, since git doesn't see modes, line endings or base images. The stamp covers the files'
// change times: hashing their contents would read the whole context, and miss an edit that was undone during the build.
import type { Variables } from '#support/processes/variables';
import { repositoryOf } from '#support/text/image-name';
import { hashContext, readText } from '../build-inputs.ts';
import type { ImageSource } from '../image.ts';
import { fetchImageIds } from '../inspect-image.ts';
import { listDockerVariables } from '../run-docker.ts';
import { listBaseImages } from './base-images.ts';
import { openStamp } from './stamps.ts';

export interface BuildStamp {
  /** The base images' names, or undefined if the build has inputs that no stamp covers. */
  bases: string[] | undefined;
  /** The ids of those base images that Docker had when the stamp was opened. */
  baseIds: string[];
  /** Tells whether this image was built from the present inputs. */
  matches(imageId: string): boolean;
  save(imageId: string, baseIds: readonly string[]): Promise<void>;
}

/** Reads the present inputs of a build, which `matches` compares and `save` stores. */
export async function openBuildStamp(
  name: string,
  source: ImageSource,
  { env, signal }: { env: Variables; signal: AbortSignal },
): Promise<BuildStamp> {
  const { folder, dockerfile, args = {}, target, platform, secrets, ssh } = source;
  // A stamp must not reveal a value from the shell, so only Docker's cache can tell whether one has changed.
  const hasShellValues = Object.values(args).some((value) => typeof value === 'object');
  const bases = hasShellValues ? undefined : listBaseImages(readText(dockerfile) ?? '', args);
  const [baseIds, contextHash] = await Promise.all([
    fetchImageIds(bases ?? [], signal),
    hasShellValues ? undefined : hashContext(source),
  ]);
  const key = [repositoryOf(name), folder, dockerfile, args, target, platform, secrets, ssh];
  const stamp = openStamp(env, folder, key);
  // Stored stamps are hashes of this list, so its order must stay.
  const listInputs = (imageId: string, baseImageIds: readonly string[]) => [
    imageId,
    baseImageIds,
    bases,
    contextHash,
    listDockerVariables(),
  ];
  return {
    bases,
    baseIds,
    matches: (imageId) => contextHash !== undefined && stamp.matches(listInputs(imageId, baseIds)),
    save: (imageId, baseImageIds) => stamp.save(listInputs(imageId, baseImageIds)),
  };
}
