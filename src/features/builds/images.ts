// Names and builds the images of one command: those of `{{image}}`, and those of `build` in devcluster.yml.
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { createLimiter } from '#support/async/limiter';
import { settleAll } from '#support/async/promises';
import { DevclusterError, valueOr } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { runSteps, type StepHandle } from '#support/steps/run-steps';
import { repositoryOf } from '#support/text/image-name';
import type { Build } from '../../config/types.ts';
import { isUnversioned, readGitInfo } from '../checkout/git.ts';
import type { GitInfo } from '../checkout/git-info.ts';
import { omitTestFiles } from '../checkout/test-files.ts';
import { awaitOnInterrupt, deferCleanup, type OperationContext } from '../context.ts';
import { allApps, type Definitions, mapApps, replaceImage } from '../definitions/definition.ts';
import { folderOf, type LocalSettings } from '../definitions/local-settings.ts';
import { imagesOf } from '../definitions/shape.ts';
import { hashUnversionedInputs } from './build-inputs.ts';
import type { BuiltImages, TargetUse } from './code-version.ts';
import { markerOfBuild, withoutForcePull } from './configured-builds.ts';
import { type IgnoredFile, listIgnoredFiles } from './ignored-files.ts';
import { findDockerfile, type ImageSource, imageName } from './image.ts';
import { type AttemptBuild, runBeforeCommands } from './internal/before-commands.ts';
import { buildImage, type ProvidedImage } from './internal/build-image.ts';
import { type PlanBuildOptions, planBuild } from './internal/build-plan.ts';
import { withCheckoutLock } from './internal/checkout-lock.ts';
import { chooseTag } from './internal/pushed-tags.ts';
import { warnOfOtherCheckout } from './other-checkout.ts';
import { pointAtProposal } from './proposal-hint.ts';

/** How images are built and named. */
export interface ImageOptions {
  /** `never` only names it; `missing` builds it unless nothing has changed; `pull` also takes the newest base images. */
  build: 'never' | 'missing' | 'always' | 'pull';
  /** The name of `{{image}}` without a tag. By default, it is named after its folder. */
  repository?: string | undefined;
  /** It is set if the images are pushed for a target. */
  target?: { findUse(name: string, appIds: readonly string[]): Promise<TargetUse | undefined> } | undefined;
  /** Is called for each image before it is built. */
  onImage?: (source: ImageSource) => void;
  /** Is called after each build. `previous` is the image that had the name before, which may be the same. */
  onBuilt?: (image: { name: string; id: string; previous: { id: string; content: string } | undefined }) => void;
  /** If this is present, a failure only affects the images that need the failed work. See `ImageSet.errors`. */
  attempt?: AttemptBuild | undefined;
  /** Earlier images that are used as they are, by the indexes of their items of `build`. Their `before` doesn't run. */
  kept?: ReadonlyMap<number, BuiltImage> | undefined;
}

/** Its `id` and `content` are '' until it is built. */
export interface BuiltImage
  extends ImageSource,
    Pick<ProvidedImage, 'name' | 'id' | 'content' | 'architecture' | 'provenance'> {
  /** The name that git's state gives it. */
  plannedName: string;
  /** Whether its content has changed although its name hasn't. */
  isRebuilt: boolean;
  /** Whether it was only named, and a build may give it other content. */
  isPending?: boolean;
  /** Whether it is one of the options' `kept` images. */
  isKept?: boolean;
  /** For a target, these are the ignored files as they were before the build. */
  ignoredBeforeBuild?: readonly IgnoredFile[];
}

/** The images that one set of definitions needs. */
export interface ImageSet {
  context: OperationContext;
  options: ImageOptions;
  /** Undefined for a target. */
  local: LocalSettings | undefined;
  /** Reads a folder's git state once. It is first called after the commands of `build` have run. */
  git(folder: string): Promise<GitInfo>;
  /** The images that have a name, whether or not they are built yet. */
  images: BuiltImage[];
  /** The names of the images of `build`, by their markers. */
  names: Map<string, string>;
  /** The ids of the apps and pods that get the images, once their definitions are rendered. */
  appIds: readonly string[];
  /** The errors that `attempt` has returned, by the image's name or, if it hasn't got one, its marker. */
  errors: Map<string, unknown>;
}

