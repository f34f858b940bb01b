import { type Component, components, componentsOf } from '#protocols/devcluster/components';
import { valueAt } from '#support/values/value-at';
import { isLeftOut } from './enabled-components.ts';
import { nodeDefaults, settingRows, settings, withSetting } from './settings.ts';
import type { ClusterConfig, ComponentConfig, Engine, NodeConfig, RawConfig, RawNode } from './types.ts';

/** The most nodes that become control nodes by default. */
const maxControlNodes = 5;

/** The largest odd number that is at most `nodes` and 5. */
function controlCount(nodes: number): number {
  const limit = Math.min(nodes, maxControlNodes);
  return limit % 2 === 1 ? limit : limit - 1;
}

/** Fills in the defaults. `raw` has passed the schema and the rules. */
export function applyDefaults(raw: RawConfig, defaultName: string): ClusterConfig {
  const withDefaults = settingRows
    // `only` isn't part of the result: it becomes each component's `leftOut`.
    .filter(([path]) => path !== 'only')
    .reduce(
      (config, [path, row]) => withSetting(config, path, valueAt(raw, path.split('.')) ?? row.default),
      {} as ClusterConfig,
    );
  const { images, network } = withDefaults;
  return {
    ...withDefaults,
    name: raw.name ?? defaultName,
    runtime: raw.runtime ?? 'auto',
    nodes: expandNodes(raw.nodes ?? settings.nodes.default).filter((node) =>
      componentsOf(node).some((component) => !isLeftOut(raw, component)),
    ),
    components: Object.fromEntries(
      components.map((component) => [component, resolveComponentConfig(raw, component)]),
    ) as Record<Component, ComponentConfig>,
    images: { ...images, registry: images.registry?.replace(/\/+$/, '') },
    network: {
      ...network,
      domain: network.domain.toLowerCase(),
      share: raw.network?.share ?? isPublished(network),
    },
    ports: Object.fromEntries(Object.entries(raw.ports ?? {}).filter(([, port]) => port !== undefined)),
  };
}

/**
 * Gives a file that names no runtime `docker`, since only Docker isolates. So no project's apps become local processes
 * because of the machine's state. Without a file, the default is `auto`.
 */
export function withProjectRuntime(raw: RawConfig, file: string | undefined): RawConfig {
  return file === undefined ? raw : { ...raw, runtime: raw.runtime ?? 'docker' };
}

/** Whether a cluster listens beyond the loopback addresses. */
export function isPublished({ publish = '127.0.0.1' }: Pick<ClusterConfig['network'], 'publish'>): boolean {
  return !publish.startsWith('127.');
}

/**
 * `auto` never depends on the machine, so that one file gives everybody the same cluster.
 * @param existing the engine of an existing cluster or of its kept data, which only that engine can read
 */
export function resolveEngine({ engine }: Pick<ClusterConfig, 'engine'>, existing: Engine = 'embedded'): Engine {
  return engine === 'auto' ? existing : engine;
}

/**
 * Expands the `nodes` setting into a list with names and defaults. The first nodes are control nodes, unless the list
 * marks some.
 */
export function expandNodes(nodes: number | readonly RawNode[]): NodeConfig[] {
  const list: readonly RawNode[] = typeof nodes === 'number' ? Array.from({ length: nodes }, () => ({})) : nodes;
  const marksControlNodes = list.some((node) => node.control !== undefined);
  const defaultControlCount = controlCount(list.length);
  return list.map((node, i) => ({
    name: node.name ?? `node-${i + 1}`,
    control: marksControlNodes ? node.control === true : i < defaultControlCount,
    cpus: node.cpus ?? nodeDefaults.cpus,
    mem: node.mem ?? nodeDefaults.mem,
    disk: node.disk ?? nodeDefaults.disk,
    gpus: node.gpus ?? nodeDefaults.gpus,
    attributes: Object.fromEntries(Object.entries(node.attributes ?? {}).map(([key, value]) => [key, String(value)])),
    ...(node.ports === undefined ? {} : { taskPorts: node.ports }),
  }));
}

function resolveComponentConfig(config: RawConfig, component: Component): ComponentConfig {
  const raw = config.components?.[component] || undefined;
  return {
    leftOut: isLeftOut(config, component) || undefined,
    engine: raw?.engine,
    image: raw?.image,
    version: raw?.version,
    env: mapValues(raw?.env ?? {}, String),
    flags: mapValues(raw?.flags ?? {}, (value) => (value === null ? null : String(value))),
  };
}

function mapValues<T, U>(record: Readonly<Record<string, T>>, change: (value: T) => U): Record<string, U> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value)]));
}
