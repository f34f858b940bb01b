import { dirname, resolve } from 'node:path';
import { DevclusterError } from '#support/errors';
import { chooseDestinationWording } from '#support/wording';
import type { ClusterConfig } from '../../config/types.ts';
import {
  type BuiltImage,
  buildImages,
  createImageSet,
  type ImageOptions,
  type ImageSet,
  nameImageOfFile,
  useBuiltImages,
  withPreparedBuilds,
} from '../builds/images.ts';
import { warnOfProjectBases } from '../builds/project-bases.ts';
import { isUnversioned } from '../checkout/git.ts';
import type { OperationContext } from '../context.ts';
import { checkShape } from '../definitions/check-shape.ts';
import { assertGroupsNotSplit } from '../definitions/cross-validate.ts';
import { allApps, type Definitions, describeRedefinitions } from '../definitions/definition.ts';
import type { LocalSettings } from '../definitions/local-settings.ts';
import type { DefinitionFile } from '../definitions/parse.ts';
import { type RenderedDefinitions, renderDefinitions } from '../definitions/render.ts';
import { imagesOf } from '../definitions/shape.ts';
import { escapeGoTemplates, listTemplateRoots } from '../definitions/template.ts';
import { assertImagesFilledIn } from '../preflight/placeholders.ts';
import type { ClusterValues } from './cluster-values.ts';
import { attemptBuild, attemptFile, type FailureIsolation, mapFiles } from './failure-isolation.ts';
import { findInvisibleCharacters } from './internal/invisible-characters.ts';
import type { SelectedFiles } from './internal/select-files.ts';
import { checkUnfilled } from './internal/unfilled.ts';
import { describeUnknownFields } from './internal/unknown-fields.ts';
import { patchFiles } from './local-patches.ts';
import { withMaskedOutput } from './masked-output.ts';
import { assertNoContainersNeeded } from './no-containers.ts';
import { type ReadOptions, readDefinitions } from './read.ts';
import type { SelectionOptions } from './selection.ts';

export interface LoadOptions extends ReadOptions {
  /** Members of `cluster` in templates. */
  cluster: ClusterValues;
  /** Whether tasks can be containers. */
  containers: boolean;
  /** The settings of the cluster, if it is being started. */
  config?: ClusterConfig;
  /** If this is a function, it returns the name of `{{image}}` for a file, and nothing is built. */
  image: ImageOptions | ((file: string) => string);
  /** Whether `checkDefinitions` follows, which reports unknown fields among its problems. */
  isCheckedLater?: boolean;
  /** Whether to label the apps with their commit. */
  withLabels?: boolean;
  /** Accepts files without an app, and a group that is split over files, as the library and `generate` always have. */
  lenient?: boolean;
  plainSecret?: ((name: string) => Promise<string>) | undefined;
  /** A program's objects that are deployed with the files, so that their images are built together. */
  objects?: readonly RenderedDefinitions[];
  /** Narrows the files and objects to some apps, and what they need. Only those are checked and built. */
  selection?: SelectionOptions | undefined;
  /**
   * Is awaited with the templates before any commands of `before`, and with the rendered definitions before the builds.
   * @param mayGetFiles whether such commands are still to run
   */
  checkBeforeBuilds?: ((definitions: Definitions[], mayGetFiles: boolean) => Promise<void>) | undefined;
  /** Is awaited before the images are built, once the commands of `before` have run and the definitions are accepted. */
  onAccepted?: ((templatesAndObjects: Definitions[]) => Promise<void>) | undefined;
}

/** The options that decide which definitions are loaded. */
type SourceOptions = ReadOptions & Pick<LoadOptions, 'cluster' | 'objects' | 'selection'>;

/** What the planner compares with what runs. */
export interface DesiredFiles {
  definitions: RenderedDefinitions[];
  /** With a selection, all files of the project with all their apps, but without images and labels. */
  outlines?: RenderedDefinitions[] | undefined;
  imageSet: ImageSet;
  images: BuiltImage[];
  /** The errors of the folders in which git has failed, so that any of their files may have changed. */
  unreadFolders: ReadonlyMap<string, unknown>;
}

