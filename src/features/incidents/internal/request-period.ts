// Finds the time in which a task's output belongs to one failed request, and not to another.

import type { FailurePeriod } from '#protocols/mesos/task-inspection';
import type { Incident, IncidentOf } from '../types.ts';

interface RequestTimes {
  start: number;
  end: number;
}

/** @returns undefined if the incident's last request isn't the one whose duration the proxy has kept */
export function findRequestPeriod(
  incident: IncidentOf<'requests'>,
  others: readonly Incident[],
): FailurePeriod | undefined {
  if (incident.durationMs === undefined) return undefined;
  const own = toTimes(incident);
  const neighbors = others
    .filter((other) => other.kind === 'requests')
    .filter(({ taskId }) => taskId === incident.taskId)
    .map(toTimes);
  const lowerBounds = neighbors.filter(({ end }) => end < own.end).map((earlier) => findBoundary(earlier, own));
  const upperBounds = neighbors.filter(({ end }) => end > own.end).map((later) => findBoundary(own, later));
  const before = upperBounds.length > 0 ? Math.min(...upperBounds) : undefined;
  return { from: Math.max(own.start, ...lowerBounds), to: own.end, before };
}

function toTimes({ lastAt, durationMs = 0 }: IncidentOf<'requests'>): RequestTimes {
  const end = Date.parse(lastAt);
  return { start: end - durationMs, end };
}

/** A program writes an error close to its response, so overlapping requests divide the time between their ends. */
function findBoundary(earlier: RequestTimes, later: RequestTimes): number {
  return later.start >= earlier.end ? later.start : Math.ceil((earlier.end + later.end) / 2);
}
