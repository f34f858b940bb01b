// Provides the image for a source. Git only names an image; Docker's cache decides what it contains.

import { createTimeoutSignal } from '#support/async/timeout-signal';
import { DevclusterError, messageOf } from '#support/errors';
import { capitalize } from '#support/text/capitalize';
import { describeNextAttempt } from '#support/wording';
import { findMissingIgnoredInput, recordIgnoredInputs } from '../ignored-inputs.ts';
import type { ImageSource } from '../image.ts';
import { openImageRecord } from '../image-record.ts';
import { fetchImageIds, findOrigin, inspectImage, type LocalImage, type NamedImage } from '../inspect-image.ts';
import { runDocker } from '../run-docker.ts';
import { type BuildPlan, type PlanBuildOptions, planBuild } from './build-plan.ts';
import { type DockerBuildOptions, runBuild } from './docker-build.ts';
import { claimName, isNameClaimed, type NameClaim } from './name-claim.ts';
import { chooseTag } from './pushed-tags.ts';

export interface BuildOptions extends DockerBuildOptions, PlanBuildOptions {
  warn?: (text: string) => void;
  /** Says that another process builds the image first. */
  note?: (text: string) => void;
  /** Takes over the wait for the removal of the temporary tag. */
  deferCleanup?: (cleanup: Promise<void>) => Promise<void>;
}

export interface ProvidedImage extends LocalImage {
  /** The requested name, with a further hash if that name was pushed with other content. */
  name: string;
  /** `rebuilt`: the name now refers to other layers or settings; `same`: the build resulted in the same ones. */
  result: 'present' | 'built' | 'rebuilt' | 'same';
  /** `foreign`: it was loaded, pulled or built by hand; `earlier`: devcluster built it from other files than the present ones. */
  provenance: 'current' | 'earlier' | 'foreign';
  /** The image that had the name before the build. */
  previous?: LocalImage;
}

const inspectTimeoutMs = 30_000;

/**
 * Builds an image, unless an existing one serves.
 * @throws DevclusterError missing: no docker, or it doesn't answer; deployment: the Dockerfile fails
 */
export async function buildImage(name: string, source: ImageSource, options: BuildOptions): Promise<ProvidedImage> {
  const { env, signal, note, deferCleanup = (cleanup) => cleanup } = options;
  // An image that serves already needn't wait for another build of its name.
  const early = (await isNameClaimed(name, env)) ? await planBuild(name, source, options) : undefined;
  if (early?.usable) {
    if (early.warning) options.warn?.(early.warning);
    return useExisting(early, early.usable, options);
  }
  const onWait = (holder: string) =>
    note?.(`waiting for another process (${holder}), which builds ${name}; if it is suspended, resume or end it`);
  const claim = await claimName(name, { env, signal, onWait });
  try {
    return await provideImage(await planBuild(name, source, options), claim, options);
  } finally {
    await deferCleanup(claim.release());
  }
}

async function provideImage(plan: BuildPlan, claim: NameClaim, options: BuildOptions): Promise<ProvidedImage> {
  if (plan.warning) options.warn?.(plan.warning);
  if (plan.usable) return useExisting(plan, plan.usable, options);
  try {
    // If the name was pushed, the image's content decides whether it gets that name.
    const isNameCertain = claim.isExclusive && plan.isNameFree && plan.allowedContents === undefined;
    if (isNameCertain) return await buildUnderFreeName(plan, options);
    return await claim.withTemporaryTag((tag) => buildAndRename(plan, tag, options));
  } catch (error) {
    const fallback = options.rebuild || options.signal.aborted ? undefined : await findFallback(plan, error, options);
    if (!fallback) throw error;
    options.warn?.(fallback.warning);
    return useExisting(
      plan,
      { ...fallback.image, provenance: fallback.image === plan.stamped ? 'current' : 'earlier' },
      options,
    );
  }
}

async function useExisting(
  plan: BuildPlan,
  image: NonNullable<BuildPlan['usable']>,
  options: BuildOptions,
): Promise<ProvidedImage> {
  const name = chooseTag(plan.name, image.content, plan.allowedContents);
  if (name !== plan.name || image.id !== plan.existing?.id) await tagImage(image.id, name, options.signal);
  if (name !== plan.name) await recordSubstitute(plan, { ...image, name }, options);
  return { ...image, name, result: 'present' };
}

async function buildUnderFreeName(plan: BuildPlan, options: BuildOptions): Promise<ProvidedImage> {
  const image = await buildAndInspect(plan, plan.name, options);
  await recordBuild(plan, plan.name, image, options);
  return describeBuild(plan.name, image, undefined);
}

