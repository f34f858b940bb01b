import type { ClusterRecord } from '../state/record.ts';

/** Adds the options that a record's configuration sets for its catalog entries to those of the configurations before it. */
export function collectListedOptions(stored: ClusterRecord | undefined): ClusterRecord['earlierEntryOptions'] {
  const listed = new Map(Object.entries(stored?.earlierEntryOptions ?? {}));
  for (const item of stored?.config.catalog ?? [])
    if (typeof item !== 'string' && item.options)
      listed.set(item.entry, [...new Set([...(listed.get(item.entry) ?? []), ...Object.keys(item.options)])]);
  return listed.size > 0 ? Object.fromEntries(listed) : undefined;
}
