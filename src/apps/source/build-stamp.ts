// Tells whether an image was built from exactly what Docker would read now.
import type { Variables } from '../../support/processes/variables.ts';
import { repositoryOf } from '../../support/text/image-name.ts';
import { listBaseImages } from './base-images.ts';
import { hashContext, readText } from './build-inputs.ts';
import type { ImageSource } from './image.ts';
import { fetchImageIds } from './inspect-image.ts';
import { listDockerVariables } from './run-docker.ts';
import { openStamp } from './stamps.ts';

export interface BuildStamp {
  /** The base images' names. If they are undefined, the build has inputs that no stamp covers. */
  bases: string[] | undefined;
  baseIds: string[];
  matches(imageId: string): Promise<boolean>;
  save(imageId: string, baseIds: readonly string[]): Promise<void>;
  /** Replaces a stamp of release 0.5.0 that has matched. */
  migrate(): Promise<void>;
}

export async function openBuildStamp(
  name: string,
  source: ImageSource,
  { env, signal }: { env: Variables; signal: AbortSignal },
): Promise<BuildStamp> {
  const { folder, dockerfile, args = {}, target, platform, secrets, ssh } = source;
  // A stamp must not reveal a value from the shell, so only Docker's cache can tell whether one has changed.
  const hasShellValues = Object.values(args).some((value) => typeof value === 'object');
  const bases = hasShellValues ? undefined : listBaseImages(readText(dockerfile) ?? '', args);
  const [baseIds, files] = await Promise.all([
    fetchImageIds(bases ?? [], signal),
    hasShellValues ? undefined : hashContext(source),
  ]);
  const stamp = openStamp(env, folder, [repositoryOf(name), folder, dockerfile, args, target, platform, secrets, ssh]);
  const describe = (id: string, ids: readonly string[], hash = files) => [id, ids, bases, hash, listDockerVariables()];
  const save: BuildStamp['save'] = (id, ids) => stamp.save(describe(id, ids));
  let legacyId: string | undefined;
  return {
    bases,
    baseIds,
    save,
    async matches(id) {
      if (files === undefined) return false;
      if (stamp.matches(describe(id, baseIds))) return true;
      // The stamps of release 0.5.0 cover every file in `.git`. Ignoring them could replace tasks after an update.
      if (stamp.matches(describe(id, baseIds, await hashContext(source, 'files')))) legacyId = id;
      return legacyId === id;
    },
    migrate: async () => (legacyId === undefined ? undefined : save(legacyId, baseIds)),
  };
}
