// Decides whether an image has to be built. It changes nothing, so `diff` shares it with `deploy`.
import type { Variables } from '../../support/processes/variables.ts';
import { type BuildStamp, openBuildStamp } from './build-stamp.ts';
import { shortCommit, splitGitVersion } from './code-version.ts';
import { findCommitOfIgnoredInputs, type IgnoredInputs, readIgnoredInputs } from './ignored-inputs.ts';
import type { ImageSource } from './image.ts';
import { type ImageRecordFile, openImageRecord } from './image-record.ts';
import { findOrigin, inspectImage, type LocalImage } from './inspect-image.ts';
import { listPushedContents, type TargetUse, wasPushed } from './pushed-tags.ts';

export interface PlanBuildOptions {
  env: Variables;
  signal: AbortSignal;
  /** Builds even if nothing has changed, and replaces the tag even if it was pushed. */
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
  origin?: 'here' | 'unknown';
  /** The image that was built from the present files. */
  stamped?: LocalImage | undefined;
  /** The image that makes a build unnecessary. */
  usable?: LocalImage & { provenance: 'current' | 'earlier' | 'foreign' };
  /** Whether the existing image may stand in for one of the present ignored files. */
  mayReuse?: boolean;
  /** The contents that the name may have in its registry. Any other content needs another tag. */
  pushedContents: readonly string[];
  warning?: string;
}

/** Reads an image and its inputs. That precedes the build, so that a change during the build causes another one. */
export async function planBuild(name: string, source: ImageSource, options: PlanBuildOptions): Promise<BuildPlan> {
  const { env, signal, isPushed = false } = options;
  const record = openImageRecord(env, source.folder, name);
  const [existing, stamp, ignored] = await Promise.all([
    inspectImage(name, signal),
    openBuildStamp(name, source, options),
    source.gitVersion === undefined ? undefined : readIgnoredInputs(source),
  ]);
  const inputs = { name, source, stamp, record, ignored, existing, pushedContents: [] };
  if (!existing || options.rebuild) return inputs;

  const isStamped = await stamp.matches(existing.id);
  const origin = isStamped ? 'here' : await findOrigin(name, signal);
  if (origin === 'elsewhere') return { ...inputs, usable: { ...existing, provenance: 'foreign' } };

  const stamped = isStamped ? existing : await findStampedSubstitute(inputs, signal);
  const evidence = { name, existing, recorded: record.read().pushed, target: await options.findTargetUse?.(name) };
  const isClean = source.gitVersion !== undefined && !splitGitVersion(source.gitVersion).isDirty;
  const plan: BuildPlan = {
    ...inputs,
    origin,
    stamped,
    pushedContents: listPushedContents(evidence, isPushed),
    // An image that no registry has yet may hold a file that was deleted so that it wouldn't be shipped.
    mayReuse: isClean && (!isPushed || wasPushed(evidence)),
  };
  if (stamped && stamp.bases) {
    // Running the image that has the name replaces nothing, unless it is pushed.
    const pushedContents = isStamped && !isPushed ? [] : plan.pushedContents;
    return { ...plan, pushedContents, usable: { ...stamped, provenance: 'current' } };
  }
  return isClean ? planEarlierCommit(plan, existing, env) : plan;
}

async function findStampedSubstitute({ record, stamp }: BuildPlan, signal: AbortSignal) {
  const { substitute } = record.read();
  const image = substitute === undefined ? undefined : await inspectImage(substitute, signal);
  return image && (await stamp.matches(image.id)) ? image : undefined;
}

/** After `git checkout`, ignored files such as a jar are still those of the previous commit. */
function planEarlierCommit(plan: BuildPlan, existing: LocalImage, env: Variables): BuildPlan {
  const { name, source, ignored, mayReuse } = plan;
  const commit = ignored && findCommitOfIgnoredInputs(env, source, { ...existing, name }, ignored);
  if (!commit) return plan;
  const fact = `The files that git ignores in ${source.folder} are still those of ${shortCommit(commit)}`;
  if (!mayReuse)
    return {
      ...plan,
      warning: `${fact}. ${name} is built from them, since its existing image was never pushed. If they are compiled, compile this commit and pass --build.`,
    };
  return {
    ...plan,
    usable: { ...existing, provenance: 'earlier' },
    warning: `${fact}, so the existing ${name} is used. --build builds it from the present files.`,
  };
}