/** More builds than these would only compete for a laptop's cores. */
const maxParallelBuilds = 4;

export function createImageSet(context: OperationContext, options: ImageOptions, local?: LocalSettings): ImageSet {
  const states = new Map<string, Promise<GitInfo>>();
  const git = (folder: string) => {
    const path = resolve(context.cwd, folder);
    if (!states.has(path))
      states.set(
        path,
        readGitInfo(path, (text) => context.progress.warn(text)).then((info) => omitTestFiles(info, context.testFiles)),
      );
    return states.get(path)!;
  };
  return { context, options, local, git, images: [], names: new Map(), appIds: [], errors: new Map() };
}

/**
 * Runs the commands of the items of `build` whose markers these definitions have, and names their images.
 * @param work reads the commands' output, by `buildImages`. Until it ends, no other devcluster runs such commands here.
 */
export async function withPreparedBuilds<T>(
  set: ImageSet,
  definitions: readonly Definitions[],
  work: () => Promise<T>,
): Promise<T> {
  const { context, local, options } = set;
  const usedImages = new Set(definitions.flatMap(allApps).flatMap(({ definition }) => imagesOf(definition)));
  const used = [...(local?.build ?? []).entries()].filter(([i]) => usedImages.has(markerOfBuild(i)));
  for (const [i] of used) addKeptImage(set, i);
  const builds = used.filter(([i]) => !options.kept?.has(i));
  const items = builds.map(([, build]) => build);
  const nameAndWork = () => nameBuilds(set, builds).then(work);
  if (options.build === 'never' || items.every(({ before }) => before === undefined)) return nameAndWork();
  const settings = { folder: folderOf(context, local), timeoutSeconds: local?.timeouts?.command };
  warnOfOtherCheckout(context, local, 'The commands of `before` run from');
  return withCheckoutLock(context, settings.folder, async (env) => {
    const force = options.build !== 'missing';
    const errors = await runBeforeCommands({ ...context, env }, items, settings, force, options.attempt);
    for (const [i, { before }] of builds)
      if (before !== undefined && errors.has(before)) set.errors.set(markerOfBuild(i), errors.get(before));
    return nameAndWork();
  });
}

function addKeptImage({ options, names, images }: ImageSet, index: number): void {
  const image = options.kept?.get(index);
  if (!image) return;
  names.set(markerOfBuild(index), image.name);
  if (!images.some(({ name }) => name === image.name)) images.push({ ...image, isRebuilt: false, isKept: true });
}

/** @param builds the items of `build`, each with its index */
async function nameBuilds(set: ImageSet, builds: readonly [number, Build][]): Promise<void> {
  const prepared = builds.filter(([i]) => !set.errors.has(markerOfBuild(i)));
  const results = await Promise.all(
    prepared.map(([i, build]) => attemptForImage(set, markerOfBuild(i), build, () => nameBuild(set, build, i))),
  );
  const named = results.filter((result) => result !== undefined);
  for (const { marker, name, source } of named) {
    set.names.set(marker, name);
    if (source) addImage(set, name, source);
  }
  // The commands of `before` don't run for `diff`, and may change the context.
  const unpreparedNames = builds.flatMap(([i, { before }]) => (before ? set.names.get(markerOfBuild(i)) : []));
  for (const image of set.options.build === 'never' ? set.images : [])
    image.isPending = unpreparedNames.includes(image.name);
  for (const { name, source } of named)
    if (source) warnOfOtherCheckout(set.context, set.local, `${name} is built from`, source.folder);
}

/**
 * Runs the work for one image. With `attempt`, a failure is recorded and returns undefined.
 * @param image its name or marker
 * @param settings identify the work from one save to the next
 */
async function attemptForImage<T>(
  { options, errors }: ImageSet,
  image: string,
  settings: object,
  work: () => Promise<T>,
): Promise<T | undefined> {
  if (!options.attempt) return work();
  let result: T | undefined;
  const error = await options.attempt(JSON.stringify(settings), async () => (result = await work()));
  if (error !== undefined) errors.set(image, error);
  return result;
}

