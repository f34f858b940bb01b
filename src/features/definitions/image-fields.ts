import { type AppFields, listObjects, type PodContainerShape } from './shape.ts';

/** The images of an app, or of a pod's containers. `init --from` also asks about definitions with a wrong shape. */
export function imagesOf({ container, containers }: AppFields): string[] {
  const ofPod = listObjects(containers).map(({ image }: PodContainerShape) => image?.id);
  return [container?.docker?.image, ...ofPod].filter((image) => typeof image === 'string');
}
