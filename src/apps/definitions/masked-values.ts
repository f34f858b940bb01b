// Keeps the values that have come from the user's shell out of output. An app's label lists the fields that hold them,
// so that they stay masked in another shell, and after the variable has changed.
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
export function labelMaskedFields<A extends Readonly<Record<string, unknown>>>(app: A, values: readonly string[]): A {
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

/**
 * Lists the masked values of all apps, pods and Mesos tasks in a JSON value. A task that has ended still has the labels
 * of its version, with values that no app may have any more.
 */
export function findMaskedValues(document: unknown): string[] {
  if (document === null || typeof document !== 'object') return [];
  const { labels } = document as { labels?: unknown };
  // Mesos has labels as a list of keys and values.
  const owner = Array.isArray(labels)
    ? { labels: Object.fromEntries(labels.map((label) => [label?.key, label?.value])) }
    : document;
  return [...listMaskedValues(owner), ...Object.values(document).flatMap(findMaskedValues)];
}

/** Masks these values in a text, or in all texts of a JSON value. */
export function maskValues<T>(content: T, values: readonly string[]): T {
  if (values.length === 0) return content;
  // Messages quote values as JSON.
  const spellings = values.flatMap((value) => [value, JSON.stringify(value).slice(1, -1)]);
  const longestFirst = [...new Set(spellings)].filter(Boolean).sort((a, b) => b.length - a.length);
  const maskText = (text: string) =>
    longestFirst.reduce((rest, value) => (contains(rest, value) ? rest.replaceAll(value, mask) : rest), text);
  return mapStrings(content as Json, maskText) as T;
}
