import type { FieldErrors } from '../types.ts';
import { isObject } from './json-check.ts';
import { segments } from './path-id.ts';
import { acceptedValues } from './schema.ts';

/**
 * Marathon's errors in words. Those about types are only codes, such as `error.expected.jsnumber`, and some others are
 * regular expressions; what they are about is in the definition.
 */
export function explainErrors(errors: readonly FieldErrors[], definition: unknown): FieldErrors[] {
  const accepted = isObject(definition) ? acceptedValues(definition) : new Map<string, readonly string[]>();
  /** What isn't an object, by path, with the members that are missed in it. */
  const misfits = new Map<string, { value: unknown; names: string[] }>();
  const explained = errors.flatMap(({ path, errors: messages }) => {
    const end = path.lastIndexOf('/');
    const { value: around } = lookUp(definition, path.slice(0, end));
    if (messages.some((each) => missing.test(each)) && around !== undefined && !isObject(around)) {
      const { names } = misfits.get(path.slice(0, end)) ?? { names: [] };
      misfits.set(path.slice(0, end), { value: around, names: [...names, path.slice(end + 1)] });
      return [];
    }
    const { value } = lookUp(definition, path);
    return [{ path, errors: [...new Set(messages.map((each) => explain(each, path, value, accepted.get(path))))] }];
  });
  for (const [path, { value, names }] of misfits) explained.push({ path, errors: [writeObject(value, names)] });
  return explained;
}

const missing = / is undefined on object: | is not an object$/;

function writeObject(value: unknown, names: readonly string[]): string {
  const [name, ...others] = names;
  // A command has either member, and one text is for the shell.
  const mend = others.length === 0 ? `: write {"${name === 'argv' ? 'shell' : name}": ${short(value)}}` : '';
  return `an object with ${names.join(', ')} is expected, not ${short(value)}${mend}`;
}

/**
 * Finds the value at one of Marathon's paths, such as `/healthChecks(0)/path`.
 * @returns undefined if there is none, and the steps to it or, as far as they exist, towards it
 */
