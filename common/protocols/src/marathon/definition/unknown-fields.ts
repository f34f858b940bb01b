import { findClosestWord } from '#support/text/closest-word';
import { responseOnlyFields } from '../app-fields.ts';
import { lookUpErrorPath } from './explain.ts';
import { toAbsoluteId } from './path-id.ts';
import { findUnknownMembers } from './schema.ts';

/** A warning about a field, and its path in the form of Marathon's errors. */
export interface UnknownField {
  path: string;
  warning: string;
}

/** Maps names that newcomers use in an app, often from other orchestrators, to the field that Marathon has for them. */
const fieldsByMistakenName = new Map([
  ['command', 'cmd'],
  ['environment', 'env'],
  ['image', 'container.docker.image'],
  ['memory', 'mem'],
  ['portMappings', 'container.portMappings'],
  ['replicas', 'instances'],
  ['volumes', 'container.volumes'],
]);

/** Fields of an app, a pod or a group that Marathon would silently ignore, probably because they are misspelt. */
export function findUnknownFields(definition: { id?: string }): UnknownField[] {
  const unknownFields: UnknownField[] = [];
  findUnknownMembers(definition, (path, knownNames) => {
    const name = path.slice(path.lastIndexOf('/') + 1);
    // Upstream knows the `check` of a pod's container, which only the embedded Marathon drops.
    const isPodCheck = name === 'check' && knownNames.includes('volumeMounts');
    if (isPodCheck || responseOnlyFields.has(name)) return;
    const { id, field } = findFieldOwner(definition, path);
    // The known names show where the field is: a container has `docker`, and an app has `cmd`.
    const isImageOfContainer = name === 'image' && knownNames.includes('docker');
    const suggestedName = isImageOfContainer
      ? 'docker.image'
      : (knownNames.includes('cmd') && fieldsByMistakenName.get(name)) || findClosestWord(name, knownNames);
    const suggestion = suggestedName ? `, did you mean ${suggestedName}?` : '';
    unknownFields.push({ path, warning: `Marathon ignores '${field}'${id ? ` of ${id}` : ''}${suggestion}` });
  });
  return unknownFields;
}

/** The app, pod or group in a definition that has the field at the path. */
export function findFieldOwner(definition: { id?: string }, path: string): { id: string | undefined; field: string } {
  const [, member, rest] = /^\/((?:apps|pods|groups)\(\d+\))(\/.*)$/.exec(path) ?? [];
  const child = member && (lookUpErrorPath(definition, `/${member}`).value as { id: string } | undefined);
  if (!child || rest === undefined) return { id: definition.id, field: path.slice(1) };
  return findFieldOwner({ ...child, id: toAbsoluteId(String(child.id), definition.id) }, rest);
}
