// Converts Marathon's responses back to definitions that it accepts in requests.
import type { AppInput, GroupInput } from '../../clients/marathon.ts';
import { responseOnlyFields } from '../../protocols/marathon/app-fields.ts';
import { isObject } from '../../support/values/is-object.ts';
import type { Json } from './template.ts';

/** Fields of responses that Marathon rejects in requests, including legacy fields that duplicate newer ones. */
const fieldsOnlyInResponses = [...responseOnlyFields, 'ports', 'uris'];

/**
 * Extracts the definitions from a saved response of Marathon: `{"app": …}` from `/v2/apps/ID`, `{"apps": […]}` from
 * `/v2/apps`, or a group. Any other document is returned unchanged.
 */
export function extractDefinitions(document: Json): Json {
  if (Array.isArray(document)) return document.map(extractDefinitions);
  if (!isObject(document)) return document;
  if ('id' in document) {
    if (isObject(document.versionInfo) || isObject(document.spec)) return toAppDefinition(document) as unknown as Json;
    const isGroup = Array.isArray(document.apps) && Array.isArray(document.groups) && 'version' in document;
    return isGroup ? (toGroupDefinition(document as GroupInput) as unknown as Json) : document;
  }
  if (isObject(document.app)) return extractDefinitions(document.app);
  return Array.isArray(document.apps) ? extractDefinitions(document.apps) : document;
}

/** The definition that a request would need to restore a group. */
export function toGroupDefinition(response: GroupInput): GroupInput {
  const { id, enforceRole } = response;
  const { apps = [], groups = [], pods = [], dependencies = [] } = response as Partial<Record<string, AppInput[]>>;
  return {
    id,
    apps: apps.map(toAppDefinition),
    groups: groups.map(toGroupDefinition),
    ...(pods.length > 0 ? { pods: pods.map(toAppDefinition) } : {}),
    ...(dependencies.length > 0 ? { dependencies } : {}),
    ...(enforceRole === undefined || id === '/' ? {} : { enforceRole }),
  };
}

/** The definition that a request would need to restore an app or a pod. */
export function toAppDefinition(response: object): AppInput {
  // Most responses about a pod are a status, which has the definition in `spec`.
  if ('spec' in response && response.spec) return response.spec as AppInput;
  return Object.fromEntries(
    Object.entries(response).filter(([key]) => !fieldsOnlyInResponses.includes(key)),
  ) as AppInput;
}
