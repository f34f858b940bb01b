/** Turns findings into the configuration with which definitions run unchanged. */

import type { Json } from '#support/values/map-strings';
import { valueAt } from '#support/values/value-at';
import { secretPath } from '../../cluster/data/secret-store.ts';
import { checkRules } from '../../config/rules.ts';
import { configSchema } from '../../config/schema.ts';
import { withSetting } from '../../config/settings.ts';
import type { ClusterConfig, NodeConfig, Patch, RawConfig } from '../../config/types.ts';
import type { Definitions } from '../definitions/definition.ts';
import { patchDocument } from '../definitions/patches.ts';
import { createFinding, setting } from './findings.ts';
import { runPreflight } from './internal/checks.ts';
import { checkUpgrades, suggestMovingMarathon } from './internal/host-ports.ts';
import { proposeAliases } from './internal/propose-aliases.ts';
import { chooseTaskPorts } from './internal/propose-ports.ts';
import { chooseNodeSize } from './internal/resources.ts';
import { dcosPlatform } from './internal/roles.ts';
import { checkHostAccess } from './prerequisites.ts';
import { nameSecretVariable } from './secret-variables.ts';
import type { Finding, LocalCluster, ParsedDefinition, Prerequisites } from './types.ts';
import { parseDefinitions } from './workloads.ts';

export interface Proposal {
  /** The findings whose fixes go into the configuration, in the order in which their patches apply. */
  solved: Finding[];
  /** Undefined if the nodes stay as they are. */
  nodes?: { list: readonly NodeConfig[]; apps: string[] } | undefined;
  /** The findings that the user has to decide on, or should know about. */
  unsolved: Finding[];
  /** Settings that no definition needs. A new file has them as comments. */
  optional?: Finding[];
}

/** A fix can uncover further findings, but no definition needs nearly this many rounds. */
const maxRounds = 8;

/**
 * Checks the definitions, applies the fixes, and repeats that until nothing is left to fix.
 * @param missing what the machine lacks before the configuration provides anything
 * @returns `fixed` has the definitions and the configuration with all fixes applied
 */
export function proposeConfig(
  originalDefinitions: readonly Definitions[],
  initialCluster: LocalCluster,
  missing: Prerequisites,
): Proposal & { fixed: { definitions: readonly Definitions[]; config: ClusterConfig } } {
  let [definitions, { config }] = [originalDefinitions, initialCluster];
  const solved = new Map<string, Finding>();
  const check = () => {
    const { workloads, repairs, invalid } = parseDefinitions(definitions);
    const preflightFindings = runPreflight({
      workloads,
      peers: [],
      cluster: { ...initialCluster, config },
      missing: stillMissing(missing, config),
    });
    return { workloads, findings: [...repairs, ...invalid, ...preflightFindings] };
  };
  for (let round = 0; round < maxRounds; round++) {
    const { workloads, findings } = check();
    // Node sizes are chosen after the loop, and an example fix has a placeholder that only the user can fill in.
    const hasUnappliedFix = (finding: Finding) =>
      finding.fix &&
      finding.fix.type !== 'size' &&
      !finding.isExample &&
      !solved.has(keyOf(finding)) &&
      isValidFix(finding);
    const openFindings = [...findings, ...workloads.flatMap((each) => proposePlatform(each, config))].filter(
      hasUnappliedFix,
    );
    // Room for upgrades depends on the final numbers of instances, and room for further aliases on the needed ones.
    const findFinalFixes = () => [
      ...checkUpgrades(workloads, config.nodes.length),
      ...proposeAliases(workloads, config).proposed,
    ];
    const fixable = openFindings.length > 0 ? openFindings : findFinalFixes().filter(hasUnappliedFix);
    if (fixable.length === 0) break;
    const appliedFindings = keepFewestInstances(fixable);
    for (const finding of appliedFindings) solved.set(keyOf(finding), finding);
    config = { ...appliedFindings.reduce(applySetting, config), nodes: addAttributes(config.nodes, appliedFindings) };
    definitions = applyPatches(definitions, appliedFindings);
  }
  const { workloads } = check();
  const active = workloads.filter(({ spec }) => spec.instances > 0);
  const sizes = config.nodes.map((node) => chooseNodeSize(active, node, config.nodes.length));
  const enlargedFor = sizes.flatMap(({ apps }) => apps);
  const withAttribute = [...solved.values()].filter(({ fix }) => fix?.type === 'attribute').map(({ app }) => app);
  const ports = chooseTaskPorts(active, config.nodes);
  config = { ...config, nodes: ports.nodes.map((node, i) => ({ ...node, ...sizes[i]?.size })) };
  const apps = [...new Set([...withAttribute, ...enlargedFor, ...ports.apps])];
  return {
    solved: separateSecretVariables([...solved.values()], initialCluster.config),
    nodes: apps.length > 0 ? { list: config.nodes, apps } : undefined,
    unsolved: [
      ...check().findings,
      ...ports.findings,
      ...proposeAliases(workloads, config).omitted,
      ...workloads.flatMap(checkHostAccess),
    ],
    optional: suggestMovingMarathon(active, config),
    fixed: { definitions, config },
  };
}

const keyOf = ({ app, fix }: Finding) => JSON.stringify([app, fix]);