async function nameBuild(set: ImageSet, build: Build, index: number) {
  const marker = markerOfBuild(index);
  const configFolder = folderOf(set.context, set.local);
  const folder = resolve(configFolder, build.context ?? '.');
  const dockerfile = resolve(folder, build.dockerfile ?? 'Dockerfile');
  const isComplete = existsSync(folder) && valueOr(() => statSync(dockerfile).isFile(), false);
  // The command that creates the context doesn't run for `diff`.
  if (!isComplete && set.options.build === 'never' && build.before) return { marker, name: 'devcluster/unbuilt' };
  const findProposal = () => pointAtProposal(set.local ?? {}, index);
  if (!isComplete) {
    const message = `${marker}: there is no ${existsSync(folder) ? dockerfile : folder}`;
    const hint =
      'Correct it in devcluster.yml: `context` is relative to that file, and `dockerfile` to the context. If a command creates them, name it in `before`.';
    throw new DevclusterError('usage', 'NO_DOCKERFILE', message, { hint: findProposal() ?? hint });
  }
  const { args, target, platform, secrets, ssh, before } = build;
  const source: ImageSource = {
    folder,
    dockerfile,
    args,
    target,
    platform,
    secrets,
    ssh,
    before,
    configFolder,
    findProposal,
  };
  const git = await set.git(folder).catch((error: unknown) => {
    if (!isUnversioned(error, folder)) throw error;
  });
  const hash = await hashUnversionedInputs(source, git !== undefined);
  // Each Dockerfile and stage gets its own repository, of which `images prune` keeps the newest.
  const variant = dockerfile === join(folder, 'Dockerfile') ? [] : relative(folder, dockerfile).split('/');
  const path = [git?.path, ...variant.filter((step) => step !== '..'), build.target].filter(Boolean).join('/');
  const version = [git?.version ?? 'unversioned', hash].filter(Boolean).join('-');
  return {
    marker,
    name: imageName({ name: git?.name ?? basename(folder), path: path.toLowerCase(), version }),
    source,
  };
}

/** Names the image that `{{image}}` stands for in a definition file. */
export async function nameImageOfFile(set: ImageSet, file: string): Promise<string> {
  const { root } = await set.git(dirname(file));
  const folder = findDockerfile(file, root);
  if (!folder)
    throw new DevclusterError('usage', 'NO_DOCKERFILE', `${file} names {{image}}, but there is no Dockerfile`, {
      hint: `Put one beside it, or above it up to ${root}; or name an image that exists.`,
    });
  const git = await set.git(folder);
  const { repository, target, build } = set.options;
  const name = imageName(git, repository);
  if (target && build !== 'never' && repository === undefined) {
    const message = `${name} isn't built or pushed: without --image, it would go to somebody else's account on Docker Hub`;
    throw new DevclusterError('missing', 'IMAGE_PUSH_FAILED', message, {
      hint: 'Name a registry that you may push to with --image, such as --image registry.example.com/shop/web, and log in with `docker login`.',
    });
  }
  addImage(set, name, { folder, dockerfile: join(folder, 'Dockerfile'), gitVersion: git.version });
  return set.images.find(({ plannedName }) => plannedName === name)!.name;
}

function addImage({ images, options }: ImageSet, name: string, source: ImageSource): void {
  options.onImage?.(source);
  const other = images.find((each) => each.plannedName === name);
  if (!other)
    images.push({ ...source, name, plannedName: name, id: '', content: '', provenance: 'current', isRebuilt: false });
  else if (other.folder !== source.folder) {
    const message = `The images of ${other.folder} and ${source.folder} would both be ${name}`;
    throw new DevclusterError('usage', 'SAME_IMAGE', message, {
      hint: 'Leave out --image, or deploy them one after the other with a name each.',
    });
  }
}

/**
 * Replaces the markers of `build` by the images' names. The user's own cluster must not pull what was built here,
 * unless --image has named a registry's repository.
 */
export function useBuiltImages<D extends Definitions>({ names, images, local, options }: ImageSet, definitions: D): D {
  if (names.size + images.length === 0) return definitions;
  const localNames = local && !options.repository ? images.map(({ name }) => name) : [...names.values()];
  return mapApps(definitions, (app) =>
    withoutForcePull(
      [...names].reduce((each, [marker, name]) => replaceImage(each, marker, name), app),
      localNames,
    ),
  );
}