export function lookUp(definition: unknown, path: string): { value: unknown; steps: (string | number)[] } {
  const steps: (string | number)[] = [];
  let value = definition;
  for (let rest = path === '/' ? '' : path; rest !== ''; ) {
    const index = /^\((\d+)\)/.exec(rest);
    // Names may contain slashes and brackets, so that of the definition counts.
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

/** A message that isn't about a single field. */
export function explainMessage(message: string): string {
  if (message === 'illegal protocol COMMAND for non-command health check')
    return 'a health check with the protocol COMMAND needs "command": {"value": "…"}';
  if (message === 'must not be an empty string') return 'cmd needs at least two characters';
  return /^illegal constraint specification ./.test(message) ? `${message}: write its operator in capitals` : message;
}

const short = (value: unknown) => {
  const text = JSON.stringify(value) ?? 'nothing';
  return text.length > 60 ? `${text.slice(0, 59)}…` : text;
};

function explain(message: string, path: string, value: unknown, accepted: readonly string[] | undefined): string {
  const name = path.slice(path.lastIndexOf('/') + 1);
  if (missing.test(message)) return `'${name}' is missing`;
  if (/^Identifier is not child of/.test(message)) return `${message}: write "${segments(String(value)).at(-1)}"`;
  if (message === 'references an undefined secret')
    return `${message}: add "secrets": {"${value}": {"source": "${value}"}}`;
  if (/must either contain one of 'cmd' or 'args'/.test(message) && isObject(value) && value.cmd && value.args)
    return 'it has both cmd and args: leave one out';
  if (/^Health check port indices/.test(message))
    return `${message} Add a port to portDefinitions or, in a network of containers, to container.portMappings`;
  if (/\/(id|dependencies\(\d+\))$/.test(path) && typeof value === 'string') {
    if (/^error\.pattern|^must fully match regular expression/.test(message)) return badId(value);
  }
  if (!message.startsWith('error.')) return explainMessage(message);
  const found = short(value);
  switch (message) {
    case 'error.expected.jsnumber':
      return `a number is expected, not ${found}${writeNumber(name, value)}`;
    case 'error.expected.int':
    case 'error.expected.long':
      return `a whole number is expected, not ${found}`;
    case 'error.expected.jsboolean':
      return `true or false is expected, not ${found}${/^(true|false)$/i.test(String(value)) ? `: write ${String(value).toLowerCase()} without quotes` : ''}`;
    case 'error.expected.jsarray':
      return /\/constraints\(\d+\)$/.test(path)
        ? 'each constraint is a list of its own: write [["hostname", "UNIQUE"]]'
        : `a list is expected, not ${writeList(name, value)}`;
    case 'error.expected.jsobject':
      // A variable may also be a reference to a secret, and that is what this error is about.
      return /\/env(ironment)?\/[^/]+$/.test(path)
        ? writeText(value)
        : `an object is expected, not ${found}: write {"name": "value"}`;
    case 'error.expected.jsstring':
      return `${writeText(value)}${name === 'cmd' && Array.isArray(value) ? ': a list of words is called args' : ''}`;
    case 'error.unknown.enum.literal':
      return accepted ? `${found} is none of ${accepted.join(', ')}` : `${found} is not one of the accepted values`;
    case 'error.min':
      return `${found} is too small`;
    case 'error.max':
      return `${found} is too large${/Capacity$/.test(name) ? ': it is a share from 0 to 1' : ''}`;
    case 'error.minLength':
      return 'it may not be empty';
    case 'error.maxLength':
      return 'it is too long';
    case 'error.pattern':
      return `${found} has characters that are not allowed: use lowercase letters, digits and hyphens`;
    case 'error.expected.date.isoformat':
      return `a time is expected, such as 2026-01-31T12:00:00.000Z, not ${found}`;
    default:
      return `${found} is not accepted`;
  }
}

function writeList(name: string, value: unknown): string {
  // How it is written isn't known: it may have been 1.10.
  if (typeof value === 'number' && !Number.isSafeInteger(value)) return 'a number';
  const found = short(value);
  if (/^-\S/.test(String(value))) return `${found}: put a space behind each hyphen`;
  if (typeof value !== 'string' || !/^(args|argv)$/.test(name) || !/\s/.test(value))
    return `${found}: write [${found}]`;
  // Only a shell knows what its signs mean.
  if (/[^\w\s@%+=:,./-]/.test(value)) return `${found}: write one text for each word`;
  const words = value.trim().split(/\s+/);
  return `${found}: write [${words.map((word) => `"${word}"`).join(', ')}]`;
}

function writeText(value: unknown): string {
  const isPlain = typeof value === 'number' || typeof value === 'boolean';
  // How it is written isn't known: 1.10 may be a version.
  const found = typeof value === 'number' ? 'a number' : short(value);
  const mend = isPlain
    ? ': put it in quotes'
    : value === null
      ? ': write "" if it is empty; text that begins with # needs quotes'
      : '';
  return `text is expected, not ${found}${mend}`;
}

const megabytes: Readonly<Record<string, number>> = { '': 1, k: 1 / 1024, m: 1, g: 1024, t: 1024 * 1024 };

/** The number that was meant: `512m` of memory is 512, `500m` of a processor a half, `5m` of time 300. */
function writeNumber(name: string, value: unknown): string {
  // Three digits after a comma could also be thousands.
  const text = String(value)
    .replace(/^(\d+),(\d\d?)$/, '$1.$2')
    .replace(/(?<=\d)_(?=\d)/g, '');
  const [, digits, unit = ''] = /^\s*(-?\d+(?:\.\d+)?)\s*([kmgtsh%]?)(?:i?b)?\s*$/i.exec(text) ?? [];
  if (digits === undefined || typeof value !== 'string') return '';
  const isSize = name === 'mem' || name === 'disk' || name === 'size';
  const isTime = /Seconds$/.test(name);
  const units = isSize ? megabytes : isTime ? { '': 1, s: 1, m: 60, h: 3600 } : { '': 1, m: 0.001, '%': 0.01 };
  const factor = (units as Readonly<Record<string, number>>)[unit.toLowerCase()];
  if (factor === undefined) return '';
  return `: write ${Number(digits) * factor}${isSize && unit ? ', which is in MB' : ' without quotes'}`;
}

/** The rule of ids, and the nearest id that it allows. */
function badId(id: string): string {
  const allowed = segments(id.toLowerCase())
    .map((name) =>
      name
        .replace(/[^a-z0-9.]+/g, '-')
        .replace(/^[-.]+|[-.]+$/g, '')
        .replace(/-*\.[-.]*/g, '.'),
    )
    .filter(Boolean);
  const meant = allowed.length > 0 ? `: write ${id.startsWith('/') ? '/' : ''}${allowed.join('/')}` : '';
  return `between its slashes, an id has only lowercase letters, digits, dots and hyphens, which aren't first or last${meant}`;
}
