import type { OperationContext } from '../context.ts';
import type { Destination } from '../targets/destination.ts';
import type { Job, JobOptions } from './job.ts';

/** Returns the option by which an app's job gets the app's image, as a deployment does. */
export function createImagePull(
  context: OperationContext,
  destination: Destination,
  { app }: Job,
): JobOptions['pullImage'] {
  if (!app?.container?.docker) return undefined;
  return async (deadline, signal) => {
    const { pullMissingImages } = await import('../pulls/pull.ts');
    await pullMissingImages({ ...context, signal }, destination, { apps: [{ ...app }], deadline });
  };
}
