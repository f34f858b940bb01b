// Names the image in which nodes run devcluster's embedded servers. `ensure-embedded.ts` provides that image.
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import type Docker from 'dockerode';
import { nodeHostPaths } from '#protocols/devcluster/node-host-paths';
import type { Progress } from '#support/logging/progress';
import type { StatePaths } from '../../paths.ts';
import type { TarEntry } from '../engine/archive.ts';
import type { EngineInfo } from '../engine/client.ts';
import { ignoreStatuses } from '../engine/errors.ts';
import { listMissingTools } from './machine-tools.ts';
import { hashOfFiles, readOwnFiles } from './own-files.ts';

/** The repository of our own images; the tag identifies the content. */
export const embeddedRepository = 'devcluster/node';
/** The label by which our images are found, so that old ones can be removed. */
export const imageLabel = 'devcluster.image=embedded';
/** The label with the hash of devcluster's own files in an image. */
export const filesLabel = 'devcluster.files';

/** Paths in the embedded image. */
export const imagePaths = {
  ...nodeHostPaths,
  portForwarder: '/opt/devcluster/dist/port-forwarder.cjs',
  router: '/opt/devcluster/dist/router.cjs',
  perl: '/opt/devcluster/bin/perl',
  samples: '/opt/devcluster/templates/samples',
} as const;

/** Increase this number when the same files would result in a different image. */
const recipeVersion = 6;

const architectures: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'arm64', arm: 'arm' };

/**
 * Where an image gets its Node.js: from this machine, from the official Node.js image, or from an earlier node image.
 */
export type ImageSource = { kind: 'machine' } | { kind: 'official' | 'earlier'; base: string };

export const officialSource = { kind: 'official', base: `node:${process.versions.node.split('.')[0]}-slim` } as const;

/** An image of the nodes, which the engine may not have yet. */
export interface NodeImage {
  reference: string;
  source: ImageSource;
  /** devcluster's own files, and their hash. */
  own: readonly TarEntry[];
  files: string;
}

export interface ImageOptions {
  paths: StatePaths;
  progress: Progress;
  /** The cluster, unless it is new; `image` is the one in its record. */
  existing?: { name: string; image?: string | undefined } | undefined;
  /** Whether the cluster runs as local processes if the image of this machine's programs doesn't work. */
  canFallBack?: boolean | undefined;
  /** How long the check of a new image may take. */
  timeoutSeconds?: number | undefined;
}

/**
 * If the engine can run this machine's programs, the image is assembled from them, without a registry. Otherwise it is
 * based on the official Node.js image.
 * @throws DevclusterError missing when devcluster is not built
 */
export function preferredImage({ arch }: EngineInfo): NodeImage {
  const own = readOwnFiles();
  const canRunOwnPrograms = process.platform === 'linux' && architectures[process.arch] === arch;
  return imageFrom(canRunOwnPrograms ? { kind: 'machine' } : officialSource, { own, files: hashOfFiles(own) });
}

/**
 * Names an image by a hash of its content. For the Node.js binary, only its size and time are hashed, since reading it
 * would take longer than the rest of `up`. Of the machine's tools, only the names of the missing ones are hashed, so
 * installing a tool results in a new image, and updating one doesn't.
 * @param toolFolders where to look for the tools, instead of the system's folders
 */
export function imageFrom(
  source: ImageSource,
  { own, files }: Pick<NodeImage, 'own' | 'files'>,
  toolFolders?: readonly string[],
): NodeImage {
  const hash = createHash('sha256').update(`${recipeVersion}\n${process.version} ${process.arch}\n${files}\n`);
  if (source.kind === 'machine') {
    const { size, mtimeMs } = statSync(process.execPath);
    hash.update(`${size} ${mtimeMs} ${listMissingTools(toolFolders)}`);
  } else hash.update(source.base);
  return { reference: `${embeddedRepository}:${hash.digest('hex').slice(0, 16)}`, source, own, files };
}

/** An image only gets its reference when it has passed the check. */
export async function hasImage(docker: Docker, reference: string): Promise<boolean> {
  return (await ignoreStatuses(docker.getImage(reference).inspect(), 404)) !== undefined;
}
