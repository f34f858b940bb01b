// Keeps the values that have come from the user's shell out of output. An app's label lists the fields that hold them,
// so that they stay masked in another shell, and after the variable has changed.
import { sourceLabels } from '../../protocols/marathon/source-labels.ts';
import { valueOr } from '../../support/errors.ts';
import { isObject } from '../../support/values/is-object.ts';
import { listStrings } from '../../support/values/list-strings.ts';
import { valueAt } from '../../support/values/value-at.ts';
import { type Json, mapStrings } from './map-strings.ts';

const maskedLabel = 'devcluster.masked';
const mask = '(secret)';
/** A shorter value is a part of too many other texts, so it is only masked where it stands alone. */
const minPartLength = 4;
/** A value of this length isn't a part of another word by chance. */
const minDistinctLength = 8;

const contains = (text: string, value: string) =>
  value.length < minPartLength ? text === value : text.includes(value);

/** Labels an app or pod with the paths of the fields that contain one of these values. */
export function labelMaskedFields<A extends Readonly<Record<string, unknown>>>(app: A, values: readonly string[]): A {
  const fields = listStrings(app).filter(({ text }) => values.some((value) => contains(text, value)));
  return addListLabel(app, maskedLabel, fields.map(toStoredPath));
}

/** Labels an app or pod with the positions of these values in longer texts, since a task may print a value alone. */
export function labelShellValues<A extends Readonly<Record<string, unknown>>>(app: A, values: readonly string[]): A {
  const fields = listStrings(app).filter(({ text }) => !values.includes(text));
  const positions = [...new Set(values)].flatMap((value) => {
    const field = fields.find(({ text }) => contains(text, value));
    const start = field?.text.indexOf(value) ?? 0;
    return field ? [[toStoredPath(field), start, start + value.length]] : [];
  });
  return addListLabel(app, sourceLabels.shell, positions);
}

/** Marathon stores `uris` as `fetch`. */
const toStoredPath = ({ steps }: { steps: readonly unknown[] }) =>
  steps[0] === 'uris' ? ['fetch', steps[1], 'uri'] : steps;

function addListLabel<A extends Readonly<Record<string, unknown>>>(app: A, name: string, list: unknown[]): A {
  if (list.length === 0 || !isObject(app.labels ?? {})) return app;
  return { ...app, labels: { ...(app.labels as object | undefined), [name]: JSON.stringify(list) } };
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
  const positions = readListLabel(app, sourceLabels.shell);
  const values = positions.map(([steps, start, end]) => String(valueAt(app, [steps].flat()) ?? '').slice(start, end));
  return [...listMaskedValues(app), ...values].flatMap(withLongLines);
}

/**
 * Selects the values that an app or pod may have got from a shell. A version that predates the labels looks like one
 * without such values, so a value also counts if the definition has it, except inside a word, as `test` is in `latest`.
 */
export function selectReceivedValues(app: unknown, values: readonly string[]): string[] {
  if (values.length === 0) return [];
  const maskedFields = listMaskedValues(app);
  const fields = listStrings(app).filter(({ steps }) => !String(steps.at(-1)).startsWith('devcluster.'));
  return values.filter(
    (value) =>
      maskedFields.some((text) => text.includes(value)) || fields.some(({ text }) => containsDistinctly(text, value)),
  );
}

function containsDistinctly(text: string, value: string): boolean {
  if (value.length >= minDistinctLength || !/^[a-z]+$/i.test(value)) return text.includes(value);
  return text.split(/[^a-z]+/i).includes(value);
}

/** Lists a value and its longer lines, because a program may print it line by line. */
export const withLongLines = (value: string) => [
  value,
  ...value.split(/\r?\n/).filter((line) => line.length >= minDistinctLength),
];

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

/** These fields of events, activity entries and diagnoses have messages, or quote a task or its definition. */
const messageField =
  /^(message|reason|failure|lines?|sentence|end|check|answer|awaits|firstCheck|readiness|healthCheck|appDefinition|plan)$/;
/** These fields inside of those have ids, states and addresses, which programs rely on. */
const identifyingField = /^(id|app|pod|version|action|type|protocol|host)$/;

export const hasMessage = (record: object) =>
  Object.entries(record).some(([name, value]) => value && messageField.test(name));

/** Masks these values in the messages of an event, an activity entry or a diagnosis. */
export function maskMessages<T extends object>(record: T, values: readonly string[]): T {
  if (values.length === 0) return record;
  const maskText = (name: string, text: unknown) =>
    typeof text === 'string' && !identifyingField.test(name) ? maskValues(text, values) : text;
  const messages = Object.entries(record).filter(([name]) => messageField.test(name));
  return { ...record, ...JSON.parse(JSON.stringify(Object.fromEntries(messages)), maskText) };
}
