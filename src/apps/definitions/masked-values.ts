// Keeps the values that have come from the user's shell out of output. An app's label lists the fields that hold them,
// so that they stay masked in another shell, and after the variable has changed.
import type { AppInput } from '../../clients/marathon.ts';
import { valueOr } from '../../support/errors.ts';
import { isObject } from '../../support/values/is-object.ts';
import { listStrings } from '../../support/values/list-strings.ts';
import { valueAt } from '../../support/values/value-at.ts';
import { type Json, mapStrings } from './map-strings.ts';

const maskedLabel = 'devcluster.masked';
const mask = '(secret)';
/** A shorter value is a part of too many other texts, so it is only masked where it stands alone. */
const minPartLength = 4;

const contains = (text: string, value: string) =>
  value.length < minPartLength ? text === value : text.includes(value);

/** Labels an app or pod with the paths of the fields that contain one of these values. */
export function labelMaskedFields(app: AppInput, values: readonly string[]): AppInput {
  const paths = listStrings(app)
    .filter(({ text }) => values.some((value) => contains(text, value)))
    // Marathon stores `uris` as `fetch`.
    .map(({ steps }) => (steps[0] === 'uris' ? ['fetch', steps[1], 'uri'] : steps));
  if (paths.length === 0 || !isObject(app.labels ?? {})) return app;
  return { ...app, labels: { ...(app.labels as object | undefined), [maskedLabel]: JSON.stringify(paths) } };
}

/** Returns the content of the fields that an app's or pod's label lists. */
export function listMaskedValues(app: unknown): string[] {
  const label = valueAt(app, ['labels', maskedLabel]);
  const paths: unknown = typeof label === 'string' ? valueOr(() => JSON.parse(label), []) : [];
  const values = Array.isArray(paths) ? paths.filter(Array.isArray).map((steps) => valueAt(app, steps)) : [];
  return values.filter((value) => typeof value === 'string');
}

/** Masks these values in a text, or in all texts of a JSON value. */
export function maskValues<T>(content: T, values: readonly string[]): T {
  if (values.length === 0) return content;
  const longestFirst = values.filter(Boolean).sort((a, b) => b.length - a.length);
  const maskText = (text: string) =>
    longestFirst.reduce((rest, value) => (contains(rest, value) ? rest.replaceAll(value, mask) : rest), text);
  return mapStrings(content as Json, maskText) as T;
}
