import { topLevelOf } from '../../protocols/marathon/definition/path-id.ts';
import { acceptedRolesOf, isResident } from './demand.ts';
import { createFinding, patch, setting } from './findings.ts';
import { isOverridden } from './nodes.ts';
import type { Finding, LocalCluster, Workload } from './types.ts';

export const publicRole = 'slave_public';

export const dcosPlatform = setting(['platform'], 'dcos');

/** Finds roles that Marathon rejects, or for which no node offers resources. */
export function checkRoles(workload: Workload, { config }: LocalCluster): Finding[] {
  if (isOverridden(config, 'marathon', 'mesos_role', 'new_group_enforce_role')) return [];
  const { id, written } = workload;
  const { field, roles } = acceptedRolesOf(workload);
  const isDcos = config.platform === 'dcos';
  const groupRole = topLevelOf(id) === id ? undefined : topLevelOf(id).slice(1);
  const ownRole = written.role ?? undefined;
  const report = (path: string, problem: string, fix = patch({ remove: [path] })) => [
    createFinding(workload, { kind: 'role', field: path, problem, fix }),
  ];
  if (!isDcos && (roles.includes(publicRole) || ownRole === publicRole))
    return report(roles.includes(publicRole) ? field : 'role', `no node has the role ${publicRole}`, dcosPlatform);
  const defaultRole = isDcos ? publicRole : '*';
  if (ownRole !== undefined && ownRole !== defaultRole && ownRole !== groupRole)
    return report('role', `Marathon gives this app only the role ${defaultRole} or that of its top-level group`);
  const role = ownRole ?? defaultRole;
  if (isResident(workload) && role === '*')
    return report('role', 'persistent volumes need a role other than *', dcosPlatform);
  if (roles.some((each) => each !== '*' && (each !== role || isResident(workload))))
    return report(field, `Marathon rejects the roles ${roles.join(', ')} for this app`);
  const hasReservations = isOverridden(config, 'mesos-agent', 'resources', 'default_role');
  if (roles.length > 0 && !roles.includes('*') && !roles.includes(publicRole) && !hasReservations)
    return report(field, `no node reserves resources for the role ${role}`);
  return [];
}
