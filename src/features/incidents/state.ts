// Tells the incidents that need attention from those that are over or intended.

import { type Observation, quote } from '../diagnosis/observation.ts';
import type { Incident } from './types.ts';

export const recoveryTimeOf = (incident: Incident): string | undefined =>
  'recoveredAt' in incident ? incident.recoveredAt : undefined;

/** Whether an incident is neither intended nor known to be over. Only such an incident is shown as a problem. */
export const isProblem = (incident: Incident): boolean =>
  !incident.isExpected && recoveryTimeOf(incident) === undefined;

/** Whether an incident counts against its app's state. A refusal doesn't, since the app may work well without that host. */
export const impairsApp = (incident: Incident): boolean => isProblem(incident) && incident.kind !== 'refused';

/** Whether an incident names an app or pod, and not a node or a job. */
export const hasKnownApp = ({ app }: Incident): boolean => app.startsWith('/');

/** Whether an incident is a refused connection that its app's diagnosis has named already. */
export function isRefusalInDiagnosis(
  incident: Incident,
  { observations = [] }: { observations?: readonly Observation[] } = {},
): boolean {
  if (incident.kind !== 'refused') return false;
  const destination = quote(`${incident.host}:${incident.port}`);
  // The diagnosis of a task that is still starting lacks the hint.
  return observations.some(({ rule, fact, remedy }) => rule === 'refused' && remedy && fact?.includes(destination));
}

/** Returns the words for an incident's end, if it is over. */
export function describeRecovery(incident: Incident): string | undefined {
  if (recoveryTimeOf(incident) === undefined) return undefined;
  return incident.kind === 'unhealthy' ? 'healthy again' : 'works again';
}
