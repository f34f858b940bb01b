import type { ActivityQuery, DefaultActivity } from '#protocols/marathon/activity';
import { readActivity } from './marathon.ts';
import { cluster } from './store.ts';

/** Reads Marathon's activity log. It returns undefined for an upstream Marathon or a target, which keep none. */
export async function readActivityLog(
  query: ActivityQuery,
  signal?: AbortSignal,
): Promise<DefaultActivity | undefined> {
  if (cluster.peek()?.target !== undefined) return undefined;
  return readActivity(query, signal);
}

/** Returns a function for polling the whole log. It only fetches all entries again if one is new or has changed. */
export function createActivityLogReader(): (signal: AbortSignal) => Promise<{ log: DefaultActivity | undefined }> {
  let last: { log: DefaultActivity | undefined } | undefined;
  return async (signal) => {
    if (!last || (last.log && (await hasNewerEntries(last.log, signal))))
      last = { log: await readActivityLog({}, signal) };
    return last;
  };
}

async function hasNewerEntries({ entries }: DefaultActivity, signal: AbortSignal): Promise<boolean> {
  const after = Math.max(0, ...entries.map(({ revision }) => revision));
  const newer = await readActivityLog({ after }, signal);
  return newer !== undefined && newer.entries.length > 0;
}
