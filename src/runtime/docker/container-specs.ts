// Pure functions that turn a plan into container specifications. A node with only embedded services is one container,
// the node host. A node with upstream programs has one container for each, and a "holder": an idle container that owns
// the node's address, and whose network the others join.

import { createHash } from 'node:crypto';
import { isIP } from 'node:net';
import { posix } from 'node:path';
import type { ContainerCreateOptions } from 'dockerode';
import { type PortName, portTable } from '#protocols/devcluster/components';
import type { HostSpec } from '#protocols/devcluster/control';
import type { HostedGate } from '#protocols/devcluster/gate';
import type { ForwarderSpec } from '#protocols/devcluster/port-forwarder';
import type { RouterProgramSpec } from '#protocols/devcluster/router';
import { formatDockerEnv } from '#protocols/docker/request';
import { defaultDomain } from '#support/http/host-names';
import { thisBuild } from '#support/package/build-info';
import {
  engineSocket,
  labels,
  networkName,
  nodeContainerName,
  portForwarderName,
  serviceContainerName,
  volumeName,
} from '../../components/docker-names.ts';
import { gateOf, hasService, nodeOf, servicesOf } from '../../topology/services.ts';
import { publishedTaskHost } from '../../topology/task-address.ts';
import type { ClusterPlan, ContainerPlan, NodePlan, ServicePlan, UnitPlan } from '../../topology/types.ts';
import { listAgentMounts } from './agent-volume.ts';
import type { TarEntry } from './engine/archive.ts';
import { imagePaths } from './images/embedded-image.ts';
import { buildRedirectCommand } from './network/redirect-script.ts';
import { gatewayOf, parseSubnet } from './network/subnets.ts';

/** Describes the container for one part of a plan. */
export interface ContainerSpec {
  name: string;
  /** The options for the engine's API. */
  options: ContainerCreateOptions;
  /** Copied into the container before it starts. */
  files: readonly TarEntry[];
  /** A hash of everything that determines how it runs, except secrets: if it differs, the container is replaced. */
  hash: string;
}

export interface ContainerContext {
  plan: ClusterPlan;
  /** Reference of the embedded image. */
  embeddedImage: string;
  /** The path of the engine's socket on the engine's machine. It replaces the usual path, which plans contain. */
  engineSocket: string;
  /** Whether SELinux confines the engine's containers. */
  hasSelinux?: boolean;
  /** Folder of the cluster's record. */
  folder: string;
  /** The secrets for the agent, to be written to `secretsDir`. */
  secrets: readonly TarEntry[];
}

/** Of the plan, some containers only need the cluster's name. */
export type NamedContext = Omit<ContainerContext, 'plan'> & { plan: Pick<ClusterPlan, 'name'> };

/** Paths inside of our own containers. */
export const containerPaths = {
  controlSocket: '/run/devcluster/control.sock',
  statusFile: '/run/devcluster/status.json',
  pidFile: '/run/devcluster/pid.json',
  /** These two are in the port forwarder's volume. */
  forwarderSocket: '/run/devcluster/ports/forwarder.sock',
  routerJournal: '/run/devcluster/ports/router.journal',
  /** Only the router's container has this folder, since tasks share that volume with their nodes. */
  routerSettings: '/run/devcluster/router',
  /** Outside of the forwarder's volume, so that only the forwarder's container has it. */
  tunnelSocket: '/run/devcluster/tunnel.sock',
} as const;

/** The variable with the settings of our own programs. */
export const unitVariable = 'DEVCLUSTER_UNIT';

/**
 * Passes a program its settings by a variable: copying a file into a container takes the engine longer than creating
 * it.
 */
export function passSettingsByVariable(
  spec: HostSpec | ForwarderSpec | RouterProgramSpec,
): Pick<ContainerCreateOptions, 'Cmd' | 'Env'> {
  return { Cmd: ['--variable', unitVariable], Env: ['LANG=C.UTF-8', `${unitVariable}=${JSON.stringify(spec)}`] };
}

/** Whether the node's services have containers of their own, so that another container must hold its network. */
export function hasHolder(node: NodePlan): boolean {
  return node.units.length !== 1 || !isHost(node.units[0]!);
}

/** Whether the unit is a node host with embedded services. */
export function isHost(unit: UnitPlan): boolean {
  return unit.id === unit.node;
}

export function containerName(plan: ClusterPlan, unit: UnitPlan): string {
  if (isHost(unit))
    return hasHolder(nodeOf(plan, unit))
      ? serviceContainerName(plan.name, unit.node, 'host')
      : nodeContainerName(plan.name, unit.node);
  return serviceContainerName(plan.name, unit.node, unit.services[0]?.component ?? 'service');
}