export interface LoadedDefinitions extends DesiredFiles {
  /** The definitions before they were rendered. */
  templates: Definitions[];
  narrowObjects: SelectedFiles['narrowObjects'];
  /** Renders the definitions again with other cluster values, without reading or building anything twice. */
  fillIn(cluster: ClusterValues): Promise<RenderedDefinitions[]>;
}

/**
 * Reads definitions, adapts them to the user's cluster, fills in the templates, and builds their images. Whatever can be
 * rejected without Marathon is rejected before any image is built.
 * @throws DevclusterError usage with the location of the error; missing / NO_CONTAINERS; deployment if a build fails
 */
export async function loadDefinitions(context: OperationContext, given: LoadOptions): Promise<LoadedDefinitions> {
  const { files: unpatchedFiles, isComplete, select } = await readFiles(context, given);
  const isolation = given.isolation && withMaskedErrors(context, unpatchedFiles, given.isolation);
  const { image, local } = given;
  return withMaskedOutput(context, unpatchedFiles, async (masked) => {
    const patched = await adaptFiles(masked, unpatchedFiles, { ...given, isolation }, isComplete);
    const { files: selected, outlines, narrowObjects } = await select(masked, patched);
    const objects = narrowObjects(given.objects ?? []);
    const options = { ...given, isolation, objects };
    const files = await checkFiles(masked, await checkPlaceholders(masked, selected, options), options);
    const imageOptions: ImageOptions = typeof image === 'function' ? { build: 'never' } : image;
    // A file that has failed may be the one with `{{image}}`.
    if (!isolation?.files.size) assertRepositoryIsUsed(files, imageOptions);
    const attempt: ImageOptions['attempt'] = isolation && ((key, work) => attemptBuild(isolation, key, work));
    const imageSet = createImageSet(masked, { ...imageOptions, attempt }, local);
    const templates = files.map(checkShape);
    if (local?.build?.some(({ before }) => before !== undefined))
      await options.checkBeforeBuilds?.([...templates, ...objects], true);
    const loaded = await withPreparedBuilds(imageSet, [...templates, ...objects], async () => {
      const recordWarnings = warnOfProjectBases(
        imageSet,
        unpatchedFiles.map(({ document }) => document),
      );
      const built = await renderAndBuild(imageSet, { files, templates }, options);
      await recordWarnings();
      return built;
    });
    return { ...loaded, outlines, templates, narrowObjects };
  });
}

/**
 * Returns the unrendered definitions and the objects that `loadDefinitions` would go on with. It builds nothing.
 * @throws UnknownIdError; DevclusterError usage for invalid definitions
 */
export async function previewDefinitions(context: OperationContext, options: SourceOptions): Promise<Definitions[]> {
  const { files, select } = await readFiles(context, options);
  const selected = await select(context, await adaptFiles(context, files, options, false));
  return [...selected.files.map(checkShape), ...selected.narrowObjects(options.objects ?? [])];
}

/** Builds the images of a program's objects, which need no other step of `loadDefinitions`. */
export async function buildObjects(
  context: OperationContext,
  objects: RenderedDefinitions,
  local: LocalSettings,
): Promise<DesiredFiles> {
  const imageSet = createImageSet(context, { build: 'missing' }, local);
  await withPreparedBuilds(imageSet, [objects], () => buildImages(imageSet));
  const definitions = [useBuiltImages(imageSet, objects)];
  return { definitions, imageSet, images: imageSet.images, unreadFolders: new Map() };
}

interface ReadFiles {
  files: DefinitionFile[];
  /** Whether no file was skipped for being unreadable. */
  isComplete: boolean;
  /** Narrows the patched files to the selection, if there is one. */
  select(
    context: OperationContext,
    patched: DefinitionFile[],
  ): Promise<Omit<SelectedFiles, 'outlines'> & Pick<DesiredFiles, 'outlines'>>;
}

