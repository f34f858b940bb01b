// Finds the files that git ignores, and that a layer of an image has although no `COPY` names them, such as `.env` after
// `COPY . /app`. A `RUN` can move a file anywhere, so the layers are searched for the files' contents.
import { createHash } from 'node:crypto';
import { createReadStream, lstatSync } from 'node:fs';
import { join, posix } from 'node:path';
import { valueOr } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { runStep } from '#support/steps/run-steps';
import { gitIn } from '../checkout/run-git.ts';
import type { OperationContext } from '../context.ts';
import { describeFileState } from './build-inputs.ts';
import { type IgnoredFile, isSensitive, listIgnoredFiles } from './ignored-files.ts';
import { findOutermost } from './ignored-inputs.ts';
import { readUsedCopies } from './image-inputs.ts';
import type { BuiltImage } from './images.ts';
import { listMatches } from './internal/missing-source.ts';
import { createNamingTest, type FileTest } from './internal/named-files.ts';
import { visitLayerFiles } from './internal/saved-image.ts';
import { openStamp } from './internal/stamps.ts';
import { readDockerOutput } from './run-docker.ts';

/** Both lists have the outermost ignored files, and folders with a slash at their end. Likely passwords come first. */
export interface ShippedPaths {
  shipped: string[];
  /** A layer has files of these names, but the contents that the build got can't be read any more. */
  unchecked: string[];
}

interface Suspects {
  /** The ignored files that no `COPY` names, except for those that are empty and were so before the build. */
  unnamed: IgnoredFile[];
  named: IgnoredFile[];
  /** The files that were written, created or removed since the build began. */
  changed: ReadonlySet<IgnoredFile>;
}

/** What the layers have of the files that may be a suspect. */
interface LayerIndex {
  sizes: Set<number>;
  hashes: Set<string>;
  /** The names of all files with content, without their folders. */
  names: Set<string>;
}

/** @throws Error if the image, or the list of ignored files, can't be read */
export async function findShippedPaths(context: OperationContext, image: BuiltImage): Promise<ShippedPaths> {
  const { env, progress, signal } = context;
  const suspects = await listSuspects(image);
  const stamp = openStamp(env, image.folder, ['checked image', image.id]);
  const states = suspects.unnamed.map((file) => [file.state, suspects.changed.has(file)]);
  if (states.length === 0 || stamp.matches(states)) return { shipped: [], unchecked: [] };
  const search = async () => compareWithLayers(image, suspects, await indexLayers(image, suspects, signal), signal);
  const paths = await runStep(progress, `search ${image.name} for ignored files`, search, { signal });
  if (paths.shipped.length + paths.unchecked.length === 0) await stamp.save(states);
  return paths;
}

async function listSuspects(image: BuiltImage): Promise<Suspects> {
  const { roots, files: present } = await listIgnoredFiles(image);
  const earlier = image.ignoredBeforeBuild ?? present;
  const isNamed = await readNamingTest(image, roots);
  const secrets = [...roots].filter((path) => isSensitive(path) && !isNamed({ path, root: path }));
  const copies = await findCopies(image.folder, secrets, present.filter(isNamed));
  // A build may put `.env` into its output, as Next.js does. Naming that folder doesn't name such a copy.
  const separateCopy = (file: IgnoredFile) => (copies.has(file.path) ? { ...file, root: file.path } : file);
  const byState = Map.groupBy([...earlier, ...present].map(separateCopy), ({ state }) => state);
  const files = [...byState.values()].map(([file]) => file!);
  const changed = new Set(files.filter(({ state }) => byState.get(state)!.length === 1));
  const unnamed = files.filter((file) => !isNamed(file) && (file.size > 0 || changed.has(file)));
  return { unnamed, named: present.map(separateCopy).filter(isNamed), changed };
}

/** Returns the paths of the candidates that have the content of one of the originals. */
async function findCopies(
  folder: string,
  originals: readonly string[],
  candidates: readonly IgnoredFile[],
): Promise<Set<string>> {
  const sizes = new Set(originals.map((path) => valueOr(() => lstatSync(join(folder, path)).size, 0)));
  const similar = candidates.filter(({ size }) => size > 0 && sizes.has(size));
  const hashes = await hashFiles(folder, originals, new Set(similar.map(({ size }) => size)));
  const copies = new Set<string>();
  for (const { path } of similar) if (hashes.has(await hashFile(join(folder, path)))) copies.add(path);
  return copies;
}

