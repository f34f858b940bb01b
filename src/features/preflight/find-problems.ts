// Finds the problems that `deploy` and `up` warn of. This file gathers what the checks need to know about a running
// cluster and this machine. A new check goes into the list in internal/checks.ts.

import { existsSync } from 'node:fs';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { fallBackTo } from '#support/ignored-errors';
import type { GroupInput, MarathonClient } from '../../clients/marathon.ts';
import { fetchDeployedDefinitions } from '../../clients/workloads.ts';
import type { OperationContext } from '../context.ts';
import type { Definitions } from '../definitions/definition.ts';
import { divideOmittedMembers, type MustStay } from '../definitions/keep-members.ts';
import { catalogGroup, samplesGroup } from '../definitions/own-groups.ts';
import { toAppDefinition } from '../definitions/responses.ts';
import { openSecretStore } from '../secrets/cluster-secrets.ts';
import type { Destination } from '../targets/destination.ts';
import { omitRefusedAddresses, withoutPatchAdvice } from './findings.ts';
import { checkChangedPrograms } from './internal/changed-programs.ts';
import { runPreflight } from './internal/checks.ts';
import { withStoredEnforcement } from './internal/enforced-roles.ts';
import { isOverridden } from './internal/nodes.ts';
import { checkRoles } from './internal/roles.ts';
import { checkOverlappingUpgrade } from './overlapping-upgrades.ts';
import { checkPlaceholders } from './placeholders.ts';
import { listPrerequisites } from './prerequisites.ts';
import { checkStallingDefinition, findStallingChanges } from './stalling-upgrades.ts';
import type { Finding, ParsedDefinition, Prerequisites } from './types.ts';
import { explainUndeployedApps } from './undeployed-apps.ts';
import { parseDefinitions } from './workloads.ts';

type Cluster = NonNullable<Destination['cluster']>;

/** Checks definitions against the local cluster. For a target, only placeholders and upgrades that stall or overlap are looked for. */
export async function findProblems(
  context: OperationContext,
  { cluster, marathon, listProjectApps }: Destination,
  definitions: readonly Definitions[],
  mustStay?: MustStay,
): Promise<Finding[]> {
  const { workloads, repairs } = parseDefinitions(definitions);
  const stallingChanges = await findStallingChanges(marathon, workloads);
  if (!cluster)
    return [
      ...workloads.flatMap(checkPlaceholders),
      ...workloads.flatMap(checkStallingDefinition),
      ...workloads.flatMap(checkOverlappingUpgrade),
      ...stallingChanges,
    ];
  // If Marathon doesn't list its apps, the check goes on without them, since it must not stop a deployment.
  // The apps are always fetched. If that depended on the findings, a new check that needs them would pass its unit
  // tests, but find nothing on a real cluster.
  const [running, removedIds] = await Promise.all([
    fetchParsedDefinitions(marathon).catch(fallBackTo(undefined)),
    fetchRemovedIds(marathon, definitions, mustStay),
  ]);
  const remaining = (running ?? []).filter(({ id }) => !removedIds.has(id));
  const withRoles = await Promise.all(
    workloads.map((each) => withStoredEnforcement(marathon, each, checkRoles(each, { config: cluster.record.config }))),
  );
  const findings = [
    ...repairs,
    ...(await findWorkloadProblems(context, cluster, withRoles, remaining)),
    ...findChangedPrograms(cluster, workloads),
    ...stallingChanges,
  ];
  if (!running || !listProjectApps) return omitRefusedAddresses(findings);
  const replacedIds = new Set(workloads.map(({ id }) => id));
  const deployed = [...remaining.filter(({ id }) => !replacedIds.has(id)), ...workloads];
  const { network, catalog, samples } = cluster.record.config;
  const upcomingGroups = [...(catalog.length > 0 ? [catalogGroup] : []), ...(samples ? [samplesGroup] : [])];
  const input = { definitions, workloads, deployed, network, upcomingGroups, listProjectApps };
  return omitRefusedAddresses(await explainUndeployedApps(findings, input));
}

/**
 * Checks the apps as Marathon has them now, to find out why their deployment is stuck.
 * @param roots the apps and groups of the deployment
 * @param otherApps the other apps and groups that the command has deployed, which also take capacity;
 * undefined if the command deploys no definitions
 */
