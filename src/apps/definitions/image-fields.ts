export type ImageFields = { container?: { docker?: { image?: unknown } }; containers?: { image?: { id?: unknown } }[] };

/** The images of an app, or of a pod's containers. */
export function imagesOf(definition: Readonly<Record<string, unknown>>): string[] {
  const { container, containers = [] } = definition as ImageFields;
  const images = [container?.docker?.image, ...containers.map(({ image }) => image?.id)];
  return images.filter((image) => typeof image === 'string');
}
