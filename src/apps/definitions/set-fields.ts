import { appFields, legacyAppFields } from '../../protocols/marathon/app-fields.ts';
import { DevclusterError, valueOr } from '../../support/errors.ts';
import { jsonFault, jsonTooDeep } from '../../support/json-fault.ts';
import { nearest } from '../../support/nearest.ts';
import { fitTypes } from './fit-types.ts';
import type { Json } from './template.ts';

/** The fields of apps that Marathon knows; it silently ignores all others. */
const fieldsOfApps: ReadonlySet<string> = new Set([...Object.keys(appFields), ...legacyAppFields]);

/** Values in these maps are text, whatever they look like. */
const textMaps = new Set(['env', 'labels']);

/**
 * Converts `--set` arguments to the body of a PATCH: `cpus=0.5`, `env.COLOR=tomato`,
 * `upgradeStrategy.maximumOverCapacity=0`, `healthChecks.0.path=/ready`. Marathon replaces maps and lists as a whole,
 * so their current members are filled in. A value is parsed as JSON if possible, otherwise it is text; an empty one
 * removes the member, and `""` is empty text.
 * @throws DevclusterError usage
 */
export function changedFields(
  current: Readonly<Record<string, unknown>>,
  settings: readonly string[],
): Record<string, unknown> {
  const changed: Record<string, unknown> = {};
  const texts = new Map<string, string>();
  for (const setting of settings) {
    const mark = setting.indexOf('=');
    const path = setting.slice(0, Math.max(mark, 0)).split('.');
    const [field, ...rest] = path;
    if (!field || path.includes(''))
      throw new DevclusterError('usage', 'USAGE', `'${setting}' is not a setting`, {
        hint: 'Give field=value, for instance env.COLOR=tomato.',
      });
    if (!fieldsOfApps.has(field)) {
      const guess = nearest(field, fieldsOfApps);
      throw new DevclusterError('usage', 'USAGE', `Apps have no field '${field}' that can be set`, {
        hint: guess ? `Did you mean ${guess}?` : 'Fields are those of a Marathon app definition, for instance cpus.',
      });
    }
    const text = setting.slice(mark + 1);
    texts.set(path.join('.'), text);
    if (rest.length === 0) {
      changed[field] = parse(text);
      continue;
    }
    // Names of variables and labels may contain dots.
    const names = textMaps.has(field) ? [rest.join('.')] : rest;
    changed[field] ??= structuredClone(current[field] ?? (textMaps.has(field) ? {} : emptyFor(names[0])));
    assign(
      changed[field] as Record<string, unknown>,
      names,
      textMaps.has(field) && text !== '""' ? text : parse(text),
      text === '',
      setting,
    );
  }
  // `user=1000` and `args.1=1.10` are text, too.
  return fitTypes(changed as Json, ({ value, wanted, path }) =>
    wanted === 'string' ? (texts.get(path.join('.')) ?? value) : value,
  ) as Record<string, unknown>;
}

/** Numbers are positions in a list, as in `healthChecks.0.path`. */
const emptyFor = (member = '') => (/^\d+$/.test(member) ? [] : {});

function assign(
  target: Record<string, unknown>,
  names: readonly string[],
  value: unknown,
  remove: boolean,
  setting: string,
): void {
  const [name, ...rest] = names;
  if (name === undefined) return;
  if (typeof target !== 'object')
    throw new DevclusterError('usage', 'USAGE', `'${setting}': what stands before '${name}' has no members`, {
      hint: 'Name the field itself, for instance cpus=0.5.',
    });
  if (rest.length === 0) {
    if (remove) delete target[name];
    else target[name] = value;
    return;
  }
  const next = target[name] ?? emptyFor(rest[0]);
  target[name] = next;
  assign(next as Record<string, unknown>, rest, value, remove, setting);
}

function parse(text: string): unknown {
  if (jsonFault(text)?.what === jsonTooDeep)
    throw new DevclusterError('usage', 'USAGE', `A value of --set can't be used: ${jsonTooDeep}`, {
      hint: 'Give field=value, for instance env.COLOR=tomato.',
    });
  return valueOr(() => JSON.parse(text), text);
}
