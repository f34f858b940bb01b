// Finds the apps that only local processes can run.
import { allApps, type Definitions } from './definition.ts';
import { hasFolderPlaceholder } from './internal/quote-folder.ts';
import { imagesOf } from './shape.ts';

/** @param templates aren't rendered yet @returns the first app that runs from the user's folder, within a sentence */
export function describeFolderNeed(templates: readonly Definitions[]): string | undefined {
  const apps = templates.flatMap(allApps).filter(({ definition }) => imagesOf(definition).length === 0);
  const app = apps.find(({ definition }) => hasFolderPlaceholder(definition));
  return app && `{{folder}} in ${app.id}`;
}
