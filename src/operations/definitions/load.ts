import { dirname, resolve } from 'node:path';
import { assertGroupsNotSplit } from '../../apps/definitions/cross-validate.ts';
import {
  assertNoImages,
  type Definitions,
  describeRedefinitions,
  toDefinitions,
} from '../../apps/definitions/definition.ts';
import { readDefinitionFiles } from '../../apps/definitions/files.ts';
import { findInvisibleCharacters } from '../../apps/definitions/invisible-characters.ts';
import type { LocalPatches } from '../../apps/definitions/patches.ts';
import { type RenderedDefinitions, renderDefinitions } from '../../apps/definitions/render.ts';
import { describeUnknownFields } from '../../apps/definitions/unknown-fields.ts';
import { isUnversioned, readGitInfo } from '../../apps/source/git.ts';
import { buildImage, contentOfImage, findDockerfile, imageName } from '../../apps/source/image.ts';
import { DevclusterError, messageOf } from '../../support/errors.ts';
import type { OperationContext } from '../context.ts';
import type { ClusterValues } from './cluster-values.ts';
import { patchFiles } from './local-patches.ts';

/** How the image for `{{image}}` is built and named. */
export interface ImageOptions {
  /** `never` only names it; `missing` builds it unless this commit has one; `pull` also takes the newest base images. */
  build: 'never' | 'missing' | 'always' | 'pull';
  /** The image's name without a tag. By default, it is named after its folder. */
  repository?: string | undefined;
}

export interface LoadOptions {
  paths: readonly string[];
  /** Members of `cluster` in templates. */
  cluster: ClusterValues;
  /** The configuration's patches, which only apply to the user's own cluster. */
  local?: LocalPatches | undefined;
  /** Whether tasks can be containers. */
  containers: boolean;
  /** If this is a function, it returns the image's name for a file, and nothing is built. */
  image: ImageOptions | ((file: string) => string);
  /** Whether to label the apps of a file with the commit. By default, none are labelled. */
  shouldLabel?(file: string): boolean;
  /** Accepts files without an app, and a group that is split over files, as the library and `generate` always have. */
  lenient?: boolean;
  plainSecret?: ((name: string) => Promise<string>) | undefined;
}

/** An image that `{{image}}` stands for. */
export interface BuiltImage {
  name: string;
  /** The folder that the image is built from. */
  folder: string;
  /** Identifies its content; '' if it isn't built yet. */
  content: string;
  /** Whether its content has changed although its name hasn't. */
  isRebuilt: boolean;
}

export interface LoadedDefinitions {
  definitions: RenderedDefinitions[];
  images: BuiltImage[];
  /** The folders in which git has failed, so that any of their files may have changed. */
  unreadFolders: ReadonlySet<string>;
  /** Renders the definitions again with other cluster values, without reading or building anything twice. */
  fillIn(cluster: ClusterValues): Promise<RenderedDefinitions[]>;
}

/**
 * Reads definition files, applies the patches, fills in the templates, and warns of unknown fields. Definitions that
 * need containers where there are none are rejected before any image is built.
 * @throws DevclusterError usage with the location of the error; missing / NO_CONTAINERS
 */
