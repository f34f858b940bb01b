// Warns of a Dockerfile that starts from another app's image. The project's build of that image gets a name of its own,
// so Docker takes the registry's copy, without the user's edits.
import { join, resolve } from 'node:path';
import { formatShellLine } from '#support/processes/shell-quoting';
import { repositoryOf } from '#support/text/image-name';
import type { Json } from '#support/values/map-strings';
import type { Build } from '../../config/types.ts';
import { folderOf } from '../definitions/local-settings.ts';
import { mapDocumentApps, selectsApp } from '../definitions/patches.ts';
import { imagesOf, type RawDefinition } from '../definitions/shape.ts';
import { readText } from './build-inputs.ts';
import { markerOfBuild } from './configured-builds.ts';
import type { ImageSet } from './images.ts';
import { listBaseImages } from './internal/base-images.ts';
import { openStamp } from './internal/stamps.ts';

type BuildPaths = Pick<Build, 'context' | 'dockerfile'>;

/** An image that a definition names, and that the project builds instead. */
export interface ReplacedImage {
  app: string;
  image: string;
  build: BuildPaths;
}

const locateDockerfile = ({ context = '.', dockerfile = 'Dockerfile' }: BuildPaths): string =>
  join(context, dockerfile);

/** @param bases the images that the build's Dockerfile starts from */
export function describeProjectBases(
  build: BuildPaths,
  bases: readonly string[],
  replaced: readonly ReplacedImage[],
): string[] {
  const others = replaced.filter((each) => locateDockerfile(each.build) !== locateDockerfile(build));
  return bases.flatMap((base) => {
    const owner = others.find(({ image }) => repositoryOf(image) === repositoryOf(base));
    if (!owner) return [];
    const { context = '.', dockerfile } = owner.build;
    const file = dockerfile === undefined ? [] : ['-f', locateDockerfile(owner.build)];
    const command = formatShellLine(['docker', 'build', '-t', base, ...file, context]);
    return `${locateDockerfile(build)} starts from ${base}, the image of ${owner.app}, and gets it from its registry, without your edits.\n  To build it first, add to that Dockerfile's item of \`build\`:\n    before: ${JSON.stringify(command)}`;
  });
}

/**
 * Warns before each image's first build. An item with `before` may build its base itself.
 * @param documents the project's definitions, before `build` has replaced their images
 * @returns a function for after the builds, which keeps the warnings from being repeated
 */
export function warnOfProjectBases(
  { context, local, names, options }: ImageSet,
  documents: readonly Json[],
): () => Promise<unknown> {
  const builds = options.build === 'never' ? [] : (local?.build ?? []);
  const replaced = builds.length > 1 ? listReplacedImages(documents, builds) : [];
  const folder = folderOf(context, local);
  const pending = builds.flatMap((build, i) => {
    if (replaced.length === 0 || build.before !== undefined || !names.has(markerOfBuild(i))) return [];
    const dockerfile = resolve(folder, build.context ?? '.', build.dockerfile ?? 'Dockerfile');
    const bases = listBaseImages(readText(dockerfile) ?? '', build.args ?? {}) ?? [];
    const warnings = describeProjectBases(build, bases, replaced);
    const stamp = openStamp(context.env, folder, ['bases of the project', dockerfile]);
    return warnings.length === 0 || stamp.matches(warnings) ? [] : { warnings, stamp };
  });
  for (const warning of new Set(pending.flatMap(({ warnings }) => warnings))) context.progress.warn(warning);
  return () => Promise.all(pending.map(({ stamp, warnings }) => stamp.save(warnings)));
}

function listReplacedImages(documents: readonly Json[], builds: readonly Build[]): ReplacedImage[] {
  const replaced: ReplacedImage[] = [];
  for (const document of documents)
    mapDocumentApps(document, (definition, app) => {
      const build = builds.findLast((each) => selectsApp(each, app, undefined));
      if (build) replaced.push(...imagesOf(definition as RawDefinition).map((image) => ({ app, image, build })));
      return definition;
    });
  return replaced;
}
