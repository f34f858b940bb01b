// Writes and reads the labels that say where an app or pod has values from the user's shell, so that these stay
// masked in another shell, and after the variable has changed. The labels are lists in JSON.

import { sourceLabels } from '#protocols/marathon/source-labels';
import { valueOr } from '#support/errors';
import { containsValue, listLongLines, maskSecrets } from '#support/secrets/mask';
import { isObject } from '#support/values/is-object';
import { listStrings } from '#support/values/list-strings';
import { valueAt } from '#support/values/value-at';
import type { RawDefinition } from './shape.ts';

/** It lists the paths of fields, such as `[["env","URL"]]`. */
const maskedLabel = 'devcluster.masked';

/** Labels an app or pod with the paths of the fields that contain one of these values. */
export function labelMaskedFields<A extends RawDefinition>(app: A, values: readonly string[]): A {
  const fields = listStrings(app).filter(({ text }) => values.some((value) => containsValue(text, value)));
  return addListLabel(app, maskedLabel, fields.map(toStoredPath));
}

/**
 * Labels an app or pod with the positions of these values in longer texts, since a task may print a value alone. A
 * position is a path, a start and an end, such as `[["cmd"],11,22]`.
 */
export function labelShellValues<A extends RawDefinition>(app: A, values: readonly string[]): A {
  const fields = listStrings(app).filter(({ text }) => !values.includes(text));
  return addListLabel(app, sourceLabels.shell, locateValues(fields, values));
}

/**
 * Labels an app or pod with the positions of the values of `{{env.NAME}}`, which only a support bundle masks. An empty
 * list is written too, since a definition without the label may have any such values.
 */
export function labelEnvPlaceholderValues<A extends RawDefinition>(app: A, values: readonly string[]): A {
  const fields = listStrings(app).filter(({ steps }) => !String(steps.at(-1)).startsWith('devcluster.'));
  return setListLabel(app, sourceLabels.env, locateValues(fields, values));
}

/** Whether an app, a pod or a task of Mesos has values from a shell, or lacks the label that would tell. */
export function mayHaveShellValues(owner: object): boolean {
  const labels = readLabels(owner);
  return valueAt(labels, [sourceLabels.env]) !== '[]' || valueAt(labels, [maskedLabel]) !== undefined;
}

function locateValues(fields: ReturnType<typeof listStrings>, values: readonly string[]): unknown[] {
  return [...new Set(values)].flatMap((value) => {
    const field = fields.find(({ text }) => containsValue(text, value));
    const start = field?.text.indexOf(value) ?? 0;
    return field ? [[toStoredPath(field), start, start + value.length]] : [];
  });
}

/** Updates those positions after an edit that has moved the values. */
export function keepShellPositions<A extends RawDefinition>(before: A, after: A): A {
  const labelled = labelShellValues(after, readLocatedValues(before, sourceLabels.shell));
  const envValues = readLocatedValues(before, sourceLabels.env);
  return envValues.length > 0 ? labelEnvPlaceholderValues(labelled, envValues) : labelled;
}

/** Marathon stores `uris` as `fetch`. */
const toStoredPath = ({ steps }: { steps: readonly unknown[] }) =>
  steps[0] === 'uris' ? ['fetch', steps[1], 'uri'] : steps;

function addListLabel<A extends RawDefinition>(app: A, name: string, list: unknown[]): A {
  return list.length > 0 ? setListLabel(app, name, list) : app;
}

function setListLabel<A extends RawDefinition>(app: A, name: string, list: unknown[]): A {
  if (!isObject(app.labels ?? {})) return app;
  return { ...app, labels: { ...app.labels, [name]: JSON.stringify(list) } };
}

function readListLabel(app: unknown, name: string) {
  const list: unknown = valueOr(() => JSON.parse(String(valueAt(app, ['labels', name]) ?? '[]')), []);
  return Array.isArray(list) ? list.filter(Array.isArray) : [];
}

/** Returns the content of the fields that an app's or pod's label lists. */
export function listMaskedValues(app: unknown): string[] {
  const values = readListLabel(app, maskedLabel).map((steps) => valueAt(app, steps));
  return values.filter((value) => typeof value === 'string');
}

/** Lists what an app's or pod's tasks may print: its masked fields, the values inside of them, and their lines. */
export function listTextsFromShell(app: unknown): string[] {
  const values = [...listMaskedValues(app), ...readLocatedValues(app, sourceLabels.shell)];
  return values.flatMap((value) => [value, ...listLongLines(value)]);
}

/** Lists the values of `{{env.NAME}}` of all apps and pods in a JSON value. */
export function findEnvPlaceholderValues(document: unknown): string[] {
  if (document === null || typeof document !== 'object') return [];
  const own = readLocatedValues(document, sourceLabels.env);
  return [...own, ...Object.values(document).flatMap(findEnvPlaceholderValues)];
}

function readLocatedValues(app: unknown, label: string): string[] {
  const positions = readListLabel(app, label);
  return positions.map(([path, start, end]) => String(valueAt(app, [path].flat()) ?? '').slice(start, end));
}

/**
 * Lists the masked values of all apps, pods and Mesos tasks in a JSON value. A task that has ended still has the labels
 * of its version, with values that no app may have any more.
 */
export function findMaskedValues(document: unknown): string[] {
  if (document === null || typeof document !== 'object') return [];
  const owner = 'labels' in document && Array.isArray(document.labels) ? { labels: readLabels(document) } : document;
  return [...listMaskedValues(owner), ...Object.values(document).flatMap(findMaskedValues)];
}

/** Mesos has labels as a list of keys and values. */
function readLabels({ labels }: { labels?: unknown }): unknown {
  return Array.isArray(labels) ? Object.fromEntries(labels.map((label) => [label?.key, label?.value])) : labels;
}

/**
 * Masks a definition, or a document with definitions such as an event, for showing it: the fields that have values from
 * a shell, and all that looks like a secret. The result must never be sent to Marathon.
 */
export function maskDefinitions<T>(document: T): T {
  return maskSecrets(maskSecrets(document, { known: findMaskedValues(document), onlyKnown: true }), {
    context: document,
  });
}

/** Masks a check's command or path. */
export function maskCheck<T extends string | readonly string[]>(content: T, definition: object): T {
  return maskSecrets(content, { known: listTextsFromShell(definition), context: definition });
}
