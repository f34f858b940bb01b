// Hashes the inputs of an image: for its tag those that git doesn't cover, and for skipping a build all that Docker reads.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, posix, relative } from 'node:path';
import { valueOr } from '#support/errors';
import { findCheckout, toRealPath } from '#support/files/checkout';
import { isLinkedWorktreeTop } from '#support/files/git-worktree';
import { folderContains } from '#support/files/links';
import { gitIn } from '../checkout/run-git.ts';
import { listFiles } from '../checkout/uncommitted.ts';
import type { ImageSource } from './image.ts';
import { type Entry, listEntries } from './internal/list-entries.ts';
import { isSelected, type PathRule, parseDockerignore, parseDocumentedRules } from './path-rules.ts';

interface ListingOptions {
  parseRules?: (text: string) => PathRule[];
  /** Also lists the linked worktrees that are only other copies of the image's source. */
  hasAllWorktrees?: boolean;
}

const gitFolder = /(^|\/)\.git$/;

export const hashJson = (value: unknown) => createHash('sha256').update(JSON.stringify(value)).digest('hex');

/**
 * Hashes the build's settings, and the files of its context that git ignores and Docker doesn't, such as `target/app.jar`.
 * Their sizes and times stand for their content, since reading them would cost as much as the build. A file that was
 * only touched thus causes a build, but Docker's cache then yields the same image, and the tasks stay. Secrets and
 * values from the shell only count by where they are.
 * @param isVersioned false outside of git, where all files count
 * @returns undefined if the image has no such inputs
 */
export async function hashUnversionedInputs(source: ImageSource, isVersioned: boolean): Promise<string | undefined> {
  const { folder, dockerfile, args = {}, target, platform, secrets, ssh } = source;
  const roots = isVersioned ? await listIgnored(folder) : [''];
  // A tag must not change with what devcluster knows about the builders, so it follows the documented syntax.
  const inputs = (await listContextFiles(source, roots, { parseRules: parseDocumentedRules })).map(describeFileState);
  const extras = platform || secrets || ssh ? [platform, secrets, ssh] : [];
  const isPlain = dockerfile === join(folder, 'Dockerfile') && target === undefined;
  if (isPlain && inputs.length + extras.length + Object.keys(args).length === 0) return undefined;
  const settings = [readText(dockerfile), readText(`${dockerfile}.dockerignore`), Object.entries(args).sort(), target];
  return hashJson([[...settings, ...extras], inputs]).slice(0, 12);
}

/**
 * Hashes the state of the files that Docker reads. A change time also covers modes and owners, and programs can't set it
 * back, so an edit that was undone still shows. A folder's time shows a file that has come and gone.
 * @param gitState what counts of a `.git` folder. Its files also change with `git fetch` and `git status`.
 * @returns undefined if a file system with coarse times could hide a further change
 */
