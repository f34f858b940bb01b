import { isProblem } from '../../features/incidents/state.ts';
import type { Incident } from '../../features/incidents/types.ts';

/** The kinds that say most about a cause come first. */
const kindsByWeight: readonly Incident['kind'][] = ['ended', 'refused', 'lookup', 'requests', 'unhealthy', 'memory'];

/** Chooses the incident that stands for an app in a list, and prefers a problem. @param incidents oldest first */
export function selectMainIncident(incidents: readonly Incident[] = []): Incident | undefined {
  const candidates = incidents.some(isProblem) ? incidents.filter(isProblem) : incidents;
  return kindsByWeight.map((kind) => candidates.findLast((each) => each.kind === kind)).find(Boolean);
}
