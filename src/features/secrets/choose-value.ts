// Decides which value a configured secret has: its source's, the stored one or its default. Everything here is pure.
import type { SecretOrigin } from '../../cluster/data/secret-store.ts';
import type { ConfiguredSecret } from '../../config/types.ts';

export interface SecretValue {
  value: Buffer;
  origin: SecretOrigin;
}

/** Whether a stored value stays as long as tasks may start with it: always, as for a restart, or unless its source has one. */
export type KeepsStored = boolean | 'without-source';

interface Candidates {
  /** What the secret's variable or file holds now. */
  read: SecretValue | undefined;
  stored: SecretValue | undefined;
  keepsStored?: KeepsStored | undefined;
}

/** @returns what is to be stored, or else the state of what is there. No task may start with a stale value. */
export function chooseValue(
  secret: ConfiguredSecret,
  { read, stored, keepsStored }: Candidates,
): SecretValue | 'stored' | 'stale' | 'missing' {
  if (keepsStored && stored && (read ? keepsStored === true : !isStale(secret, stored.origin))) return 'stored';
  if (read) return stored && outranksSource(stored.origin, read.origin) ? 'stored' : read;
  // A value without an origin may be the only copy of one from `secret set`.
  if (secret.default !== undefined && (!stored || stored.origin.from !== undefined))
    return { value: Buffer.from(secret.default), origin: { from: 'default' } };
  if (!stored) return 'missing';
  return isStale(secret, stored.origin) ? 'stale' : 'stored';
}

/** The fallback may be another secret's variable, so it only replaces its own value or a default. */
function outranksSource(stored: SecretOrigin, read: SecretOrigin): boolean {
  return read.from === 'fallback' && stored.from !== 'fallback' && stored.from !== 'default';
}

/** Whether a value is left from a deleted default, or from a file that can't be read. */
function isStale(secret: ConfiguredSecret, { from, replacedFile }: SecretOrigin): boolean {
  if (from === 'default') return secret.default === undefined;
  return 'file' in secret && replacedFile !== secret.file;
}

/** A value that the user gives stands in for the secret's file while that is missing. */
export function toGivenOrigin(secret: ConfiguredSecret | undefined): SecretOrigin {
  return secret && 'file' in secret ? { replacedFile: secret.file } : {};
}

/** The main checkout's value stands in for a file that a new worktree lacks, such as an ignored one. */
export function toWorktreeOrigin(secret: ConfiguredSecret | undefined, origin: SecretOrigin): SecretOrigin {
  const isChosen = origin.from === undefined || origin.from === 'source';
  return isChosen && secret && 'file' in secret ? toGivenOrigin(secret) : origin;
}