async function readFiles(context: OperationContext, options: SourceOptions): Promise<ReadFiles> {
  const { selection } = options;
  if (!selection)
    return {
      files: await readDefinitions(context, options),
      isComplete: true,
      select: async (_, files) => ({ files, narrowObjects: (objects) => [...objects] }),
    };
  const { readWholeProject, selectFiles } = await import('./internal/select-files.ts');
  const project = await readWholeProject(context, { ...options, selection });
  return {
    files: project.files,
    isComplete: project.isolation.files.size === 0,
    select: (masked, files) => selectFiles(masked, { ...project, files }, { ...options, selection }),
  };
}

/** An error that is recorded doesn't pass the masking of the errors that are thrown. */
function withMaskedErrors(
  context: OperationContext,
  files: readonly DefinitionFile[],
  isolation: FailureIsolation,
): FailureIsolation {
  return {
    ...isolation,
    attempt: (errors, key, work) => isolation.attempt(errors, key, () => withMaskedOutput(context, files, work)),
  };
}

/** Rejects the files that have a wrong shape or no app, or that need containers where there are none. */
async function checkFiles(
  context: OperationContext,
  files: DefinitionFile[],
  { containers, config, lenient, objects = [], isolation }: LoadOptions,
): Promise<DefinitionFile[]> {
  const check = async (checked: DefinitionFile[]) => {
    const definitions = checked.map(checkShape);
    if (!containers) await assertNoContainersNeeded(context, [...definitions, ...objects], config);
    if (!lenient) assertNotEmpty(definitions);
    return checked;
  };
  return isolation ? (await mapFiles(isolation, files, (file) => check([file]))).flat() : check(files);
}

async function renderAndBuild(
  imageSet: ImageSet,
  { files, templates }: { files: readonly DefinitionFile[]; templates: Definitions[] },
  options: LoadOptions,
): Promise<Omit<LoadedDefinitions, 'templates' | 'narrowObjects'>> {
  const { isolation } = options;
  const renderer = createRenderer(imageSet, files, options);
  const render = () => renderer.fillIn(options.cluster);
  const definitions = await render();
  isolation?.onRendered(definitions, imageSet);
  for (const { source } of options.lenient ? [] : definitions.filter(({ groups }) => groups.length > 0))
    await attemptFile(isolation, source, () => assertGroupsNotSplit(definitions, source));
  const unknownFields = options.isCheckedLater ? [] : definitions.flatMap(describeUnknownFields);
  const warnings = [...unknownFields.map(({ text }) => text), ...definitions.flatMap(findInvisibleCharacters)];
  for (const sentence of [...describeRedefinitions(definitions), ...warnings]) imageSet.context.progress.warn(sentence);
  // A file may have named an image before its rendering failed.
  if (isolation?.files.size)
    imageSet.images = imageSet.images.filter(({ name }) => JSON.stringify(definitions).includes(name));
  await options.checkBeforeBuilds?.([...definitions, ...(options.objects ?? [])], false);
  await options.onAccepted?.([...templates, ...(options.objects ?? [])]);
  imageSet.appIds = definitions
    .flatMap(allApps)
    .filter(({ definition }) => imagesOf(definition).some((name) => imageSet.images.some((each) => each.name === name)))
    .map(({ id }) => id);
  await buildImages(imageSet);
  if (isolation) failAppsWithoutImage(isolation, definitions, imageSet);
  const images = imageSet.images.filter(({ name }) => !imageSet.errors.has(name));
  const isRenamed = images.some(({ name, plannedName }) => name !== plannedName);
  return { ...renderer, definitions: isRenamed ? await render() : definitions, imageSet, images };
}

function failAppsWithoutImage(
  isolation: FailureIsolation,
  definitions: readonly Definitions[],
  { errors }: ImageSet,
): void {
  for (const [image, error] of errors)
    for (const { id, definition } of definitions.flatMap(allApps))
      if (JSON.stringify(definition).includes(JSON.stringify(image))) isolation.apps.set(id, error);
}

