// Parses devcluster.yml, validates it against the schema, and turns Zod's issues into messages with file and line.
import { dirname, relative, resolve } from 'node:path';
import type { core } from 'zod/mini';
import { findClosestWord } from '#support/text/closest-word';
import { isObject } from '#support/values/is-object';
import { valueAt } from '#support/values/value-at';
import { isFolder } from './entry-names.ts';
import { type ConfigValidationError, maxValidationErrors } from './rules.ts';
import { configSchema } from './schema.ts';
import { type SettingPath, sections, settings } from './settings.ts';
import type { RawConfig } from './types.ts';
import { readYaml, type YamlValue } from './yaml.ts';

/** A validation error with its position in the file. */
interface LocatedValidationError {
  file: string;
  line: number;
  column: number;
  path: string;
  message: string;
}

export interface ConfigFile {
  path: string;
  raw: RawConfig;
  errors: LocatedValidationError[];
  /** Adds the position to an error that a later check has found. */
  locate(error: ConfigValidationError): LocatedValidationError;
}

/** Parses and validates a configuration file. The result lists all errors of syntax, keys and values. */
export function parseConfigFile(path: string, text: string, cwd: string): ConfigFile {
  const relativePath = relative(cwd, path) || path;
  const file = relativePath.startsWith('..') ? path : relativePath;
  const yaml = readYaml(text);
  const locatePath = (steps: readonly (string | number)[], message: string, key = false): LocatedValidationError => ({
    file,
    ...yaml.locate(steps, key),
    path: formatPath(steps),
    message,
  });
  const locate = (error: ConfigValidationError) => locatePath(error.path, error.message);
  if (yaml.errors.length > 0)
    return {
      path,
      raw: {},
      locate,
      errors: yaml.errors.slice(0, maxValidationErrors).map((error) => ({ file, path: '', ...error })),
    };
  const value = withoutEmptyKeys(restoreSpelling(configSchema, yaml) ?? {});
  const parsed = configSchema.safeParse(value);
  if (parsed.success) {
    const { $schema: _, ...raw } = parsed.data as RawConfig & { $schema?: string };
    const resolveFromFile = (name: string) => resolve(dirname(path), name);
    const apps = raw.apps?.map((item) => (typeof item === 'string' ? resolveFromFile(item) : item));
    const resolveEntry = (entry: string) => (isFolder(entry) ? resolveFromFile(entry) : entry);
    const catalog = raw.catalog?.map((item) =>
      typeof item === 'string' ? resolveEntry(item) : { ...item, entry: resolveEntry(item.entry) },
    );
    return { path, raw: { ...raw, apps, catalog }, locate, errors: [] };
  }
  const errors = describeSchemaIssues({ schema: configSchema, root: value }, parsed.error.issues).map(
    ({ path: steps, message, key }) => locatePath(steps, message, key),
  );
  return { path, raw: {}, locate, errors: errors.sort((a, b) => a.line - b.line) };
}

/**
 * A list or a map whose last item the user has removed is null in YAML, and counts as absent. Only `network.allowed`
 * counts as an empty list, since without it nothing would be isolated.
 */
function withoutEmptyKeys(value: unknown, prefix = ''): unknown {
  if (!isObject(value)) return value;
  const isCollection = (path: string) =>
    path in sections || /^(structure|texts|addresses)$/.test(settings[path as SettingPath]?.kind);
  return Object.fromEntries(
    Object.entries(value)
      .map(([key, member]): [string, unknown] => [key, prefix + key === 'network.allowed' ? (member ?? []) : member])
      .filter(([key, member]) => member !== null || !isCollection(prefix + key))
      .map(([key, member]) => [key, prefix === '' && key in sections ? withoutEmptyKeys(member, `${key}.`) : member]),
  );
}

/**
 * Restores the spelling of unquoted numbers and booleans where the schema expects text, since the version `1.10` isn't
 * the number 1.1. Where the schema accepts both, a number only becomes text if converting it would change its spelling.
 */
export function restoreSpelling(schema: unknown, { value, asSpelled }: YamlValue): unknown {
  const spell = (schemas: readonly unknown[], parsedValue: unknown, text: unknown): unknown => {
    const child = (step: string | number) => schemas.flatMap((each) => childSchemas(each, step));
    if (Array.isArray(parsedValue)) return parsedValue.map((item, i) => spell(child(i), item, (text as unknown[])[i]));
    if (parsedValue !== null && typeof parsedValue === 'object')
      return Object.fromEntries(
        Object.entries(parsedValue).map(([key, member]) => [
          key,
          spell(child(key), member, (text as typeof parsedValue)[key as never]),
        ]),
      );
    const types = schemas.flatMap(unwrap).map((plain) => getZodDefinition(plain).type);
    if (types.includes('unknown'))
      return /^(number|boolean)$/.test(typeof parsedValue) && String(parsedValue) !== text ? text : parsedValue;
    const fits =
      types.includes(typeof parsedValue) && (typeof parsedValue === 'boolean' || String(parsedValue) === text);
    return types.includes('string') && !fits ? text : parsedValue;
  };
  return spell([schema], value, asSpelled);
}

export interface SchemaValidationError extends ConfigValidationError {
  /** Whether the error is about the key instead of its value. */
  key: boolean;
}

/** A value, and the schema that it was checked by. */
interface Checked {
  schema: unknown;
  root: unknown;
}

