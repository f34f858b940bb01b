// Decides how the commands and the console show a difference between two definitions.
import type { Difference } from './differences.ts';

export const ownLabelPrefix = 'devcluster.';

/** Whether the changed field is a label that devcluster sets itself. */
export function isOwnLabel({ path }: Difference): boolean {
  return path.startsWith(`labels.${ownLabelPrefix}`);
}

/** Formats one side of a difference as JSON. */
export function formatValue(value: unknown): string {
  // Shortens the hashes of commits, but keeps what follows them for uncommitted changes.
  return (JSON.stringify(value) ?? '').replace(/\b([0-9a-f]{7})[0-9a-f]{33}\b/g, '$1');
}
