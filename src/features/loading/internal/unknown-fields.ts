import { lookUpErrorPath } from '../../../protocols/marathon/definition/explain.ts';
import { findUnknownFields } from '../../../protocols/marathon/definition/unknown-fields.ts';
import type { Definitions } from '../../definitions/definition.ts';

/**
 * Returns warnings, with line numbers, about fields that Marathon would silently ignore. A field that several apps
 * share through a YAML alias is reported once.
 */
export function describeUnknownFields({ source, findPosition, ...definitions }: Definitions): string[] {
  const seen = new Set<string>();
  return (['apps', 'groups'] as const).flatMap((kind) =>
    definitions[kind].flatMap((definition, index) =>
      findUnknownFields(definition).flatMap(({ path, warning }) => {
        const { steps } = lookUpErrorPath(definition, path);
        const position = findPosition?.(kind, index, steps);
        if (!position) return [`${source}: ${warning}`];
        const field = `${position.line}:${position.column}:${steps.at(-1)}`;
        if (seen.has(field)) return [];
        seen.add(field);
        return [`${source}:${position.line}: ${warning}`];
      }),
    ),
  );
}
