// The files of a build's context that git ignores and Docker doesn't, such as a jar or a `.env`. A checkout leaves them
// as they are, so they may belong to another commit.
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import { DevclusterError } from '#support/errors';
import type { Variables } from '#support/processes/variables';
import { describeFileState, hashJson, listContextFiles, listIgnored } from './build-inputs.ts';
import { splitGitVersion } from './code-version.ts';
import type { ImageSource } from './image.ts';
import { type ImageRecord, openImageRecord } from './image-record.ts';
import type { NamedImage } from './inspect-image.ts';
import { isIgnoredByGit, listCopySources, listMatches, sourceMissing } from './internal/missing-source.ts';
import { openCachedRecord } from './internal/stamps.ts';

export interface IgnoredInputs {
  hash: string;
  /** The outermost ignored files, and the outermost ignored folders with a slash at their end. */
  paths: string[];
  /** The time of the latest change, in milliseconds since 1970. */
  changedAt: number;
}

/** The state of the ignored files at a folder's last build, and the commits that were built from that state. */
interface LastBuild {
  ignoredHash: string;
  /** A commit ends in `-dirty` if it was built with uncommitted changes. */
  commits: readonly string[];
}

const maxRecordedItems = 200;

export async function readIgnoredInputs(source: ImageSource): Promise<IgnoredInputs> {
  const roots = new Set(await listIgnored(source.folder));
  const files = await listContextFiles(source, [...roots]);
  return {
    hash: hashJson(files.map(describeFileState)),
    paths: [...new Set(files.map(({ path }) => findOutermost(roots, path)))],
    changedAt: files.reduce((latest, { stats }) => Math.max(latest, stats.ctimeMs), 0),
  };
}

/** Returns the outermost of `roots` around a path, with a slash at its end, or else the path. */
export function findOutermost(roots: ReadonlySet<string>, path: string): string {
  for (let end = path.indexOf('/'); end > 0; end = path.indexOf('/', end + 1))
    if (roots.has(path.slice(0, end))) return path.slice(0, end + 1);
  return path;
}

const openLastBuild = (env: Variables, { folder }: ImageSource) =>
  openCachedRecord<LastBuild>(env, folder, ['last build', folder]);

export async function recordIgnoredInputs(
  env: Variables,
  source: ImageSource,
  { name, content }: NamedImage,
  { hash: ignoredHash, paths }: IgnoredInputs,
): Promise<void> {
  const { commit, isDirty } = splitGitVersion(source.gitVersion ?? '');
  const lastBuild = openLastBuild(env, source);
  const last = lastBuild.read();
  const commits = new Set(last.ignoredHash === ignoredHash ? last.commits : []).add(
    isDirty ? `${commit}-dirty` : commit,
  );
  await lastBuild.update({ ignoredHash, commits: [...commits].slice(-maxRecordedItems) });
  const built = { content, ignoredHash, ignoredPaths: paths.slice(0, maxRecordedItems) };
  if (!isDirty) await openImageRecord(env, source.folder, name).update({ built });
}

/** Finds the other commit whose image has the present ignored files, if this image has different ones. */
export function findCommitOfIgnoredInputs(
  env: Variables,
  source: ImageSource,
  { name, content, createdAt = Infinity }: NamedImage,
  ignored: IgnoredInputs,
): string | undefined {
  const { ignoredHash, commits = [] } = openLastBuild(env, source).read();
  if (ignoredHash !== ignored.hash || commits.includes(source.gitVersion ?? '')) return undefined;
  const { built } = openImageRecord(env, source.folder, name).read();
  const isDifferent = built?.content === content ? built.ignoredHash !== ignored.hash : ignored.changedAt > createdAt;
  return isDifferent ? commits.findLast((each) => splitGitVersion(each).commit !== source.gitVersion) : undefined;
}

/** Names the ignored file or folder for whose lack a build has failed. */
export async function findMissingIgnoredInput(
  source: ImageSource,
  { built }: Partial<ImageRecord>,
  error: unknown,
): Promise<string | undefined> {
  const { lines = [] } = (error instanceof DevclusterError ? (error.details ?? {}) : {}) as { lines?: string[] };
  const copied = lines.some((line) => sourceMissing.test(line)) ? await findMissingCopySource(source) : undefined;
  // After `COPY . .`, it is a `RUN` step that misses the file.
  const words = lines
    .filter((line) => /no such file|not found|does not exist|(cannot|can't|unable to) (find|access|open)/i.test(line))
    .flatMap((line) => line.split(/[\s'"`:,()]+/));
  const isNamed = (path: string) => words.some((word) => `/${word}/`.includes(posix.join('/', path, '/')));
  return copied ?? built?.ignoredPaths.find((path) => isNamed(path) && !existsSync(join(source.folder, path)));
}

async function findMissingCopySource(source: ImageSource): Promise<string | undefined> {
  const { folder } = source;
  for (const pattern of await listCopySources(source))
    if ((await isIgnoredByGit(folder, pattern)) && (await listMatches(folder, pattern)).length === 0) return pattern;
  return undefined;
}
