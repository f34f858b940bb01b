/** Finds service ports on which the load balancer can't serve their app, because another app has the same port. */

import { balancerPorts } from '#protocols/marathon-lb/addresses';
import { labelKey } from '#protocols/marathon-lb/labels';
import { createFinding } from '../findings.ts';
import type { Finding, ParsedDefinition } from '../types.ts';
import { type FixedPort, listFixedPorts } from './demand.ts';
import { servicesOf } from './routing.ts';

interface ServicePort {
  workload: ParsedDefinition;
  port: number;
  index: number;
}

/** @param all the workloads and their peers. Conflicts between two peers aren't reported. */
export function checkServicePorts(workloads: readonly ParsedDefinition[], all: readonly ParsedDefinition[]): Finding[] {
  const checked = new Set(workloads);
  const servicePorts = Map.groupBy(all.flatMap(listServicePorts), ({ port }) => port);
  return [
    ...[...servicePorts.values()].flatMap((rivals) => checkSharedPort(rivals, checked)),
    ...all.flatMap((workload) => checkFixedPorts(workload, servicePorts, checked)),
  ];
}

function listServicePorts(workload: ParsedDefinition): ServicePort[] {
  return servicesOf(workload).flatMap(({ port, index, opensPort }) =>
    opensPort && port > 0 ? { workload, port, index } : [],
  );
}

/** Of several apps with one service port, the load balancer serves the one whose id sorts first. */
function checkSharedPort(rivals: readonly ServicePort[], checked: ReadonlySet<ParsedDefinition>): Finding[] {
  const served = rivals.reduce((first, each) => (each.workload.id < first.workload.id ? each : first));
  return rivals.flatMap((unserved) => {
    const [own, other] = checked.has(unserved.workload) ? [unserved, served] : [served, unserved];
    if (own.workload === other.workload || !checked.has(own.workload)) return [];
    const problem = `${other.workload.id} has the service port ${own.port} too, and the load balancer serves only ${served.workload.id} on it`;
    const remedy = describeMove(own);
    return createFinding(own.workload, {
      kind: 'balancer',
      field: 'servicePort',
      problem,
      remedy,
      rivalApp: other.workload.id,
    });
  });
}

/**
 * Lists the fixed host ports on which the app gets calls that were meant for the load balancer. Ports 80 and 443 aren't
 * among them, since the load balancer's names avoid the nodes on which an app has one of these.
 */
export function listYieldedPorts(workload: ParsedDefinition): FixedPort[] {
  if (workload.spec.instances === 0) return [];
  return listFixedPorts(workload).filter(({ port }) => port !== balancerPorts.http && port !== balancerPorts.https);
}

function checkFixedPorts(
  owner: ParsedDefinition,
  servicePorts: ReadonlyMap<number, readonly ServicePort[]>,
  checked: ReadonlySet<ParsedDefinition>,
): Finding[] {
  return listYieldedPorts(owner).flatMap(({ port, field }) => {
    const services = servicePorts.get(port)?.filter(({ workload }) => workload !== owner) ?? [];
    const service = services.find(({ workload }) => checked.has(workload)) ?? services[0];
    if (!service) return [];
    const problem = `the service port ${port} of ${service.workload.id} is also a fixed host port of ${owner.id}, so the load balancer leaves it to ${owner.id}`;
    const details = { kind: 'balancer', problem, remedy: describeMove(service) } as const;
    if (checked.has(service.workload)) return createFinding(service.workload, { ...details, field: 'servicePort' });
    return checked.has(owner) ? createFinding(owner, { ...details, field }) : [];
  });
}

/** The remedy has no automatic fix, since the app's callers must change too. */
function describeMove({ workload, index }: ServicePort): string {
  return `Give ${workload.id} another service port with the label ${labelKey(index, 'PORT')}, and change its callers. \`patches\` in devcluster.yml can do both.`;
}
