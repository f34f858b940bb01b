import { lookUp } from '../../protocols/marathon/definition/explain.ts';
import { unknownFieldsOf } from '../../protocols/marathon/definition/unknown-fields.ts';
import type { Definitions } from './definition.ts';

/**
 * Returns warnings, with line numbers, about fields that Marathon would silently ignore. A field that several apps
 * share through a YAML alias is reported once.
 */
export function unknownFields({ source, placeOf, ...definitions }: Definitions): string[] {
  const seen = new Set<string>();
  return (['apps', 'groups'] as const).flatMap((kind) =>
    definitions[kind].flatMap((definition, index) =>
      unknownFieldsOf(definition).flatMap(({ path, warning }) => {
        const { steps } = lookUp(definition, path);
        const place = placeOf?.(kind, index, steps);
        if (!place) return [`${source}: ${warning}`];
        const field = `${place.line}:${place.column}:${steps.at(-1)}`;
        if (seen.has(field)) return [];
        seen.add(field);
        return [`${source}:${place.line}: ${warning}`];
      }),
    ),
  );
}
