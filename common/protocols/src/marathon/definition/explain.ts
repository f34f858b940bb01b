import { isObject } from '#support/values/is-object';
import type { FieldErrors } from '../types.ts';

import { splitPathId } from './path-id.ts';
import { findAcceptedValues } from './schema.ts';

/**
 * Rewrites Marathon's validation errors for people. Its type errors are only codes, such as `error.expected.jsnumber`,
 * and some other errors are regular expressions. The offending values are looked up in the definition.
 */
export function explainErrors(errors: readonly FieldErrors[], definition: unknown): FieldErrors[] {
  const acceptedByPath = isObject(definition) ? findAcceptedValues(definition) : new Map<string, readonly string[]>();
  /** The values that should be objects but aren't, by path, each with the members that Marathon reported as missing. */
  const nonObjects = new Map<string, { value: unknown; names: string[] }>();
  const explained = errors.flatMap(({ path, errors: messages }) => {
    const lastSlash = path.lastIndexOf('/');
    const { value: parent } = lookUpErrorPath(definition, path.slice(0, lastSlash));
    const isMemberMissing = messages.some((each) => missingMemberPattern.test(each));
    if (isMemberMissing && parent !== undefined && !isObject(parent)) {
      const { names } = nonObjects.get(path.slice(0, lastSlash)) ?? { names: [] };
      nonObjects.set(path.slice(0, lastSlash), { value: parent, names: [...names, path.slice(lastSlash + 1)] });
      return [];
    }
    const { value } = lookUpErrorPath(definition, path);
    return [
      {
        path,
        errors: [...new Set(messages.map((each) => explainFieldError(each, path, value, acceptedByPath.get(path))))],
      },
    ];
  });
  for (const [path, { value, names }] of nonObjects)
    explained.push({ path, errors: [explainExpectedObject(value, names)] });
  return explained;
}

/** Whether Marathon has rejected the type of a value that looks like an unfilled placeholder, such as `"$COUNT"`. */
export function hasMistypedPlaceholder(
  errors: readonly FieldErrors[] | string | undefined,
  definition: unknown,
): boolean {
  if (!Array.isArray(errors)) return false;
  return errors.some(({ path, errors: messages }: FieldErrors) => {
    const isPlaceholderAt = (at: string) => {
      const { value } = lookUpErrorPath(definition, at);
      return typeof value === 'string' && value.startsWith('$');
    };
    // If a text stands in the place of an object, Marathon reports the object's members as missing.
    if (messages.some((each) => missingMemberPattern.test(each)))
      return isPlaceholderAt(path.slice(0, path.lastIndexOf('/')));
    return isPlaceholderAt(path) && messages.some((each) => each.startsWith('error.expected.'));
  });
}

const missingMemberPattern = / is undefined on object: | is not an object$/;

function explainExpectedObject(value: unknown, names: readonly string[]): string {
  const [name, ...others] = names;
  // A command has `shell` or `argv`, and a single string belongs in `shell`.
  const suggestion =
    others.length === 0 ? `: write {"${name === 'argv' ? 'shell' : name}": ${formatValue(value)}}` : '';
  return `an object with ${names.join(', ')} is expected, not ${formatValue(value)}${suggestion}`;
}

/**
 * Finds the value at one of Marathon's paths, such as `/healthChecks(0)/path`.
 * @returns the value, or undefined if there is none, and the keys and indexes of the part of the path that exists
 */
