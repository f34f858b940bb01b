// Tells the incidents that need attention from those that are over or intended.
import type { Incident } from './types.ts';

export const recoveryTimeOf = (incident: Incident): string | undefined =>
  'recoveredAt' in incident ? incident.recoveredAt : undefined;

/** Whether an incident is neither intended nor known to be over. Only such an incident is shown as a problem. */
export const isProblem = (incident: Incident): boolean =>
  !incident.isExpected && recoveryTimeOf(incident) === undefined;

/** Returns the words for an incident's end, if it is over. */
export function describeRecovery(incident: Incident): string | undefined {
  if (recoveryTimeOf(incident) === undefined) return undefined;
  return incident.kind === 'unhealthy' ? 'healthy again' : 'works again';
}