export async function hashContext(
  source: ImageSource,
  gitState: 'references' | 'files' = 'references',
): Promise<string | undefined> {
  const ownFiles = [source.dockerfile, `${source.dockerfile}.dockerignore`, join(source.folder, '.dockerignore')];
  const listed = await listContext(source, [''], gitState === 'references' ? /(^|\/)\.git\// : undefined);
  const gitFolders = listed.filter(
    ({ path, stats }) => gitState === 'references' && gitFolder.test(path) && stats.isDirectory(),
  );
  const references = await Promise.all(gitFolders.map(({ path }) => readReferences(join(source.folder, path))));
  if (references.includes(undefined)) return hashContext(source, 'files');
  const entries = [
    ...ownFiles.map((path) => ({ path, stats: valueOr(() => statSync(path), undefined) })),
    ...listed.filter((entry) => !gitFolders.includes(entry)),
  ];
  const recently = Date.now() - 2000;
  if (entries.some(({ stats }) => stats && stats.ctimeMs % 1000 === 0 && stats.ctimeMs > recently)) return undefined;
  const states = entries.map(({ path, stats }) => [path, stats?.ino, stats?.size, stats?.ctimeMs, stats?.mtimeMs]);
  return hashJson([...states, ...references]);
}

/** Reads the branch, the checked-out commit and the tags, from which builds derive version numbers. */
function readReferences(folder: string): Promise<string | undefined> {
  return gitIn(folder)(['--git-dir=.', 'show-ref', '--head', '--tags']).then(
    (output) => `${readText(join(folder, 'HEAD'))}${output}`,
    () => undefined,
  );
}

export const describeFileState = ({ path, stats }: Entry): string => `${path}\0${stats.size}\0${stats.ctimeMs}`;

/** Lists the files at and below `roots` that Docker may read, without git's own. */
export async function listContextFiles(
  source: ImageSource,
  roots: readonly string[],
  options: ListingOptions = {},
): Promise<Entry[]> {
  return (await listContext(source, roots, gitFolder, options)).filter(({ stats }) => !stats.isDirectory());
}

export const readText = (file: string) => valueOr(() => readFileSync(file, 'utf8'), undefined);

/** Lists the outermost ignored files and folders. If git can't list them, as in an ignored context, all files count. */
export async function listIgnored(folder: string): Promise<string[]> {
  const args = ['ls-files', '--others', '--ignored', '--exclude-standard', '--directory', '-z'];
  const git = gitIn(folder);
  const listed = await Promise.all([git(args), listFiles(git, folder, folder)]).catch(() => undefined);
  if (!listed) return [''];
  const [output, { submodules, untracked }] = listed;
  const paths = output.toString().split('\0').filter(Boolean);
  // git lists nothing in a submodule or a nested repository.
  for (const nested of [...submodules, ...untracked.filter((name) => name.endsWith('/'))])
    if (existsSync(join(folder, nested, '.git')))
      paths.push(...(await listIgnored(join(folder, nested))).map((path) => posix.join(nested, path)));
  return paths.map((path) => path.replace(/^\.\/$|\/$/, ''));
}

/** Lists the files of a context that Docker may read, and the folders that may have such files. */
async function listContext(
  { folder, dockerfile }: ImageSource,
  roots: readonly string[],
  skipped?: RegExp,
  { parseRules = parseDockerignore, hasAllWorktrees = false }: ListingOptions = {},
) {
  // Only BuildKit reads a Dockerfile's own ignore file, so a path must be listed in both.
  const ruleSets = [readText(join(folder, '.dockerignore')) ?? '', readText(`${dockerfile}.dockerignore`) ?? []]
    .flat()
    .map(parseRules);
  // Docker reads these two files even if the rules list them.
  const isExcluded = (path: string) =>
    ruleSets.every((rules) => isSelected(rules, path)) && !['Dockerfile', '.dockerignore'].includes(path);
  const exceptions: PathRule[] = ruleSets.flat().filter(({ isException }) => isException);
  const isSkipped = (path: string) =>
    skipped?.test(path) || (isExcluded(path) && !exceptions.some((rule) => rule.mayMatchBelow(path)));
  const needsWorktree = (path: string) => hasAllWorktrees || !isOtherCopy({ folder, dockerfile }, path);
  // A root that git ignores may itself be a linked worktree.
  const ownRoots = roots.filter(
    (root) => root === '' || !isLinkedWorktreeTop(join(folder, root)) || needsWorktree(root),
  );
  const entries = await listEntries(folder, ownRoots, isSkipped, needsWorktree);
  return entries.filter(({ path, stats }) => stats.isDirectory() || !isExcluded(path));
}

/**
 * Whether a linked worktree in the context is another copy of the image's source, which the Dockerfile doesn't name. Any
 * other worktree, such as a branch with generated pages, may be meant for the image.
 */
function isOtherCopy({ folder, dockerfile }: Pick<ImageSource, 'folder' | 'dockerfile'>, worktree: string): boolean {
  const dockerfileInCheckout = relative(findCheckout(folder).folder, toRealPath(dockerfile));
  const isNamed = (readText(dockerfile) ?? '')
    .split(/[\s"]+/)
    .some((word) => folderContains(worktree, posix.normalize(word)));
  return !isNamed && existsSync(join(folder, worktree, dockerfileInCheckout));
}
