// Turns the connections that the router of an isolated cluster has refused into incidents.
import type { RefusedConnection } from '#protocols/devcluster/refused-connections';
import type { Workload } from '#protocols/marathon/workload';
import { describeRefusal, formatRefusalHint, type Refusal } from '../../diagnosis/refusal-text.ts';
import { listCurrentRefusals, type RefusalContext, readConfigVersion } from '../../diagnosis/refusals.ts';
import type { IncidentOf } from '../types.ts';
import { toIdPart } from './id-part.ts';

/** Returns one incident for each app, host and port. Secrets are masked in them. */
export function findRefusalIncidents(
  connections: readonly RefusedConnection[],
  context: RefusalContext,
  isSelected: (app: string) => boolean,
): IncidentOf<'refused'>[] {
  const { workloads } = context;
  return listCurrentRefusals(connections, context)
    .filter((refusal) => concernsApps(refusal, isSelected))
    .map((refusal) =>
      toIncident(
        refusal,
        workloads.find(({ id }) => id === refusal.owner),
      ),
    );
}

/** A refusal whose app is unknown concerns every app that may have caused it, and without any the root group. */
function concernsApps({ suspects }: Refusal, isSelected: (app: string) => boolean): boolean {
  const apps = suspects.map(({ app }) => app ?? '/');
  return (apps.length > 0 ? apps : ['/']).some(isSelected);
}

function toIncident(refusal: Refusal, workload: Workload | undefined): IncidentOf<'refused'> {
  const { owner, isOwnerKnown, suspects, host, port, protocol, firstAt, lastAt } = refusal;
  // The id has the version, so that the refusal of a redeployed app is reported again.
  const version = (workload && readConfigVersion(workload)) ?? '';
  return {
    id: `refused ${owner} ${version} ${toIdPart(host)} ${port}`,
    app: owner,
    kind: 'refused',
    host,
    port,
    protocol,
    taskId: isOwnerKnown ? suspects[0]!.id : '',
    count: 1,
    firstAt: new Date(firstAt).toISOString(),
    lastAt: new Date(lastAt).toISOString(),
    sentence: describeRefusal(refusal),
    observations: [{ rule: 'refused', remedy: formatRefusalHint([refusal]) }],
  };
}
