// Keeps secrets, and values from the user's shell, out of diagnoses.

import { addRemainders, findSecrets, listAddressSpellings, listValuesIn, maskSecrets } from '#support/secrets/mask';
import { listStrings } from '#support/values/list-strings';
import { listTextsFromShell } from '../definitions/masked-values.ts';
import type { WorkloadFields } from '../definitions/shape.ts';
import type { Situation } from './internal/rules/types.ts';
import type { TaskProfile } from './task-profile.ts';

/** Rules read only the beginning of a longer line, unless it is the record of a JSON logger, which only parses whole. */
const maxLineLength = 2000;

const checkField = /^(?:healthChecks?|readinessChecks|check)$/;

function listChecks(definition: WorkloadFields | undefined): unknown[] {
  const owners = definition ? [definition, ...(definition.containers ?? [])] : [];
  return owners.flatMap((owner) => Object.entries(owner).filter(([name]) => checkField.test(name)));
}

/** Lists what must not be quoted about an app or pod. @param stored the values of the cluster's secrets */
export function listSecretsOf(definition: WorkloadFields | undefined, stored: readonly string[]): string[] {
  const checks = listChecks(definition);
  // A plain word can't be masked wherever it appears, but a check's command that has it can, which executors quote.
  const commands = listStrings(checks).flatMap(({ text }) =>
    text.includes(' ') && maskSecrets(text) !== text ? text : [],
  );
  const values = addRemainders([...stored, ...listTextsFromShell(definition)]);
  return listAddressSpellings([...values, ...findSecrets(checks), ...commands]);
}

/**
 * Lists what to mask in devcluster's own sentences about an app or pod. A secret only gets into those by being quoted, so
 * a hint stays whole if a secret happens to be one of its words.
 * @param quoted all that the sentences may quote besides the definition, unless it is masked already
 */
export function listQuotedSecrets(
  quoted: unknown,
  definition: WorkloadFields | undefined,
  stored: readonly string[],
): string[] {
  const texts = listStrings([quoted, listChecks(definition)]).map(({ text }) => text);
  const ofDefinition = listSecretsOf(definition, []).filter((value) => !definition?.id?.includes(value));
  // The value of a variable such as AUTH_HOST only looks like a secret, and the user needs it for `network.allowed`.
  const guessed = findSecrets(definition).filter((value) => !/^[a-z\d-]+(\.[a-z\d-]+)*\.[a-z]+$/.test(value));
  return [...listValuesIn(texts, [...listSecretsOf(definition, stored), ...guessed]), ...ofDefinition];
}

/** Removes secrets from all that rules quote. Lines are only cut afterwards, since a part of a secret would stay. */
export function removeSecrets(
  task: TaskProfile,
  { seen, failureLines }: Pick<Situation, 'seen' | 'failureLines'>,
  secrets: readonly string[],
): Pick<Situation, 'task' | 'seen' | 'failureLines'> {
  const { output, program } = seen;
  const texts = [task.cmd, program?.argv, output?.stdout, output?.stderr, failureLines, task.check?.path] as const;
  const [cmd, argv = [], stdout = [], stderr = [], failure, path] = maskSecrets(texts, {
    known: secrets,
    context: task.env,
  });
  const cut = (lines: readonly string[]) =>
    lines.map((line) => (line.startsWith('{"') ? line : line.slice(0, maxLineLength)));
  return {
    task: { ...task, cmd, check: task.check && { ...task.check, path } },
    failureLines: failure ? cut(failure) : undefined,
    seen: {
      ...seen,
      output: { stdout: cut(stdout), stderr: cut(stderr) },
      ...(program && { program: { ...program, argv } }),
    },
  };
}

/** Lists the texts of a cause that a task, a check or an agent has written. */
export function listQuotedTexts(cause: object): string[] {
  const isQuoted = (step: unknown) => /^(?:lines|finalLines|end|answer|response)$/.test(String(step));
  return listStrings(cause).flatMap(({ steps, text }) => (steps.some(isQuoted) ? text : []));
}
