// Names, builds and pushes the Docker image of `{{image}}`, or of an item of `build`.

import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError, messageOf } from '../../support/errors.ts';
import { isMissingProgram } from '../../support/processes/program-path.ts';
import { chooseWording, nameSettings } from '../../support/wording.ts';
import type { GitInfo } from './git-info.ts';

/** Labels of images that `deploy` built; `images prune` finds them by the first. */
export const imageLabels = {
  /** The repository's name, without a tag. */
  source: 'devcluster.deploy.source',
  /** Only earlier releases set it: it repeats the tag, and each label costs the classic builder a step. */
  version: 'devcluster.deploy.version',
} as const;

/** The prefix of an image's name, unless the user chooses the name. */
export const localImagePrefix = 'devcluster/';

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
export interface ImageSource {
  /** The build context. */
  folder: string;
  dockerfile: string;
  args?: Readonly<Record<string, string | number | boolean>> | undefined;
  target?: string | undefined;
}

export interface ProgramOptions {
  /** Called with each line of the build's output. */
  onLine: (line: string) => void;
  signal: AbortSignal;
}

export interface BuildOptions extends ProgramOptions {
  /** Builds even if an image with that name exists. */
  rebuild: boolean;
  /** Checks for newer base images. */
  pull: boolean;
  /** Builds in any case, while it looks for an image of that name. If the build is quicker, `rebuilt` becomes `same`. */
  startsAtOnce: boolean;
}

/** `rebuilt`: the name now refers to another image; `same`: the build resulted in the same image. */
export type BuildResult = 'present' | 'built' | 'rebuilt' | 'same';

/** Matches what Docker's client says if it can't reach the engine; the third wording is that of version 29. */
const engineUnreachable =
  /cannot connect to the docker daemon|error during connect|(?:failed|while trying) to connect to the docker (?:API|daemon)/i;

/** How many of the last lines of a failed build are shown. */
const lastLines = 15;

/**
 * Builds an image with the `docker` program, which follows the user's settings for contexts, .dockerignore and
 * BuildKit. An existing image with the same name has the same content, and is only rebuilt on request.
 * @throws DevclusterError missing: no docker, or it doesn't answer; deployment: the Dockerfile fails
 */
export async function buildImage(
  name: string,
  source: ImageSource,
  options: BuildOptions,
): Promise<{ result: BuildResult; content: string; id: string; previousId?: string | undefined }> {
  const inspection = inspectImage(name, options.signal);
  const existing = options.startsAtOnce ? undefined : await inspection;
  if (existing && !options.rebuild) return { result: 'present', ...existing };
  const [before] = await Promise.all([inspection, runBuild(name, source, options)]);
  const { id = '', content = '' } = (await inspectImage(name, options.signal)) ?? {};
  if (!before) return { result: 'built', content, id };
  return { result: before.id === id ? 'same' : 'rebuilt', content, id, previousId: before.id };
}

async function runBuild(name: string, source: ImageSource, options: BuildOptions): Promise<void> {
  const { folder, dockerfile, args = {}, target } = source;
  const { code, lines } = await docker(
    [
      'build',
      ...(options.pull ? ['--pull'] : []),
      '--tag',
      name,
      '--label',
      `${imageLabels.source}=${name.slice(0, name.lastIndexOf(':'))}`,
      ...Object.entries(args).map(([key, value]) => `--build-arg=${key}=${value}`),
      ...(target === undefined ? [] : [`--target=${target}`]),
      '--file',
      dockerfile,
      folder,
    ],
    options,
  );
  if (code === 0) return;
  // Before the build begins, Docker may advise installing buildx, which would read like the remedy.
  const start = lines.findIndex((line) => line.startsWith('Sending build context'));
  const last = lines.slice(Math.max(0, start)).slice(-lastLines);
  const reason = last.find((line) => engineUnreachable.test(line));
  if (reason) {
    const isDenied = /permission denied/i.test(reason);
    const message = `Docker ${isDenied ? "can't be used" : "isn't running"}, so ${name} can't be built\n${reason}`;
    throw new DevclusterError('missing', 'NO_DOCKER', message, {
      hint: adaptCommands`${isDenied ? "Join Docker's group" : 'Start Docker'}, then try again; \`devcluster doctor\` checks it.`,
    });
  }
  const verbose = chooseWording({ cli: '--verbose', library: '`docker build`' });
  throw new DevclusterError(
    'deployment',
    'IMAGE_BUILD_FAILED',
    [
      `Building ${name.slice(0, name.lastIndexOf(':'))} failed. Its last lines:`,
      ...last.map((line) => `  ${line}`),
    ].join('\n'),
    {
      hint: `Correct ${dockerfile} or the files that it uses; nothing was deployed. ${verbose} shows the build's whole output. The build context is ${folder}; \`build\` in ${nameSettings()} can set another one.`,
      details: { image: name, lines: last },
    },
  );
}

/**
 * Reads an image's id, and hashes its files and settings. The hash ignores the image's name and devcluster's labels.
 * @returns undefined if there is no such image
 */
export async function inspectImage(
  name: string,
  signal: AbortSignal,
): Promise<{ id: string; content: string } | undefined> {
  const format = '[{{json .Id}},{{json .RootFS}},{{json .Config}}]';
  const { code, lines } = await docker(['image', 'inspect', '--format', format, name], { signal, onLine: () => {} });
  if (code !== 0 || lines[0] === undefined) return undefined;
  // `Image` is the id of the previous build step, which says nothing about the content.
  const [id, files, { Image: _, Labels, ...settings }] = JSON.parse(lines[0]) as [
    string,
    object,
    Record<string, unknown>,
  ];
  const own: readonly string[] = Object.values(imageLabels);
  const labels = Object.entries(Labels ?? {}).filter(([label]) => !own.includes(label));
  const hash = createHash('sha256').update(JSON.stringify([files, settings, labels]));
  return { id, content: hash.digest('hex').slice(0, 12) };
}

/** Pushes an image to its registry, where the agents of another cluster find it. @throws DevclusterError */
export async function pushImage(name: string, options: ProgramOptions): Promise<void> {
  const { code, lines } = await docker(['push', name], options);
  if (code === 0) return;
  throw new DevclusterError(
    'missing',
    'IMAGE_PUSH_FAILED',
    [`Pushing ${name} failed:`, ...lines.slice(-5)].join('\n'),
    {
      hint: 'Name a registry that you may push to with --image, and log in with `docker login`.',
    },
  );
}

async function docker(args: readonly string[], options: ProgramOptions): Promise<{ code: number; lines: string[] }> {
  const { execa } = await import('execa');
  const lines: string[] = [];
  const child = execa('docker', args, { all: true, reject: false, stdin: 'ignore', cancelSignal: options.signal });
  try {
    for await (const line of child.iterable({ from: 'all' })) {
      lines.push(line);
      options.onLine(line);
    }
  } catch {
    // The result contains the error.
  }
  const result = await child;
  options.signal.throwIfAborted();
  if (result.exitCode !== undefined) return { code: result.exitCode, lines };
  const missing = isMissingProgram(result.cause, 'docker');
  throw new DevclusterError(
    'missing',
    'NO_DOCKER',
    missing
      ? '`docker`, which builds the image, is not on the PATH'
      : `docker can't be run: ${messageOf(result.cause)}`,
    {
      hint: 'Install it, or name an image that is there in the definition, without {{image}} and `build`.',
      cause: result.cause,
    },
  );
}
