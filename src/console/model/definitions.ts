import { type AppField, appFields, omitResponseFields } from '#protocols/marathon/app-fields';
import type { FieldErrors } from '#protocols/marathon/types';

/** The most important members. */
const leadingKeys = ['id', 'cmd', 'args', 'container', 'instances', 'cpus', 'mem', 'env', 'labels', 'healthChecks'];

/** Without one of these, an app gets a port, or a value that depends on its group or on Marathon's version and flags. */
const keysWithoutFixedDefault = ['portDefinitions', 'role', 'acceptedResourceRoles', 'maxLaunchDelaySeconds'];

/**
 * A definition as a user would write it, with the most important members first. The editor saves this text, so it only
 * lacks members that Marathon fills in again with the same value.
 */
export function formatDefinition(definition: object): string {
  // The defaults are those of apps. A pod without `networks`, for example, isn't in the host's network.
  const fields: Readonly<Record<string, AppField>> = 'containers' in definition ? {} : appFields;
  const entries = Object.entries(omitResponseFields(definition)).filter(([key, value]) => {
    if (keysWithoutFixedDefault.includes(key)) return value !== null;
    if (isEmpty(value)) return false;
    return leadingKeys.includes(key) || JSON.stringify(fields[key]?.default) !== JSON.stringify(value);
  });
  const rank = (key: string) => (leadingKeys.includes(key) ? leadingKeys.indexOf(key) : leadingKeys.length);
  entries.sort(([a], [b]) => rank(a) - rank(b));
  return `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`;
}

/** Words Marathon's errors about fields, whose own message is only “Invalid JSON” or “Object is not valid”. */
export function describeFields(fields: readonly FieldErrors[]): string {
  return fields.map(({ path, errors }) => `${path}: ${errors.join('; ')}`).join('. ');
}

/** Marathon reports a conflict of ids at a position in its tree of groups, which the definition doesn't have. */
export function locateIdConflict(field: FieldErrors): FieldErrors {
  const isConflict = field.errors.every((error) => /may not (?:have|share) the same id/.test(error));
  return isConflict
    ? { path: '/id', errors: ['belongs to a group, an app or a pod, or lies below an app or a pod'] }
    : field;
}

function isEmpty(value: unknown): boolean {
  return value === null || value === '' || (typeof value === 'object' && Object.keys(value as object).length === 0);
}