function stillMissing(missing: Prerequisites, { network, secrets }: ClusterConfig): Prerequisites {
  const without = (all: ReadonlySet<string>, provided: readonly string[], normalize = (name: string) => name) =>
    new Set([...all].filter((name) => !provided.map(normalize).includes(normalize(name))));
  return {
    files: missing.files,
    dockerNetworks: without(missing.dockerNetworks, network.dockerNetworks ?? []),
    secrets: without(missing.secrets, Object.keys(secrets), secretPath),
  };
}

function proposePlatform(workload: ParsedDefinition, { platform }: ClusterConfig): Finding[] {
  if (platform === 'dcos' || !workload.spec.networks.some(({ name }) => name === 'dcos')) return [];
  const problem = 'other apps may call it by its names in DC/OS';
  return [createFinding(workload, { kind: 'address', field: 'id', problem, fix: dcosPlatform })];
}

/** Whether devcluster.yml accepts a fix. A definition may have names that no setting allows. */
export function isValidFix({ fix }: Finding): boolean {
  if (fix?.type !== 'setting') return true;
  const raw = fix.path.reduceRight((value, key) => ({ [key]: value }), fix.value) as RawConfig;
  return configSchema.safeParse(raw).success && checkRules(raw).length === 0;
}

/**
 * Gives each secret one variable of its own: `shop/db-key` and `shop-db/key` are two secrets, and `db/key` and `/db/key`
 * are one.
 */
function separateSecretVariables(findings: readonly Finding[], { secrets }: ClusterConfig): Finding[] {
  const taken = new Set(Object.values(secrets).flatMap((source) => ('env' in source ? source.env : [])));
  const variables = new Map<string, string>();
  return findings.map((finding) => {
    if (finding.kind !== 'secret' || finding.fix?.type !== 'setting') return finding;
    const secret = finding.fix.path[1]!;
    const env = variables.getOrInsertComputed(secretPath(secret), () => nameSecretVariable(secret, taken));
    taken.add(env);
    return { ...finding, fix: setting(finding.fix.path, { env }) };
  });
}

/** A constraint and a fixed port may both limit an app's instances; the lower limit is enough. */
function keepFewestInstances(findings: readonly Finding[]): Finding[] {
  const limitOf = ({ fix, kind }: Finding) =>
    fix?.type === 'patch' && kind !== 'syntax' ? Number(fix.edits.set?.instances) : Number.NaN;
  const lowest = new Map<string, Finding>();
  for (const finding of findings) {
    const other = lowest.get(finding.app);
    if (limitOf(finding) < (other ? limitOf(other) : Number.POSITIVE_INFINITY)) lowest.set(finding.app, finding);
  }
  return findings.filter((finding) => Number.isNaN(limitOf(finding)) || lowest.get(finding.app) === finding);
}

/** Adds a value to the configuration. Of two values for one name, the first stays. */
function applySetting(config: ClusterConfig, { fix }: Finding): ClusterConfig {
  if (fix?.type !== 'setting') return config;
  const [section = '', key, name] = fix.path;
  const before = valueAt(config, fix.path);
  const value = Array.isArray(fix.value) ? [...new Set([before ?? [], fix.value].flat())] : fix.value;
  if (key === undefined) return withSetting(config, section, value);
  const inner =
    name === undefined ? value : { ...(valueAt(config, [section, key]) as object), [name]: before ?? value };
  return { ...config, [section]: { ...(valueAt(config, [section]) as object), [key]: inner } };
}

function applyPatches(definitions: readonly Definitions[], findings: readonly Finding[]): Definitions[] {
  const byFile = new Map<string, Patch[]>(definitions.map(({ source }) => [source, []]));
  for (const { file, app, fix } of findings) if (fix?.type === 'patch') byFile.get(file)?.push({ app, ...fix.edits });
  return definitions.map((each) => {
    const patches = byFile.get(each.source) ?? [];
    const apply = <T>(list: T) => patchDocument(list as Json, patches) as T;
    const patchedFields = { ...each.patchedFields };
    for (const { app, set = {}, remove = [] } of patches)
      patchedFields[String(app)] = [...(patchedFields[String(app)] ?? []), ...Object.keys(set), ...remove];
    return { ...each, apps: apply(each.apps), groups: apply(each.groups), patchedFields };
  });
}

/** Spreads the values that apps ask for over the nodes. Where any value will do, each node gets its own. */
function addAttributes(nodes: readonly NodeConfig[], findings: readonly Finding[]): NodeConfig[] {
  const requests = findings.flatMap(({ fix }) => (fix?.type === 'attribute' ? [fix] : []));
  const attributes = [...new Set(requests.map(({ name }) => name))].map((name) => {
    const lists = requests.filter((each) => each.name === name && each.values.length > 0).map(({ values }) => values);
    const values = new Set<string>();
    for (const list of lists.toSorted((a, b) => a.length - b.length))
      if (!list.some((value) => values.has(value))) values.add(list[0]!);
    for (const value of lists.flat()) values.add(value);
    return { name, values: [...values] };
  });
  return nodes.map((node, i) => {
    const added = attributes.map(({ name, values }) => [name, values[i % values.length] ?? `${name}-${i + 1}`]);
    return { ...node, attributes: { ...node.attributes, ...Object.fromEntries(added) } };
  });
}
