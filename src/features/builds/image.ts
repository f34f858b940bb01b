// Names the Docker image of `{{image}}`, or of an item of `build`.

import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { builtImageLabel, localImagePrefix } from '#protocols/devcluster/docker-labels';
import { DevclusterError } from '#support/errors';
import type { Variables } from '#support/processes/variables';
import type { Build } from '../../config/types.ts';
import type { OwnImages } from '../../runtime/docker/images/prune.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { GitInfo } from '../checkout/git-info.ts';

/** Labels of images that `deploy` built; `images prune` finds them by the first. */
export const imageLabels = {
  /** The repository's name, without a tag. */
  source: builtImageLabel,
  /** Identifies the engine for which BuildKit has built the image, since nothing else tells it from a loaded one. */
  engine: 'devcluster.deploy.engine',
  /** Identifies the state folder of the command that has built the image, whose `prune` may remove it. */
  stateFolder: 'devcluster.deploy.state-folder',
} as const;

/** The images of apps. Of each, `prune` and `images prune` keep the current one, and one for a rollback. */
export const appImages: OwnImages = { label: imageLabels.source, repository: (source) => source, keep: 2 };

/** Returns the label as `NAME=VALUE`. The value is a hash, since the image may be pushed. */
export function formatStateFolderLabel(env: Variables): string {
  return `${imageLabels.stateFolder}=${createHash('sha256').update(statePaths(env).root).digest('hex').slice(0, 12)}`;
}

/**
 * The folder of the Dockerfile for a definition: the definition's own, or the nearest one above it in the working tree.
 */
export function findDockerfile(definition: string, root: string): string | undefined {
  for (let folder = dirname(definition); ; folder = dirname(folder)) {
    if (existsSync(join(folder, 'Dockerfile'))) return folder;
    if (folder === root || dirname(folder) === folder) return undefined;
  }
}

/** An optional registry, and a path. Source: the grammar in reference.go of github.com/distribution/reference. */
const pathComponent = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const registry = String.raw`(?:[a-zA-Z0-9.-]+|\[[a-fA-F0-9:]+\])(?::\d+)?`;
const repositoryName = new RegExp(`^(?:${registry}/)?${pathComponent}(?:/${pathComponent})*$`);

/**
 * Returns the image's name, tagged with the folder's version. The default name has the working tree's name and the
 * folder's path, because two folders that one commit changed have the same version.
 * @throws DevclusterError usage if Docker wouldn't accept the user's choice
 */
export function imageName(git: Pick<GitInfo, 'name' | 'path' | 'version'>, repository?: string): string {
  if (repository !== undefined && !repositoryName.test(repository))
    throw new DevclusterError(
      'usage',
      'BAD_IMAGE_REFERENCE',
      `--image takes a lowercase name without a tag, not '${repository}'`,
      {
        hint: 'For instance: --image registry.example.com:5000/shop/web. The git commit becomes the tag.',
      },
    );
  const folders = git.path.split('/').filter(Boolean).map(partOfName);
  return `${repository ?? localImagePrefix + [wordsOf(git.name) || 'app', ...folders].join('/')}:${git.version}`;
}

const wordsOf = (name: string) =>
  name
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-+|-+$/g, '');

/**
 * Keeps a folder name that Docker accepts. Any other name is simplified and gets a hash, so that `Web` and `web`
 * differ.
 */
function partOfName(folder: string): string {
  if (/^[a-z0-9]+([._-][a-z0-9]+)*$/.test(folder)) return folder;
  const hash = createHash('sha256').update(folder).digest('hex').slice(0, 6);
  return [wordsOf(folder), hash].filter(Boolean).join('-');
}

/** What an image is built from. */
export interface ImageSource extends Pick<Build, 'target' | 'platform' | 'secrets' | 'ssh' | 'before'> {
  /** The build context. */
  folder: string;
  dockerfile: string;
  args?: Readonly<Record<string, string | number | boolean | { env: string }>> | undefined;
  /** The version in git, if the tag is nothing but that and so says nothing about ignored files. */
  gitVersion?: string;
  /** The base of the paths in `secrets` and `ssh`. */
  configFolder?: string;
  /** Returns a hint for a missing file, if devcluster.yml proposes a command for this image. */
  findProposal?: () => string | undefined;
}
