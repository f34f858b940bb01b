import { posix } from 'node:path';
import { presentIn } from '../config/present.ts';
import type { ClusterConfig, Engine, NodeConfig, RuntimeKind } from '../config/types.ts';
import { type Component, componentTable, type PortName, portsOf, portTable } from '../protocols/components.ts';
import { toVariables } from '../protocols/server-settings.ts';
import { type ChosenImage, imageOf, tagOf } from './image-sets.ts';
import type { ContainerPlan, NodeSite, Probe, Program, ServicePlan, Site } from './types.ts';

/** The input for a component's plan. */
export interface ComponentContext {
  config: ClusterConfig;
  runtime: RuntimeKind;
  site: Site;
  node: NodeConfig;
  place: NodeSite;
  /** The sites of all control nodes, in order. */
  control: readonly NodeSite[];
  engine: Engine;
  /** The engine of each component. */
  engines: Readonly<Record<Component, Engine>>;
}

/** Whose programs a cluster runs, apart from those that only devcluster has. */
export function clusterEngine(config: ClusterConfig, engines: ComponentContext['engines']): Engine | 'mixed' {
  const all = presentIn(config).filter((component) => !componentTable[component].own);
  const [first = 'embedded', ...others] = new Set(all.map((component) => engines[component]));
  return others.length === 0 ? first : 'mixed';
}

/** `zk://host:port,…` with a path that begins with a slash. */
export function zkUrl(context: ComponentContext, path: string): string {
  return `zk://${zkHosts(context.control)}${path}`;
}

export function zkHosts(control: readonly NodeSite[]): string {
  return control.map((place) => `${place.address}:${place.ports.zookeeper}`).join(',');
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

/** The parts of a service's plan that all components share. */
export function servicePlan<At extends Probe>(
  component: Component,
  context: ComponentContext,
  details: {
    args: readonly string[];
    env?: Readonly<Record<string, string>>;
    files?: ServicePlan['files'];
    startSeconds?: number;
    /** What the real program's container needs in addition. */
    container?: Partial<ContainerPlan>;
    url?: string;
    probe: At;
  },
): ServicePlan<At> {
  const { program, image, ...identity } = programOf(context, component);
  return {
    component,
    node: context.node.name,
    ...identity,
    ...(image ? { image: image.reference, container: containerPlan(image, details.container) } : {}),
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

/** The program of a component: devcluster's own server, or a real program or image. */
export function programOf(
  context: ComponentContext,
  component: Component,
): { engine: Engine; version: string; program?: Program; image?: ChosenImage } {
  const engine = context.engines[component];
  if (engine === 'embedded') return { engine, version: componentTable[component].version };
  if (context.runtime === 'docker') {
    const image = realImage(context, component);
    return { engine, version: tagOf(image.reference), image };
  }
  const program = context.site.programs?.[component];
  if (program) return { engine, version: program.version, program };
  return { engine, version: context.config.components[component].version ?? 'latest' };
}

/** The image of a component that runs as the real program. */
export function realImage({ config, site }: ComponentContext, component: Component): ChosenImage {
  return imageOf(config, component, site.imageSet ?? 'clusterd');
}

/** The default container, with what the image and the component need in addition. */
function containerPlan(image: ChosenImage, own: Partial<ContainerPlan> = {}): ContainerPlan {
  const [platform, ...others] = image.platforms;
  return {
    entrypoint: image.entrypoint,
    user: image.user,
    // The only platform it is published for, regardless of the engine's machine.
    platform: others.length === 0 ? platform : undefined,
    init: false,
    restart: true,
    hostPid: false,
    capabilities: { add: [], drop: [] },
    binds: [],
    volumes: [],
    ...own,
  };
}

/** For the embedded master and agent: the masters' pages and the configured ones may read their data. */
export function pagesThatRead({ control, config, engine }: ComponentContext): Record<string, string> {
  if (engine !== 'embedded') return {};
  const masters = control.flatMap((place) => [
    publishedAddress(place, 'mesos-master'),
    ...[place.address, `leader.${config.network.domain}`, `master.${config.network.domain}`].map(
      (host) => `http://${host}:${place.ports['mesos-master']}`,
    ),
  ]);
  return toVariables({ jsonpPages: [...new Set([...masters, ...config.network.pages])] });
}

/**
 * How tasks that are processes find the cluster's names, for the embedded agent and Mesos-DNS. Programs can only ask
 * resolvers at port 53; if Mesos-DNS uses another port, tasks get a hosts file.
 */
export function namesForTasks({ runtime, config, place, control }: ComponentContext): Record<string, string> {
  if (runtime !== 'process' || config.components['mesos-dns'].leftOut) return {};
  if (place.ports.dns !== 53) return toVariables({ hostsFile: posix.join(place.dataDir, 'mesos-dns', 'hosts') });
  // Only control nodes, which stay: nodes that come or go must not change this agent's settings.
  const others = control.map(({ address }) => address).filter((address) => address !== place.address);
  const fallbackHosts = posix.join(place.dataDir, 'mesos-dns', 'fallback-hosts');
  return toVariables({ nameservers: [place.address, ...others], fallbackHosts });
}

/**
 * For embedded servers that redirect clients: where the laptop reaches masters and Marathons, whose addresses in the
 * cluster are different.
 */
export function addressVariables({ control, runtime, engine }: ComponentContext): Record<string, string> {
  if (runtime === 'process' || engine !== 'embedded') return {};
  const ports = ['mesos-master', 'marathon'] as const;
  const published = control.flatMap((place) =>
    ports.map((name) => {
      const { host, port } = place.published[name];
      return [`${place.address}:${place.ports[name]}`, `${host}:${port}`];
    }),
  );
  return toVariables({ published: Object.fromEntries(published) });
}

/** For embedded servers with their own pages: the address of the console, which shows more. */
export function consoleVariables({ config, place, engine }: ComponentContext): Record<string, string> {
  const isThere = presentIn(config).includes('console');
  return isThere && engine === 'embedded' ? toVariables({ consolePage: publishedAddress(place, 'console') }) : {};
}

/** A published port's address for the laptop: a URL, or `host:port` for protocols other than HTTP. */
export function publishedAddress(place: NodeSite, name: PortName): string {
  const { host, port } = place.published[name];
  return `${portTable[name].http ? 'http://' : ''}${host}:${port}`;
}
