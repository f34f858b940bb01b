// Compares a new configuration with an existing cluster: which changes `up` must reject, and which nodes and units the
// accepted changes affect.

import { type Component, components } from '#protocols/devcluster/components';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { chooseComponentEngine } from '../../components/image-sets.ts';
import { resolveEngine } from '../../config/defaults.ts';
import { listEnabledComponents } from '../../config/enabled-components.ts';
import type { ClusterConfig } from '../../config/types.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { ClusterRecord, RegisteredAgents } from '../state/record.ts';
import { findRejectedChange, type RejectedChange } from './agent-changes.ts';
import { planExistingAgents } from './agent-flags.ts';
import { adviseOnRuntime } from './runtime-advice.ts';

/** What `up` has to change in an existing cluster. */
export interface PlanChanges {
  /** Units of the new plan with services whose configuration has changed. */
  changedUnits: ReadonlySet<string>;
  /** Nodes that are not configured any more. */
  removedNodes: readonly string[];
  addedNodes: readonly string[];
}

/**
 * Rejects another runtime for a cluster or its kept data, since each runtime stores its files elsewhere.
 * @throws DevclusterError CLUSTER_DIFFERS
 */
export function assertRuntimeIsKept({ name, runtime }: ClusterRecord, config: Pick<ClusterConfig, 'runtime'>): void {
  if (config.runtime === 'auto' || config.runtime === runtime) return;
  const message = describeDifference(
    name,
    `the runtime '${runtime}'`,
    `the configuration asks for '${config.runtime}'`,
  );
  throw new DevclusterError('conflict', 'CLUSTER_DIFFERS', message, {
    hint: adviseOnRuntime(runtime),
    details: { cluster: name },
  });
}

/**
 * Rejects a configuration that changes settings which are fixed for as long as the cluster exists.
 * @throws DevclusterError conflict
 */
export function assertClusterCanChange(record: ClusterRecord, config: ClusterConfig): void {
  if (config.engine !== 'auto' && config.engine !== record.engine)
    throw clusterDiffersError(
      record.name,
      `the engine '${record.engine}'`,
      `the configuration asks for '${config.engine}'`,
    );
  assertSameEngines(record, config);
  // The load balancer keeps no data, so it may come and go. A component that is left out as `newer` didn't exist when
  // the cluster was created, and may be added.
  const isFixed = (component: Component) =>
    component !== 'load-balancer' && record.config.components[component].leftOut !== 'newer';
  const [existingComponents, requestedComponents] = [
    listEnabledComponents(record.config).filter(isFixed),
    listEnabledComponents(config).filter(isFixed),
  ];
  if (existingComponents.join() !== requestedComponents.join())
    throw needsNewNodesError(
      record.name,
      `the components ${existingComponents.join(', ')}`,
      `the configuration asks for ${requestedComponents.join(', ')}`,
    );
  if (listControlNodes(record.config).join() !== listControlNodes(config).join())
    throw controlNodesDifferError(record, config);
  const serializeNetwork = (of: ClusterConfig) =>
    JSON.stringify([of.network.addresses, of.network.subnet, of.network.publish]);
  if (serializeNetwork(record.config) !== serializeNetwork(config))
    throw needsNewNodesError(record.name, 'its own addresses', 'the configuration changes `network`');
}

/**
 * Rejects a configuration that couldn't use the data that `down --keep-data` has kept. Another engine can't
 * read it.
 * @throws DevclusterError conflict
 */
export function assertKeptDataIsUsable(record: ClusterRecord, config: ClusterConfig): void {
  assertSameEngines(record, config);
  // If the last `up` failed, the record's configuration may not be the one with which the data was written.
  if (record.readyInSeconds !== undefined && changesEnsemble(record, config))
    throw controlNodesDifferError(record, config);
}

/**
 * Rejects a configuration with which an agent would refuse to open its data.
 * @throws DevclusterError conflict
 */
export function assertAgentsCanRecover(
  record: ClusterRecord,
  config: ClusterConfig,
  registered: RegisteredAgents,
): void {
  for (const { node, engine, flags } of planExistingAgents(record, config)) {
    const change = registered[node] && findRejectedChange(registered[node], flags, engine);
    if (change) throw agentDiffersError(record, config, node, change);
  }
}

