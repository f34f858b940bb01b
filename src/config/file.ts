// Parses devcluster.yml, validates it against the schema, and turns Zod's issues into messages with file and line.
import { dirname, relative, resolve } from 'node:path';
import type { core } from 'zod/mini';
import { nearest } from '../support/nearest.ts';
import { valueAt } from '../support/value-at.ts';
import { isFolder } from './entry-names.ts';
import { type Mistake, mostMistakes } from './rules.ts';
import { configSchema } from './schema.ts';
import type { RawConfig } from './types.ts';
import { readYaml, type YamlValue } from './yaml.ts';

/** A validation error with its position in the file. */
interface PlacedMistake {
  file: string;
  line: number;
  column: number;
  path: string;
  message: string;
}

export interface ConfigFile {
  path: string;
  raw: RawConfig;
  mistakes: PlacedMistake[];
  /** Adds the position to an error that a later check has found. */
  place(mistake: Mistake): PlacedMistake;
}

/** Parses and validates a configuration file. The result lists all errors of syntax, keys and values. */
export function parseConfigFile(path: string, text: string, cwd: string): ConfigFile {
  const shown = relative(cwd, path) || path;
  const file = shown.startsWith('..') ? path : shown;
  const yaml = readYaml(text);
  const at = (steps: readonly (string | number)[], message: string, key = false): PlacedMistake => ({
    file,
    ...yaml.place(steps, key),
    path: formatPath(steps),
    message,
  });
  const place = (mistake: Mistake) => at(mistake.path, mistake.message);
  if (yaml.errors.length > 0)
    return {
      path,
      raw: {},
      place,
      mistakes: yaml.errors.slice(0, mostMistakes).map((error) => ({ file, path: '', ...error })),
    };
  const value = withSpelling(configSchema, yaml) ?? {};
  const parsed = configSchema.safeParse(value);
  if (parsed.success) {
    const { $schema: _, ...raw } = parsed.data as RawConfig & { $schema?: string };
    const here = (name: string) => resolve(dirname(path), name);
    const apps = raw.apps?.map(here);
    const catalog = raw.catalog?.map((entry) => (isFolder(entry) ? here(entry) : entry));
    return { path, raw: { ...raw, apps, catalog }, place, mistakes: [] };
  }
  const mistakes = mistakesIn({ schema: configSchema, root: value }, parsed.error.issues).map(
    ({ path: steps, message, key }) => at(steps, message, key),
  );
  return { path, raw: {}, place, mistakes: mistakes.sort((a, b) => a.line - b.line) };
}

/**
 * Restores the spelling of unquoted numbers and booleans where the schema expects text, since the version `1.10` isn't
 * the number 1.1. Where the schema accepts both, a number only becomes text if converting it would change its spelling.
 */
export function withSpelling(schema: unknown, { value, written }: YamlValue): unknown {
  const spell = (schemas: readonly unknown[], one: unknown, text: unknown): unknown => {
    const child = (step: string | number) => schemas.flatMap((each) => childSchemas(each, step));
    if (Array.isArray(one)) return one.map((item, i) => spell(child(i), item, (text as unknown[])[i]));
    if (one !== null && typeof one === 'object')
      return Object.fromEntries(
        Object.entries(one).map(([key, member]) => [
          key,
          spell(child(key), member, (text as typeof one)[key as never]),
        ]),
      );
    const types = schemas.flatMap(unwrap).map((plain) => definition(plain).type);
    if (types.includes('unknown')) return typeof one === 'number' && String(one) !== text ? text : one;
    const fits = types.includes(typeof one) && (typeof one === 'boolean' || String(one) === text);
    return types.includes('string') && !fits ? text : one;
  };
  return spell([schema], value, written);
}

export interface KeyMistake extends Mistake {
  /** Whether the error is about the key instead of its value. */
  key: boolean;
}

/** A value, and the schema that it was checked by. */
interface Checked {
  schema: unknown;
  root: unknown;
}

/** Turns Zod's issues into validation errors with messages for the author of the value. */
export function mistakesIn(checked: Checked, issues: readonly core.$ZodIssue[]): KeyMistake[] {
  return issues
    .slice(0, mostMistakes)
    .flatMap((issue) => issueMistakes(issue, checked, []))
    .slice(0, mostMistakes);
}

