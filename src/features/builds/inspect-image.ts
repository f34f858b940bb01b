// Asks Docker what an image contains, and where it has come from.
import { hashJson } from './build-inputs.ts';
import type { ImageIdentity } from './code-version.ts';
import { imageLabels } from './image.ts';
import { queryDocker, runDocker } from './run-docker.ts';

/** The part of `docker image inspect` that devcluster reads. */
interface ImageDetails {
  Id: string;
  Parent?: string;
  Created: string;
  Architecture: string;
  RepoDigests: string[] | null;
  RootFS: object;
  Config: { Image?: string; Labels?: Record<string, string> | null };
}

/** An image in the user's Docker engine. */
export interface LocalImage extends ImageIdentity {
  /** In milliseconds since 1970. */
  createdAt?: number;
  architecture?: string;
  digests?: readonly string[];
}

export type NamedImage = LocalImage & { name: string };

/** @returns undefined if there is no such image, or if Docker fails */
export async function inspectImage(name: string, signal: AbortSignal): Promise<NamedImage | undefined> {
  return (await lookUpImage(name, signal)).image;
}

/** @returns `isMissing` is only true if the engine has said so, and not after any other failure */
export async function lookUpImage(
  name: string,
  signal: AbortSignal,
): Promise<{ image?: NamedImage; isMissing: boolean }> {
  // Apps carry the hash in a label, and Docker's plain output has other fields than this format.
  const fields = ['Id', 'RootFS', 'Config', 'Architecture', 'RepoDigests', 'Created'].map(
    (field) => `"${field}":{{json .${field}}}`,
  );
  const format = `{${fields.join(',')}}`;
  const { code, stdout, lines } = await runDocker(['image', 'inspect', '--format', format, name], { signal });
  if (code !== 0 || stdout === '') return { isMissing: lines.some((line) => /no such image/i.test(line)) };
  const details = JSON.parse(stdout) as ImageDetails;
  const { Id: id, Created, Architecture: architecture, RepoDigests } = details;
  const content = hashImageContent(details);
  const image = { name, id, content, createdAt: Date.parse(Created), architecture, digests: RepoDigests ?? [] };
  return { image, isMissing: false };
}

/** Hashes an image's layers and settings, without its name and devcluster's labels. */
export function hashImageContent({ RootFS, Config }: Pick<ImageDetails, 'RootFS' | 'Config'>): string {
  // `Image` is the id of the previous build step, which says nothing about the content.
  const { Image: _, Labels, ...settings } = Config;
  const own: readonly string[] = Object.values(imageLabels);
  const labels = Object.entries(Labels ?? {}).filter(([label]) => !own.includes(label));
  return hashJson([RootFS, settings, labels]).slice(0, 12);
}

/** Lists the ids of those images that the engine has. */
export async function fetchImageIds(names: readonly string[], signal: AbortSignal): Promise<string[]> {
  if (names.length === 0) return [];
  const { stdout } = await runDocker(['image', 'inspect', '--format', '{{.Id}}', '--', ...names], { signal });
  return stdout.split('\n').filter(Boolean);
}

const toEngineLabel = (engineId: string): string => hashJson(engineId).slice(0, 12);

export async function fetchEngineLabel(): Promise<string> {
  return toEngineLabel(await queryDocker(['info', '--format', '{{.ID}}']));
}

/** Tells whether devcluster has built an image on this engine. `elsewhere` means loaded, pulled or built by hand. */
export async function findOrigin(name: string, signal: AbortSignal): Promise<'here' | 'elsewhere' | 'unknown'> {
  const { code, stdout } = await runDocker(['image', 'inspect', name], { signal });
  if (code !== 0) return 'here';
  const [{ Parent, Config }] = JSON.parse(stdout) as [ImageDetails];
  const { [imageLabels.source]: source, [imageLabels.engine]: engine } = Config.Labels ?? {};
  if (source === undefined) return 'elsewhere';
  // The classic builder links an image to its previous step, and that link is neither saved nor pushed.
  if (Parent) return 'here';
  // Only the classic builder's images lack the label, and this one has lost its link.
  if (engine === undefined) return 'elsewhere';
  const ownEngine = await fetchEngineLabel();
  if (engine === ownEngine) return 'here';
  // If `docker info` has failed, now or before the build, the labels differ even on the same engine.
  return [engine, ownEngine].includes(toEngineLabel('')) ? 'unknown' : 'elsewhere';
}
