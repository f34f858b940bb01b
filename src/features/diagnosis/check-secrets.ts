// Keeps the passwords in health checks and readiness checks out of the texts that quote those checks.

import { findSecrets, maskValues, redact } from '#support/secrets/mask';
import { listStrings } from '#support/values/list-strings';
import { listTextsFromShell } from '../definitions/masked-values.ts';
import type { WorkloadFields } from '../definitions/shape.ts';

const checkField = /^(?:healthChecks?|readinessChecks|check)$/;

/** Removes secrets from a check's command or path. Values from the user's shell go first, while they are still whole. */
export function redactCheck<T extends string | readonly string[]>(content: T, definition: WorkloadFields): T {
  return redact(maskValues(content, listTextsFromShell(definition)), [], definition);
}

/** Lists the secrets in the checks of an app or pod, which a check may print, or an executor may quote. */
export function listCheckSecrets(definition: WorkloadFields | undefined): string[] {
  const owners = definition ? [definition, ...(definition.containers ?? [])] : [];
  const checks = owners.flatMap((owner) => Object.entries(owner).filter(([name]) => checkField.test(name)));
  // A plain word can't be masked wherever it appears, but the command that has it can.
  const commands = listStrings(checks).flatMap(({ text }) => (text.includes(' ') && redact(text) !== text ? text : []));
  return [...findSecrets(checks), ...commands];
}
