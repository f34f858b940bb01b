// Tells the ends and failed checks that an app or devcluster intended from real failures.

import { incidentWindowMs } from '#protocols/devcluster/failed-requests';
import type { ActivityEntry, CrashActivity, HealthActivity } from '#protocols/marathon/activity';
import type { MarathonReader } from '#protocols/marathon/reader';
import type { Diagnosis } from './diagnose.ts';
import { classifyTaskEnd, isCleanExit } from './task-end.ts';

export type TaskEntry = ActivityEntry & (CrashActivity | HealthActivity);

/** A task that stays unhealthy for longer than this has a problem that a snapshot doesn't explain. */
const maxUnhealthyMs = 60_000;

export function isExpectedEntry(entry: TaskEntry, now: number): boolean {
  const isDuringStop = entry.whileStopped !== undefined;
  if (entry.type === 'unhealthy')
    return isDuringStop && (entry.recoveredAt !== undefined || now - Date.parse(entry.at) < maxUnhealthyMs);
  const end = classifyTaskEnd(entry.message);
  return isCleanExit(end) || ((isDuringStop || entry.isExcused === true) && !end.isOutOfMemory);
}

/** Says why a failure was to be expected. The result is appended to a sentence, and is empty if no app was stopped. */
export function describeStop(stoppedApp: string | undefined): string {
  return stoppedApp === undefined ? '' : ` while devcluster had stopped ${stoppedApp}`;
}

/**
 * Marks the diagnoses of the apps that have failed during a snapshot, and drops those of crashes that a deployment has seen
 * the app recover from. Marathon is only queried if an app fails.
 */
export async function markExpectedDiagnoses(
  diagnoses: readonly Diagnosis[],
  marathon: Pick<MarathonReader, 'activity'>,
): Promise<Diagnosis[]> {
  const now = Date.now();
  const typeOf = ({ kind }: Diagnosis) => (kind === 'ended' ? 'crash' : kind);
  const types = ['crash', 'unhealthy'].filter((type) => diagnoses.some((each) => typeOf(each) === type));
  const fetchLog = (type: string) => marathon.activity({ type, since: now - incidentWindowMs }).catch(() => undefined);
  const logs = await Promise.all(types.map(fetchLog));
  const entries = logs.flatMap((log) => log?.entries ?? []).filter((entry) => 'count' in entry);
  return diagnoses.flatMap((diagnosis) => {
    const latest = entries.findLast(({ app, type }) => app === diagnosis.app && type === typeOf(diagnosis));
    if (diagnosis.kind === 'ended' && isExcused(entries, diagnosis.taskId)) return [];
    if (!latest?.whileStopped || !isExpectedEntry(latest, now)) return diagnosis;
    const isSameFailure = diagnosis.kind === 'ended' ? diagnosis.taskId === latest.taskId : !('recoveredAt' in latest);
    return isSameFailure ? { ...diagnosis, isExpected: true } : diagnosis;
  });
}

const isExcused = (entries: readonly TaskEntry[], taskId: string): boolean =>
  entries.some((entry) => entry.type === 'crash' && entry.isExcused && entry.taskId === taskId);
