import type Docker from 'dockerode';
import type { ContainerCreateOptions } from 'dockerode';
import type { FailoverPort, ForwardedNode, ForwarderSpec, ForwarderStatus } from '#protocols/devcluster/port-forwarder';
import { retry } from '#support/async/retry';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { formatIPv4 } from '#support/net/ipv4';
import { formatPort } from '#support/net/port-forward';
import { nameSettings } from '#support/wording';
import {
  engineSocket,
  labels,
  networkName,
  nodeContainerName,
  portForwarderName,
} from '../../../components/docker-names.ts';
import { gateOf, hasService } from '../../../topology/services.ts';
import { publishedTaskHost } from '../../../topology/task-address.ts';
import type { ClusterPlan, NodePlan } from '../../../topology/types.ts';
import { findOwnerUid } from '../../port-owner.ts';
import type { AccessProblems, PortsStatus } from '../../types.ts';
import type { Job } from '../ci-jobs/job.ts';
import {
  isContainerAlive,
  listClusterContainers,
  listNamedContainers,
  removeContainer,
} from '../cluster-containers.ts';
import {
  type ContainerContext,
  type ContainerSpec,
  commonHostConfig,
  containerPaths,
  finishContainerSpec,
  forwarderMount,
  hasHolder,
  passSettingsByVariable,
  publishedPorts,
} from '../container-specs.ts';
import { createLineReader } from '../engine/log-stream.ts';
import { imagePaths } from '../images/embedded-image.ts';
import { containerState } from '../inspect.ts';
import { inspectContainer } from '../inspect-container.ts';
import { startContainer, stopAll } from '../lifecycle.ts';
import { readForwarderStatus } from './forwarder-status.ts';
import { chooseForwarderAddress, parseSubnet } from './subnets.ts';

/**
 * The port forwarder: a container in the network of the engine's machine that opens the nodes' ports there, instead of
 * a proxy of the engine for each of them. For a tunnel, it runs in the cluster's network, where its ports are private.
 * @param job the job that has started the cluster
 */
export function forwarderContainer(context: ContainerContext, job?: Job): ContainerSpec {
  const { plan, embeddedImage } = context;
  const isTunneled = plan.portForwarder?.isTunneled === true;
  const owner = isTunneled ? undefined : findOwnerUid(plan);
  const temporaryJob =
    isTunneled && job?.isTemporary ? { ...(job.isInEngine && { container: job.id }), engineSocket } : undefined;
  const failoverPorts = listFailoverPorts(plan);
  const spec: ForwarderSpec = {
    cluster: plan.name,
    socketPath: containerPaths.forwarderSocket,
    ...(owner === undefined ? {} : { owner }),
    perl: imagePaths.perl,
    nodes: plan.nodes.map((node) => forwardedNode(node, failoverPorts)),
    ...(failoverPorts.length > 0 ? { failoverPorts } : {}),
    ...(isTunneled && { tunnel: { socketPath: containerPaths.tunnelSocket, ...(temporaryJob && { temporaryJob }) } }),
  };
  const socketMount = { Type: 'bind' as const, Source: context.engineSocket, Target: engineSocket };
  const options: ContainerCreateOptions = {
    Image: embeddedImage,
    Entrypoint: [imagePaths.node, ...smallMemory, imagePaths.portForwarder],
    ...passSettingsByVariable(spec),
    HostConfig: {
      ...commonHostConfig(),
      NetworkMode: isTunneled ? networkName(plan.name) : 'host',
      CapDrop: ['ALL'],
      // The check of users reads the kernel's connection tracking, which needs NET_ADMIN.
      CapAdd: ['NET_BIND_SERVICE', ...(owner === undefined ? [] : ['NET_ADMIN'])],
      Mounts: [forwarderMount(plan), ...(temporaryJob ? [socketMount] : [])],
    },
    ...(isTunneled && { NetworkingConfig: joinClusterNetwork(plan) }),
  };
  return finishContainerSpec(context, portForwarderName(plan.name), options, [], { [labels.kind]: 'port-forwarder' });
}