export async function loadDefinitions(context: OperationContext, options: LoadOptions): Promise<LoadedDefinitions> {
  const { image, shouldLabel, lenient, plainSecret, local } = options;
  const unpatchedFiles = await readDefinitionFiles(options.paths);
  const files = local ? await patchFiles(context, unpatchedFiles, local, options.cluster) : unpatchedFiles;
  const unrenderedDefinitions = files.map(({ path, document }) => toDefinitions(path, document));
  if (!options.containers) assertNoImages(unrenderedDefinitions);
  if (!lenient) assertNotEmpty(unrenderedDefinitions);
  const images: BuiltImage[] = [];
  const getGitInfo = memoize((folder) => readGitInfo(folder, (text) => context.progress.warn(text)));
  const git = (folder: string) => getGitInfo(resolve(context.cwd, folder));
  const unreadFolders = new Set<string>();
  const readSource = memoize((folder) =>
    git(folder).catch((error: unknown) => {
      if (isUnversioned(error, folder)) return undefined;
      unreadFolders.add(folder);
      context.progress.warn(
        `${messageOf(error)}\nFiles can't be compared, so apps that run from ${folder} count as changed.`,
      );
      return undefined;
    }),
  );
  const sources = {
    lazy: {
      git: (file: string) => git(dirname(file)),
      image: async (file: string) =>
        typeof image === 'function'
          ? image(file)
          : resolveImage(context, resolve(context.cwd, file), image, { git, built: images }),
    },
    now: new Date(),
    plainSecret,
  };
  const fillIn = async (cluster: ClusterValues) => {
    const rendered: RenderedDefinitions[] = [];
    // One after the other, so that images are built only once and their output is readable.
    for (const file of files) {
      const source = shouldLabel?.(file.path) ? readSource : async () => undefined;
      rendered.push(await renderDefinitions(file, { ...sources, source, values: { cluster, env: context.env } }));
    }
    return rendered;
  };
  const definitions = await fillIn(options.cluster);
  if (!lenient) assertGroupsNotSplit(definitions);
  const warnings = definitions.flatMap((each) => [...describeUnknownFields(each), ...findInvisibleCharacters(each)]);
  for (const sentence of [...describeRedefinitions(definitions), ...warnings]) context.progress.warn(sentence);
  return { definitions, images, unreadFolders, fillIn };
}

/** Returns the name of the image for a definition file. An image that isn't in `built` yet is built and added. */
async function resolveImage(
  context: OperationContext,
  file: string,
  { build, repository }: ImageOptions,
  { git, built }: { git: typeof readGitInfo; built: BuiltImage[] },
): Promise<string> {
  const { root } = await git(dirname(file));
  const folder = findDockerfile(file, root);
  if (!folder)
    throw new DevclusterError('usage', 'NO_DOCKERFILE', `${file} names {{image}}, but there is no Dockerfile`, {
      hint: `Put one beside it, or above it up to ${root}; or name an image that exists.`,
    });
  const name = imageName(await git(folder), repository);
  const sameNamedFolder = built.find((each) => each.name === name)?.folder;
  if (sameNamedFolder === folder) return name;
  if (sameNamedFolder !== undefined)
    throw new DevclusterError(
      'usage',
      'SAME_IMAGE',
      `The images of ${sameNamedFolder} and ${folder} would both be ${name}`,
      {
        hint: 'Leave out --image, or deploy them one after the other with a name each.',
      },
    );
  const isRebuilt = build !== 'never' && (await prepareImage(context, name, folder, build));
  const content = contentOfImage(name, context.signal);
  // Showing the changes must work without Docker, so an error is ignored if nothing is built.
  built.push({
    name,
    folder,
    isRebuilt,
    content: (await (build === 'never' ? content.catch(() => '') : content)) ?? '',
  });
  return name;
}

/** Builds the image of a folder with a Dockerfile. @returns whether its name now refers to another image */
async function prepareImage(
  context: OperationContext,
  name: string,
  folder: string,
  build: ImageOptions['build'],
): Promise<boolean> {
  const [step] = context.progress.steps([`image ${name}`]);
  try {
    const result = await buildImage(name, folder, {
      rebuild: build !== 'missing',
      pull: build === 'pull',
      signal: context.signal,
      onLine: (line) => step?.update(line),
    });
    step?.done(
      { present: 'already exists', built: 'built', rebuilt: 'built again', same: 'built again, the same' }[result],
    );
    return result === 'rebuilt';
  } catch (error) {
    step?.fail();
    throw error;
  }
}

function assertNotEmpty(definitions: readonly Definitions[]): void {
  const empty = definitions.find(({ apps, groups }) => apps.length + groups.length === 0);
  if (!empty) return;
  throw new DevclusterError('usage', 'NO_DEFINITIONS', `${empty.source} defines no app`, {
    hint: 'The smallest definition is {"id": "/my-app", "cmd": "sleep 1000"}.',
  });
}

/** Calls a function only once for each key. */
function memoize<T>(find: (key: string) => Promise<T>): (key: string) => Promise<T> {
  const results = new Map<string, Promise<T>>();
  return (key) => {
    const result = results.get(key) ?? find(key);
    results.set(key, result);
    return result;
  };
}
