// Asks Docker what an image contains, and where it has come from.
import { hashJson } from './build-inputs.ts';
import type { ImageIdentity } from './code-version.ts';
import { imageLabels } from './image.ts';
import { queryDocker, runDocker } from './run-docker.ts';

/** The part of `docker image inspect` that devcluster reads. */
interface ImageDetails {
  Id: string;
  Parent?: string;
  Comment?: string;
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

/** @returns undefined if there is no such image */
export async function inspectImage(name: string, signal: AbortSignal): Promise<LocalImage | undefined> {
  // Apps carry the hash in a label, and Docker's plain output has other fields than this format.
  const fields = ['Id', 'RootFS', 'Config', 'Architecture', 'RepoDigests', 'Created'].map(
    (field) => `"${field}":{{json .${field}}}`,
  );
  const format = `{${fields.join(',')}}`;
  const { code, stdout } = await runDocker(['image', 'inspect', '--format', format, name], { signal });
  const details = code === 0 && stdout !== '' ? (JSON.parse(stdout) as ImageDetails) : undefined;
  if (!details) return undefined;
  const { Id: id, Created, Architecture: architecture, RepoDigests } = details;
  return {
    id,
    content: hashImageContent(details),
    createdAt: Date.parse(Created),
    architecture,
    digests: RepoDigests ?? [],
  };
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

export async function fetchEngineLabel(): Promise<string> {
  return hashJson(await queryDocker(['info', '--format', '{{.ID}}'])).slice(0, 12);
}

/** Tells whether devcluster has built an image on this engine. `elsewhere` means loaded, pulled or built by hand. */
export async function findOrigin(name: string, signal: AbortSignal): Promise<'here' | 'elsewhere' | 'unknown'> {
  const { code, stdout } = await runDocker(['image', 'inspect', name], { signal });
  if (code !== 0) return 'here';
  const [{ Parent, Comment, Config }] = JSON.parse(stdout) as [ImageDetails];
  const { [imageLabels.source]: source, [imageLabels.engine]: engine } = Config.Labels ?? {};
  if (source === undefined) return 'elsewhere';
  // The classic builder links an image to its previous step, and that link is neither saved nor pushed.
  if (Parent) return 'here';
  // Earlier releases didn't label the engine.
  if (engine === undefined) return /buildkit/.test(Comment ?? '') ? 'unknown' : 'elsewhere';
  return engine === (await fetchEngineLabel()) ? 'here' : 'elsewhere';
}
