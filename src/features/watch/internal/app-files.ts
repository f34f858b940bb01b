// Describes which files belong to each app. Everything in this file is pure.
import { relative, resolve } from 'node:path';
import { folderContains } from '#support/files/links';
import { markerOfBuild } from '../../builds/configured-builds.ts';
import { isBuildFile } from '../../builds/image-inputs.ts';
import type { ImageSet } from '../../builds/images.ts';
import { isSelected, parsePathRule } from '../../builds/path-rules.ts';
import { mentionsFolder } from '../../checkout/named-paths.ts';
import { allApps, type Definitions } from '../../definitions/definition.ts';
import { folderOf } from '../../definitions/local-settings.ts';
import { imagesOf, type WorkloadDefinition } from '../../definitions/shape.ts';

/** The files of one app. All paths are absolute. */
export interface AppFiles {
  definitionFile: string;
  /** The folder that its tasks run from. */
  sourceFolder: string | undefined;
  isBuildInput(file: string): boolean;
  /** Whether the file only takes effect through a build, even in a live folder. */
  isBuildFile(file: string): boolean;
  /** Whether it has a `before` without `inputs`, which may read any file of the project. */
  mayBuildFromAnyFile: boolean;
}

type Builds = Pick<ImageSet, 'context' | 'local' | 'images' | 'names'>;

export function listAppFiles(definitions: readonly Definitions[], builds: Builds): Map<string, AppFiles> {
  return new Map(
    definitions.flatMap((file) =>
      allApps(file).map(({ id, definition }) => [id, toAppFiles(file, { ...definition, id }, builds)]),
    ),
  );
}

function toAppFiles(
  { source, sources }: Definitions,
  app: WorkloadDefinition,
  { context, local, images, names }: Builds,
): AppFiles {
  const configFolder = folderOf(context, local);
  const usedImages = imagesOf(app);
  const items = (local?.build ?? []).filter((_, i) =>
    usedImages.includes(names.get(markerOfBuild(i)) ?? markerOfBuild(i)),
  );
  const contexts = [
    ...images.filter(({ name }) => usedImages.includes(name)),
    // An image has no name if its `before` has failed, or its Dockerfile is missing.
    ...items.map(({ context = '.', dockerfile = 'Dockerfile' }) => ({
      folder: resolve(configFolder, context),
      dockerfile: resolve(configFolder, context, dockerfile),
    })),
  ];
  const inputRules = items.map(({ inputs = [] }) => inputs.map(parsePathRule));
  return {
    definitionFile: resolve(context.cwd, source),
    sourceFolder: sources && mentionsFolder(sources, app) ? sources : undefined,
    isBuildFile: (file) => contexts.some((each) => isBuildFile(each, file)),
    isBuildInput: (file) =>
      contexts.some(({ folder }) => folderContains(folder, file)) ||
      inputRules.some((rules) => isSelected(rules, relative(configFolder, file))),
    mayBuildFromAnyFile: items.some(({ before, inputs }) => before !== undefined && !inputs),
  };
}
