import type { Variables } from '#support/processes/variables';
import type { OpenCluster } from '../../../cluster/context.ts';
import { withoutRepeatedAdvice } from '../../diagnosis/repeated-advice.ts';
import { fetchIncidents } from '../../incidents/follow.ts';
import { formatIncident, withOneRefusalHint } from '../../incidents/text.ts';
import type { Incident } from '../../incidents/types.ts';
import { createClusterDestination } from '../../targets/destination.ts';

/** How many of the newest incidents a summary shows. */
const maxIncidents = 10;

/** @param since milliseconds since 1970; the default is ten minutes ago */
export async function fetchSubjectIncidents(
  subject: OpenCluster & { env: Variables; isOwn(app: string): boolean },
  since: number | undefined,
): Promise<Incident[]> {
  const query = { isSelected: subject.isOwn, ...(since !== undefined && { since }) };
  return (await fetchIncidents(createClusterDestination(subject, subject), query)) ?? [];
}

export function summarizeIncidents(incidents: readonly Incident[]): string[] {
  if (incidents.length === 0) return [];
  const head =
    incidents.length > maxIncidents ? `incidents (the last ${maxIncidents} of ${incidents.length}):` : 'incidents:';
  const lines = withoutRepeatedAdvice(withOneRefusalHint(incidents.slice(-maxIncidents))).flatMap((incident) =>
    formatIncident(incident, Date.now()).split('\n'),
  );
  return [head, ...lines.map((line) => `  ${line}`)];
}
