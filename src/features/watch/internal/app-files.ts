// Describes which files belong to each app. It reads no file's content.
import { relative, resolve } from 'node:path';
import { folderContains } from '#support/files/links';
import { markerOfBuild } from '../../builds/configured-builds.ts';
import { isBuildFile } from '../../builds/image-inputs.ts';
import type { ImageSet } from '../../builds/images.ts';
import { isSelected, parsePathRule } from '../../builds/path-rules.ts';
import { mentionsFolder } from '../../checkout/named-paths.ts';
import { allApps, type Definitions } from '../../definitions/definition.ts';
import { findFileScope, type ProjectPaths } from '../../definitions/file-scope.ts';
import { folderOf } from '../../definitions/local-settings.ts';
import { imagesOf, type WorkloadDefinition } from '../../definitions/shape.ts';

/** The files of one app. All paths are absolute. */
export interface AppFiles {
  definitionFile: string;
  /** The folders with the files that its tasks run. */
  sourceFolders: readonly string[];
  isSource(file: string): boolean;
  isBuildInput(file: string): boolean;
  /** Whether the file only takes effect through a build, even in a live folder. */
  isBuildFile(file: string): boolean;
  /** Whether it has a `before` without `inputs`, which may read any file of the project. */
  mayBuildFromAnyFile: boolean;
}

type Builds = Pick<ImageSet, 'context' | 'local' | 'images' | 'names'>;

export function listAppFiles(
  definitions: readonly Definitions[],
  builds: Builds,
  project: ProjectPaths,
): Map<string, AppFiles> {
  return new Map(
    definitions.flatMap((file) =>
      allApps(file).map(({ id, definition }) => [id, toAppFiles(file, { ...definition, id }, builds, project)]),
    ),
  );
}

function toAppFiles(
  { source, sources }: Definitions,
  app: WorkloadDefinition,
  { context, local, images, names }: Builds,
  project: ProjectPaths,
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
    ...(sources && mentionsFolder(sources, app) ? describeSources(app, sources, local && project) : noSources),
    isBuildFile: (file) => contexts.some((each) => isBuildFile(each, file)),
    isBuildInput: (file) =>
      contexts.some(({ folder }) => folderContains(folder, file)) ||
      inputRules.some((rules) => isSelected(rules, relative(configFolder, file))),
    mayBuildFromAnyFile: items.some(({ before, inputs }) => before !== undefined && !inputs),
  };
}

type Sources = Pick<AppFiles, 'sourceFolders' | 'isSource'>;

const noSources: Sources = { sourceFolders: [], isSource: () => false };

/** @param project undefined for a target, whose apps are compared by their folders' commits */
function describeSources(app: WorkloadDefinition, folder: string, project: ProjectPaths | undefined): Sources {
  if (!project) return { sourceFolders: [folder], isSource: (file) => folderContains(folder, file) };
  const { checkout, includes, toName } = findFileScope(app, folder, project);
  return { sourceFolders: checkout ? [folder, checkout] : [folder], isSource: (file) => includes(toName(file)) };
}
