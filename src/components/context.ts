// What the plans of all components share: their input, and helpers for settings, images and addresses.
import { posix } from 'node:path';
import { type Component, componentTable, type PortName, portsOf, portTable } from '#protocols/devcluster/components';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import type { OwnVolumeSettings } from '#protocols/docker/own-volume-settings';
import { tagOf } from '#support/text/image-name';
import { listEnabledComponents } from '../config/enabled-components.ts';
import type { ClusterConfig, Engine, NodeConfig, RuntimeKind } from '../config/types.ts';
import { type ChosenImage, chooseImage } from './image-sets.ts';
import type { Allocation, ContainerPlan, NodeAllocation, Probe, Program, ServicePlan } from './types.ts';

/** The input for a component's plan. */
export interface ComponentContext {
  config: ClusterConfig;
  runtime: RuntimeKind;
  allocation: Allocation;
  node: NodeConfig;
  nodeAllocation: NodeAllocation;
  /** The allocations of all control nodes, in order. */
  control: readonly NodeAllocation[];
  engine: Engine;
  /** The engine of each component. */
  engines: Readonly<Record<Component, Engine>>;
  marathonPrincipal?: string | undefined;
  /** Is set in a temporary cluster. */
  ownVolumes?: OwnVolumeSettings | undefined;
}

/** Returns the engine of the cluster's components, or `mixed`. Components without an upstream program don't count. */
export function clusterEngine(config: ClusterConfig, engines: ComponentContext['engines']): Engine | 'mixed' {
  // The table marks a component as `own` if only devcluster implements it, as for the console.
  const all = listEnabledComponents(config).filter((component) => !componentTable[component].own);
  const [first = 'embedded', ...others] = new Set(all.map((component) => engines[component]));
  return others.length === 0 ? first : 'mixed';
}

/** `zk://host:port,…` with a path that begins with a slash. */
export function zkUrl(context: ComponentContext, path: string): string {
  return `zk://${zkHosts(context.control)}${path}`;
}

export function zkHosts(control: readonly NodeAllocation[]): string {
  return control.map((nodeAllocation) => `${nodeAllocation.address}:${nodeAllocation.ports.zookeeper}`).join(',');
}

/** A program's settings by name; `true` is a flag without a value, undefined and null are left out. */
export type Settings = Readonly<Record<string, string | number | true | null | undefined>>;

/**
 * Merges the plan's settings with the user's, which take precedence. Settings that the user gives as variables are left
 * out, since some programs refuse duplicates.
 * @param prefix the prefix of variables that stand for flags
 */
export function mergeSettings(
  planned: Settings,
  user: { flags: Readonly<Record<string, string | null>>; env: Readonly<Record<string, string>> },
  prefix: string,
): Map<string, string | true> {
  const merged = new Map<string, string | true>();
  for (const [name, value] of Object.entries(planned)) {
    if (value === undefined || value === null) continue;
    if (`${prefix}${name.toUpperCase()}` in user.env) continue;
    merged.set(name, value === true ? true : String(value));
  }
  for (const [key, value] of Object.entries(user.flags)) {
    const name = key.replace(/^--/, '').replaceAll('-', '_');
    if (value === null) merged.delete(name);
    else merged.set(name, value);
  }
  return merged;
}

/** Builds a service's plan from the component's details and the parts that all components share. */
export function buildServicePlan<At extends Probe>(
  component: Component,
  context: ComponentContext,
  details: {
    args: readonly string[];
    env?: Readonly<Record<string, string>>;
    files?: ServicePlan['files'];
    startSeconds?: number;
    /** What the upstream program's container needs in addition. */
    container?: Partial<ContainerPlan>;
    url?: string;
    probe: At;
  },
): ServicePlan<At> {
  const { program, image, ...identity } = chooseProgram(context, component);
  return {
    component,
    node: context.node.name,
    ...identity,
    ...(image ? { image: image.reference, container: buildContainerPlan(image, details.container) } : {}),
    startSeconds: details.startSeconds,
    command: program?.command,
    args: details.args,
    env: { ...details.env, ...context.config.components[component].env },
    files: details.files ?? [],
    ports: portsOf(component),
    url: details.url,
    probe: details.probe,
    after: componentTable[component].needs,
  };
}

