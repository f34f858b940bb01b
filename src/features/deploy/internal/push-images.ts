// Pushes the built images to their registry for a target. The user's own cluster has them already.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DevclusterError, messageOf } from '#support/errors';
import { runSteps, type StepHandle } from '#support/steps/run-steps';
import type { MarathonClient } from '../../../clients/marathon.ts';
import { fetchDeployedDefinitions } from '../../../clients/workloads.ts';
import { readText } from '../../builds/build-inputs.ts';
import type { BuiltImage } from '../../builds/images.ts';
import { pushBuiltImage } from '../../builds/push-image.ts';
import type { OperationContext } from '../../context.ts';
import type { Destination } from '../../targets/destination.ts';
import { findUse } from '../../versions/target-tags.ts';

const maxNamedFiles = 10;

/**
 * Refuses an image with files that the user may not mean to ship, and warns of its architecture. That precedes the
 * question whether to deploy.
 * @throws DevclusterError usage / IMAGE_HAS_IGNORED_FILES, missing / IMAGE_NOT_CHECKED
 */
export async function checkBeforePush(context: OperationContext, image: BuiltImage): Promise<void> {
  await assertNoIgnoredFiles(context, image);
  warnOfArchitecture(context, image);
}

async function assertNoIgnoredFiles(context: OperationContext, image: BuiltImage): Promise<void> {
  const { name } = image;
  const dockerignore = nameIgnoreFiles(image);
  const { findShippedPaths } = await import('../../builds/shipped-files.ts');
  const { shipped, unchecked } = await findShippedPaths(context, image).catch((cause: unknown) => {
    context.signal.throwIfAborted();
    const message = `${name} isn't pushed, since it can't be searched for files that git ignores: ${messageOf(cause)}`;
    throw new DevclusterError('missing', 'IMAGE_NOT_CHECKED', message, {
      hint: `Check that \`docker save\` works for it, and that Docker has free space.\nNo search is needed once the ignored files that no COPY names are listed in ${dockerignore}.`,
      cause,
    });
  });
  if (shipped.length > 0)
    throw new DevclusterError(
      'usage',
      'IMAGE_HAS_IGNORED_FILES',
      `${name} isn't pushed, since it has files that git ignores: ${formatPaths(shipped)}`,
      {
        hint: `Everybody who can pull the image could read them, even if a later step deletes them. List them in ${dockerignore}, also if the build makes the same files itself.\nIf the image needs one, name it in a COPY of its own, as in \`COPY target/app.jar /app/\`.`,
      },
    );
  if (unchecked.length > 0)
    throw new DevclusterError(
      'missing',
      'IMAGE_NOT_CHECKED',
      `${name} isn't pushed, since it may have ignored files that have changed during its build, or can't be read: ${formatPaths(unchecked)}`,
      { hint: `List them in ${dockerignore}, or deploy again while nothing writes to them.` },
    );
}

/** BuildKit reads only the Dockerfile's own ignore file if there is one. */
function nameIgnoreFiles({ folder, dockerfile }: BuiltImage): string {
  const [shared, own] = [join(folder, '.dockerignore'), `${dockerfile}.dockerignore`];
  return existsSync(own) ? `${shared} and ${own}` : shared;
}

function warnOfArchitecture({ env, progress }: OperationContext, image: BuiltImage): void {
  const { name, architecture = 'amd64' } = image;
  const lastStage =
    readText(image.dockerfile)
      ?.match(/^[ \t]*FROM\s.*/gim)
      ?.at(-1) ?? '';
  const hasChosenPlatform = env.DOCKER_DEFAULT_PLATFORM || /--platform=[^$]/.test(lastStage);
  if (architecture !== 'amd64' && !hasChosenPlatform)
    progress.warn(
      `${name} is for ${architecture}, and most agents are amd64. ` +
        `Set DOCKER_DEFAULT_PLATFORM=linux/amd64 to build for those, or linux/${architecture} if this is right.`,
    );
}

function formatPaths(paths: readonly string[]): string {
  const rest = paths.length > maxNamedFiles ? ` and ${paths.length - maxNamedFiles} more` : '';
  return paths.slice(0, maxNamedFiles).join(', ') + rest;
}

export async function pushImages(
  { env, progress, signal }: OperationContext,
  { cluster, marathon }: Destination,
  images: readonly BuiltImage[],
): Promise<void> {
  if (cluster) return;
  await assertTagsStillFree(marathon, images);
  const steps = images.map((image) => ({
    title: `push ${image.name}`,
    run: (step: StepHandle) => pushBuiltImage(env, image, { signal, onLine: step.update }),
  }));
  await runSteps(progress, steps, { signal });
}

/** Another machine may have deployed the same commit during the build, or while the user was asked. */
async function assertTagsStillFree(marathon: MarathonClient, images: readonly BuiltImage[]): Promise<void> {
  // Any other name ends in its content's hash.
  const plainlyNamed = images.filter(({ name, plannedName }) => name === plannedName);
  if (plainlyNamed.length === 0) return;
  const apps = [...(await fetchDeployedDefinitions(marathon)).values()];
  const taken = plainlyNamed.find(({ name, content }) => findUse(apps, name)?.contents.includes(content) === false);
  if (!taken) return;
  const message = `${taken.name} isn't pushed, since the target has meanwhile got other content under that tag`;
  throw new DevclusterError('missing', 'IMAGE_PUSH_FAILED', message, {
    hint: 'Deploy again, and the image gets a tag of its own.',
  });
}
