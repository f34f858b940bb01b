import { wantedTypes } from '../../protocols/marathon/definition/schema.ts';
import type { Json } from './template.ts';

/** A scalar whose type differs from the type that Marathon expects at its path. */
export interface Misfit {
  value: null | boolean | number | string;
  wanted: 'string' | 'number' | 'boolean';
  path: readonly (string | number)[];
}

/** Replaces each scalar of the wrong type by the result of `replace`, in an app, a pod, a group or a list of them. */
export function fitTypes(document: Json, replace: (misfit: Misfit) => Json): Json {
  if (Array.isArray(document))
    return document.map((entry, i) => fitTypes(entry, (misfit) => replace({ ...misfit, path: [i, ...misfit.path] })));
  if (document === null || typeof document !== 'object') return document;
  const types = wantedTypes(document);
  const visit = (value: Json, place: string, path: readonly (string | number)[]): Json => {
    if (Array.isArray(value)) return value.map((item, i) => visit(item, `${place}(${i})`, [...path, i]));
    if (value !== null && typeof value === 'object')
      return Object.fromEntries(
        Object.entries(value).map(([key, member]) => [key, visit(member as Json, `${place}/${key}`, [...path, key])]),
      );
    const wanted = types.get(place);
    // Other errors, such as a string in place of a map, are left for Marathon to report.
    return wanted === undefined || wanted === typeof value ? value : replace({ value: value as null, wanted, path });
  };
  return types.size === 0 ? document : visit(document, '', []);
}