/** The program of a component: devcluster's own server, or an upstream program or image. */
export function chooseProgram(
  context: ComponentContext,
  component: Component,
): { engine: Engine; version: string; program?: Program; image?: ChosenImage } {
  const engine = context.engines[component];
  if (engine === 'embedded') return { engine, version: componentTable[component].version };
  if (context.runtime === 'docker') {
    const image = chooseUpstreamImage(context, component);
    return { engine, version: tagOf(image.reference), image };
  }
  const program = context.allocation.programs?.[component];
  if (program) return { engine, version: program.version, program };
  return { engine, version: context.config.components[component].version ?? 'latest' };
}

/** The image of a component that runs as the upstream program. */
export function chooseUpstreamImage({ config, allocation }: ComponentContext, component: Component): ChosenImage {
  return chooseImage(config, component, allocation.imageSet ?? 'clusterd', allocation.clusterdTag);
}

/** The default container, with what the image and the component need in addition. */
function buildContainerPlan(image: ChosenImage, overrides: Partial<ContainerPlan> = {}): ContainerPlan {
  const [platform, ...others] = image.platforms;
  return {
    entrypoint: image.entrypoint,
    user: image.user,
    // An image that exists for only one platform is pinned to it, whatever the Docker host's architecture is.
    platform: others.length === 0 ? platform : undefined,
    init: false,
    restart: true,
    hostPid: false,
    capabilities: { add: [], drop: [] },
    binds: [],
    volumes: [],
    ...overrides,
  };
}

/** Tells the embedded master and agent which web pages may read their data by JSONP. */
export function jsonpVariables(context: ComponentContext): Record<string, string> {
  return context.engine === 'embedded' ? encodeServerSettings({ jsonpPages: listJsonpPages(context) }) : {};
}

/** Lists the origins of the masters' own pages, and the configured ones. */
export function listJsonpPages({ control, config }: ComponentContext): string[] {
  const masters = control.flatMap((nodeAllocation) => [
    publishedAddress(nodeAllocation, 'mesos-master'),
    ...[nodeAllocation.address, `leader.${config.network.domain}`, `master.${config.network.domain}`].map(
      (host) => `http://${host}:${nodeAllocation.ports['mesos-master']}`,
    ),
  ]);
  return [...new Set([...masters, ...config.network.pages])];
}

/**
 * Tells the embedded agent and Mesos-DNS how tasks that are processes resolve the cluster's names. Programs can only
 * query resolvers at port 53, so if Mesos-DNS uses another port, tasks get a hosts file.
 */
export function taskDnsVariables({
  runtime,
  config,
  nodeAllocation,
  control,
}: ComponentContext): Record<string, string> {
  if (runtime !== 'process' || config.components['mesos-dns'].leftOut) return {};
  if (nodeAllocation.ports.dns !== 53)
    return encodeServerSettings({ hostsFile: posix.join(nodeAllocation.dataDir, 'mesos-dns', 'hosts') });
  // Only control nodes are listed: adding or removing other nodes must not change this agent's settings.
  const others = control.map(({ address }) => address).filter((address) => address !== nodeAllocation.address);
  const fallbackHosts = posix.join(nodeAllocation.dataDir, 'mesos-dns', 'fallback-hosts');
  return encodeServerSettings({ nameservers: [nodeAllocation.address, ...others], fallbackHosts });
}

/**
 * Tells embedded servers that redirect clients at which addresses the host machine reaches the masters and Marathons.
 * In Docker, these differ from the addresses inside the cluster.
 */
export function addressVariables({ control, runtime, engine }: ComponentContext): Record<string, string> {
  if (runtime === 'process' || engine !== 'embedded') return {};
  const ports = ['mesos-master', 'marathon'] as const;
  const published = control.flatMap((nodeAllocation) =>
    ports.map((name) => {
      const { host, port } = nodeAllocation.published[name];
      return [`${nodeAllocation.address}:${nodeAllocation.ports[name]}`, `${host}:${port}`];
    }),
  );
  return encodeServerSettings({ published: Object.fromEntries(published) });
}

/** Tells embedded servers the address of the console, to which their own pages link. */
export function consoleVariables({ config, nodeAllocation, engine }: ComponentContext): Record<string, string> {
  const hasConsole = listEnabledComponents(config).includes('console');
  return hasConsole && engine === 'embedded'
    ? encodeServerSettings({ consolePage: publishedAddress(nodeAllocation, 'console') })
    : {};
}

/** A published port's address for the host machine: a URL, or `host:port` for protocols other than HTTP. */
export function publishedAddress(nodeAllocation: NodeAllocation, name: PortName): string {
  const { host, port } = nodeAllocation.published[name];
  return `${portTable[name].http ? 'http://' : ''}${host}:${port}`;
}
