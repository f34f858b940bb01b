import { redact } from '../../support/redact.ts';

/** A part of a definition as a remark may quote it: remarks are printed, and written to files that get committed. */
export const withoutSecrets = <T>(part: T): T => redact([part], [])[0]?.content as T;

/** The same for a value whose name may mark it as secret. */
export const valueWithoutSecrets = <T>(name: string, value: T): T => withoutSecrets({ name, value }).value;
