// Finds the options that an entry's data was created with in Marathon's history, for apps whose labels don't say.
import type { MarathonClient } from '../../../clients/marathon.ts';
import { volumesOf } from '../../definitions/volumes.ts';
import { readEntryOptions } from '../installed.ts';
import type { EntryOptions } from '../types.ts';

export type AppHistory = Pick<MarathonClient, 'app' | 'versions' | 'version'>;

/** Milliseconds between 1582-10-15, where time-based UUIDs begin, and 1970. */
const uuidEpochMs = 12_219_292_800_000;

/**
 * Returns the options that the user had set when the app's volume was created, or undefined if that version is gone.
 * The oldest version won't do, because Marathon keeps the versions of a removed app with the same id.
 */
export async function fetchFirstOptions(marathon: AppHistory, id: string): Promise<EntryOptions | undefined> {
  const [app, versions] = await Promise.all([marathon.app(id), marathon.versions(id)]);
  const createdAt = readCreationTime(volumesOf(app)[0]?.[0] ?? '');
  if (createdAt === undefined) return undefined;
  const version = versions.toSorted().findLast((each) => Date.parse(each) <= createdAt);
  return version === undefined ? undefined : readEntryOptions(await marathon.version(id, version));
}

/** A persistence id ends with a UUID, which has its time if its version is 1. */
function readCreationTime(persistenceId: string): number | undefined {
  const [, low, middle, high] = /#([0-9a-f]{8})-([0-9a-f]{4})-1([0-9a-f]{3})-[0-9a-f-]{17}$/.exec(persistenceId) ?? [];
  return high === undefined ? undefined : Number(BigInt(`0x${high}${middle}${low}`) / 10_000n) - uuidEpochMs;
}
