import { readCodeVersion, shortCommit } from '../../features/builds/code-version.ts';
import { imagesOf } from '../../features/definitions/shape.ts';
import type { StoredVersion } from '../../features/versions/restore-plan.ts';

/** Names the images and the commits of a version. The tag of a built image only repeats its commit, and is left out. */
export function describeCode(definition: StoredVersion): string[] {
  const { commits } = readCodeVersion(definition);
  const withoutCommit = (image: string) => commits.reduce((name, commit) => name.split(`:${commit}`)[0]!, image);
  const images = imagesOf({ ...definition });
  return [
    ...new Set(images.map((image) => `image ${withoutCommit(image)}`)),
    ...commits.map((commit) => `commit ${shortCommit(commit)}`),
  ];
}
