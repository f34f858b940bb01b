/** Checks the labels by which production routes traffic to an app: those of marathon-lb, and DC/OS' VIPs. */

import { usesHostNetwork } from '#protocols/marathon/definition/normalize';
import { listLabelledPorts, listVipLabels, parseVip, planVips, type Vip } from '#protocols/marathon/vips';
import { findMistakenPart, listUnsupportedLabels } from '#protocols/marathon-lb/labels';
import {
  type BalancerService,
  listBalancerServices,
  listDeadVirtualHosts,
  listServicePorts,
} from '#protocols/marathon-lb/services';
import { adaptCommands } from '#support/command-lines';
import { adviseRecreation } from '#support/recreation-advice';
import { createFinding, setting } from '../findings.ts';
import type { Finding, LocalCluster, ParsedDefinition } from '../types.ts';
import { appOf } from '../workloads.ts';
import { listFixedPorts } from './demand.ts';
import { checkPortIsFree } from './host-ports.ts';
import { dcosPlatform } from './roles.ts';

export const balancerId = '/marathon-lb';

/** The fix that adds `loadBalancer: true` to devcluster.yml. */
export const balancerSetting = setting(['loadBalancer'], true);

export function servicesOf(workload: ParsedDefinition): BalancerService[] {
  const app = appOf(workload);
  return app ? listBalancerServices(app) : [];
}

/** Plans the VIPs as if the load balancer ran, so that a finding can name the setting. */
export function listVips(workloads: readonly ParsedDefinition[]): Vip[] {
  const ports = workloads.flatMap(({ spec }) => listLabelledPorts(spec));
  const vipPorts = new Set(
    ports.flatMap(({ owner, index, labels }) =>
      listVipLabels(labels).map((label) => [owner, index, parseVip(label)?.port].join()),
    ),
  );
  // A service port also serves a VIP with its number, if both lead to the same port of the same app.
  const takenPorts = workloads
    .flatMap(servicesOf)
    .flatMap(({ appId, index, port, opensPort }) =>
      opensPort && !vipPorts.has([appId, index, port].join()) ? port : [],
    );
  return planVips(ports, { hasBalancer: true, takenPorts });
}

/** @param fixedPorts the host ports that apps name. `checkServicePorts` reports service ports among them. */
export function checkBalancerLabels(
  workload: ParsedDefinition,
  cluster: LocalCluster,
  fixedPorts: ReadonlySet<number>,
): Finding[] {
  const services = servicesOf(workload);
  const deadHostFindings = cluster.config.loadBalancer ? checkVirtualHosts(workload) : [];
  if (services.length === 0) return deadHostFindings;
  const problem = 'nothing serves its HAPROXY_ labels';
  const balancerOffFinding = createFinding(workload, {
    kind: 'balancer',
    field: 'labels',
    problem,
    fix: balancerSetting,
  });
  return [
    ...(cluster.config.loadBalancer ? checkServedHere(workload, services, cluster) : [balancerOffFinding]),
    ...services.flatMap(({ port, opensPort }) => {
      const check = fixedPorts.has(port) && cluster.config.loadBalancer ? checkPortIsFree : checkBalancerPort;
      return opensPort ? check(workload, { port, field: 'servicePort' }, cluster) : [];
    }),
    ...deadHostFindings,
    ...listUnsupportedLabels(workload.spec.labels).map(({ label, reason }) =>
      createFinding(workload, {
        kind: 'balancer',
        field: `labels.${label}`,
        problem: `the load balancer ignores it, because ${reason}`,
        remedy: `${describeLabelEdit(label)}If the app depends on that label, deploy the real marathon-lb as /marathon-lb.`,
      }),
    ),
  ];
}

/** Begins the remedy for an ignored label that looks like a mistake, which the upstream marathon-lb wouldn't cure. */
function describeLabelEdit(label: string): string {
  const part = findMistakenPart(label);
  if (part === 'name') return "Correct the label's name, which has the form HAPROXY_0_VHOST, or remove it. ";
  return part === 'value' ? "Correct the label's value, or remove it. " : '';
}

