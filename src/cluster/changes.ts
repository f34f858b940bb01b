// Compares a new configuration with an existing cluster: which changes `up` must reject, and which nodes and units the
// others affect.
import { engineOf } from '../components/image-sets.ts';
import { presentIn } from '../config/present.ts';
import type { ClusterConfig, Engine, RuntimeKind } from '../config/types.ts';
import type { ClusterPlan } from '../plan/types.ts';
import { type Component, components } from '../protocols/components.ts';
import { adaptCommands } from '../support/command-lines.ts';
import { DevclusterError } from '../support/errors.ts';
import type { ClusterRecord } from './record.ts';

/** What `up` has to change in an existing cluster. */
export interface PlanChanges {
  /** Units of the new plan with services whose configuration has changed. */
  changedUnits: ReadonlySet<string>;
  /** Nodes that are not configured any more. */
  removedNodes: readonly string[];
  addedNodes: readonly string[];
}

/**
 * Rejects a configuration that changes settings which are fixed for as long as the cluster exists.
 * @throws DevclusterError conflict
 */
export function refuseConflicts(record: ClusterRecord, config: ClusterConfig): void {
  const keep = (what: string, made: RuntimeKind | Engine, asked: string) => {
    if (asked !== 'auto' && asked !== made)
      throw conflict(record.name, `${what} '${made}'`, `the configuration asks for '${asked}'`);
  };
  keep('the runtime', record.runtime, config.runtime);
  keep('the engine', record.engine, config.engine);
  refuseOtherEngines(record, config);
  refuseSmallerAgents(record, config);
  // The load balancer keeps no data, so it may come and go.
  const isFixed = (component: Component) =>
    component !== 'load-balancer' && record.config.components[component].leftOut !== 'newer';
  const [had, wanted] = [presentIn(record.config).filter(isFixed), presentIn(config).filter(isFixed)];
  if (had.join() !== wanted.join())
    throw conflict(
      record.name,
      `the components ${had.join(', ')}`,
      `the configuration asks for ${wanted.join(', ')}`,
      keepingData(record.name),
    );
  const control = (of: ClusterConfig) => of.nodes.filter((node) => node.control).map((node) => node.name);
  const [made, asked] = [control(record.config), control(config)];
  if (made.join() !== asked.join())
    throw conflict(
      record.name,
      `the control nodes ${made.join(', ')}`,
      `the configuration has ${asked.join(', ') || 'none'}`,
      `${losingData(record.name)} Agents can be added: list them under \`nodes\` with \`control: true\` on the present control nodes.`,
    );
  const network = (of: ClusterConfig) => JSON.stringify([of.network.addresses, of.network.subnet, of.network.publish]);
  if (network(record.config) !== network(config))
    throw conflict(record.name, 'its own addresses', 'the configuration changes `network`', keepingData(record.name));
}

/**
 * Rejects a configuration that couldn't use the data that `down --keep-data` has kept. Another runtime stores its files
 * elsewhere, and another engine can't read them.
 * @throws DevclusterError conflict
 */
export function refuseOtherData(record: ClusterRecord, config: ClusterConfig): void {
  if (config.runtime !== 'auto' && config.runtime !== record.runtime)
    throw conflict(record.name, `the runtime '${record.runtime}'`, `the configuration asks for '${config.runtime}'`);
  refuseOtherEngines(record, config);
  refuseSmallerAgents(record, config);
}

function refuseOtherEngines(record: ClusterRecord, config: ClusterConfig): void {
  const asked = config.engine === 'auto' ? record.engine : config.engine;
  for (const component of components) {
    const suitable = record.site?.imageSet;
    const made = engineOf(record.config, record.engine, component, suitable);
    const now = engineOf(config, asked, component, suitable);
    if (made !== now)
      throw conflict(record.name, `${component} of the engine '${made}'`, `the configuration asks for '${now}'`);
  }
}

/** An agent refuses to start with fewer resources than before, since its tasks may be using all of them. */
function refuseSmallerAgents(record: ClusterRecord, config: ClusterConfig): void {
  if (record.config.components['mesos-agent'].leftOut) return;
  if (record.config.platform === 'dcos' && config.platform !== 'dcos')
    throw conflict(record.name, '`platform: dcos`', 'the configuration lacks it, and agents keep their roles');
  const port = record.config.network.fixedPorts?.find((each) => !config.network.fixedPorts?.includes(each));
  if (port !== undefined)
    throw conflict(
      record.name,
      `the fixed port ${port}`,
      '`network.fixedPorts` lacks it, and agents keep their ports',
      ' To keep the cluster, put the port back.',
    );
  for (const had of record.config.nodes) {
    const node = config.nodes.find(({ name }) => name === had.name);
    if (!node) continue;
    const less = (['cpus', 'mem', 'disk', 'gpus'] as const).find((resource) => node[resource] < had[resource]);
    if (less)
      throw conflict(
        record.name,
        `${less}: ${had[less]} on ${had.name}`,
        `the configuration has ${node[less]}, and agents can only get more`,
      );
    const lost = Object.entries(had.attributes).find(([name, value]) => node.attributes[name] !== value);
    if (lost)
      throw conflict(
        record.name,
        `the attribute ${lost.join(': ')} on ${had.name}`,
        `the configuration has ${node.attributes[lost[0]] ?? 'none'}, and agents keep theirs`,
      );
  }
}

const keepingData = (name: string) =>
  adaptCommands`Run \`devcluster down --keep-data -c ${name}\`, then this command again; its apps and their data are kept.`;

const losingData = (name: string) =>
  adaptCommands`Undo that change, or use another name with -c. This cluster can only get it after \`devcluster down -c ${name}\`, which deletes its data for good.`;

function conflict(name: string, madeWith: string, asked: string, hint = losingData(name)): DevclusterError {
  return new DevclusterError(
    'conflict',
    'CLUSTER_DIFFERS',
    `The cluster '${name}' was created with ${madeWith}, but ${asked}`,
    {
      hint,
      details: { cluster: name },
    },
  );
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
    removedNodes: [...namesBefore].filter((name) => !names.has(name)),
    addedNodes: [...names].filter((name) => !namesBefore.has(name)),
  };
}
