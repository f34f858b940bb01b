import { posix } from 'node:path';
import { lostTimeMetric } from '#protocols/devcluster/control';
import { missingDockerMarker } from '#protocols/devcluster/markers';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import { nameOwnVolume } from '#protocols/docker/own-volume-settings';
import { defaultAgentFolder } from '#protocols/mesos/agent-folder';
import { formatRanges, mergeRanges } from '#protocols/mesos/ranges';
import { adaptCommands } from '#support/command-lines';
import { httpJson } from '#support/http/client';
import { adviseRecreation } from '#support/recreation-advice';
import { formatEngineOption } from '#support/wording';
import { isIsolated } from '../config/isolation.ts';
import { locateAgentFolder } from './agent-folder.ts';
import {
  buildServicePlan,
  type ComponentContext,
  chooseUpstreamImage,
  jsonpVariables,
  mergeSettings,
  publishedAddress,
  type Settings,
  taskDnsVariables,
  zkUrl,
} from './context.ts';
import { planAgentResources } from './dcos-roles.ts';
import { type ComponentDefinition, type Health, type KnownFailure, notReady, type ProbeLimits } from './definition.ts';
import {
  agentVolumeName,
  dockerCliVolumeName,
  engineSocket,
  networkName,
  nodeContainerName,
  volumeName,
} from './docker-names.ts';
import { chooseDockerCliImage, dockerCliPath } from './image-sets.ts';
import { mesosPath } from './mesos-master.ts';
import { locateOwnFolders, ownFoldersVolume } from './own-folders.ts';
import { routerVariables } from './router.ts';
import { locateTaskSecrets } from './sidecar.ts';
import { selectTimingSettings } from './timing.ts';
import type { ContainerPlan, ServicePlan } from './types.ts';
import { agentContainerPaths, readAgentSupervisorScript, renderAgentDockerScript } from './upstream-agent.ts';

/**
 * Plans a Mesos agent, which is configured by flags, and finds the leading master through ZooKeeper. The resources that
 * it offers are declared, not measured. It is ready when the leading master lists it as active.
 */
function plan(context: ComponentContext): ServicePlan<{ url: string }> {
  const { nodeAllocation, node, config, runtime, allocation, engine } = context;
  const url = publishedAddress(nodeAllocation, 'mesos-agent');
  const resources = planAgentResources(config, {
    cpus: node.cpus,
    mem: node.mem,
    disk: node.disk,
    gpus: node.gpus || undefined,
    ports: formatRanges(offeredPorts(context)),
  });
  const attributes = { node: node.name, ...node.attributes };
  const flags = mergeSettings(
    {
      master: zkUrl(context, mesosPath),
      work_dir: defaultAgentFolder(nodeAllocation.dataDir),
      runtime_dir: posix.join(nodeAllocation.dataDir, 'mesos-agent-run'),
      ip: nodeAllocation.address,
      port: nodeAllocation.ports['mesos-agent'],
      hostname: nodeAllocation.address,
      hostname_lookup: 'false',
      containerizers: runtime === 'docker' ? 'docker,mesos' : 'mesos',
      launcher: 'posix',
      isolation: 'posix/cpu,posix/mem',
      systemd_enable_support: 'false',
      // Only an embedded agent that runs as root switches to a definition's user. Elsewhere that user seldom exists;
      // the containers of upstream agents have no user but root. An app's unknown user fails its task, as in Mesos. A
      // framework's unknown user is ignored, since Spark registers with the developer's name. The folders above a sandbox
      // stay closed to the task's user, because opening them would expose every volume to other users.
      switch_user: String(engine === 'embedded' && allocation.ofRoot === true),
      reconfiguration_policy: 'additive',
      resources: resources.join(';'),
      attributes: Object.entries(attributes)
        .map(([key, value]) => `${key}:${value}`)
        .join(';'),
      ...planRuntimeFlags(context),
      // An upstream agent has no such flag; its sidecar reads the secrets.
      ...(engine === 'embedded' && allocation.secretsDir ? { secrets_dir: allocation.secretsDir } : {}),
      ...selectTimingSettings('mesos-agent', context),
    },
    config.components['mesos-agent'],
    'MESOS_',
  );
  return buildServicePlan('mesos-agent', context, {
    args: [...flags].map(([name, value]) => `--${name}=${value}`),
    env: {
      ...(runtime === 'docker' ? dockerVariables(context) : {}),
      ...taskDnsVariables(context),
      ...blocklistVariables(context),
      ...routerVariables(context),
      ...jsonpVariables(context),
      ...(engine === 'embedded'
        ? encodeServerSettings({ ...selectTimingSettings('embedded checks', context), budgets: config.budgets })
        : {}),
    },
    ...(runtime === 'docker' && engine === 'mesos' ? planUpstreamAgent(context) : {}),
    url,
    probe: { url },
  });
}

