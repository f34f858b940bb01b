import { redact } from '../../support/secrets/redact.ts';
import { hideUriCredentials } from '../../support/secrets/uri-credentials.ts';
import { sanitizeForTerminal } from '../../support/text/terminal-text.ts';

/** Shorter remains of a value, such as `postgresql://`, are parts of harmless texts too. */
const minRemainderLength = 14;

/**
 * Lists the forms in which secret values can arrive in a task's output. Whoever has read that output may have removed
 * control characters or a password from the middle of a value, and the rest of it must not show either.
 */
export function listSecretSpellings(values: readonly string[]): string[] {
  return values.flatMap((value) => {
    const plain = sanitizeForTerminal(value, false).trim();
    const others = values.filter((other) => other.length < plain.length && plain.includes(other));
    const redacted = redact([plain], others)[0]!.content;
    const remainders = redacted.split('(removed)').filter(({ length }) => length >= minRemainderLength);
    return [...new Set([value, plain, hideUriCredentials(plain), redacted, ...remainders])];
  });
}