/** Describes the container of a unit. If the node has a holder, the container joins the holder's network. */
export function unitContainer(context: ContainerContext, node: NodePlan, unit: UnitPlan): ContainerSpec {
  const joinsHolder = hasHolder(node);
  const base = isHost(unit) ? hostContainer(context, node, unit) : serviceContainer(context, node, unit.services[0]!);
  const options: ContainerCreateOptions = joinsHolder
    ? { ...base.options, HostConfig: { ...base.options.HostConfig, ...joinHolderNetwork(context.plan, node) } }
    : withNetwork(context, node, base.options);
  return finishContainerSpec(context, containerName(context.plan, unit), options, base.files, {
    [labels.node]: node.name,
    [labels.component]: unit.services.map(({ component }) => component).join(','),
    [labels.kind]: joinsHolder ? 'service' : 'node',
    ...(isHost(unit) ? { [labels.build]: JSON.stringify(thisBuild()) } : {}),
  });
}

/**
 * The container that holds a node's network if its services have containers of their own. It installs the gate's rules,
 * since servers may listen before the node host runs. The node host installs them again, and reports a failure.
 */
export function holderContainer(context: ContainerContext, node: NodePlan): ContainerSpec {
  const gate = describeGate(context.plan, node);
  const idle = 'trap "exit 0" TERM; sleep infinity & wait';
  const options = withNetwork(context, node, {
    Image: context.embeddedImage,
    Entrypoint: ['/bin/sh', '-c', ...(gate ? [`"$@"; ${idle}`, 'holder', ...gate.command] : [idle])],
    HostConfig: { Init: true, ...commonHostConfig(), ...(gate && gateCapabilities) },
  });
  return finishContainerSpec(context, nodeContainerName(context.plan.name, node.name), options, [], {
    [labels.node]: node.name,
    [labels.kind]: 'holder',
  });
}

/** The capability only reaches the node's own network namespace. */
const gateCapabilities = { CapAdd: ['NET_ADMIN'] };

function describeGate({ portForwarder }: ClusterPlan, node: NodePlan): HostedGate | undefined {
  const gate = gateOf(node);
  if (!gate || !portForwarder) return undefined;
  return {
    httpServers: gate.httpServers,
    command: buildRedirectCommand(gate, portForwarder.subnet, portForwarder.isTunneled),
  };
}

/** SELinux keeps a confined container from connecting to the engine's socket. Relabelling would change the machine's files. */
function allowSocketAccess(
  { hasSelinux, engineSocket: socket }: NamedContext,
  options: ContainerCreateOptions,
): ContainerCreateOptions {
  const { HostConfig = {} } = options;
  if (!hasSelinux || !HostConfig.Mounts?.some(({ Source }) => Source === socket)) return options;
  return {
    ...options,
    HostConfig: { ...HostConfig, SecurityOpt: [...(HostConfig.SecurityOpt ?? []), 'label=disable'] },
  };
}

/** Adds the name, the labels and the hash. */
export function finishContainerSpec(
  context: NamedContext,
  name: string,
  requestedOptions: ContainerCreateOptions,
  files: readonly TarEntry[],
  extraLabels: Record<string, string>,
): ContainerSpec {
  const { plan, folder, secrets } = context;
  const options = allowSocketAccess(context, requestedOptions);
  const hash = createHash('sha256');
  hash.update(
    JSON.stringify([
      options,
      files
        .filter((entry) => !secrets.includes(entry))
        .map((entry) => ('content' in entry ? [entry.path, entry.content.toString('base64')] : entry)),
    ]),
  );
  const digest = hash.digest('hex').slice(0, 16);
  const all = { [labels.cluster]: plan.name, [labels.folder]: folder, ...extraLabels, [labels.configHash]: digest };
  return { name, files, hash: digest, options: { ...options, name, Labels: { ...options.Labels, ...all } } };
}