async function readNamingTest(image: BuiltImage, roots: ReadonlySet<string>): Promise<FileTest> {
  const copies = readUsedCopies(image);
  const isIgnored = (path: string) => roots.has(findOutermost(roots, path).replace(/\/$/, ''));
  const exclusiveSources = new Set<string>();
  for (const source of copies.flatMap(({ isFromContext, sources }) => (isFromContext ? sources : [])))
    if ((await listMatches(image.folder, source)).every(isIgnored)) exclusiveSources.add(source);
  return createNamingTest(copies, exclusiveSources);
}

async function indexLayers({ id }: BuiltImage, { unnamed }: Suspects, signal: AbortSignal): Promise<LayerIndex> {
  const suspectSizes = new Set(unnamed.map(({ size }) => size));
  const index: LayerIndex = { sizes: new Set(), hashes: new Set(), names: new Set() };
  await using archive = readDockerOutput(['save', id], signal);
  await visitLayerFiles(archive, async ({ name, size }, content) => {
    if (size === 0) return;
    index.names.add(Buffer.from(posix.basename(name), 'latin1').toString());
    if (!suspectSizes.has(size)) return;
    index.sizes.add(size);
    index.hashes.add(await hashChunks(content));
  });
  return index;
}

async function compareWithLayers(
  { folder }: BuiltImage,
  { unnamed, named, changed }: Suspects,
  layers: LayerIndex,
  signal: AbortSignal,
): Promise<ShippedPaths> {
  const found = new Map<IgnoredFile, string>();
  const uncertain = new Set(unnamed.filter((file) => changed.has(file)));
  for (const file of unnamed.filter(({ size }) => layers.sizes.has(size))) {
    signal.throwIfAborted();
    const hash = await hashFile(join(folder, file.path));
    if (hash !== undefined && layers.hashes.has(hash)) found.set(file, hash);
    else if (hash === undefined || readState(folder, file.path) !== file.state) uncertain.add(file);
  }
  const sizes = new Set([...found.keys()].map(({ size }) => size));
  const trackedHashes = await hashFiles(folder, sizes.size > 0 ? await listTrackedPaths(folder) : [], sizes);
  const namedHashes = await hashFiles(
    folder,
    named.map(({ path }) => path),
    sizes,
  );
  // A copy of an intended file reveals nothing. But a build may have put `.env` into a folder that a `COPY` names.
  const isIntended = ({ path }: IgnoredFile, hash: string) =>
    trackedHashes.has(hash) || (namedHashes.has(hash) && !isSensitive(path));
  return {
    shipped: listRoots([...found].flatMap(([file, hash]) => (isIntended(file, hash) ? [] : file))),
    unchecked: listRoots([...uncertain].filter(({ path }) => layers.names.has(posix.basename(path)))),
  };
}

async function listTrackedPaths(folder: string): Promise<string[]> {
  return `${await gitIn(folder)(['ls-files', '--recurse-submodules', '-z', '--', ':/'])}`.split('\0');
}

/** Hashes those of the files that have one of these sizes. */
async function hashFiles(
  folder: string,
  paths: readonly string[],
  sizes: ReadonlySet<number>,
): Promise<Set<string | undefined>> {
  const hashes = new Set<string | undefined>();
  for (const path of paths) {
    // A tracked link to an ignored file doesn't make that file's content tracked. `join` would resolve `..` as text.
    const stats = valueOr(() => lstatSync(`${folder}/${path}`), undefined);
    if (stats?.isFile() && sizes.has(stats.size)) hashes.add(await hashFile(`${folder}/${path}`));
  }
  return hashes;
}

function readState(folder: string, path: string): string | undefined {
  return valueOr(() => describeFileState({ path, stats: lstatSync(join(folder, path)) }), undefined);
}

function hashFile(file: string): Promise<string | undefined> {
  return hashChunks(createReadStream(file)).catch(fallBackTo(undefined));
}

async function hashChunks(chunks: AsyncIterable<Buffer>): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) hash.update(chunk);
  return hash.digest('base64');
}

function listRoots(files: readonly IgnoredFile[]): string[] {
  const roots = [...new Set(files.map(({ root }) => root))];
  return [...roots.filter(isSensitive), ...roots.filter((root) => !isSensitive(root))];
}
