import { defaultBudgets } from '../protocols/budgets.ts';
import { type Component, components, componentsOf } from '../protocols/components.ts';
import { isLeftOut } from './present.ts';
import type { ClusterConfig, ComponentConfig, NodeConfig, RawConfig, RawNode } from './types.ts';

/** All defaults in one place; the generated JSON schema quotes them. */
export const defaults = {
  runtime: 'auto',
  engine: 'auto',
  timing: 'development',
  nodes: 3,
  node: { cpus: 4, mem: 4096, disk: 10000, gpus: 0, ports: 100 },
  images: { set: 'auto', dockerCli: 'auto' },
  network: { addresses: 'auto', domain: 'mesos', credentials: false, resolvers: [] as readonly string[] },
  samples: true,
  timeouts: { up: 120, service: 60, deployment: 120 },
  budgets: defaultBudgets,
} as const satisfies RawConfig & { node: RawNode };

/** The maximum number of nodes, and of those that become control nodes by default. */
export const maxNodes = 50;
const maxControlNodes = 5;

/** The largest odd number that is at most `nodes` and 5. */
function controlCount(nodes: number): number {
  const most = Math.min(nodes, maxControlNodes);
  return most % 2 === 1 ? most : most - 1;
}

/** Fills in the defaults. `raw` has passed the schema and the rules. */
export function applyDefaults(raw: RawConfig, defaultName: string): ClusterConfig {
  return {
    name: raw.name ?? defaultName,
    runtime: raw.runtime ?? defaults.runtime,
    engine: raw.engine ?? defaults.engine,
    timing: raw.timing ?? defaults.timing,
    nodes: nodesOf(raw.nodes ?? defaults.nodes).filter((node) =>
      componentsOf(node).some((component) => !isLeftOut(raw, component)),
    ),
    components: Object.fromEntries(components.map((component) => [component, componentOf(raw, component)])) as Record<
      Component,
      ComponentConfig
    >,
    images: {
      set: raw.images?.set ?? defaults.images.set,
      registry: raw.images?.registry?.replace(/\/+$/, ''),
      dockerCli: raw.images?.dockerCli ?? defaults.images.dockerCli,
    },
    network: {
      addresses: raw.network?.addresses ?? defaults.network.addresses,
      domain: raw.network?.domain?.toLowerCase() ?? defaults.network.domain,
      resolvers: raw.network?.resolvers ?? defaults.network.resolvers,
      credentials: raw.network?.credentials ?? defaults.network.credentials,
      pages: raw.network?.pages ?? [],
      share: raw.network?.share ?? !(raw.network?.publish ?? '127.0.0.1').startsWith('127.'),
      subnet: raw.network?.subnet,
      publish: raw.network?.publish,
    },
    ports: withoutUndefined(raw.ports ?? {}),
    apps: raw.apps ?? [],
    catalog: raw.catalog ?? [],
    samples: raw.samples ?? defaults.samples,
    secrets: raw.secrets ?? {},
    seed: raw.seed,
    timeouts: { ...defaults.timeouts, ...withoutUndefined(raw.timeouts ?? {}) },
    budgets: { ...defaults.budgets, ...withoutUndefined(raw.budgets ?? {}) },
  };
}

/** Nodes as a list, with names; the first ones are control nodes unless the list says which. */
export function nodesOf(nodes: number | readonly RawNode[]): NodeConfig[] {
  const list: readonly RawNode[] = typeof nodes === 'number' ? Array.from({ length: nodes }, () => ({})) : nodes;
  const chosen = list.some((node) => node.control !== undefined);
  const control = controlCount(list.length);
  return list.map((node, i) => ({
    name: node.name ?? `node-${i + 1}`,
    control: chosen ? node.control === true : i < control,
    cpus: node.cpus ?? defaults.node.cpus,
    mem: node.mem ?? defaults.node.mem,
    disk: node.disk ?? defaults.node.disk,
    gpus: node.gpus ?? defaults.node.gpus,
    attributes: Object.fromEntries(Object.entries(node.attributes ?? {}).map(([key, value]) => [key, String(value)])),
    ...(node.ports === undefined ? {} : { taskPorts: node.ports }),
  }));
}

function componentOf(config: RawConfig, component: Component): ComponentConfig {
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

function withoutUndefined<T extends object>(record: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(record).filter(([, value]) => value !== undefined)) as {
    [K in keyof T]: Exclude<T[K], undefined>;
  };
}