function hostContainer(context: ContainerContext, node: NodePlan, unit: UnitPlan) {
  const { plan, embeddedImage, engineSocket: source, secrets } = context;
  const hasAgent = unit.services.some(({ component }) => component === 'mesos-agent');
  const needsEngine = unit.sidecar !== undefined || hasAgent;
  const spec: HostSpec = {
    cluster: plan.name,
    node: node.name,
    address: node.allocation.address,
    ...(plan.domain !== defaultDomain && { domain: plan.domain }),
    ...describeEngineHost(node),
    ...accessOf(plan),
    services: unit.services.map(({ component, args, env }) => ({ component, argv: args, env })),
    sidecar: unit.sidecar,
    gate: describeGate(plan, node),
    controlSocket: containerPaths.controlSocket,
    pidFile: containerPaths.pidFile,
    statusFile: containerPaths.statusFile,
    // All other processes in the container are the node's tasks. Partitions (`cut`) are made by Docker's network, and
    // no claim files need refreshing (`keepFresh`).
    alone: true,
    agentDir: hasService(node, 'mesos-agent', 'embedded') ? node.agentDir : undefined,
    cut: [],
    keepFresh: [],
    files: unit.services.flatMap(({ files }) => files),
    seed: plan.seed,
  };
  const { dataDir } = node.allocation;
  const options: ContainerCreateOptions = {
    Image: embeddedImage,
    Entrypoint: [imagePaths.node, '--v8-pool-size=1', imagePaths.host],
    ...passSettingsByVariable(spec),
    WorkingDir: '/',
    HostConfig: {
      Init: true,
      ...commonHostConfig(),
      ...(spec.gate && gateCapabilities),
      Mounts: [
        { Type: 'volume', Source: volumeName(plan.name, node.name), Target: dataDir },
        ...(hasAgent ? listAgentMounts(context, node) : []),
        // Access to the engine's socket means full control of the engine's machine, so only agents and sidecars get it.
        ...(needsEngine ? [{ Type: 'bind' as const, Source: source, Target: engineSocket }] : []),
        ...(plan.portForwarder ? [forwarderMount(plan)] : []),
      ],
    },
  };
  return { options, files: secrets };
}

/** A remote engine that publishes the node's ports is addressed by its name, which the servers must then accept. */
function describeEngineHost({ allocation: { published, publishedAt } }: NodePlan): Pick<HostSpec, 'engineHost'> {
  const { host } = published.marathon;
  return publishedAt === undefined || isIP(host) ? {} : { engineHost: host };
}

/** The folder with the socket for nodes and the port forwarder. */
export function forwarderMount(plan: Pick<ClusterPlan, 'name'>) {
  return {
    Type: 'volume' as const,
    Source: portForwarderName(plan.name),
    Target: posix.dirname(containerPaths.forwarderSocket),
  };
}

/** Who may connect to embedded services. Through a port published by the engine, the other end can't be identified. */
function accessOf({ portForwarder }: ClusterPlan): Pick<HostSpec, 'access' | 'forwarderSocket'> {
  if (!portForwarder) return { access: { to: 'everybody' } };
  const { subnet, shared } = portForwarder;
  const parsed = parseSubnet(subnet);
  return {
    access: shared || !parsed ? { to: 'everybody' } : { to: 'network', subnet, gateway: gatewayOf(parsed) },
    forwarderSocket: containerPaths.forwarderSocket,
  };
}

/**
 * Java 8 allocates a table for all files that it may open, and aborts where Docker's default is a billion, as on Fedora.
 * The number is low because an engine without CAP_SYS_RESOURCE can't grant more than it has.
 */
const maxOpenFiles = 16_384;

/** Describes the container of an upstream program, set up as its image expects. */
function serviceContainer(context: ContainerContext, node: NodePlan, service: ServicePlan) {
  const { plan, engineSocket: socket } = context;
  const { container: containerPlan } = service;
  const volumeMounts = (containerPlan?.volumes ?? []).map((target) => ({
    Type: 'volume' as const,
    Source: `${volumeName(plan.name, node.name)}-${service.component}${target.replaceAll('/', '-')}`,
    Target: target,
    VolumeOptions: {
      NoCopy: false,
      Labels: { [labels.cluster]: plan.name, [labels.node]: node.name, [labels.kind]: 'volume' },
      DriverConfig: localDriver,
    },
  }));
  const options: ContainerCreateOptions = {
    Image: service.image,
    platform: containerPlan?.platform,
    Entrypoint: containerPlan?.entrypoint && [...containerPlan.entrypoint],
    // The image's stop signal is for its own entry point: mesos-mini has that of systemd.
    StopSignal: containerPlan?.entrypoint && 'SIGTERM',
    User: containerPlan?.user,
    Cmd: service.args.length > 0 ? [...service.args] : undefined,
    Env: formatDockerEnv(service.env),
    HostConfig: {
      Init: containerPlan?.init ?? false,
      ...commonHostConfig(containerPlan?.restart ?? true),
      Mounts: [
        { Type: 'volume', Source: volumeName(plan.name, node.name), Target: node.allocation.dataDir },
        ...volumeMounts,
        ...(service.component === 'mesos-agent' ? listAgentMounts(context, node) : []),
        ...programMounts(plan, containerPlan),
        ...(containerPlan?.binds ?? []).map(({ source, target, readOnly }) => ({
          Type: 'bind' as const,
          Source: source === engineSocket ? socket : source,
          Target: target,
          ReadOnly: readOnly,
        })),
      ],
      // In its own cgroup namespace, the program would see other cgroups as paths that begin with `/../`.
      ...(containerPlan?.hostPid ? { PidMode: 'host', CgroupnsMode: 'host' } : {}),
      CapAdd: containerPlan?.capabilities.add.length ? containerPlan.capabilities.add : undefined,
      CapDrop: containerPlan?.capabilities.drop.length ? containerPlan.capabilities.drop : undefined,
      SecurityOpt: containerPlan?.mountsFileSystems && ['apparmor=unconfined'],
      Ulimits: [{ Name: 'nofile', Soft: maxOpenFiles, Hard: maxOpenFiles }],
      Memory: containerPlan?.memory,
    },
  };
  return { options, files: filesOf([service]) };
}