function joinClusterNetwork({ name, portForwarder }: ClusterPlan): ContainerCreateOptions['NetworkingConfig'] {
  const IPv4Address = formatIPv4(chooseForwarderAddress(parseSubnet(portForwarder!.subnet)!));
  return { EndpointsConfig: { [networkName(name)]: { IPAMConfig: { IPv4Address } } } };
}

/** These Node.js options keep the forwarder small, since it only copies data. */
const smallMemory = ['--v8-pool-size=1', '--max-semi-space-size=1'];

/** The apps' URLs have the first node's ports, which other nodes serve while that node is lost. */
function listFailoverPorts({ nodes }: ClusterPlan): FailoverPort[] {
  return (['console', 'load-balancer'] as const).flatMap((component) => {
    const allocations = nodes.filter((node) => hasService(node, component)).map(({ allocation }) => allocation);
    if (allocations.length < 2) return [];
    const { host, port } = allocations[0]!.published[`${component}-apps`];
    const candidates = allocations.map(({ address, ports }) => ({
      api: { address, port: ports[component] },
      to: { address, port: ports[`${component}-apps`] },
    }));
    return { at: { address: host, port }, candidates };
  });
}

function forwardedNode(node: NodePlan, failoverPorts: readonly FailoverPort[]): ForwardedNode {
  const { address, ports, published, taskPorts } = node.allocation;
  return {
    name: node.name,
    address,
    services: publishedPorts(node).flatMap(({ name, protocol }) => {
      const { host, port } = published[name];
      if (failoverPorts.some(({ at }) => at.address === host && at.port === port)) return [];
      return { protocol, at: { address: host, port }, port: ports[name] };
    }),
    tasksAt: publishedTaskHost(node.allocation),
    // Services in containers of their own outlast the node host, so their ports stay open without it.
    lasting: hasHolder(node),
    // Upstream agents don't report the ports of their tasks.
    ...(hasService(node, 'mesos-agent', 'mesos') ? { taskPorts } : {}),
  };
}

/**
 * Starts the forwarder unless it is running; if the nodes have changed, it is replaced.
 * @param limits for the time from its start until it has tried to open all ports
 * @throws DevclusterError timeout; conflict: another program has one of the ports
 */
export async function openPorts(
  docker: Docker,
  spec: ContainerSpec,
  limits: { timeoutMs: number; signal?: AbortSignal },
): Promise<void> {
  const existing = await inspectContainer(docker, spec.name);
  const isOwn = existing?.cluster === spec.options.Labels?.[labels.cluster];
  const isOutdated = existing && isOwn && existing.hash !== spec.hash;
  if (isOutdated) await removeContainer(docker.getContainer(existing.id));
  // A running forwarder has reported its ports before; the report of an earlier run doesn't count.
  const staleReport =
    !existing || isOutdated || existing.state === 'running' ? undefined : await readForwarderStatus(docker, spec.name);
  await startContainer(docker, spec, new Set());
  const notReady = new Error('the port forwarder has not reported yet');
  const readNewStatus = async () => {
    const latest = await readForwarderStatus(docker, spec.name);
    if (!latest || latest.stamp === staleReport?.stamp) throw notReady;
    return latest.status;
  };
  const { services } = await retry(readNewStatus, { maxDelayMs: 50, ...limits }).catch(async (error: unknown) => {
    throw error === notReady ? await describeTimeout(docker, spec.name, limits.timeoutMs) : error;
  });
  assertNoPortProblems(services);
}

/** Of the sentences about ports that can't be opened, this selects those about the services' ports. */
export function selectServiceProblems(plan: ClusterPlan, problems: readonly string[]): string[] {
  const services = plan.nodes.flatMap((node) => forwardedNode(node, []).services);
  return problems.filter((problem) => services.some((service) => problem.startsWith(formatPort(service))));
}