/** A setting that only reaches the agents as a part of their resources is named as the user wrote it. */
function agentDiffersError(
  { name, config: old }: ClusterRecord,
  config: ClusterConfig,
  node: string,
  { before, after, reason }: RejectedChange,
): DevclusterError {
  if (old.platform === 'dcos' && config.platform !== 'dcos')
    return clusterDiffersError(name, '`platform: dcos`', 'the configuration lacks it, and agents keep their roles');
  const droppedPort = old.network.fixedPorts?.find((each) => !config.network.fixedPorts?.includes(each));
  if (droppedPort !== undefined)
    return clusterDiffersError(
      name,
      `the fixed port ${droppedPort}`,
      '`network.fixedPorts` lacks it, and agents keep their ports',
      'To keep the cluster, put the port back.',
    );
  const requested = `the configuration has ${after}, so the node's agent would refuse to start: ${reason}`;
  return clusterDiffersError(name, `${before} on ${node}`, requested);
}

/** The embedded ZooKeeper only opens its data with the same server id, in an ensemble of the same size. */
function changesEnsemble({ config: before, engine, allocation }: ClusterRecord, config: ClusterConfig): boolean {
  if (before.components.zookeeper.leftOut || config.components.zookeeper.leftOut) return false;
  if (chooseComponentEngine(before, engine, 'zookeeper', allocation?.imageSet) !== 'embedded') return false;
  const [existing, requested] = [listControlNodes(before), listControlNodes(config)];
  return existing.some(
    (name, i) => requested.includes(name) && (requested[i] !== name || requested.length !== existing.length),
  );
}

function listControlNodes({ nodes }: ClusterConfig): string[] {
  return nodes.filter((node) => node.control).map((node) => node.name);
}

function controlNodesDifferError({ name, config: before }: ClusterRecord, config: ClusterConfig): DevclusterError {
  return clusterDiffersError(
    name,
    `the control nodes ${listControlNodes(before).join(', ')}`,
    `the configuration has ${listControlNodes(config).join(', ') || 'none'}`,
    `${undoHint} Agents can be added: list them under \`nodes\` with \`control: true\` on the present control nodes.`,
  );
}

function assertSameEngines(record: ClusterRecord, config: ClusterConfig): void {
  const requested = resolveEngine(config, record.engine);
  for (const component of components) {
    const imageSet = record.allocation?.imageSet;
    const existingEngine = chooseComponentEngine(record.config, record.engine, component, imageSet);
    const newEngine = chooseComponentEngine(config, requested, component, imageSet);
    if (existingEngine !== newEngine)
      throw clusterDiffersError(
        record.name,
        `${component} of the engine '${existingEngine}'`,
        `the configuration asks for '${newEngine}'`,
      );
  }
}

const undoHint = 'To keep the cluster as it is, undo that change, or use another name with -c.';

/** Only a new cluster can get the change. `withRecreationHint` adds the steps to this error's hint. */
export class NeedsRecreationError extends DevclusterError {}

const describeDifference = (name: string, madeWith: string, requested: string) =>
  `The cluster '${name}' was created with ${madeWith}, but ${requested}`;

function clusterDiffersError(name: string, madeWith: string, requested: string, hint = undoHint): DevclusterError {
  const message = describeDifference(name, madeWith, requested);
  return new NeedsRecreationError('conflict', 'CLUSTER_DIFFERS', message, { hint, details: { cluster: name } });
}

function needsNewNodesError(name: string, madeWith: string, requested: string): DevclusterError {
  return new DevclusterError('conflict', 'CLUSTER_DIFFERS', describeDifference(name, madeWith, requested), {
    hint: adaptCommands`Run \`devcluster down --keep-data -c ${name}\`, then this command again; its apps and their data are kept.`,
    details: { cluster: name },
  });
}

export function comparePlans(before: ClusterPlan | undefined, after: ClusterPlan): PlanChanges {
  const unitsBefore = new Map((before?.nodes ?? []).flatMap((node) => node.units.map((unit) => [unit.id, unit])));
  const units = after.nodes.flatMap((node) => node.units);
  const names = new Set(after.nodes.map((node) => node.name));
  const namesBefore = new Set((before?.nodes ?? []).map((node) => node.name));
  return {
    changedUnits: new Set(
      units
        .filter((unit) => unitsBefore.has(unit.id) && JSON.stringify(unitsBefore.get(unit.id)) !== JSON.stringify(unit))
        .map((unit) => unit.id),
    ),
    removedNodes: [...namesBefore.difference(names)],
    addedNodes: [...names.difference(namesBefore)],
  };
}