/** Docker tasks use Mesos-DNS as their resolver; tasks that are processes get its address in a variable. */
function planRuntimeFlags(context: ComponentContext): Settings {
  const { nodeAllocation, config, runtime, engine } = context;
  if (runtime !== 'process') return { ...dockerFlags(context), ...(engine === 'mesos' ? upstreamFlags : {}) };
  if (config.components['mesos-dns'].leftOut) return {};
  const { host, port } = nodeAllocation.published.dns;
  return { executor_environment_variables: JSON.stringify({ MESOS_DNS_SERVER: `${host}:${port}` }) };
}

/**
 * If nodes share an address, only the first offers the fixed ports, so that a task's port still identifies its node.
 */
function offeredPorts({ nodeAllocation, node, allocation, config }: ComponentContext) {
  const isFirst = allocation.nodes.find(({ address }) => address === nodeAllocation.address)?.name === node.name;
  const fixed = isFirst ? (config.network.fixedPorts ?? []) : [];
  return mergeRanges([nodeAllocation.taskPorts, ...fixed.map((port) => ({ begin: port, end: port }))]);
}

/**
 * Several agents share one Docker engine. An upstream agent takes the others' containers for its own orphans, so it
 * must not stop any. The embedded agent recognises its own containers by their labels.
 */
function dockerFlags({ nodeAllocation, allocation, engine, config }: ComponentContext): Settings {
  const own = nodeAllocation.address;
  const others = allocation.nodes.map(({ address }) => address).filter((address) => address !== own);
  const dns = { nameservers: [own, ...others].slice(0, maxNameservers) };
  return {
    docker_socket: engineSocket,
    ...(engine === 'mesos' ? { docker_kill_orphans: 'false' } : {}),
    docker_remove_delay: '1mins',
    ...(config.components['mesos-dns'].leftOut
      ? {}
      : {
          default_container_dns: JSON.stringify({
            docker: [
              { network_mode: 'BRIDGE', dns },
              { network_mode: 'USER', dns },
            ],
          }),
        }),
  };
}

/** The system's resolver ignores nameservers beyond this number. */
const maxNameservers = 3;

/**
 * Tells an agent how to start Docker tasks: the cluster and the node for their labels, the cluster's own network, and
 * the container that owns the node's network namespace.
 */
function dockerVariables(context: ComponentContext): Record<string, string> {
  const { config, node, nodeAllocation, ownVolumes } = context;
  const { dockerNetworks = [] } = config.network;
  return encodeServerSettings({
    cluster: config.name,
    node: node.name,
    network: networkName(config.name),
    nodeContainer: nodeContainerName(config.name, node.name),
    ...(dockerNetworks.length > 0 ? { overlayNetworks: dockerNetworks } : {}),
    ...(nodeAllocation.mountsSubpaths && { subpathVolumes: mapFoldersToVolumes(context) }),
    ...(ownVolumes && { ownVolumes }),
  });
}

/** An agent's folder that `work_dir` has moved out of the node's data has a volume of its own. */
function mapFoldersToVolumes({
  config,
  node,
  nodeAllocation: { dataDir },
  ownVolumes,
}: ComponentContext): Record<string, string> {
  const agentDir = locateAgentFolder(config, 'docker', dataDir);
  return {
    [dataDir]: volumeName(config.name, node.name),
    ...(!`${agentDir}/`.startsWith(`${dataDir}/`) && { [agentDir]: agentVolumeName(config.name, node.name, agentDir) }),
    ...(ownVolumes && { [locateOwnFolders(config.name, dataDir)]: nameOwnVolume(config.name, ownFoldersVolume) }),
  };
}

function blocklistVariables({ config, engines }: ComponentContext): Record<string, string> {
  const { blocked = [] } = config.network;
  const isDnsEmbedded = engines['mesos-dns'] === 'embedded' && !config.components['mesos-dns'].leftOut;
  return blocked.length > 0 && isDnsEmbedded ? encodeServerSettings({ blockedNames: blocked }) : {};
}

/**
 * In the usual images, `/var/run` is an absolute link to this folder. Debian's Docker 28.5.2 can't copy files into a
 * container that has a mount below such a link.
 */
const upstreamEngineSocket = '/run/docker.sock';

/** An upstream agent runs devcluster's wrapper as its docker command, and may need minutes to pull an image. */
const upstreamFlags: Settings = {
  docker: agentContainerPaths.docker,
  docker_socket: upstreamEngineSocket,
  isolation: 'posix/cpu,posix/mem,filesystem/posix',
  executor_registration_timeout: '5mins',
  // clusterd's Docker executor aborts without these (src/launcher/docker_executor.cpp). The folder stays empty.
  network_cni_config_dir: '/etc/devcluster/cni',
  network_cni_plugins_dir: '/etc/devcluster/cni',
};

/**
 * An upstream agent has to see the processes of task containers, to notice their end and to enter their networks for
 * health checks. Executors are its children and end with its container, so only its process is restarted.
 */
