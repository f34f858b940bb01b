import type { Diagnostic } from '@codemirror/lint';
import type { EditorState } from '@codemirror/state';
import { unknownFieldsOf } from '../../protocols/marathon/definition/unknown-fields.ts';
import { isObject } from '../../support/is-object.ts';
import { jsonFault } from '../../support/json-fault.ts';
import { placeOfField } from './json-places.ts';

/**
 * Finds the first syntax error or, if there is none, the fields that Marathon would ignore. The messages are those of
 * `devcluster deploy`.
 */
export function findMistakes(state: EditorState): Diagnostic[] {
  const text = state.doc.toString();
  const fault = jsonFault(text);
  if (fault) {
    const to = Math.min(fault.offset + 1, text.length);
    return [{ from: fault.offset, to, severity: 'error', message: fault.what }];
  }
  const definition: unknown = JSON.parse(text);
  if (!isObject(definition)) return [];
  return unknownFieldsOf(definition).map(({ path, warning }) => ({
    ...placeOfField(state, path),
    severity: 'warning',
    message: warning,
  }));
}
