import { hasService, isAgentInNodeData } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';

/** @returns a warning if `work_dir` puts an agent's files where the runtime can't fully manage them */
export function describeMovedAgentFolder({ nodes, runtime }: ClusterPlan): string | undefined {
  const moved = nodes.find((node) => hasService(node, 'mesos-agent') && !isAgentInNodeData(node));
  if (!moved) return undefined;
  const effect =
    runtime === 'docker'
      ? "Apps with images can't mount their sandboxes and volumes from there"
      : 'Its files and tasks may outlive the cluster';
  return `The agents' work_dir ${moved.agentDir} lies outside their nodes' data. ${effect}. Leave it out of a new cluster.`;
}