function planUpstreamAgent(context: ComponentContext): {
  files: ServicePlan['files'];
  env: Record<string, string>;
  container: Partial<ContainerPlan>;
} {
  const { entrypoint } = chooseUpstreamImage(context, 'mesos-agent');
  const cli = chooseDockerCliImage(context.config, context.allocation.imageSet ?? 'clusterd');
  const own = context.nodeAllocation.address;
  const others = context.allocation.nodes.map(({ address }) => address).filter((address) => address !== own);
  return {
    files: [
      { path: agentContainerPaths.supervisor, content: readAgentSupervisorScript(), mode: 0o755 },
      {
        path: agentContainerPaths.docker,
        content: renderAgentDockerScript({
          cluster: context.config.name,
          node: context.node.name,
          network: networkName(context.config.name),
          holder: nodeContainerName(context.config.name, context.node.name),
          nameservers: context.config.components['mesos-dns'].leftOut ? [] : [own, ...others].slice(0, 2),
          taskSecretsDir: locateTaskSecrets(context.nodeAllocation),
          marathonUrls: listUpstreamMarathons(context),
          hasOwnVolumes: context.ownVolumes !== undefined,
          isIsolated: isIsolated(context.config),
        }),
        mode: 0o755,
      },
    ],
    env: dockerVariables(context),
    container: {
      entrypoint: ['/bin/sh', agentContainerPaths.supervisor, ...(entrypoint ?? ['mesos-agent'])],
      hostPid: true,
      // It mounts persistent volumes into sandboxes, and the folder of CNI networks at its start.
      mountsFileSystems: true,
      capabilities: { add: ['SYS_ADMIN', 'SYS_PTRACE'], drop: [] },
      binds: [
        { source: engineSocket, target: upstreamEngineSocket, readOnly: false },
        // Where the agent reads what tasks use. Mesos before 1.10 also writes the limits of each task again after the
        // agent's restart, and ends the task if it can't; since Engine 25, it can't through read-only binds.
        { source: '/sys/fs/cgroup', target: '/sys/fs/cgroup', readOnly: false },
      ],
      ...(cli
        ? {
            programs: {
              image: cli.reference,
              folder: posix.dirname(dockerCliPath),
              volume: dockerCliVolumeName(context.config.name, cli.reference),
              target: agentContainerPaths.programs,
            },
          }
        : {}),
      supervisor: { stop: 'SIGUSR1', start: 'SIGUSR2', stoppedFile: agentContainerPaths.stoppedFile },
    },
  };
}

function listUpstreamMarathons({ config, engines, control }: ComponentContext): string[] {
  if (engines.marathon !== 'mesos' || config.components.marathon.leftOut) return [];
  return control.map(({ address, ports }) => `http://${address}:${ports.marathon}`);
}

async function probe({ url }: { url: string }, limits: ProbeLimits): Promise<Health> {
  const { status, json } = await httpJson<Record<string, number>>(`${url}/metrics/snapshot`, limits);
  // An upstream agent can be set to protect or disable this endpoint. Then the leading master's list decides alone.
  if (status === 401 || status === 403) return { ready: true, leader: false };
  if (status !== 200 || !json) return notReady(`/metrics/snapshot answered ${status}`);
  if (json['slave/registered'] === 1) return { ready: true, leader: false, lostMs: json[lostTimeMetric] };
  return { ready: false, reason: 'it is not registered with a master', isRegistering: true };
}

/** Lists the known failures of an upstream agent. */
const listSigns = (): KnownFailure[] => [
  {
    code: 'NO_DOCKER_CLI',
    text: new RegExp(`${missingDockerMarker}|Failed to get docker version`),
    hint: "The agent's image needs a docker command. Set images.dockerCli to docker:28-cli, and agents are given that image's, or use another image; see docs/servers/upstream.md.",
  },
  {
    code: 'DOCKER_CLI_TOO_OLD',
    text: /client version [\d.]+ is too old|Minimum supported API version/i,
    hint: "The docker command in the agent's image is too old for this version of Docker. Set images.dockerCli to docker:28-cli, and agents are given that image's; see docs/servers/upstream.md.",
  },
  {
    code: 'AGENT_WITHOUT_CGROUPS',
    text: /Failed to find a mounted cgroups hierarchy|cgroups? ?v2 is (mandatory|required)|Failed to (determine|prepare|create) .*cgroup/i,
    hint: adaptCommands`This Mesos can't work with the cgroups of the Docker host. On cgroup v2 use the set 'clusterd' (images.set), on v1 'apache', or ${formatEngineOption('embedded')}; \`devcluster doctor\` shows which it has.`,
  },
  {
    code: 'AGENT_CHANGED',
    text: /Configuration change not permitted under|Incompatible agent info detected/,
    hint: `An agent keeps its identity only while its node has at least the resources and attributes it had, and the same address and port. Give the node what it had. To make the change, ${adviseRecreation()}`,
  },
];

export const mesosAgent: ComponentDefinition<{ url: string }> = {
  plan,
  probe,
  listSigns,
  registration: {
    each: true,
    isIn: ({ agents }, { address, ports }) => agents.has(`${address}:${ports['mesos-agent']}`),
    missing: 'it is not registered with the leading master',
  },
};