/** @throws DevclusterError conflict */
export function assertNoPortProblems(problems: readonly string[]): void {
  if (problems.length > 0)
    throw new DevclusterError(
      'conflict',
      'PORT_IN_USE',
      `Ports of the cluster can't be opened: ${problems.join('; ')}`,
      {
        hint: adaptCommands(
          "Stop the processes that use them, then run `devcluster up`. Or `devcluster down --keep-data` and `devcluster up` get other ports, and keep the cluster's data.",
        ),
      },
    );
}

/** The error includes the end of the forwarder's log, since a failed `up` removes the container. */
async function describeTimeout(docker: Docker, name: string, timeoutMs: number): Promise<DevclusterError> {
  const output = await docker.getContainer(name).logs({ stdout: true, stderr: true, timestamps: true, tail: 15 });
  const log = createLineReader()(output).map(({ text }) => `  ${text}`);
  const lines = [`The port forwarder did not open its ports within ${timeoutMs / 1000} s`];
  if (log.length > 0) lines.push('Its last log lines:', ...log);
  return new DevclusterError('timeout', 'NOT_READY', lines.join('\n'), {
    hint: adaptCommands`Give it longer with timeouts.service and timeouts.up in ${nameSettings()}, or look closer with \`devcluster up --keep-failed\`.`,
  });
}

/** Stops the forwarder and any router when no node is running. @returns whether they were stopped */
export async function closeIdlePorts(docker: Docker, plan: ClusterPlan): Promise<boolean> {
  const alive = (await listClusterContainers(docker, plan.name)).filter(isContainerAlive);
  if (alive.length === 0 || alive.some(({ kind }) => kind !== 'port-forwarder' && kind !== 'router')) return false;
  await stopAll(docker, alive, () => 1);
  return true;
}

export async function inspectPorts(docker: Docker, plan: ClusterPlan): Promise<PortsStatus> {
  const name = portForwarderName(plan.name);
  const container = (await listNamedContainers(docker, plan.name, [name])).find((each) => each.name === name);
  const state = containerState(container);
  const status = state === 'running' ? (await readForwarderStatus(docker, name))?.status : undefined;
  if (!status) return { name, state, problems: [] };
  return { name, state, problems: [...status.services, ...status.tasks], ...selectAccessProblems(plan, status) };
}

export async function readAccessProblems(docker: Docker, plan: ClusterPlan): Promise<AccessProblems> {
  const latest = await readForwarderStatus(docker, portForwarderName(plan.name));
  const problems = latest ? selectAccessProblems(plan, latest.status) : {};
  const gateProblem = problems.gateProblem ?? (await readHolderProblem(docker, plan));
  return { ...problems, ...(gateProblem && { gateProblem }) };
}

/** No probe waits for a node host without services, so it may not have reported yet. Its holder has tried the rules first. */
async function readHolderProblem(docker: Docker, { name, nodes }: ClusterPlan): Promise<string | undefined> {
  const node = nodes.find(({ units }) => units.some(({ gate, services }) => gate && services.length === 0));
  if (!node) return undefined;
  const holder = docker.getContainer(nodeContainerName(name, node.name));
  const [line] = createLineReader()(await holder.logs({ stdout: true, stderr: true, timestamps: true, tail: 1 }));
  if (!line || line.text === 'ready') return undefined;
  // Any line other than the script's own is from the shell.
  return line.text.startsWith('the kernel') ? line.text : "Perl doesn't run in the nodes";
}

function selectAccessProblems({ nodes }: ClusterPlan, { gates, natLookupLacks }: ForwarderStatus): AccessProblems {
  const gateProblem = nodes.some(gateOf) ? gates[0] : undefined;
  return { ...(gateProblem && { gateProblem }), ...(natLookupLacks && { natLookupLacks }) };
}
