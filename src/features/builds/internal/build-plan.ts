// Decides whether an image has to be built. It changes nothing, so `diff` shares it with `deploy`.
// An image that the user has loaded or pulled is used as it is, and one of unknown origin is built again.
import type { Variables } from '#support/processes/variables';
import { shortCommit, splitGitVersion, type TargetUse } from '../code-version.ts';
import { findCommitOfIgnoredInputs, type IgnoredInputs, readIgnoredInputs } from '../ignored-inputs.ts';
import type { ImageSource } from '../image.ts';
import { type ImageRecordFile, openImageRecord } from '../image-record.ts';
import { findOrigin, inspectImage, type LocalImage, lookUpImage, type NamedImage } from '../inspect-image.ts';
import { type BuildStamp, openBuildStamp } from './build-stamp.ts';
import { type AllowedContents, listAllowedContents, type PushEvidence, wasPushed } from './pushed-tags.ts';

export interface PlanBuildOptions {
  env: Variables;
  signal: AbortSignal;
  /** Builds even if nothing has changed, and replaces a pushed tag unless a version on the target names it. */
  rebuild: boolean;
  /** Whether the image goes to a registry. */
  isPushed?: boolean;
  findTargetUse?: ((name: string) => Promise<TargetUse | undefined>) | undefined;
}

export interface BuildPlan {
  name: string;
  source: ImageSource;
  stamp: BuildStamp;
  record: ImageRecordFile;
  ignored: IgnoredInputs | undefined;
  /** The image that has the name now. */
  existing?: LocalImage | undefined;
  /** Whether it is certain that no image has the name. */
  isNameFree: boolean;
  origin?: 'here' | 'unknown';
  /** The image that was built from the present files. */
  stamped?: LocalImage | undefined;
  /** The image that makes a build unnecessary. */
  usable?: LocalImage & { provenance: 'current' | 'earlier' | 'foreign' };
  /** The clean commit's latest image, if it may stand in for one of the present ignored files. */
  reusable?: NamedImage | undefined;
  /** Any other content needs another tag. */
  allowedContents: AllowedContents;
  warning?: string;
}

/** Reads an image and its inputs. That precedes the build, so that a change during the build causes another one. */
export async function planBuild(name: string, source: ImageSource, options: PlanBuildOptions): Promise<BuildPlan> {
  const { env, signal, isPushed = false } = options;
  const record = openImageRecord(env, source.folder, name);
  const { substitute: substituteName, pushed: recorded } = record.read();
  const [{ image: existing, isMissing: isNameFree }, substitute, stamp, ignored, target] = await Promise.all([
    lookUpImage(name, signal),
    substituteName ? inspectImage(substituteName, signal) : undefined,
    openBuildStamp(name, source, options),
    source.gitVersion === undefined ? undefined : readIgnoredInputs(source),
    options.findTargetUse?.(name),
  ]);
  // What the target's versions need holds for every image, wherever it has come from.
  const inputs = { name, source, stamp, record, ignored, existing, isNameFree, allowedContents: target?.contents };
  const known = existing ?? substitute;
  if (options.rebuild) return inputs;
  if (!known)
    return isPushed ? { ...inputs, allowedContents: listAllowedContents({ name, recorded, target }, true) } : inputs;

  const isStamped = stamp.matches(known.id);
  const origin = isStamped || !existing ? 'here' : await findOrigin(name, signal);
  if (origin === 'elsewhere') return { ...inputs, usable: { ...known, provenance: 'foreign' } };

  const stampedSubstitute = substitute && stamp.matches(substitute.id) ? substitute : undefined;
  const stamped = isStamped ? known : stampedSubstitute;
  const allowedContents = listAllowedContents({ name, existing: known, recorded, target }, isPushed);
  const plan: BuildPlan = { ...inputs, origin, stamped, allowedContents };
  if (stamped && stamp.bases) {
    // Running the image that has the name replaces nothing, unless it is pushed.
    const isHarmless = stamped === existing && !isPushed;
    const usable = { ...stamped, provenance: 'current' } as const;
    return { ...plan, usable, allowedContents: isHarmless ? undefined : allowedContents };
  }
  return planReuse(plan, substituteName ? substitute : existing, options);
}

async function gatherPushEvidence(
  existing: NamedImage,
  { folder }: ImageSource,
  { env, findTargetUse }: PlanBuildOptions,
): Promise<PushEvidence> {
  const { name } = existing;
  return {
    name,
    existing,
    recorded: openImageRecord(env, folder, name).read().pushed,
    target: await findTargetUse?.(name),
  };
}

/**
 * After `git checkout`, ignored files such as a jar are still those of the previous commit.
 * @param latest the image that this version has last got
 */
async function planReuse(
  plan: BuildPlan,
  latest: NamedImage | undefined,
  options: PlanBuildOptions,
): Promise<BuildPlan> {
  const { name, source, ignored } = plan;
  if (!latest || !ignored || splitGitVersion(source.gitVersion ?? '').isDirty) return plan;
  // An image that no registry has yet may hold a file that was deleted so that it wouldn't be shipped.
  const mayReuse = !options.isPushed || wasPushed(await gatherPushEvidence(latest, source, options));
  const commit = findCommitOfIgnoredInputs(options.env, source, latest, ignored);
  if (!commit) return { ...plan, reusable: mayReuse ? latest : undefined };
  const fact = `The files that git ignores in ${source.folder} are still those of ${shortCommit(commit)}`;
  if (!mayReuse)
    return {
      ...plan,
      warning: `${fact}. ${name} is built from them, since its existing image was never pushed. If they are compiled, compile this commit and pass --build.`,
    };
  return {
    ...plan,
    usable: { ...latest, provenance: 'earlier' },
    warning: `${fact}, so the existing ${latest.name} is used. --build builds it from the present files.`,
  };
}