async function buildAndInspect({ name, source }: BuildPlan, tag: string, options: BuildOptions): Promise<LocalImage> {
  await runBuild(name, source, options, tag);
  // The next save doesn't interrupt this reading, since `--watch` only removes the images that it has learnt of.
  const image = await inspectImage(tag, createTimeoutSignal(inspectTimeoutMs));
  if (!image && options.isPushed)
    throw new DevclusterError('missing', 'IMAGE_NOT_CHECKED', `${name} isn't pushed, since Docker can't inspect it`, {
      hint: `Another program may have removed it. ${capitalize(describeNextAttempt('deploy again'))}.`,
    });
  if (!image)
    options.warn?.(`Docker can't inspect ${name} after its build, so tasks that run an image of that name may stay.`);
  return image ?? { id: '', content: '' };
}

/** Gives the new image the planned name or, if that was pushed with other content, a name of its own. */
async function buildAndRename(plan: BuildPlan, temporaryTag: string, options: BuildOptions): Promise<ProvidedImage> {
  const { signal } = options;
  const built = await buildAndInspect(plan, temporaryTag, options);
  const name = chooseTag(plan.name, built.content, plan.allowedContents);
  const previous = await inspectImage(name, signal);
  const image = previous && (await canStandIn(plan, previous, built, options)) ? previous : built;
  if (image === built) await tagImage(temporaryTag, name, signal);
  if (name !== plan.name) await recordSubstitute(plan, { ...image, name }, options);
  // The next deployment would otherwise go back to an image that was pulled or loaded under the planned name.
  if (name !== plan.name && options.rebuild) await tagImage(image.id, plan.name, signal);
  await recordBuild(plan, name, image, options);
  return describeBuild(name, image, previous);
}

/** In containerd's store, each build has a new id even if its content is the same. The previous image then keeps its name. */
async function canStandIn(
  plan: BuildPlan,
  previous: LocalImage,
  built: LocalImage,
  { rebuild, signal }: BuildOptions,
): Promise<boolean> {
  if (previous.content !== built.content || previous.architecture !== built.architecture) return false;
  if (previous.id === built.id || (plan.allowedContents !== undefined && !rebuild)) return true;
  // An image from elsewhere gives way, since it would never be built again after an edit.
  return (await findOrigin(previous.id, signal)) === 'here';
}

function describeBuild(name: string, image: LocalImage, previous: LocalImage | undefined): ProvidedImage {
  if (!previous) return { ...image, name, provenance: 'current', result: 'built' };
  const result = previous.content === image.content ? 'same' : 'rebuilt';
  return { ...image, name, provenance: 'current', result, previous };
}

async function recordSubstitute(plan: BuildPlan, image: NamedImage, options: BuildOptions): Promise<void> {
  await plan.record.update({ substitute: image.name });
  options.warn?.(
    `${plan.name} was pushed with other content, or may have been, and a rollback needs that. ` +
      `So this image's tag ends in -${image.content}. A file that git ignores or a base image may have changed.`,
  );
}

/** @throws DevclusterError deployment if the image has been removed */
export async function tagImage(id: string, name: string, signal: AbortSignal): Promise<void> {
  const { code, lines } = await runDocker(['tag', id, name], { signal });
  if (code === 0) return;
  throw new DevclusterError('deployment', 'IMAGE_BUILD_FAILED', `The image can't be named ${name}: ${lines.at(-1)}`, {
    hint: `Another program may have removed it. ${capitalize(describeNextAttempt('deploy again'))}.`,
  });
}

async function recordBuild(plan: BuildPlan, name: string, image: LocalImage, options: BuildOptions): Promise<void> {
  const { bases, baseIds } = plan.stamp;
  const mayHavePulled = bases !== undefined && (options.pull || baseIds.length < bases.length);
  const pulledIds = mayHavePulled ? await fetchImageIds(bases, options.signal) : baseIds;
  const hasKeptBases = options.pull || baseIds.every((each) => pulledIds.includes(each));
  if (hasKeptBases) await plan.stamp.save(image.id, pulledIds);
  if (name === plan.name && plan.record.read().substitute) await plan.record.update({ substitute: '' });
  if (plan.ignored) await recordIgnoredInputs(options.env, plan.source, { ...image, name }, plan.ignored);
}

/** Finds an existing image that serves although the build has failed. */
async function findFallback(plan: BuildPlan, error: unknown, { env, isPushed }: BuildOptions) {
  const { name, existing, stamped, reusable, origin } = plan;
  // The build only checked a download, or an image that may have been loaded, so being offline is no error.
  const unchecked = stamped ?? (origin === 'unknown' && !isPushed ? existing : undefined);
  if (unchecked)
    return { image: unchecked, warning: `${name} can't be built again, so it is used as it is. ${messageOf(error)}` };
  if (!reusable) return undefined;
  const record = openImageRecord(env, plan.source.folder, reusable.name).read();
  const missing = await findMissingIgnoredInput(plan.source, record, error);
  if (!missing) return undefined;
  return {
    image: reusable,
    warning: `${name} can't be built again without ${missing}, which git ignores, so this commit's existing image is used. To build it anew, create that and pass --build.`,
  };
}
