import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import { adaptCommands } from '#support/command-lines';
import { httpJson } from '#support/http/client';
import {
  addressVariables,
  buildServicePlan,
  type ComponentContext,
  consoleVariables,
  mergeSettings,
  publishedAddress,
  type Settings,
  zkUrl,
} from './context.ts';
import { planMarathonRoles } from './dcos-roles.ts';
import {
  type ComponentDefinition,
  type Health,
  type KnownFailure,
  notReady,
  type ProbeLimits,
  type StatusCounts,
} from './definition.ts';
import { networkName } from './docker-names.ts';
import { mesosPath } from './mesos-master.ts';
import { selectTimingSettings } from './timing.ts';
import type { ContainerPlan, NodeAllocation, ServicePlan } from './types.ts';

const marathonPath = '/marathon';

/** The principal of a new cluster's upstream Marathon, which can't reserve persistent volumes without one. */
export const newMarathonPrincipal = 'marathon';

/**
 * Plans a Marathon instance, which is configured by options. It elects its leader and stores its state in ZooKeeper,
 * below `/marathon`. It is ready when /v2/info names a leader and a framework id.
 */
function plan(context: ComponentContext): ServicePlan<{ url: string }> {
  const { nodeAllocation, config } = context;
  const url = publishedAddress(nodeAllocation, 'marathon');
  const hasGpus = config.nodes.some((node) => node.gpus > 0);
  const isUpstream = context.engine === 'mesos';
  const { fixedPorts } = config.network;
  const { subnet } = context.allocation;
  const labelsSecrets = context.engines['mesos-agent'] === 'mesos' || undefined;
  const isStrict = config.strict || undefined;
  const settings = encodeServerSettings({
    ...selectTimingSettings('embedded checks', context),
    fixedPorts,
    labelsSecrets,
    isStrict,
    ...(subnet && { subnet }),
  });
  const options: Settings = {
    master: zkUrl(context, mesosPath),
    zk: zkUrl(context, marathonPath),
    hostname: nodeAllocation.address,
    http_address: nodeAllocation.address,
    http_port: nodeAllocation.ports.marathon,
    // Upstream agents' containers have no other users for tasks.
    ...(isUpstream ? { mesos_user: 'root' } : {}),
    ...(isUpstream ? { mesos_authentication_principal: context.marathonPrincipal } : {}),
    // Apps on a container network don't have to know the name of the cluster's network.
    ...(context.runtime === 'docker' ? { default_network_name: networkName(config.name) } : {}),
    enable_features: ['secrets', ...(hasGpus ? ['gpu_resources'] : [])].join(','),
    ...planMarathonRoles(config),
    ...selectTimingSettings('marathon', context),
    // Upstream Marathon restarts its JVM when it loses its session, so it keeps its default of ten seconds.
    ...(isUpstream ? { zk_session_timeout: undefined } : {}),
  };
  const merged = mergeSettings(options, config.components.marathon, 'MARATHON_');
  return buildServicePlan('marathon', context, {
    ...(isUpstream
      ? planUpstreamMarathon(context)
      : { env: { ...addressVariables(context), ...consoleVariables(context), ...settings } }),
    args: [...merged].flatMap(([name, value]) => toArguments(name, value)),
    url,
    probe: { url },
  });
}

/** Megabytes of the JVM's heap, which would otherwise take a quarter of the machine's memory. */
const heapMb = 512;

/**
 * Upstream Marathon reaches masters through libmesos, which needs the node's address. Its JVM needs twice its heap in
 * memory.
 */
function planUpstreamMarathon({ nodeAllocation, config }: ComponentContext): {
  env: Record<string, string>;
  startSeconds: number;
  container: Partial<ContainerPlan>;
} {
  const env = config.components.marathon.env;
  return {
    env: {
      LIBPROCESS_IP: nodeAllocation.address,
      JAVA_OPTS: `-Xmx${heapMb}m -XX:+ExitOnOutOfMemoryError`,
    },
    // Its JVM may need a minute until it listens, and longer if it is emulated.
    startSeconds: 180,
    container: {
      init: true,
      // If the user sets the JVM's options, the size of the heap isn't known here.
      ...('JAVA_OPTS' in env ? {} : { memory: 2 * heapMb * 1024 * 1024 }),
    },
  };
}

/**
 * Marathon's switches take no value: `--name` turns one on, `--disable_name` off. Flags aren't passed as variables,
 * because the start script splits their values at spaces.
 */
function toArguments(name: string, value: string | true): string[] {
  if (value === true || value === 'true') return [`--${name}`];
  if (value === 'false') return [`--disable_${name}`];
  return [`--${name}`, value];
}

interface MarathonInfo {
  leader?: string | null;
  frameworkId?: string | null;
}

/** Instances that don't lead forward the request, so the response is always the leader's. */
async function probe({ url }: { url: string }, limits: ProbeLimits, nodeAllocation: NodeAllocation): Promise<Health> {
  const { status, json } = await httpJson<MarathonInfo>(`${url}/v2/info`, limits);
  if (status === 502 || status === 503) return notReady('there is no leader yet');
  if (status !== 200 || !json) return notReady(`/v2/info answered ${status}`);
  const { leader, frameworkId } = json;
  if (!leader) return notReady('there is no leader yet');
  if (!frameworkId) return notReady(`the leader (${leader}) is not registered with Mesos`);
  return { ready: true, leader: leader === `${nodeAllocation.address}:${nodeAllocation.ports.marathon}` };
}

/** The counts while no leader responds. */
const unknownCounts = { apps: null, deployments: null };

/** Counts the apps and the running deployments. @throws network errors */
async function countApps(url: string, limits: ProbeLimits): Promise<StatusCounts> {
  const [apps, deployments] = await Promise.all([
    httpJson<{ apps?: unknown[] }>(`${url}/v2/apps`, limits),
    httpJson<unknown[]>(`${url}/v2/deployments`, limits),
  ]);
  return { apps: apps.json?.apps?.length ?? null, deployments: deployments.json?.length ?? null };
}

const listSigns = (): KnownFailure[] => [
  {
    code: 'PRINCIPAL_CHANGED',
    text: /Changing framework's principal is not allowed/,
    hint: adaptCommands`Mesos knows this Marathon by another principal: '${newMarathonPrincipal}' by default, or none if its data is from before devcluster 0.8.0. If that isn't in effect, set it as components.marathon.flags.mesos_authentication_principal, with null for none. Then run \`devcluster stop marathon\` and \`devcluster up\`.`,
  },
];

export const marathon: ComponentDefinition<{ url: string }> = {
  plan,
  probe,
  listSigns,
  figures: async (leader, limits) =>
    leader ? countApps(leader.url, limits).catch(() => unknownCounts) : unknownCounts,
  registration: {
    // Only the leader registers, for all instances.
    each: false,
    isIn: ({ frameworks }) => frameworks.some(({ active }) => active),
    missing: 'its framework is not registered with the leading master',
  },
};
