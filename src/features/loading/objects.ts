import type { Json } from '#support/values/map-strings';
import { markCatalogValues } from '../definitions/catalog-values.ts';
import { checkShape } from '../definitions/check-shape.ts';
import { allApps, assertNoImages, type Definitions } from '../definitions/definition.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import { usedSecrets } from '../definitions/secret-references.ts';
import { findInvisibleCharacters } from './internal/invisible-characters.ts';

/**
 * Like `loadDefinitions`, for objects that a program passes. They aren't templates: `{{…}}` in them stays text,
 * except for the catalog's values.
 * @param prepare changes the objects before they are checked, as patches do
 * @throws DevclusterError usage / NOT_A_DEFINITION, MARATHON_INVALID; missing / NO_CONTAINERS
 */
export function loadDefinitionObjects(
  warn: (text: string) => void,
  objects: unknown,
  containers: boolean,
  prepare: (document: Json) => Json = (document) => document,
): RenderedDefinitions {
  // What is checked must be what Marathon gets: without undefined members, and with a URL or a date as text.
  const [document] = JSON.parse(JSON.stringify([objects])) as [Json];
  const definitions = checkShape({ path: 'definition', document: prepare(markCatalogValues(document)) });
  for (const sentence of [...findInvisibleCharacters(definitions), ...describeSecretPlaceholders(definitions)])
    warn(sentence);
  if (!containers) assertNoImages([definitions]);
  return { ...definitions, secrets: listObjectSecrets(definitions) };
}

/** Maps each secret that the objects use to the field that uses it. */
export function listObjectSecrets(definitions: Definitions): Map<string, string> {
  const secrets = allApps(definitions).flatMap(({ id, definition }) =>
    usedSecrets(definition).map(({ key, source }) => [source, `/secrets/${key} of ${id}`] as const),
  );
  return new Map(secrets);
}

function describeSecretPlaceholders(definitions: Definitions): string[] {
  return allApps(definitions).flatMap(({ id, definition }) =>
    [...new Set(JSON.stringify(definition).match(/\{\{ *secret\.[\w./-]+ *\}\}/g))].map(
      (placeholder) =>
        `${id}: ${placeholder} stays text, because an object isn't a template. Define the app in a file, or use Marathon's field \`secrets\`.`,
    ),
  );
}
