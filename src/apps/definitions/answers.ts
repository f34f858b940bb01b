// Converts Marathon's responses back to definitions that it accepts in requests.
import type { AppInput, GroupInput } from '../../clients/marathon.ts';
import { answerOnly } from '../../protocols/marathon/app-fields.ts';
import { isObject } from '../../support/is-object.ts';
import type { Json } from './template.ts';

/** Fields of responses that Marathon rejects in requests, including legacy fields that duplicate newer ones. */
const answersOnly = [...answerOnly, 'ports', 'uris'];

/**
 * Extracts the definitions from a saved response of Marathon: `{"app": …}` from `/v2/apps/ID`, `{"apps": […]}` from
 * `/v2/apps`, or a group. Any other document is returned unchanged.
 */
export function definitionsInAnswer(document: Json): Json {
  if (Array.isArray(document)) return document.map(definitionsInAnswer);
  if (!isObject(document)) return document;
  if ('id' in document) {
    if (isObject(document.versionInfo) || isObject(document.spec)) return definitionOf(document) as unknown as Json;
    const isGroup = Array.isArray(document.apps) && Array.isArray(document.groups) && 'version' in document;
    return isGroup ? (groupDefinition(document as GroupInput) as unknown as Json) : document;
  }
  if (isObject(document.app)) return definitionsInAnswer(document.app);
  return Array.isArray(document.apps) ? definitionsInAnswer(document.apps) : document;
}

/** The definition that a request would need to restore a group. */
export function groupDefinition(answer: GroupInput): GroupInput {
  const { id, enforceRole } = answer;
  const { apps = [], groups = [], pods = [], dependencies = [] } = answer as Partial<Record<string, AppInput[]>>;
  return {
    id,
    apps: apps.map(definitionOf),
    groups: groups.map(groupDefinition),
    ...(pods.length > 0 ? { pods: pods.map(definitionOf) } : {}),
    ...(dependencies.length > 0 ? { dependencies } : {}),
    ...(enforceRole === undefined || id === '/' ? {} : { enforceRole }),
  };
}

/** The definition that a request would need to restore an app or a pod. */
export function definitionOf(answer: object): AppInput {
  // Most responses about a pod are a status, which has the definition in `spec`.
  if ('spec' in answer && answer.spec) return answer.spec as AppInput;
  return Object.fromEntries(Object.entries(answer).filter(([key]) => !answersOnly.includes(key))) as AppInput;
}
