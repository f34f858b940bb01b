import { posix } from 'node:path';
import { encodeServerSettings, type ServerSettings } from '#protocols/devcluster/server-settings';
import { queryDns } from '#protocols/dns/query';
import { valueOr } from '#support/errors';
import { readAliases } from '../config/aliases.ts';
import { buildServicePlan, type ComponentContext, publishedAddress, taskDnsVariables, zkUrl } from './context.ts';
import { type ComponentDefinition, type Health, type KnownFailure, notReady, type ProbeLimits } from './definition.ts';
import { dockerHostName } from './docker-names.ts';
import { mesosPath } from './mesos-master.ts';
import { aliasFileVariables } from './node-files.ts';
import { createProxyLocator, routerVariables } from './router.ts';
import { selectTimingSettings } from './timing.ts';
import type { Allocation, ServicePlan } from './types.ts';

/** The name to look up, and the server to ask. */
type Question = { host: string; port: number; name: string };

/**
 * Plans Mesos-DNS, which is configured by its `config.json`; `flags` in devcluster.yml are keys of that file. It serves
 * nothing before it has read a master's state, so it is ready when it resolves `leader.<domain>`.
 */
function plan(context: ComponentContext): ServicePlan<Question> {
  const { nodeAllocation, control, config } = context;
  const configFile = posix.join(nodeAllocation.dataDir, 'mesos-dns', 'config.json');
  const locateProxy = createProxyLocator(context, listNameservers(context));
  const defaults = {
    zk: zkUrl(context, mesosPath),
    masters: control.map((master) => `${master.address}:${master.ports['mesos-master']}`),
    domain: config.network.domain,
    listener: nodeAllocation.address,
    port: nodeAllocation.ports.dns,
    HTTPListener: nodeAllocation.address,
    httpPort: nodeAllocation.ports['mesos-dns-http'],
    ...planForwarding(context),
    ...planDockerHostZone(context),
    ...selectTimingSettings('mesos-dns', context),
  };
  const settings = mapNameservers(applyFlags(context, defaults), locateProxy);
  const url = publishedAddress(nodeAllocation, 'mesos-dns-http');
  const { host, port } = nodeAllocation.published.dns;
  return buildServicePlan('mesos-dns', context, {
    args: [`-config=${configFile}`],
    env: {
      ...taskDnsVariables(context),
      ...extraNameVariables(context),
      ...aliasFileVariables(context),
      ...clientVariables(context),
      ...resolverVariables(context, locateProxy),
      ...routerVariables(context),
    },
    container: { capabilities: { add: ['NET_BIND_SERVICE'], drop: ['ALL'] } },
    files: [{ path: configFile, content: `${JSON.stringify(settings, undefined, 2)}\n` }],
    url,
    probe: { host, port, name: `leader.${config.network.domain}` },
  });
}

type Settings = Record<string, unknown>;
type ClusterWideContext = Pick<ComponentContext, 'config' | 'allocation'>;

function applyFlags({ config }: ClusterWideContext, defaults: Settings): Settings {
  const settings = { ...defaults };
  for (const [key, value] of Object.entries(config.components['mesos-dns'].flags)) {
    if (value === null) delete settings[key];
    else settings[key] = toJson(value);
  }
  return settings;
}

/** Lists the nameservers to which Mesos-DNS forwards, including those of the user's own flags. */
export function listNameservers(context: ClusterWideContext): string[] {
  const settings = applyFlags(context, { ...planForwarding(context), ...planDockerHostZone(context) });
  return Object.entries(settings).flatMap(([key, value]) =>
    nameserverKeys.test(key)
      ? Object.values(value ?? [])
          .flat()
          .map(String)
      : [],
  );
}

/** The keys of `config.json` may have any case. */
const nameserverKeys = /^(zone)?resolvers$/i;

/** Replaces each nameserver in the settings of a `config.json`. */
export function mapNameservers(settings: Settings, replace: (nameserver: string) => string): Settings {
  const replaceIn = (value: unknown): unknown =>
    JSON.parse(JSON.stringify(value), (_, each) => (typeof each === 'string' ? replace(each) : each));
  return Object.fromEntries(
    Object.entries(settings).map(([key, value]) => [key, nameserverKeys.test(key) ? replaceIn(value) : value]),
  );
}

/** Only the embedded Mesos-DNS serves DC/OS' names, the load balancer's, and aliases. */
function extraNameVariables({ config, control, engine }: ComponentContext): Record<string, string> {
  const aliases = readAliases(config);
  const dcos = config.platform === 'dcos' ? { zookeepers: control.map(({ address }) => address) } : undefined;
  const hasBalancer = config.loadBalancer === true;
  if (engine !== 'embedded' || (!dcos && !hasBalancer && Object.keys(aliases).length === 0)) return {};
  return encodeServerSettings({ extraNames: { dcos, hasBalancer, aliases } });
}

