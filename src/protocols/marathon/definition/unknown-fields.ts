import { nearest } from '../../../support/nearest.ts';
import { answerOnly } from '../app-fields.ts';
import { lookUp } from './explain.ts';
import { canonical } from './path-id.ts';
import { findUnknown } from './schema.ts';

/** A warning about a field, and its path in the form of Marathon's errors. */
export interface UnknownField {
  path: string;
  warning: string;
}

/** Maps names that newcomers use in an app, often from other orchestrators, to the field that Marathon has for them. */
const elsewhere = new Map([
  ['command', 'cmd'],
  ['environment', 'env'],
  ['image', 'container.docker.image'],
  ['memory', 'mem'],
  ['portMappings', 'container.portMappings'],
  ['replicas', 'instances'],
  ['volumes', 'container.volumes'],
]);

/** Fields of an app, a pod or a group that Marathon would silently ignore, probably because they are misspelt. */
export function unknownFieldsOf(definition: { id?: string }): UnknownField[] {
  const found: UnknownField[] = [];
  findUnknown(definition, (path, known) => {
    const name = path.slice(path.lastIndexOf('/') + 1);
    if (answerOnly.has(name)) return;
    const { id, field } = ownerOf(definition, path);
    const isImage = name === 'image' && known.includes('docker');
    const meant = isImage ? 'docker.image' : (known.includes('cmd') && elsewhere.get(name)) || nearest(name, known);
    const guess = meant ? `, did you mean ${meant}?` : '';
    found.push({ path, warning: `Marathon ignores '${field}'${id ? ` of ${id}` : ''}${guess}` });
  });
  return found;
}

/** The app, pod or group in a definition that has the field at the path. */
function ownerOf(definition: { id?: string }, path: string): { id: string | undefined; field: string } {
  const [, member, rest] = /^\/((?:apps|pods|groups)\(\d+\))(\/.*)$/.exec(path) ?? [];
  const inside = member && (lookUp(definition, `/${member}`).value as { id: string } | undefined);
  if (!inside || rest === undefined) return { id: definition.id, field: path.slice(1) };
  return ownerOf({ ...inside, id: canonical(String(inside.id), definition.id) }, rest);
}