export function lookUpErrorPath(definition: unknown, path: string): { value: unknown; steps: (string | number)[] } {
  const steps: (string | number)[] = [];
  let value = definition;
  for (let rest = path === '/' ? '' : path; rest !== '';) {
    const index = /^\((\d+)\)/.exec(rest);
    // Keys may contain slashes and brackets, so the path is matched against the keys that the definition has.
    const name = isObject(value)
      ? Object.keys(value).find((each) => rest.startsWith(`/${each}`) && /^($|[/(])/.test(rest.slice(each.length + 1)))
      : undefined;
    if (index && Array.isArray(value)) {
      value = value[Number(index[1])];
      steps.push(Number(index[1]));
      rest = rest.slice(index[0].length);
    } else if (name !== undefined) {
      value = (value as Record<string, unknown>)[name];
      steps.push(name);
      rest = rest.slice(name.length + 1);
    } else return { value: undefined, steps };
  }
  return { value, steps };
}

/** Rewrites a message of Marathon that isn't about a single field. */
export function explainMessage(message: string): string {
  if (message === 'illegal protocol COMMAND for non-command health check')
    return 'a health check with the protocol COMMAND needs "command": {"value": "…"}';
  if (message === 'must not be an empty string') return 'cmd needs at least two characters';
  if (/is locked by one or more deployments/.test(message)) return 'Another deployment is changing the same apps';
  if (/^illegal constraint specification ./.test(message)) return `${message}: write its operator in capitals`;
  // Marathon's advice names a parameter of its API, which no command has.
  return message.replace(/\. (?:In order to continue|Wait for existing deployments).*force=true.*/, '');
}

const formatValue = (value: unknown) => {
  const text = JSON.stringify(value) ?? 'nothing';
  return text.length > 60 ? `${text.slice(0, 59)}…` : text;
};

/** Rewrites one of Marathon's messages about the field at `path`, which has `value`. */
function explainFieldError(
  message: string,
  path: string,
  value: unknown,
  acceptedValues: readonly string[] | undefined,
): string {
  const name = path.slice(path.lastIndexOf('/') + 1);
  if (missingMemberPattern.test(message)) return `'${name}' is missing`;
  if (/^Identifier is not child of/.test(message)) return `${message}: write "${splitPathId(String(value)).at(-1)}"`;
  if (message === 'references an undefined secret')
    return `${message}: add "secrets": {"${value}": {"source": "${value}"}}`;
  if (/must either contain one of 'cmd' or 'args'/.test(message) && isObject(value) && value.cmd && value.args)
    return 'it has both cmd and args: leave one out';
  if (/^Health check port indices/.test(message))
    return `${message} Add a port to portDefinitions or, in a network of containers, to container.portMappings`;
  if (/\/(id|dependencies\(\d+\))$/.test(path) && typeof value === 'string') {
    if (/^error\.pattern|^must fully match regular expression/.test(message)) return explainInvalidId(value);
  }
  return message.startsWith('error.')
    ? explainErrorCode(message, path, value, acceptedValues)
    : explainMessage(message);
}

/** Turns a code of Marathon's JSON library into a sentence, with a correction where one can be guessed. */
function explainErrorCode(
  code: string,
  path: string,
  value: unknown,
  acceptedValues: readonly string[] | undefined,
): string {
  const name = path.slice(path.lastIndexOf('/') + 1);
  const valueText = formatValue(value);
  switch (code) {
    case 'error.expected.jsnumber':
      return `a number is expected, not ${valueText}${suggestNumber(name, value)}`;
    case 'error.expected.int':
    case 'error.expected.long':
      // A whole number only gets these codes if it is out of range.
      return Number.isInteger(value)
        ? `${valueText} is too ${Number(value) < 0 ? 'small' : 'large'}`
        : `a whole number is expected, not ${valueText}`;
    case 'error.expected.jsboolean':
      return `true or false is expected, not ${valueText}${/^(true|false)$/i.test(String(value)) ? `: write ${String(value).toLowerCase()} without quotes` : ''}`;
    case 'error.expected.jsarray':
      return /\/constraints\(\d+\)$/.test(path)
        ? 'each constraint is a list of its own: write [["hostname", "UNIQUE"]]'
        : `a list is expected, not ${explainExpectedList(name, value)}`;
    case 'error.expected.jsobject':
      // Marathon expects an object because a variable may also be a secret reference, but the user meant a string.
      return /\/env(ironment)?\/[^/]+$/.test(path)
        ? explainExpectedText(value)
        : `an object is expected, not ${valueText}: write {"name": "value"}`;
    case 'error.expected.jsstring':
      return `${explainExpectedText(value)}${name === 'cmd' && Array.isArray(value) ? ': a list of words is called args' : ''}`;
    case 'error.unknown.enum.literal':
      return acceptedValues
        ? `${valueText} is none of ${acceptedValues.join(', ')}`
        : `${valueText} is not one of the accepted values`;
    case 'error.min':
      return `${valueText} is too small`;
    case 'error.max':
      return `${valueText} is too large${/Capacity$/.test(name) ? ': it is a share from 0 to 1' : ''}`;
    case 'error.minLength':
      return 'it may not be empty';
    case 'error.maxLength':
      return 'it is too long';
    case 'error.pattern':
      return `${valueText} has characters that are not allowed: use lowercase letters, digits and hyphens`;
    case 'error.expected.date.isoformat':
      return `a time is expected, such as 2026-01-31T12:00:00.000Z, not ${valueText}`;
    default:
      return `${valueText} is not accepted`;
  }
}

function explainExpectedList(name: string, value: unknown): string {
  // The message doesn't repeat the number, because parsing has lost its spelling: it may have been 1.10.
  if (typeof value === 'number' && !Number.isSafeInteger(value)) return 'a number';
  const valueText = formatValue(value);
  // YAML reads `-item` as text, and only `- item` as an item of a list.
  if (/^-\S/.test(String(value))) return `${valueText}: put a space behind each hyphen`;
  if (typeof value !== 'string' || !/^(args|argv)$/.test(name) || !/\s/.test(value))
    return `${valueText}: write [${valueText}]`;
  // No list is suggested for text with special characters, since only a shell knows what they mean.
  if (/[^\w\s@%+=:,./-]/.test(value)) return `${valueText}: write one text for each word`;
  const words = value.trim().split(/\s+/);
  return `${valueText}: write [${words.map((word) => `"${word}"`).join(', ')}]`;
}

function explainExpectedText(value: unknown): string {
  const isUnquotedScalar = typeof value === 'number' || typeof value === 'boolean';
  // The message doesn't repeat a number, because parsing has lost its spelling: it may have been the version 1.10.
  const valueText = typeof value === 'number' ? 'a number' : formatValue(value);
  const message = `text is expected, not ${valueText}`;
  if (isUnquotedScalar) return `${message}: put it in quotes`;
  return value === null ? `${message}: write "" if it is empty; text that begins with # needs quotes` : message;
}

/** Factors by unit, in lower case. */
type UnitFactors = Readonly<Record<string, number>>;

const megabytes: UnitFactors = { '': 1, k: 1 / 1024, m: 1, g: 1024, t: 1024 * 1024 };
const seconds: UnitFactors = { '': 1, s: 1, m: 60, h: 3600 };
const fractions: UnitFactors = { '': 1, m: 0.001, '%': 0.01 };

function unitsOfField(name: string): UnitFactors {
  if (name === 'mem' || name === 'disk' || name === 'size') return megabytes;
  return /Seconds$/.test(name) ? seconds : fractions;
}

/** Suggests the number that was meant: `512m` of memory is 512, `500m` of a CPU is 0.5, and `5m` of time is 300. */
function suggestNumber(name: string, value: unknown): string {
  // A decimal comma is read as a point, except before three digits, which could also be thousands.
  const text = String(value)
    .replace(/^(\d+),(\d\d?)$/, '$1.$2')
    .replace(/(?<=\d)_(?=\d)/g, '');
  const [, digits, unit = ''] = /^\s*(-?\d+(?:\.\d+)?)\s*([kmgtsh%]?)(?:i?b)?\s*$/i.exec(text) ?? [];
  if (digits === undefined || typeof value !== 'string') return '';
  const units = unitsOfField(name);
  const factor = units[unit.toLowerCase()];
  if (factor === undefined) return '';
  return `: write ${Number(digits) * factor}${units === megabytes && unit ? ', which is in MB' : ' without quotes'}`;
}

/** Explains which ids are valid, and suggests the nearest valid id. */
function explainInvalidId(id: string): string {
  const validSegments = splitPathId(id.toLowerCase())
    .map((name) =>
      name
        .replace(/[^a-z0-9.]+/g, '-')
        .replace(/^[-.]+|[-.]+$/g, '')
        .replace(/-*\.[-.]*/g, '.'),
    )
    .filter(Boolean);
  const suggestion =
    validSegments.length > 0 ? `: write ${id.startsWith('/') ? '/' : ''}${validSegments.join('/')}` : '';
  return `between its slashes, an id has only lowercase letters, digits, dots and hyphens, which aren't first or last${suggestion}`;
}
