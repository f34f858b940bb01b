// Identifies what an app is deployed from, whatever runs. Everything in this file is pure.
// A save compares these inputs, since a comparison with what runs would undo every `scale`, `stop` and `update`.

import { sourceLabels } from '#protocols/marathon/source-labels';
import { repositoryOf } from '#support/text/image-name';
import { omitSourceLabels } from '../builds/code-version.ts';
import { replaceImage } from '../definitions/definition.ts';
import { imagesOf, type WorkloadDefinition } from '../definitions/shape.ts';
import type { DesiredApp } from './types.ts';

/** The result changes with the rendered definition, the images' contents, the sources and the live folders. It may contain secrets. */
export function identifyInputs({ definition, images, runsFromFolder }: DesiredApp, liveId?: string): string {
  const sources = definition.labels?.[sourceLabels.files] ?? definition.labels?.[sourceLabels.commit];
  const inputs = [withoutProvenance(definition, [...(images?.keys() ?? [])]), runsFromFolder && sources];
  return JSON.stringify(liveId === undefined ? inputs : [...inputs, liveId]);
}

/** Returns the definition in the result of `identifyInputs`. Unlike a plan's definition, it has nothing of what runs. */
export function readInputDefinition(inputs: string): WorkloadDefinition {
  return (JSON.parse(inputs) as [WorkloadDefinition])[0];
}

/** Drops the labels and the tags of built images, which a save of any file may change. The images' contents stay. */
export function withoutProvenance(app: WorkloadDefinition, builtNames: readonly string[]): WorkloadDefinition {
  const { [sourceLabels.imageIds]: _, ...labels } = omitSourceLabels(app);
  const built = imagesOf(app).filter((image) => builtNames.some((name) => repositoryOf(name) === repositoryOf(image)));
  return built.reduce<WorkloadDefinition>((each, image) => replaceImage(each, image, repositoryOf(image)), {
    ...app,
    labels,
  });
}
