// DC/OS' roles are static reservations. Splitting a node between the roles would make large apps unplaceable, so each
// node offers everything twice, and the embedded master withholds a port that the other role holds.
import type { ClusterConfig } from '../config/types.ts';
import type { Settings } from './context.ts';

/** The role for which DC/OS reserves its public agents. */
const publicRole = 'slave_public';

/**
 * With `platform: dcos`, Marathon has DC/OS' role, and apps use its reserved resources only if they ask for them.
 * Source: packages/marathon/extra/marathon.sh of DC/OS.
 */
export function planMarathonRoles({ platform }: ClusterConfig): Settings {
  return platform === 'dcos' ? { mesos_role: publicRole, accepted_resource_roles_default_behavior: 'unreserved' } : {};
}

/**
 * The entries of an agent's `--resources`. With `platform: dcos`, a node is a private and a public agent in one, so it
 * offers its resources once for each role. GPUs stay unreserved, because an upstream agent counts the real devices.
 */
export function planAgentResources({ platform }: ClusterConfig, amounts: Settings): string[] {
  const entries = Object.entries(amounts).filter(([, amount]) => amount !== undefined);
  if (platform !== 'dcos') return entries.map(([name, amount]) => `${name}:${amount}`);
  return [
    // The role is explicit, so that an agent's `--default_role` doesn't change it.
    ...entries.map(([name, amount]) => `${name}(*):${amount}`),
    ...entries.filter(([name]) => name !== 'gpus').map(([name, amount]) => `${name}(${publicRole}):${amount}`),
  ];
}
