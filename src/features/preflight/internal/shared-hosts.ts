/** Finds virtual hosts that two apps claim for the same paths. */

import { labelKey } from '#protocols/marathon-lb/labels';
import { type BalancerService, comparePrecedence } from '#protocols/marathon-lb/services';
import { groupByEach, uniqueBy } from '#support/values/group-by';
import { createFinding } from '../findings.ts';
import type { Finding, ParsedDefinition } from '../types.ts';
import { servicesOf } from './routing.ts';

interface Claim {
  workload: ParsedDefinition;
  service: BalancerService;
  host: string;
  /** It is empty if the service takes all paths. */
  path: string;
}

/** @param all the workloads and their peers. Conflicts between two peers aren't reported. */
export function checkSharedHosts(workloads: readonly ParsedDefinition[], all: readonly ParsedDefinition[]): Finding[] {
  const checked = new Set(workloads);
  const claims = all.filter(({ spec }) => spec.instances > 0).flatMap(listClaims);
  const findings = [...groupByEach(claims, ({ host, path }) => [host + path]).values()].flatMap((rivals) => {
    const [served, ...others] = rivals.toSorted((a, b) => comparePrecedence(a.service, b.service));
    return others.flatMap((unserved) =>
      served && !areColoursOfOneApp(served, unserved) ? reportClaims(served, unserved, checked) : [],
    );
  });
  return uniqueBy(findings, ({ app, problem }) => `${app} ${problem}`);
}

function listClaims(workload: ParsedDefinition): Claim[] {
  return servicesOf(workload).flatMap((service) =>
    service.virtualHosts.flatMap((host) =>
      (service.path?.prefixes ?? ['']).map((path) => ({ workload, service, host, path })),
    ),
  );
}

/** The blue and the green app of marathon-lb's deployments share their hosts on purpose. */
function areColoursOfOneApp(a: Claim, b: Claim): boolean {
  const groupOf = ({ workload }: Claim) => workload.spec.labels.HAPROXY_DEPLOYMENT_GROUP;
  return groupOf(a) !== undefined && groupOf(a) === groupOf(b);
}

function reportClaims(served: Claim, unserved: Claim, checked: ReadonlySet<ParsedDefinition>): Finding[] {
  const [own, other] = checked.has(unserved.workload) ? [unserved, served] : [served, unserved];
  if (own.workload.id === other.workload.id || !checked.has(own.workload)) return [];
  const { index } = own.service;
  return [
    createFinding(own.workload, {
      kind: 'balancer',
      field: `labels.${labelKey(index, 'VHOST')}`,
      problem: `${other.workload.id} has the virtual host ${own.host}${own.path} too, and ${served.workload.id} gets its requests`,
      remedy: `Give one of the apps another virtual host, or its own paths with ${labelKey(index, 'PATH')}.`,
      rivalApp: other.workload.id,
    }),
  ];
}
