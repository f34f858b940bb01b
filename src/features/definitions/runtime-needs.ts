// Finds the apps that only one of the runtimes can run.
import { allApps, type Definitions } from './definition.ts';
import { hasFolderPlaceholder } from './internal/quote-folder.ts';
import { imagesOf } from './shape.ts';

/** @returns the first app with an image, within a sentence */
export function describeImageNeed(definitions: readonly Definitions[]): string | undefined {
  const app = definitions.flatMap(allApps).find(({ definition }) => imagesOf(definition).length > 0);
  return app && `the image of ${app.id}`;
}

/** @param templates aren't rendered yet @returns the first app that runs from the user's folder, within a sentence */
export function describeFolderNeed(templates: readonly Definitions[]): string | undefined {
  const apps = templates.flatMap(allApps).filter(({ definition }) => imagesOf(definition).length === 0);
  const app = apps.find(({ definition }) => hasFolderPlaceholder(definition));
  return app && `{{folder}} in ${app.id}`;
}