/** Tells the embedded Mesos-DNS which names to refuse, and which client is the host machine. */
function clientVariables({ config, allocation, engine }: ComponentContext): Record<string, string> {
  if (engine !== 'embedded') return {};
  const { blocked = [] } = config.network;
  // The gateway has the subnet's first address.
  const gateway = allocation.subnet?.replace(/(\d+)\/\d+$/, (_, last) => String(Number(last) + 1));
  return encodeServerSettings({ ...(blocked.length > 0 && { blockedNames: blocked }), ...(gateway && { gateway }) });
}

/** Chooses where Mesos-DNS forwards other names. */
function planForwarding(context: ClusterWideContext): { resolvers: readonly string[]; externalon?: false } {
  if (!selectHostNameservers(context)) return { resolvers: context.config.network.resolvers };
  const { first, second } = groupResolvers(context.allocation);
  const found = [...first, ...second];
  // The nameservers of Docker's zone stand in for missing ones, since `externalon: false` would turn that zone off too.
  const resolvers = found.length > 0 ? found : (context.allocation.dockerHostResolvers ?? []);
  // An empty list means the system's resolvers, which in a container ask this very server.
  return resolvers.length > 0 ? { resolvers } : { resolvers, externalon: false };
}

/** Puts this machine's nameservers and the engine's in the order in which Mesos-DNS queries them. */
export function groupResolvers(allocation: Allocation): ServerSettings['resolverGroups'] {
  const { resolvers: ofMachine = [], engineResolvers = [], prefersEngineResolvers } = allocation;
  const ofEngine = engineResolvers.filter((server) => !ofMachine.includes(server));
  return prefersEngineResolvers ? { first: ofEngine, second: ofMachine } : { first: ofMachine, second: ofEngine };
}

/** The embedded Mesos-DNS also asks the second group for a name that the first doesn't know. Upstream only does so after a timeout. */
function resolverVariables(
  context: ComponentContext,
  locateProxy: (nameserver: string) => string,
): Record<string, string> {
  const { first, second } = groupResolvers(context.allocation);
  const resolverGroups = { first: first.map(locateProxy), second: second.map(locateProxy) };
  const hasBoth = resolverGroups.first.length > 0 && resolverGroups.second.length > 0;
  const applies = hasBoth && context.engine === 'embedded' && selectHostNameservers(context);
  return applies ? encodeServerSettings({ resolverGroups }) : {};
}

/**
 * Forwards `host.docker.internal` to the engine's nameservers. Mesos-DNS doesn't start if zones overlap, so the user's own
 * zones, and a domain that overlaps the name, take precedence.
 */
function planDockerHostZone({ config, allocation }: ClusterWideContext): { zoneResolvers?: object } {
  const { dockerHostResolvers = [] } = allocation;
  const setsZones = Object.keys(config.components['mesos-dns'].flags).some((key) =>
    /^(zoneResolvers|domain)$/i.test(key),
  );
  const [zone, domain] = [`.${dockerHostName}`, `.${config.network.domain}`];
  if (dockerHostResolvers.length === 0 || setsZones || zone.endsWith(domain) || domain.endsWith(zone)) return {};
  return { zoneResolvers: { [dockerHostName]: dockerHostResolvers } };
}

/** Returns the nameservers that were found on the machine, if Mesos-DNS gets them. The user's resolvers take precedence. */
export function selectHostNameservers({ config, allocation }: ClusterWideContext): readonly string[] | undefined {
  const { flags, leftOut } = config.components['mesos-dns'];
  const byFlag = Object.entries(flags).some(
    ([key, value]) => key.toLowerCase() === 'resolvers' && value !== null && JSON.stringify(toJson(value)) !== '[]',
  );
  return leftOut || byFlag || config.network.resolvers.length > 0 ? undefined : allocation.resolvers;
}

/** Flags are texts; numbers, booleans and lists are given as JSON. */
function toJson(text: string): unknown {
  return valueOr(() => JSON.parse(text), text);
}

/** Queries over TCP, since a virtual machine with Docker may forward no UDP, and TCP responses aren't truncated. */
async function probe({ host, port, name }: Question, limits: ProbeLimits): Promise<Health> {
  const reply = await queryDns({ host, port }, { name, type: 'A' }, limits).catch(() => undefined);
  if (!reply) return notReady('it does not answer');
  return reply.answers.length > 0 ? { ready: true, leader: false } : notReady(`it knows no ${name} yet`);
}

const listSigns = (): KnownFailure[] => [
  {
    code: 'MESOS_DNS_TOO_OLD',
    text: /Failed to fetch state\.json.*invalid character 'N' after top-level value/,
    hint: 'Mesos-DNS 0.6 and older ask masters for /state.json, which Mesos 1.8 removed. Use a newer one (components.mesos-dns.image, such as avhost/mesos-dns:latest), or the embedded one.',
  },
];

export const mesosDns: ComponentDefinition<Question> = { plan, probe, listSigns };