/** Turns Zod's issues into validation errors with messages for the author of the value. */
export function describeSchemaIssues(checked: Checked, issues: readonly core.$ZodIssue[]): SchemaValidationError[] {
  return issues
    .slice(0, maxValidationErrors)
    .flatMap((issue) => describeIssue(issue, checked, []))
    .slice(0, maxValidationErrors);
}

function describeIssue(
  issue: core.$ZodIssue,
  checked: Checked,
  above: readonly (string | number)[],
): SchemaValidationError[] {
  const { root } = checked;
  const path = [...above, ...issue.path.map((step) => (typeof step === 'number' ? step : String(step)))];
  const errorHere = (message: string): SchemaValidationError[] => [{ path, message, key: false }];
  const value = valueAt(root, path);
  switch (issue.code) {
    case 'unrecognized_keys': {
      const keySets = listKeySets(checked.schema, path);
      const keys = [...new Set(keySets.flat())];
      const alternatives = keySets.map((keySet) => `{ ${keySet.join(', ')} }`).join(' or ');
      return issue.keys.slice(0, maxValidationErrors).map((key) => {
        // A known key belongs to another alternative of a union.
        if (keys.includes(key))
          return { path: [...path, key], key: true, message: `doesn't fit the other keys; use ${alternatives}` };
        const suggestion = findClosestWord(key, keys);
        const advice = suggestion ? `did you mean '${suggestion}'?` : `known keys: ${keys.join(', ')}`;
        return { path: [...path, key], key: true, message: `unknown key '${key}' (${advice})` };
      });
    }
    case 'invalid_type':
      return errorHere(
        `must be ${describeType(issue.expected)}, not ${describeValue(value)}${suggestUnquoting(value, [issue.expected])}`,
      );
    case 'invalid_value': {
      if (typeof value === 'string' && issue.values.map(String).includes(value))
        return errorHere(`write ${value} without quotes`);
      const words = issue.values.filter((allowed) => typeof allowed === 'string');
      const suggestion = typeof value === 'string' ? findClosestWord(value, words) : undefined;
      const advice = suggestion ? `; did you mean '${suggestion}'?` : '';
      return errorHere(`must be ${issue.values.map((allowed) => JSON.stringify(allowed)).join(' or ')}${advice}`);
    }
    case 'invalid_union': {
      // Of the alternatives whose type fits, the one with the fewest issues was probably meant.
      const [meant] = issue.errors
        .filter((issues) => issues.every((inner) => inner.code !== 'invalid_type' || inner.path.length > 0))
        .toSorted((a, b) => a.length - b.length);
      const errors = (meant ?? []).flatMap((inner) => describeIssue(inner, checked, path));
      if (errors.length > 0) return errors;
      const expected = issue.errors.flatMap((issues) =>
        issues.flatMap((inner) => (inner.code === 'invalid_type' && inner.path.length === 0 ? [inner.expected] : [])),
      );
      const kinds = [...new Set(expected.map(describeType))].join(' or ');
      return errorHere(`must be ${kinds}, not ${describeValue(value)}${suggestUnquoting(value, expected)}`);
    }
    case 'invalid_key':
      return issue.issues.flatMap((inner) => [
        { path, key: true, message: `key '${String(path.at(-1))}' ${inner.message}` },
      ]);
    default:
      return errorHere(issue.message);
  }
}

/** Lists the keys that the schema knows at a path, for each alternative of a union. */
function listKeySets(schema: unknown, path: readonly (string | number)[]): string[][] {
  let schemas: unknown[] = [schema];
  for (const step of path) schemas = schemas.flatMap((schema) => childSchemas(schema, step));
  return schemas
    .flatMap(unwrap)
    .map((schema) => Object.keys(getZodDefinition(schema).shape ?? {}).filter((key) => key !== '$schema'))
    .filter((keys) => keys.length > 0);
}

/** The parts of a Zod schema's internal definition that are read here. */
interface ZodDefinition {
  type?: string;
  shape?: Record<string, unknown>;
  element?: unknown;
  valueType?: unknown;
  innerType?: unknown;
  options?: unknown[];
}

function getZodDefinition(schema: unknown): ZodDefinition {
  return (schema as { _zod: { def: ZodDefinition } })._zod.def;
}

/** Removes `optional` and similar wrappers from a schema, and splits a union into its alternatives. */
function unwrap(schema: unknown): unknown[] {
  const { innerType, options } = getZodDefinition(schema);
  if (innerType) return unwrap(innerType);
  return options ? options.flatMap(unwrap) : [schema];
}

function childSchemas(schema: unknown, step: string | number): unknown[] {
  return unwrap(schema).flatMap((plain) => {
    const { type, shape, element, valueType } = getZodDefinition(plain);
    if (type === 'unknown') return [plain];
    const child = typeof step === 'number' ? element : (shape?.[step] ?? valueType);
    return child ? [child] : [];
  });
}

function describeType(type: string): string {
  if (type === 'object' || type === 'record') return 'a map';
  if (type === 'array') return 'a list';
  if (type === 'int') return 'a whole number';
  if (type === 'null') return 'null';
  return type === 'boolean' ? 'true or false' : `a ${type}`;
}

/** Suggests removing the quotes if the text would then have an expected type; otherwise returns ''. */
function suggestUnquoting(value: unknown, expected: readonly string[]): string {
  if (typeof value !== 'string') return '';
  const fits = (type: string) =>
    type === 'boolean' ? /^(true|false)$/.test(value) : /^(number|int)$/.test(type) && /^\d+(\.\d+)?$/.test(value);
  return expected.some(fits) ? `; write ${value} without quotes` : '';
}

function describeValue(value: unknown): string {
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