export async function findDeploymentProblems(
  context: OperationContext,
  { cluster, marathon }: Destination,
  roots: readonly string[],
  otherApps: readonly string[] | undefined,
): Promise<Finding[]> {
  if (!cluster) return [];
  const isIn = (ids: readonly string[], id: string) => ids.some((root) => isIdInGroup(id, root));
  const workloads = await fetchParsedDefinitions(marathon);
  const otherWorkloads = workloads.filter(({ id }) => isIn(otherApps ?? [], id) && !isIn(roots, id));
  const deployedWorkloads = [...otherWorkloads, ...workloads.filter(({ id }) => isIn(roots, id))];
  const findings = await findWorkloadProblems(context, cluster, deployedWorkloads, workloads);
  const causes = findings.filter(({ app, kind, blocks }) => isIn(roots, app) && (blocks || kind === 'uri'));
  return otherApps ? causes : causes.map(withoutPatchAdvice);
}

function findChangedPrograms({ record, runtime, plan }: Cluster, workloads: readonly ParsedDefinition[]): Finding[] {
  if (isOverridden(record.config, 'mesos-agent', 'executor_environment_variables')) return [];
  // Nodes inherit this process's PATH, whatever variables a caller of the library has passed.
  const shellPath = process.env.PATH ?? '';
  const taskPaths = runtime.listTaskPaths(plan).filter((path) => path !== shellPath);
  if (taskPaths.length === 0) return [];
  return workloads
    .filter(({ spec }) => spec.instances > 0)
    .flatMap((workload) => checkChangedPrograms(workload, taskPaths, shellPath));
}

async function fetchParsedDefinitions(marathon: MarathonClient): Promise<ParsedDefinition[]> {
  const apps = [...(await fetchDeployedDefinitions(marathon)).values()].map(toAppDefinition);
  return parseDefinitions([{ source: 'Marathon', apps, groups: [] }]).workloads;
}

/** Fetches the ids of the apps and pods that the definitions of their groups remove. */
async function fetchRemovedIds(
  marathon: MarathonClient,
  definitions: readonly Definitions[],
  mustStay: MustStay | undefined,
): Promise<Set<string>> {
  const listRemoved = async (group: GroupInput) =>
    divideOmittedMembers(group, await marathon.group(group.id), mustStay).removedIds;
  const groups = definitions.flatMap((each) => each.groups);
  return new Set((await Promise.all(groups.map((group) => listRemoved(group).catch(fallBackTo([]))))).flat());
}

/** @param running the cluster's apps and pods. Those that the workloads don't replace are their peers. */
async function findWorkloadProblems(
  context: OperationContext,
  cluster: Cluster,
  workloads: readonly ParsedDefinition[],
  running: readonly ParsedDefinition[],
): Promise<Finding[]> {
  const { record, plan } = cluster;
  const ids = new Set(workloads.map(({ id }) => id));
  const peers = running.filter(({ id }) => !ids.has(id));
  const missing = await findMissing(context, cluster, listPrerequisites(workloads));
  const local = { config: record.config, plan, isRoot: process.getuid?.() === 0 };
  const findings = runPreflight({ workloads, peers, missing, cluster: local });
  if (!findings.some(({ blocks }) => blocks === 'placement')) return findings;
  const { explainDroppedNodes } = await import('./internal/dropped-nodes.ts');
  return explainDroppedNodes(findings, record, (nodes) =>
    runPreflight({ workloads, peers, missing, cluster: { ...local, config: { ...local.config, nodes } } }),
  ).catch(fallBackTo(findings));
}

async function findMissing(
  context: OperationContext,
  { record, runtime, plan }: Cluster,
  needed: Prerequisites,
): Promise<Prerequisites> {
  const filterMissing = async (names: ReadonlySet<string>, exists: (name: string) => boolean | Promise<boolean>) => {
    const existence = await Promise.all([...names].map(exists));
    return new Set([...names].filter((_, i) => !existence[i]));
  };
  // Where a lookup fails, nothing is reported, since the check must not stop a deployment.
  const hasNetwork = (name: string) => runtime.docker?.hasNetwork(name).catch(fallBackTo(true)) ?? true;
  const hasSecret = (name: string) => openSecretStore(context, record.name).has(name).catch(fallBackTo(true));
  // Nodes in Docker have none of this machine's files.
  const hasFile = (path: string) =>
    plan.runtime === 'process' ? existsSync(path) : path.startsWith(`${record.allocation?.samplesDir}/`);
  const [dockerNetworks, secrets, files] = await Promise.all([
    filterMissing(needed.dockerNetworks, hasNetwork),
    filterMissing(needed.secrets, hasSecret),
    filterMissing(needed.files, hasFile),
  ]);
  return { dockerNetworks, secrets, files };
}
