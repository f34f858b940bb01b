// Tells a slow node from one that is gone. Probes of both time out, so only the duration shows the difference.
import type { Clock } from '#support/time/clock';

/** `slow` means that the probe has timed out, and `down` that it has failed in another way. */
export type ProbeResult = 'leader' | 'running' | 'slow' | 'down';

/** A node is down once all its probes have timed out for this long. The time is extended on a busy machine. */
const unresponsiveTimeoutMs = 4000;

/** Returns a function that takes the results for a node's services, and turns `slow` into `down` if the node is gone. */
export function createProbeJudge(
  clock: Pick<Clock, 'lagAllowanceMs' | 'monotonic'>,
): (node: string, results: readonly ProbeResult[]) => readonly ProbeResult[] {
  const unresponsiveSince = new Map<string, number>();
  return (node, results) => {
    if (results.some((result) => result === 'running' || result === 'leader')) {
      unresponsiveSince.delete(node);
      return results;
    }
    const since = unresponsiveSince.getOrInsert(node, clock.monotonic());
    const isGone =
      results.includes('down') || clock.monotonic() - since >= unresponsiveTimeoutMs + clock.lagAllowanceMs();
    return isGone ? results.map(() => 'down') : results;
  };
}
