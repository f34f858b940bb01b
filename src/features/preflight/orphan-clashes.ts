// Finds the VIPs and fixed host ports that an app shares with an orphan, which is usually that app under its former id.
// Apps of one project may share them on purpose, so the other checks allow that.

import type { Definitions } from '../definitions/definition.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import { createFinding } from './findings.ts';
import { isResident, listFixedPorts } from './internal/demand.ts';
import { listVips } from './internal/routing.ts';
import type { Finding, ParsedDefinition } from './types.ts';
import { parseDefinitions } from './workloads.ts';

/** @param orphans the deployed definitions of the apps and pods that the project no longer lists */
export function checkOrphanClashes(definitions: readonly Definitions[], orphans: WorkloadDefinition[]): Finding[] {
  if (orphans.length === 0) return [];
  const workloads = parseDefinitions(definitions).workloads.filter(({ spec }) => spec.instances > 0);
  return parseDefinitions([{ source: 'Marathon', apps: orphans, groups: [] }]).workloads.flatMap((orphan) =>
    workloads.flatMap((workload) => [...checkSharedVips(workload, orphan), ...checkSharedHostPorts(workload, orphan)]),
  );
}

function checkSharedVips(workload: ParsedDefinition, orphan: ParsedDefinition): Finding[] {
  if (orphan.spec.instances === 0) return [];
  return listVips([workload, orphan]).flatMap(({ host, port, backends }) => {
    const [own, other] = [workload, orphan].map(({ spec }) => backends.find(({ owner }) => owner === spec.id));
    if (!own || !other) return [];
    const problem = `${orphan.id} has the VIP ${host}:${port} too, so both apps get its connections`;
    const field = `labels of port ${own.index}`;
    return createFinding(workload, { kind: 'balancer', field, problem, rivalApp: orphan.id });
  });
}

/** A stopped app with persistent volumes still has its ports reserved. */
function checkSharedHostPorts(workload: ParsedDefinition, orphan: ParsedDefinition): Finding[] {
  if (orphan.spec.instances === 0 && !isResident(orphan)) return [];
  const takenPorts = listFixedPorts(orphan).map(({ port }) => port);
  return listFixedPorts(workload).flatMap(({ port, field }) => {
    const problem = `${orphan.id} has the host port ${port} too, so the two can't share a node`;
    return takenPorts.includes(port)
      ? createFinding(workload, { kind: 'port', field, problem, rivalApp: orphan.id })
      : [];
  });
}
