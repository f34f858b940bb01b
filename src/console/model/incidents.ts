import type { Incident } from '../../features/incidents/types.ts';

/** The kinds that say most about a cause come first. */
const kindsByWeight: readonly Incident['kind'][] = ['ended', 'lookup', 'requests', 'unhealthy', 'memory'];

/** Chooses the incident that stands for an app in a list. @param incidents oldest first */
export function selectMainIncident(incidents: readonly Incident[] = []): Incident | undefined {
  return kindsByWeight.map((kind) => incidents.findLast((each) => each.kind === kind)).find(Boolean);
}
