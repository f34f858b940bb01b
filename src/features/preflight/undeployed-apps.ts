// Finds the apps that need one of the project's apps which isn't deployed, or depend on one that exists nowhere.

import { findAlias } from '#protocols/devcluster/aliases';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { listStrings } from '#support/values/list-strings';
import {
  adviseDeployment,
  findAppsByName,
  type NameSettings,
  type ProjectApp,
  toProjectApp,
} from '../app-index/names.ts';
import { allApps, type Definitions } from '../definitions/definition.ts';
import { listDependencies } from '../definitions/deployment-order.ts';
import { isOutsideHost, listAddresses } from './addresses.ts';
import { createFinding, describeFix, setting } from './findings.ts';
import { balancerId } from './internal/routing.ts';
import type { Finding, ParsedDefinition } from './types.ts';

export interface UndeployedAppsInput {
  definitions: readonly Definitions[];
  workloads: readonly ParsedDefinition[];
  /** The apps and pods that the cluster has after the deployment. */
  deployed: readonly ParsedDefinition[];
  network: NameSettings;
  /** The groups that `up` fills after it has checked the definitions, such as that of the catalog. */
  upcomingGroups?: readonly string[];
  /** Is only called if the deployed apps leave a need open. */
  listProjectApps(): Promise<readonly ProjectApp[]>;
}

/** An app's use of a host name, or its dependency on an app or a group. */
type Need = { workload: ParsedDefinition; field: string } & ({ host: string } | { root: string });

/** Replaces the guesses about the names of undeployed apps by that fact, and adds the needs that had no finding. */
export async function explainUndeployedApps(
  findings: readonly Finding[],
  input: UndeployedAppsInput,
): Promise<Finding[]> {
  const needs = [...listUnknownHosts(findings, input), ...listOpenDependencies(input)];
  if (needs.length === 0) return [...findings];
  const deployedIds = new Set(input.deployed.map(({ id }) => id));
  const undeployed = (await input.listProjectApps()).filter(({ id }) => !deployedIds.has(id));
  const facts = needs.flatMap((need) => [
    ...judgeNeed(need, undeployed, input.network),
    ...checkExistence(need, undeployed, input),
  ]);
  const others = findings.flatMap((finding) => {
    const isExplained = facts.some(({ app, host }) => app === finding.app && host && host === finding.host);
    return isExplained ? keepAliasAdvice(finding, input.network) : finding;
  });
  return [...facts, ...others];
}

function listUnknownHosts(findings: readonly Finding[], { workloads, deployed, network }: UndeployedAppsInput): Need[] {
  // An alias of the load balancer has no finding, even if no app has that virtual host.
  const doubtfulHosts = new Set(findings.map(({ host }) => host));
  const isDoubtful = (host: string) => doubtfulHosts.has(host) || findAlias(network.aliases, host) !== undefined;
  const uses = workloads.filter(isActive).flatMap((workload) => {
    const addresses = listAddresses(workload).filter(({ host }) => isDoubtful(host));
    return [...addresses, ...listServiceRecords(workload)].map(({ field, host }) => ({ workload, field, host }));
  });
  if (uses.length === 0) return [];
  const apps = deployed.map(({ id, rawDefinition }) => toProjectApp({ id, definition: rawDefinition }, network));
  return uses.filter(({ host }) => findAppsByName(host, apps, network.domain).length === 0);
}

const isActive = ({ spec }: ParsedDefinition) => spec.instances > 0;

const serviceRecordName = /(?<![\w.-])_[\w.-]{1,200}\._(?:tcp|udp)\.marathon(?:\.[a-z0-9-]+)+/g;

/** Lists the names of SRV records in the variables and the command. They are no hosts, so `listAddresses` omits them. */
function listServiceRecords({ rawDefinition }: ParsedDefinition): { field: string; host: string }[] {
  const fields = ['env', 'environment', 'cmd', 'args', 'exec'];
  return listStrings(rawDefinition)
    .filter(({ steps, text }) => text.includes('._') && steps.some((step) => fields.includes(String(step))))
    .flatMap(({ steps, text }) => {
      const field = steps[0] === 'args' ? 'args' : steps.join('.').replace(/\.(\d+)(?=\.|$)/g, '[$1]');
      return (text.toLowerCase().match(serviceRecordName) ?? []).map((host) => ({ field, host }));
    });
}

function listOpenDependencies({ definitions, workloads, deployed }: UndeployedAppsInput): Need[] {
  const deployedIds = new Set(deployed.map(({ id }) => id));
  const activeById = new Map(workloads.filter(isActive).map((workload) => [workload.id, workload]));
  const withDependencies = definitions.filter(({ apps, groups }) =>
    JSON.stringify([apps, groups]).includes('"dependencies"'),
  );
  return withDependencies.flatMap((file) =>
    allApps(file).flatMap(({ id }) => {
      const workload = activeById.get(id);
      const roots = [...new Set(listDependencies(file, id))].filter((root) => !deployedIds.has(root));
      return workload ? roots.map((root) => ({ workload, field: 'dependencies', root })) : [];
    }),
  );
}

function judgeNeed(need: Need, undeployed: readonly ProjectApp[], { domain }: NameSettings): Finding[] {
  const report = (id: string, details: Pick<Finding, 'problem' | 'host'>) =>
    createFinding(need.workload, {
      kind: 'address',
      field: need.field,
      ...details,
      undeployedApp: id,
      remedy: adviseDeployment(id),
    });
  if ('root' in need)
    return undeployed
      .filter(({ id }) => isIdInGroup(id, need.root))
      .map(({ id }) => report(id, { problem: `it depends on ${id}` }));
  const [app] = findAppsByName(need.host, undeployed, domain);
  return app ? [report(app.id, { host: need.host, problem: `${need.host} is a name of ${app.id}` })] : [];
}

/** Marathon ignores a dependency on an id that it doesn't have, so a typing mistake would only show in the order. */
function checkExistence(need: Need, undeployed: readonly ProjectApp[], input: UndeployedAppsInput): Finding[] {
  if (!('root' in need) || input.upcomingGroups?.some((group) => isIdInGroup(need.root, group))) return [];
  if ([...input.deployed, ...undeployed].some(({ id }) => isIdInGroup(id, need.root))) return [];
  const problem = `it depends on ${need.root}, which neither the project nor the cluster has, so it doesn't wait for that`;
  const remedy = 'Correct the id, or add that app.';
  return [createFinding(need.workload, { kind: 'address', field: need.field, problem, remedy })];
}

/** A virtual host leads out of the cluster even once its app is deployed, unless it is an alias of the load balancer. */
function keepAliasAdvice(finding: Finding, network: NameSettings): Finding[] {
  const { host = '', app } = finding;
  if (!isOutsideHost(host, network.domain) || !finding.isExample || finding.fix?.type !== 'setting') return [];
  const fix = setting(['network', 'aliases', host], balancerId);
  return [{ ...finding, fix, isExample: false, remedy: describeFix(fix, app) }];
}