function checkVirtualHosts(workload: ParsedDefinition): Finding[] {
  const app = appOf(workload);
  if (!app) return [];
  const portList = usesHostNetwork(app) ? 'portDefinitions' : 'container.portMappings';
  const remedies = {
    NO_GROUP: 'Add the label "HAPROXY_GROUP": "external".',
    NO_PORT:
      listServicePorts(app).length === 0
        ? `Add the port on which the app listens to \`${portList}\`.`
        : `Rename the label after its port's position in \`${portList}\`: HAPROXY_0_VHOST is for the first port.`,
    INVALID_NAME: 'Correct the label, as in "HAPROXY_0_VHOST": "shop.example.com,www.example.com".',
  };
  return listDeadVirtualHosts(app).map(({ label, code, problem }) =>
    createFinding(workload, { kind: 'balancer', field: `labels.${label}`, problem, remedy: remedies[code] }),
  );
}

/** Finds a port that the load balancer needs but can't open. */
function checkBalancerPort(
  workload: ParsedDefinition,
  use: { port: number; field: string },
  cluster: LocalCluster,
): Finding[] {
  if (cluster.plan?.runtime !== 'process' || !cluster.config.network.fixedPorts?.includes(use.port))
    return checkPortIsFree(workload, use, cluster);
  if (listFixedPorts(workload).some(({ port }) => port === use.port)) return [];
  const problem = `with local processes, the load balancer leaves port ${use.port} to apps that name it as a host port`;
  const remedy = `If none does, take ${use.port} out of \`network.fixedPorts\`. Otherwise use a cluster in Docker. ${adviseDownAndUp()}`;
  return [createFinding(workload, { kind: 'balancer', field: use.field, problem, remedy })];
}

/** Finds what the load balancer can't serve with local processes, or where Docker publishes ports. */
function checkServedHere(
  workload: ParsedDefinition,
  services: readonly BalancerService[],
  { plan, isRoot }: LocalCluster,
): Finding[] {
  const report = (problem: string, remedy: string) => [
    createFinding(workload, { kind: 'balancer', field: 'labels', problem, remedy }),
  ];
  const needsLowPort = services.some(({ port, virtualHosts }) => virtualHosts.length > 0 || (port > 0 && port < 1024));
  if (plan?.runtime === 'process' && !isRoot && needsLowPort)
    return report(
      "as a local process, the load balancer can't open ports below 1024, such as 80, for other apps",
      adaptCommands('The URL in `devcluster apps` works. For calls between apps, use a cluster in Docker.'),
    );
  if (plan?.runtime === 'docker' && !plan.portForwarder && services.some(({ mode }) => mode === 'tcp'))
    return report(
      'with this Docker, only other apps reach its service port in TCP mode',
      adaptCommands('From this machine, use the address in `devcluster apps`.'),
    );
  return [];
}

/** Ends the remedy for a change that `up` rejects for an existing cluster. */
export function adviseDownAndUp(): string {
  return `That needs a new cluster, so ${adviseRecreation()}`;
}

export function checkVips(
  workloads: readonly ParsedDefinition[],
  vips: readonly Vip[],
  cluster: LocalCluster,
): Finding[] {
  const { config } = cluster;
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
      if (route.via === 'none') return [createFinding(workload, { ...details, remedy: describeUnservedVip(route) })];
      const needsBalancer = route.via === 'balancer' && !config.loadBalancer;
      const fixes = [
        ...(config.platform === 'dcos' ? [] : [dcosPlatform]),
        ...(needsBalancer ? [balancerSetting] : []),
      ];
      const portFindings =
        route.via === 'balancer' ? checkBalancerPort(workload, { port, field: details.field }, cluster) : [];
      return [...fixes.map((fix) => createFinding(workload, { ...details, fix })), ...portFindings];
    }),
  );
}

function describeUnservedVip({ code, reason }: Extract<Vip['route'], { via: 'none' }>): string {
  const edit =
    code === 'INVALID_LABEL'
      ? 'Correct the label, as in "VIP_0": "/db:5432".'
      : "Patch its callers to use the app's Mesos-DNS name.";
  return `That is because ${reason}. ${edit}`;
}
