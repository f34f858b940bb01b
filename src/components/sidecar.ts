import type { SidecarSpec } from '#protocols/devcluster/sidecar';
import type { ComponentContext } from './context.ts';
import { engineSocket } from './docker-names.ts';
import type { NodeAllocation, ServicePlan } from './types.ts';

/**
 * Plans the sidecar of a node's upstream agent. An agent whose work folder was moved out of the node's volume gets none,
 * since its volumes would look empty to the sidecar.
 */
export function planSidecar(
  { config, allocation, nodeAllocation, ownVolumes }: ComponentContext,
  services: readonly ServicePlan[],
  workDir: string,
): SidecarSpec | undefined {
  const agent = services.find(({ component, container }) => component === 'mesos-agent' && container);
  if (!agent || !workDir.startsWith(`${nodeAllocation.dataDir}/`)) return undefined;
  const { trash, trashDays } = config.budgets;
  return {
    agentUrl: `http://${nodeAllocation.address}:${nodeAllocation.ports['mesos-agent']}`,
    workDir,
    engineSocket,
    secretsDir: allocation.secretsDir,
    taskSecretsDir: locateTaskSecrets(nodeAllocation),
    ...(ownVolumes && { ownVolumes }),
    budgets: { trash, trashDays },
  };
}

export function locateTaskSecrets({ dataDir }: Pick<NodeAllocation, 'dataDir'>): string {
  return `${dataDir}/task-secrets`;
}
