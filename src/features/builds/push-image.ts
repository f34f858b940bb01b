import { DevclusterError } from '#support/errors';
import type { Variables } from '#support/processes/variables';
import { cutLine } from '#support/text/cut-line';
import { openImageRecord } from './image-record.ts';
import type { BuiltImage } from './images.ts';
import { tagImage } from './internal/build-image.ts';
import { type ProgramOptions, runDocker } from './run-docker.ts';

/** Pushes exactly the image that was built, and records which content its name now has in the registry. */
export async function pushBuiltImage(
  env: Variables,
  { name, id, content, folder }: BuiltImage,
  options: ProgramOptions & { signal: AbortSignal },
): Promise<void> {
  // Another build may have taken the name while the user was asked.
  if (id) await tagImage(id, name, options.signal);
  await pushImage(name, options);
  await openImageRecord(env, folder, name).update({ pushed: content, pushedAt: new Date().toISOString() });
}

/** Pushes an image to its registry, where the agents of another cluster find it. @throws DevclusterError */
export async function pushImage(name: string, options: ProgramOptions): Promise<void> {
  const { code, lines } = await runDocker(['push', name], options);
  if (code === 0) return;
  throw new DevclusterError(
    'missing',
    'IMAGE_PUSH_FAILED',
    [`Pushing ${name} failed:`, ...lines.slice(-5).map((line) => cutLine(line))].join('\n'),
    {
      hint: 'Name a registry that you may push to with --image, and log in with `docker login`.',
    },
  );
}
