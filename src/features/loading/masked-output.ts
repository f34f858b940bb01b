import { DevclusterError } from '#support/errors';
import { maskSecrets } from '#support/secrets/mask';
import type { OperationContext } from '../context.ts';

/** Runs work on definitions, and masks their values from the shell in its messages and errors. */
export async function withMaskedOutput<T>(
  context: OperationContext,
  definitions: readonly { shellValues?: readonly string[] | undefined }[],
  work: (context: OperationContext) => Promise<T>,
): Promise<T> {
  const values = definitions.flatMap(({ shellValues = [] }) => shellValues);
  if (values.length === 0) return work(context);
  const { note, warn, showLive } = context.progress;
  const masking =
    <R>(print: (text: string) => R) =>
    (text: string) =>
      print(maskSecrets(text, { known: values, onlyKnown: true }));
  const progress = {
    ...context.progress,
    note: masking(note),
    warn: masking(warn),
    showLive: showLive && masking(showLive),
  };
  try {
    return await work({ ...context, progress });
  } catch (error) {
    if (!(error instanceof DevclusterError)) throw error;
    const { message, hint, details } = maskSecrets(
      { ...error, message: error.message },
      { known: values, onlyKnown: true },
    );
    throw new DevclusterError(error.kind, error.code, message, { hint, details });
  }
}
