/** Checks the labels by which production routes traffic to an app: those of marathon-lb, and DC/OS' VIPs. */
import { listUnsupportedLabels } from '../../protocols/marathon-lb/labels.ts';
import { listServices, type Service } from '../../protocols/marathon-lb/services.ts';
import { listLabelledPorts, listVipLabels, planVips, type Vip } from '../../protocols/vips.ts';
import { createFinding, setting } from './findings.ts';
import { checkPortIsFree } from './host-ports.ts';
import { dcosPlatform } from './roles.ts';
import type { Finding, LocalCluster, Workload } from './types.ts';
import { appOf } from './workloads.ts';

export const balancerId = '/marathon-lb';

export const balancerSetting = setting(['loadBalancer'], true);

export function servicesOf(workload: Workload): Service[] {
  const app = appOf(workload);
  return app ? listServices(app) : [];
}

/** Plans the VIPs as if the load balancer ran, so that a finding can name the setting. */
export function listVips(workloads: readonly Workload[]): Vip[] {
  const takenPorts = workloads.flatMap(servicesOf).map(({ port }) => port);
  const ports = workloads.flatMap(({ spec }) => listLabelledPorts(spec));
  return planVips(ports, { hasBalancer: true, takenPorts });
}

/** @param hasOwnBalancer whether the user deploys marathon-lb as an app, which reads all labels itself */
export function checkBalancerLabels(workload: Workload, cluster: LocalCluster, hasOwnBalancer: boolean): Finding[] {
  const services = servicesOf(workload);
  if (services.length === 0 || hasOwnBalancer) return [];
  const problem = 'nothing serves its HAPROXY_ labels';
  const off = createFinding(workload, { kind: 'balancer', field: 'labels', problem, fix: balancerSetting });
  return [
    ...(cluster.config.loadBalancer ? checkServedHere(workload, services, cluster) : [off]),
    ...services.flatMap(({ port, opensPort }) =>
      opensPort ? checkPortIsFree(workload, { port, field: 'servicePort' }, cluster) : [],
    ),
    ...listUnsupportedLabels(workload.spec.labels).map(({ label, reason }) =>
      createFinding(workload, {
        kind: 'balancer',
        field: `labels.${label}`,
        problem: `the load balancer ignores it, because ${reason}`,
        remedy: 'If the app depends on that label, deploy the real marathon-lb as /marathon-lb.',
      }),
    ),
  ];
}

/** Finds what the load balancer can't serve with local processes, or where Docker publishes ports. */
function checkServedHere(workload: Workload, services: readonly Service[], { plan, isRoot }: LocalCluster): Finding[] {
  const report = (problem: string, remedy: string) => [
    createFinding(workload, { kind: 'balancer', field: 'labels', problem, remedy }),
  ];
  const needsLowPort = services.some(({ port, virtualHosts }) => virtualHosts.length > 0 || (port > 0 && port < 1024));
  if (plan?.runtime === 'process' && !isRoot && needsLowPort)
    return report(
      "as a local process, the load balancer can't open ports below 1024, such as 80, for other apps",
      'The URL in `devcluster apps` works. For calls between apps, use a cluster in Docker.',
    );
  if (plan?.runtime === 'docker' && !plan.portForwarder && services.some(({ mode }) => mode === 'tcp'))
    return report(
      'with this Docker, only other apps reach its service port in TCP mode',
      'From this machine, use the address in `devcluster apps`.',
    );
  return [];
}

/** The names of the load balancer and of VIPs exist only in devcluster's own Mesos-DNS. */
export function checkForeignDns(workload: Workload): Finding[] {
  const hasVips = listLabelledPorts(workload.spec).some(({ labels }) => listVipLabels(labels).length > 0);
  if (!hasVips && servicesOf(workload).length === 0) return [];
  const problem = "only devcluster's own Mesos-DNS has the names of VIPs and of the load balancer";
  const fix = setting(['components', 'mesos-dns'], { engine: 'embedded' });
  return [createFinding(workload, { kind: 'address', field: 'labels', problem, fix })];
}

export function checkVips(workloads: readonly Workload[], vips: readonly Vip[], { config }: LocalCluster): Finding[] {
  const byId = new Map(workloads.map((workload) => [workload.spec.id, workload]));
  return vips.flatMap(({ host, port, route, backends }) =>
    backends.flatMap(({ owner, index }) => {
      const workload = byId.get(owner);
      if (!workload) return [];
      const name = route.via === 'none' && port === 0 ? host : `${host}:${port}`;
      const details = {
        kind: 'address',
        field: `labels of port ${index}`,
        problem: `nothing serves the VIP ${name}`,
      } as const;
      if (route.via === 'none') {
        const remedy = `That is because ${route.reason}. Patch its callers to use the app's Mesos-DNS name.`;
        return [createFinding(workload, { ...details, remedy })];
      }
      const needsBalancer = route.via === 'balancer' && !config.loadBalancer;
      const fixes = [
        ...(config.platform === 'dcos' ? [] : [dcosPlatform]),
        ...(needsBalancer ? [balancerSetting] : []),
      ];
      return fixes.map((fix) => createFinding(workload, { ...details, fix }));
    }),
  );
}
