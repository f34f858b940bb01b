// Keeps secrets, and values from the user's shell, out of diagnoses.

import { addRemainders, maskValues, redact } from '#support/secrets/mask';
import { listTextsFromShell } from '../definitions/masked-values.ts';
import type { WorkloadFields } from '../definitions/shape.ts';
import { listCheckSecrets } from './check-secrets.ts';
import type { Situation } from './internal/rules/types.ts';
import type { Observation } from './observation.ts';
import type { TaskProfile } from './task-profile.ts';

/** Rules read only the beginning of a longer line, unless it is the record of a JSON logger, which only parses whole. */
const maxLineLength = 2000;

/** Lists what must not be quoted about an app or pod. @param stored the values of the cluster's secrets */
export function listSecretsOf(definition: WorkloadFields | undefined, stored: readonly string[]): string[] {
  return [...addRemainders([...stored, ...listTextsFromShell(definition)]), ...listCheckSecrets(definition)];
}

export function maskObservations(observations: readonly Observation[], secrets: readonly string[]): Observation[] {
  // Names are looked up in lowercase.
  const spellings = secrets.flatMap((secret) => [secret, secret.toLowerCase()]);
  const mask = (text: string | undefined) => text && maskValues(text, spellings);
  return observations.map(({ rule, fact, remedy }) => ({ rule, fact: mask(fact), remedy: mask(remedy) }));
}

/** Removes secrets from all that rules quote. Lines are only cut afterwards, since a part of a secret would stay. */
export function removeSecrets(
  task: TaskProfile,
  { seen, failureLines }: Pick<Situation, 'seen' | 'failureLines'>,
  secrets: readonly string[],
): Pick<Situation, 'task' | 'seen' | 'failureLines'> {
  const { output, program } = seen;
  const texts = [task.cmd, program?.argv, output?.stdout, output?.stderr, failureLines] as const;
  const [cmd, argv = [], stdout = [], stderr = [], failure] = redact(texts, secrets, task.env);
  const cut = (lines: readonly string[]) =>
    lines.map((line) => (line.startsWith('{"') ? line : line.slice(0, maxLineLength)));
  return {
    task: { ...task, cmd },
    failureLines: failure ? cut(failure) : undefined,
    seen: {
      ...seen,
      output: { stdout: cut(stdout), stderr: cut(stderr) },
      ...(program && { program: { ...program, argv } }),
    },
  };
}
