import { DevclusterError } from '../../support/errors.ts';
import { type ProgramOptions, runDocker } from './run-docker.ts';

/** Pushes an image to its registry, where the agents of another cluster find it. @throws DevclusterError */
export async function pushImage(name: string, options: ProgramOptions): Promise<void> {
  const { code, lines } = await runDocker(['push', name], options);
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
