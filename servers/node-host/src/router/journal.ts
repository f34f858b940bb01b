// Hands the addresses that tasks have got on to the next router, since tasks keep them when the router restarts or is
// replaced. No task outlasts its machine's boot, so neither does the journal.
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { valueOr } from '#support/errors';
import type { Resolution } from './resolutions.ts';

export interface Journal {
  /** What the previous router has saved. */
  readonly earlier: readonly Resolution[];
  /** Never throws, since a task then only has to look the name up again. */
  save(resolutions: readonly Resolution[]): void;
}

export function openJournal(file: string, bootId: string): Journal {
  const read = (): Resolution[] => JSON.parse(readFileSync(file, 'utf8'))[bootId] ?? [];
  const write = (resolutions: readonly Resolution[]) => {
    writeFileSync(`${file}.new`, JSON.stringify({ [bootId]: resolutions }), { mode: 0o600 });
    renameSync(`${file}.new`, file);
  };
  return { earlier: valueOr(read, []), save: (resolutions) => valueOr(() => write(resolutions), undefined) };
}
