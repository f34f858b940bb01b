// Finds the files that git ignores, and that an image has although no `COPY` names them, such as `.env` after `COPY . /app`.
// A push is refused for these, so they must be certain. Where the Dockerfile leaves a doubt, the image itself is read.
import { lstat, mkdtempDisposable, readdir, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { fallBackTo } from '#support/ignored-errors';
import { listContextFiles, listIgnored, readText } from './build-inputs.ts';
import { baseWorkdir } from './dockerfile-syntax.ts';
import { findOutermost } from './ignored-inputs.ts';
import { readDockerignore, readStages } from './image-inputs.ts';
import type { BuiltImage } from './images.ts';
import { type CopiedFile, traceUnnamedFiles } from './internal/copied-files.ts';
import { listMatches } from './internal/missing-source.ts';
import { isSelected, parseDocumentedRules } from './path-rules.ts';
import { runDocker } from './run-docker.ts';

/** Each file that is looked up in an image takes a call of `docker`. */
const maxLookups = 20;

/** The outermost ignored files, and folders with a slash at their end. Those that often have passwords come first. */
interface IgnoredPaths {
  shipped: string[];
  /** The image may have these, but they couldn't be looked up. */
  unchecked: string[];
}

export async function listUnnamedIgnoredPaths(image: BuiltImage, signal: AbortSignal): Promise<IgnoredPaths> {
  const copied = await traceIgnoredFiles(image);
  const isCertain = createCertaintyTest(image);
  const certain = new Set(copied.filter(isCertain).map(({ root }) => root));
  const doubtful = Map.groupBy(
    copied.filter(({ root }) => !certain.has(root)),
    ({ root }) => root,
  );
  // One file stands for each folder, in each place that it may have.
  const samples = sortSensitiveFirst([...doubtful.keys()]).flatMap((root) => {
    const files = doubtful.get(root)!;
    return files.filter(({ path }) => path === files[0]!.path);
  });
  const found = await selectFilesInImage(image, samples.slice(0, maxLookups), signal);
  const listRoots = (files: readonly CopiedFile[]) => [...new Set(files.map(({ root }) => root))];
  return {
    shipped: sortSensitiveFirst([...certain, ...listRoots(found ?? [])]),
    unchecked: listRoots(samples.slice(found ? maxLookups : 0)),
  };
}

const isSensitive = (path: string): boolean => /\.env|secret|credential|\.(pem|key|npmrc)$/i.test(path);

function sortSensitiveFirst(paths: readonly string[]): string[] {
  return [...paths.filter(isSensitive), ...paths.filter((path) => !isSensitive(path))];
}

async function traceIgnoredFiles(image: BuiltImage): Promise<CopiedFile[]> {
  const roots = new Set(await listIgnored(image.folder));
  // The empty path means that git can't tell the context's files apart.
  if (roots.has('')) return [];
  const entries = await listContextFiles(image, [...roots]);
  if (entries.length === 0) return [];
  for (const folder of await listPlaceholderFolders(image.folder, roots)) roots.add(folder);
  const files = entries.map(({ path }) => ({ path, root: findOutermost(roots, path) }));
  const stages = readStages(image);
  const isIgnored = (path: string) => roots.has(findOutermost(roots, path).replace(/\/$/, ''));
  const namingSources = new Set<string>();
  for (const { from, sources } of stages.flatMap(({ copies }) => copies))
    for (const source of from === undefined ? sources : [])
      if ((await listMatches(image.folder, source)).every(isIgnored)) namingSources.add(source);
  return traceUnnamedFiles(stages, files, namingSources, image.target);
}

/**
 * Lists the folders in which git ignores everything but a file such as `.gitkeep`. They count as ignored themselves, unless
 * they seem to hold passwords.
 */
async function listPlaceholderFolders(context: string, roots: ReadonlySet<string>): Promise<string[]> {
  const folders: string[] = [];
  for (const folder of new Set([...roots].map((root) => posix.dirname(root)))) {
    const names = folder === '.' ? [] : await readdir(join(context, folder));
    const isOutput = (name: string) => roots.has(`${folder}/${name}`) || /^\.(gitkeep|keep|gitignore)$/.test(name);
    if (names.length > 0 && names.every(isOutput) && !names.some(isSensitive)) folders.push(folder);
  }
  return folders;
}

/** Docker's builders differ in which ignore file they read, and an image that was built earlier has other files. */
function createCertaintyTest(image: BuiltImage): (file: CopiedFile) => boolean {
  if (image.provenance !== 'current' || image.isKept) return () => false;
  const isIgnoredByBuildKit = readDockerignore(image);
  const classicRules = parseDocumentedRules(readText(join(image.folder, '.dockerignore')) ?? '');
  return ({ path, isDirect }) =>
    isDirect && !isIgnoredByBuildKit(join(image.folder, path)) && !isSelected(classicRules, path);
}

/**
 * Selects the files that the image has with the same content. The container for reading them is never started.
 * @returns undefined if the image can't be read
 */
async function selectFilesInImage(
  { id, name, folder }: BuiltImage,
  files: readonly CopiedFile[],
  signal: AbortSignal,
): Promise<CopiedFile[] | undefined> {
  if (files.length === 0) return [];
  const created = await runDocker(['create', '--network', 'none', id || name, 'true']);
  if (created.code !== 0) return undefined;
  const container = created.stdout.trim();
  const workdir = (await runDocker(['inspect', '--format', '{{.Config.WorkingDir}}', container])).stdout.trim();
  const found: CopiedFile[] = [];
  try {
    await using copies = await mkdtempDisposable(join(tmpdir(), 'devcluster-image-'));
    for (const [i, file] of files.entries()) {
      // A later `WORKDIR` hides the base image's working folder, which is often the root.
      const paths = new Set([workdir, ''].map((each) => file.imagePath.replace(baseWorkdir, () => each)));
      for (const [j, path] of [...paths].entries()) {
        const copy = join(copies.path, `${i}-${j}`);
        await runDocker(['cp', `${container}:${path}`, copy], { signal });
        if (await haveSameContent(copy, join(folder, file.path)).catch(fallBackTo(false))) found.push(file);
      }
    }
    return found;
  } finally {
    await runDocker(['rm', '--volumes', container]);
  }
}

async function haveSameContent(first: string, second: string): Promise<boolean> {
  const [a, b] = await Promise.all([lstat(first), lstat(second)]);
  return a.isFile() && b.isFile() && a.size === b.size && (await readFile(first)).equals(await readFile(second));
}
