// Finds the apps that only one of the runtimes can run.

import { isObject } from '#support/values/is-object';
import { allApps, type Definitions } from './definition.ts';
import { hasFolderPlaceholder } from './internal/quote-folder.ts';
import { imagesOf, type WorkloadDefinition } from './shape.ts';

/** @returns the first app with an image, within a sentence */
export function describeImageNeed(definitions: readonly Definitions[]): string | undefined {
  const app = definitions.flatMap(allApps).find(({ definition }) => imagesOf(definition).length > 0);
  return app && `the image of ${app.id}`;
}

/** @param templates aren't rendered yet @returns the first app that runs from the user's folder, within a sentence */
export function describeFolderNeed(templates: readonly Definitions[]): string | undefined {
  const app = templates
    .flatMap(allApps)
    .find(({ definition }) => listPartsWithoutImage(definition).some(hasFolderPlaceholder));
  return app && `{{folder}} in ${app.id}`;
}

/** A pod may have containers with and without an image. */
function listPartsWithoutImage(definition: WorkloadDefinition): object[] {
  if (imagesOf(definition).length === 0) return [definition];
  const { containers } = definition as { containers?: unknown };
  return Array.isArray(containers) ? containers.filter((each) => isObject(each) && !each.image) : [];
}
