// Builds the error for definitions that Marathon would refuse, with the file and line of each field at fault.

import { lookUpErrorPath } from '#protocols/marathon/definition/explain';
import type { FieldErrors } from '#protocols/marathon/types';
import { DevclusterError } from '#support/errors';
import type { DefinitionLocation } from '../cross-validate.ts';

/** A validation error, with its position in the file. */
export interface DefinitionError extends FieldErrors {
  file: string;
  line?: number;
  column?: number;
  /** The patch that has set the value, such as `patches[0] in devcluster.yml`. */
  patch?: string;
  /** Whether a value in the same definition has the wrong type because it is an unfilled placeholder. */
  hasPlaceholder?: boolean;
}

export function withPosition(
  error: FieldErrors,
  { file, kind, index }: Omit<DefinitionLocation, 'path'>,
): DefinitionError {
  const { steps } = lookUpErrorPath(file[kind][index], error.path);
  const patch = file.findPatch?.(kind, index, steps);
  const path = file.toOriginalPath?.(kind, index, error.path) ?? error.path;
  return { file: file.source, ...file.findPosition?.(kind, index, steps), ...(patch && { patch }), ...error, path };
}

/** @param chooseHint is given the lines that describe the errors */
export function createRejection(
  errors: readonly DefinitionError[],
  chooseHint: (lines: string) => string,
): DevclusterError {
  const lines = errors
    .map(
      ({ file, line, path, errors, patch }) =>
        `  ${[file, line].filter(Boolean).join(':')}: ${path}: ${errors.join('; ')}${patch ? ` (set by ${patch})` : ''}`,
    )
    .join('\n');
  const details = errors.map(({ hasPlaceholder: _, ...error }) => error);
  return new DevclusterError('usage', 'MARATHON_INVALID', `Marathon refuses this definition:\n${lines}`, {
    hint: chooseHint(lines),
    details: { status: 422, message: 'Object is not valid', details },
  });
}