function issueMistakes(issue: core.$ZodIssue, checked: Checked, above: readonly (string | number)[]): KeyMistake[] {
  const { root } = checked;
  const path = [...above, ...issue.path.map((step) => (typeof step === 'number' ? step : String(step)))];
  const mistake = (message: string): KeyMistake[] => [{ path, message, key: false }];
  const value = valueAt(root, path);
  switch (issue.code) {
    case 'unrecognized_keys': {
      const keys = keysAt(checked.schema, path);
      return issue.keys.slice(0, mostMistakes).map((key) => {
        const meant = nearest(key, keys);
        const advice = meant ? `did you mean '${meant}'?` : `known keys: ${keys.join(', ')}`;
        return { path: [...path, key], key: true, message: `unknown key '${key}' (${advice})` };
      });
    }
    case 'invalid_type':
      return mistake(`must be ${article(issue.expected)}, not ${describe(value)}${unquote(value, [issue.expected])}`);
    case 'invalid_value': {
      if (typeof value === 'string' && issue.values.map(String).includes(value))
        return mistake(`write ${value} without quotes`);
      const words = issue.values.filter((allowed) => typeof allowed === 'string');
      const meant = typeof value === 'string' ? nearest(value, words) : undefined;
      const advice = meant ? `; did you mean '${meant}'?` : '';
      return mistake(`must be ${issue.values.map((allowed) => JSON.stringify(allowed)).join(' or ')}${advice}`);
    }
    case 'invalid_union': {
      // The alternative that matched furthest is probably the one that was meant.
      const alternatives = issue.errors.map((issues) => issues.flatMap((inner) => issueMistakes(inner, checked, path)));
      const deepest = (mistakes: KeyMistake[]) => Math.max(0, ...mistakes.map((mistake) => mistake.path.length));
      const fitting = issue.errors.findIndex((issues) =>
        issues.every((inner) => inner.code !== 'invalid_type' || inner.path.length > 0),
      );
      const best = alternatives[fitting] ?? alternatives.toSorted?.((a, b) => deepest(b) - deepest(a))[0];
      if (fitting >= 0 && best?.length) return best;
      const expected = issue.errors.flatMap((issues) =>
        issues.flatMap((inner) => (inner.code === 'invalid_type' && inner.path.length === 0 ? [inner.expected] : [])),
      );
      const kinds = [...new Set(expected.map(article))].join(' or ');
      return mistake(`must be ${kinds}, not ${describe(value)}${unquote(value, expected)}`);
    }
    case 'invalid_key':
      return issue.issues.flatMap((inner) => [
        { path, key: true, message: `key '${String(path.at(-1))}' ${inner.message}` },
      ]);
    default:
      return mistake(issue.message);
  }
}

/** The keys that the schema knows at a path. */
function keysAt(schema: unknown, path: readonly (string | number)[]): string[] {
  let schemas: unknown[] = [schema];
  for (const step of path) schemas = schemas.flatMap((schema) => childSchemas(schema, step));
  return [...new Set(schemas.flatMap(unwrap).flatMap((schema) => Object.keys(definition(schema).shape ?? {})))].filter(
    (key) => key !== '$schema',
  );
}

/** The parts of a Zod schema's internal definition that are read here. */
interface Definition {
  type?: string;
  shape?: Record<string, unknown>;
  element?: unknown;
  valueType?: unknown;
  innerType?: unknown;
  options?: unknown[];
}

function definition(schema: unknown): Definition {
  return (schema as { _zod: { def: Definition } })._zod.def;
}

/** Removes `optional` and similar wrappers from a schema, and splits a union into its alternatives. */
function unwrap(schema: unknown): unknown[] {
  const { innerType, options } = definition(schema);
  if (innerType) return unwrap(innerType);
  return options ? options.flatMap(unwrap) : [schema];
}

function childSchemas(schema: unknown, step: string | number): unknown[] {
  return unwrap(schema).flatMap((plain) => {
    const { type, shape, element, valueType } = definition(plain);
    if (type === 'unknown') return [plain];
    const child = typeof step === 'number' ? element : (shape?.[step] ?? valueType);
    return child ? [child] : [];
  });
}

function article(type: string): string {
  if (type === 'object' || type === 'record') return 'a map';
  if (type === 'array') return 'a list';
  if (type === 'int') return 'a whole number';
  if (type === 'null') return 'null';
  return type === 'boolean' ? 'true or false' : `a ${type}`;
}

/** Suggests removing the quotes if the text would then have an expected type; otherwise returns ''. */
function unquote(value: unknown, expected: readonly string[]): string {
  if (typeof value !== 'string') return '';
  const fits = (type: string) =>
    type === 'boolean' ? /^(true|false)$/.test(value) : /^(number|int)$/.test(type) && /^\d+(\.\d+)?$/.test(value);
  return expected.some(fits) ? `; write ${value} without quotes` : '';
}

function describe(value: unknown): string {
  if (value === undefined) return 'missing';
  if (Array.isArray(value)) return 'a list';
  if (value !== null && typeof value === 'object') return 'a map';
  return JSON.stringify(value);
}

/** Formats a path as in `nodes[0].name`. */
function formatPath(path: readonly (string | number)[]): string {
  const formatStep = (step: string | number, index: number) => {
    if (typeof step === 'number') return `[${step}]`;
    return index === 0 ? step : `.${step}`;
  };
  return path.map(formatStep).join('');
}