/** An id means nothing to a target's agents, and an image that devcluster hasn't built follows its name. */
export function identifyImages(images: readonly BuiltImage[], isLocal: boolean): BuiltImages {
  return new Map(
    images.map(({ name, content, id, provenance, isRebuilt, isPending }) => [
      name,
      { content, id: isLocal && provenance !== 'foreign' ? id : '', isRebuilt, isPending },
    ]),
  );
}

/** Builds the named images, several at a time. */
export async function buildImages(set: ImageSet): Promise<void> {
  const images = set.images.filter(({ isKept }) => !isKept);
  if (!set.options.attempt) return buildTogether(set, images);
  const limit = createLimiter(maxParallelBuilds);
  const buildAlone = (image: BuiltImage) => {
    // The name is left out, since a commit changes it without a change of the files.
    const { folder, dockerfile, args, target, platform, secrets, ssh } = image;
    const settings = { folder, dockerfile, args, target, platform, secrets, ssh };
    return attemptForImage(set, image.name, settings, () => buildTogether(set, [image]));
  };
  await settleAll(images.map((image) => limit(() => buildAlone(image))));
}

/** The first failure stops the other builds. */
async function buildTogether(set: ImageSet, images: readonly BuiltImage[]): Promise<void> {
  const { context, options } = set;
  const failure = new AbortController();
  const signal = AbortSignal.any([context.signal, failure.signal]);
  const { progress } = context;
  const stoppableContext = { ...context, signal };
  const steps = images.map((image) => {
    if (options.build === 'never') return { run: () => inspectOne(stoppableContext, image, set) };
    return {
      title: `image ${progress.isBrief ? repositoryOf(image.name) : image.name}`,
      isEnabled: () => !signal.aborted,
      run: (step: StepHandle) =>
        buildOne(stoppableContext, image, set, step).catch((error: unknown) => {
          // A build that was stopped because another one has failed is no failure of its own.
          if (signal.aborted) step.dismiss();
          failure.abort(error);
          throw signal.reason;
        }),
    };
  });
  const running = runSteps(progress, steps, { concurrency: maxParallelBuilds });
  // An interrupted build removes its temporary tag.
  await (options.build === 'never' ? running : awaitOnInterrupt(context, running));
  signal.throwIfAborted();
}

function describeTarget({
  options: { target },
  appIds,
}: ImageSet): Pick<PlanBuildOptions, 'isPushed' | 'findTargetUse'> {
  return target ? { isPushed: true, findTargetUse: (name) => target.findUse(name, appIds) } : {};
}

/** Notes whether a build would change the image. Showing the changes must also work without Docker. */
async function inspectOne(
  { env, progress, signal }: OperationContext,
  image: BuiltImage,
  set: ImageSet,
): Promise<void> {
  signal.throwIfAborted();
  const options = { env, signal, rebuild: false, ...describeTarget(set) };
  const plan = await planBuild(image.name, image, options).catch(fallBackTo(undefined));
  image.isPending ||= !plan?.usable;
  if (!plan?.existing) return;
  image.content = (plan.usable ?? plan.existing).content;
  if (plan.warning) progress.warn(plan.warning);
  if (plan.usable) image.name = chooseTag(image.name, image.content, plan.allowedContents);
  else progress.note(`${image.name} will be built again, and its apps' tasks are replaced if that changes it`);
}

async function buildOne(context: OperationContext, image: BuiltImage, set: ImageSet, step: StepHandle): Promise<void> {
  const { env, progress, signal } = context;
  const { build: policy, target, onBuilt } = set.options;
  if (target && image.gitVersion !== undefined) image.ignoredBeforeBuild = (await listIgnoredFiles(image)).files;
  const { result, previous, ...provided } = await buildImage(image.name, image, {
    rebuild: policy !== 'missing',
    env,
    pull: policy === 'pull',
    signal,
    onLine: step.update,
    ...describeTarget(set),
    warn: progress.warn,
    note: progress.note,
    deferCleanup: (cleanup) => deferCleanup(context, cleanup),
  });
  Object.assign(image, provided, { isRebuilt: result === 'rebuilt' });
  if (result !== 'present') onBuilt?.({ name: image.name, id: image.id, previous });
  if (progress.isBrief && (result === 'present' || (result === 'same' && policy === 'missing'))) return step.dismiss();
  step.setResult(
    { present: 'already exists', built: 'built', rebuilt: 'built again', same: 'built again, the same' }[result],
  );
}