/** Applies `build` and `patches`. A target's files stay as they are. */
async function adaptFiles(
  context: OperationContext,
  files: DefinitionFile[],
  { local, cluster, paths, isolation }: SourceOptions,
  isComplete: boolean,
): Promise<DefinitionFile[]> {
  if (!local) return files;
  // An item of `apps` is a path, or a command that prints definitions.
  const hasCommands = (items: ReadOptions['paths']) => items.some((item) => typeof item !== 'string');
  const hasAllCommands = isComplete && (hasCommands(paths) || !hasCommands(local.apps));
  return patchFiles(context, files, local, { cluster, hasAllCommands, isolation });
}

/** Reports the placeholders that are left in the files for the user's own cluster. */
async function checkPlaceholders(
  context: OperationContext,
  files: DefinitionFile[],
  { local, isolation }: LoadOptions,
): Promise<DefinitionFile[]> {
  if (!local) return files;
  const checked = await mapFiles(isolation, files, (file) => checkUnfilled(file, local.variables !== undefined));
  for (const sentence of checked.flatMap(({ warnings }) => warnings)) context.progress.warn(sentence);
  return checked.map(({ file }) => file);
}

function createRenderer(
  imageSet: ImageSet,
  files: readonly DefinitionFile[],
  { image, plainSecret, local, isolation, withLabels }: LoadOptions,
): Pick<LoadedDefinitions, 'fillIn' | 'unreadFolders'> {
  const { context, git } = imageSet;
  const unreadFolders = new Map<string, unknown>();
  const readGitInfo = async (folder: string) => {
    if (!withLabels) return undefined;
    return git(folder).catch((error: unknown) => {
      if (!isUnversioned(error, folder)) unreadFolders.set(folder, error);
      return undefined;
    });
  };
  const lazy = {
    git: (file: string) => git(dirname(file)).then(({ readFiles, untracked, ...values }) => values),
    image: async (file: string) =>
      typeof image === 'function' ? image(file) : nameImageOfFile(imageSet, resolve(context.cwd, file)),
  };
  const now = new Date();
  const fillIn: LoadedDefinitions['fillIn'] = (cluster) =>
    mapFiles(isolation, files, async (file) => {
      const values = { cluster, env: context.env };
      const sources = { lazy, now, plainSecret, readGitInfo, values, isLocal: local !== undefined };
      const definitions = await renderDefinitions(file, sources);
      if (imageSet.options.target) assertImagesFilledIn(definitions);
      return useBuiltImages(imageSet, definitions);
    });
  return { fillIn, unreadFolders };
}

/** `--image` only names the image of `{{image}}`. The images of `build` have names of their own. */
function assertRepositoryIsUsed(files: readonly DefinitionFile[], { repository }: ImageOptions): void {
  if (repository === undefined) return;
  if (files.some(({ document }) => listTemplateRoots(escapeGoTemplates(document)).has('image'))) return;
  const remedy = 'Write "{{image}}" as the image that is to be built from the Dockerfile, or leave out --image.';
  throw new DevclusterError(
    'usage',
    'USAGE',
    '--image would have no effect, since it names the image of {{image}}, which none of these definitions uses',
    {
      hint: `Nothing was built or sent. ${chooseDestinationWording({ cluster: `${remedy} An image that \`build\` or a patch replaces doesn't count.`, target: remedy })}`,
    },
  );
}

function assertNotEmpty(definitions: readonly Definitions[]): void {
  const empty = definitions.find(({ apps, groups }) => apps.length + groups.length === 0);
  if (!empty) return;
  throw new DevclusterError('usage', 'NO_DEFINITIONS', `${empty.source} defines no app`, {
    hint: 'The smallest definition is {"id": "/my-app", "cmd": "sleep 1000"}.',
  });
}
