import type { Definitions } from '../../apps/definitions/definition.ts';
import { listExtraNames } from '../../apps/preflight/upstream-dns.ts';
import { readWorkloads } from '../../apps/preflight/workloads.ts';
import type { ClusterConfig } from '../../config/types.ts';

/** Says why the upstream Mesos-DNS of a new cluster would fail a project. */
export function findDnsObstacle(config: ClusterConfig, definitions: readonly Definitions[]): string | undefined {
  const { engine, leftOut } = config.components['mesos-dns'];
  if (engine || leftOut) return undefined;
  const { workloads } = readWorkloads(definitions);
  for (const workload of workloads) {
    const [name] = listExtraNames(workload, workloads, config);
    if (name) return `the upstream Mesos-DNS lacks the name ${name.host}, which ${workload.id} uses`;
  }
  return undefined;
}
