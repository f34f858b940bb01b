import { redact } from '../../support/secrets/redact.ts';

/**
 * Redacts a part of a definition for quoting in a warning. Warnings are printed, and written to files that get
 * committed.
 */
export const withoutSecrets = <T>(part: T): T => redact([part], [])[0]?.content as T;

/** Redacts a value whose name may mark it as a secret. */
export const valueWithoutSecrets = <T>(name: string, value: T): T => withoutSecrets({ name, value }).value;