/** The volume with the programs is created and filled beforehand, never by this mount. */
function programMounts(plan: ClusterPlan, containerPlan: ContainerPlan | undefined) {
  if (!containerPlan?.programs) return [];
  const { volume, target } = containerPlan.programs;
  const VolumeOptions = { NoCopy: true, Labels: programLabels(plan.name), DriverConfig: localDriver };
  return [{ Type: 'volume' as const, Source: volume, Target: target, ReadOnly: true, VolumeOptions }];
}

/** Labels of the volume with programs for a cluster's containers. */
export function programLabels(cluster: string): Record<string, string> {
  return { [labels.cluster]: cluster, [labels.kind]: 'volume' };
}

export const localDriver = { Name: 'local', Options: {} };

function filesOf(services: readonly ServicePlan[]): TarEntry[] {
  return services.flatMap(({ files }) =>
    files.map(
      ({ path, content, mode }): TarEntry => ({
        path,
        content: Buffer.from(content),
        ...(mode === undefined ? {} : { mode }),
      }),
    ),
  );
}

/**
 * Settings of all our containers. `disableRestart` removes the restart policy from stopped ones. The policy isn't
 * `unless-stopped`, because after a crash Docker 20.10 treats running containers as stopped by hand, and leaves them down.
 */
export function commonHostConfig(restart = true) {
  return {
    RestartPolicy: { Name: restart ? 'always' : 'no' },
    LogConfig: { Type: 'json-file', Config: { 'max-size': '10m', 'max-file': '3' } },
  };
}

function joinHolderNetwork(plan: ClusterPlan, node: NodePlan) {
  return { NetworkMode: `container:${nodeContainerName(plan.name, node.name)}` };
}

const nodeSharedMemory = 2 ** 30;

/**
 * Adds the node's network identity: its name and address, the names of all nodes, its resolvers and published ports.
 */
function withNetwork(
  { plan }: ContainerContext,
  node: NodePlan,
  options: ContainerCreateOptions,
): ContainerCreateOptions {
  const { address, published, publishedAt, ports, taskPorts } = node.allocation;
  const network = networkName(plan.name);
  const bindings: Record<string, { HostIp: string; HostPort: string }[]> = {};
  const publish = (port: number, protocol: string, host: string, hostPort: number) => {
    bindings[`${port}/${protocol}`] = [{ HostIp: host, HostPort: String(hostPort) }];
  };
  // Without a port forwarder, Docker itself publishes each port.
  if (!plan.portForwarder) {
    for (const { name, protocol } of publishedPorts(node)) {
      const { host, port } = published[name];
      publish(ports[name], protocol, publishedAt ?? host, port);
    }
    for (let port = taskPorts.begin; port <= taskPorts.end; port++)
      publish(port, 'tcp', publishedAt ?? publishedTaskHost(node.allocation), port);
  }
  const others = plan.nodes.filter(({ name }) => name !== node.name).map(({ allocation }) => allocation.address);
  return {
    ...options,
    Hostname: node.name,
    ExposedPorts: Object.fromEntries(Object.keys(bindings).map((port) => [port, {}])),
    HostConfig: {
      ...options.HostConfig,
      // Containers of tasks may use the node's shared memory, as on a machine; only what is used takes memory.
      IpcMode: 'shareable',
      ShmSize: nodeSharedMemory,
      NetworkMode: network,
      PortBindings: bindings,
      // With the engine's DNS, the name of a stopped node would disappear, and programs on the other nodes would fail.
      ExtraHosts: plan.nodes.map(({ name, allocation }) => `${name}:${allocation.address}`),
      // A node without Mesos-DNS uses the engine's own resolver.
      ...(hasService(node, 'mesos-dns') ? { Dns: [address, ...others].slice(0, 3) } : {}),
    },
    NetworkingConfig: {
      EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address: address }, Aliases: [node.name] } },
    },
  };
}

/** Ports between services aren't published: they use the nodes' own addresses. */
export function publishedPorts(node: NodePlan): { name: PortName; protocol: 'tcp' | 'udp' }[] {
  return servicesOf(node)
    .flatMap((service) => service.ports)
    .filter((name) => !portTable[name].internal)
    .flatMap((name) => [
      { name, protocol: 'tcp' as const },
      ...(portTable[name].udp ? [{ name, protocol: 'udp' as const }] : []),
    ]);
}
