import type Docker from 'dockerode';
import type { ContainerCreateOptions } from 'dockerode';
import { labels, portForwarderName } from '../../../components/docker-names.ts';
import type { FailoverPort, ForwardedNode, ForwarderSpec, ForwarderStatus } from '../../../protocols/port-forwarder.ts';
import { retry } from '../../../support/async/retry.ts';
import { adaptCommands } from '../../../support/command-lines.ts';
import { DevclusterError } from '../../../support/errors.ts';
import { nameSettings } from '../../../support/wording.ts';
import { gateOf, hasService } from '../../../topology/services.ts';
import { publishedTaskHost } from '../../../topology/task-address.ts';
import type { ClusterPlan, NodePlan } from '../../../topology/types.ts';
import type { PortsStatus } from '../../types.ts';
import { forEachContainer, isContainerAlive, listClusterContainers, removeContainer } from '../cluster-containers.ts';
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
import { disableRestart, startContainer } from '../lifecycle.ts';

/**
 * The port forwarder: a container in the network of the engine's machine that opens the nodes' ports there, instead of
 * a proxy of the engine for each of them.
 */
export function forwarderContainer(context: ContainerContext): ContainerSpec {
  const { plan, embeddedImage } = context;
  // The user who starts a cluster is its owner. Root is admitted in any case.
  const owner = plan.portForwarder?.shared ? undefined : (plan.portForwarder?.sudoUid ?? process.getuid?.());
  const failoverPorts = listFailoverPorts(plan);
  const spec: ForwarderSpec = {
    cluster: plan.name,
    socketPath: containerPaths.forwarderSocket,
    ...(owner === undefined ? {} : { owner }),
    perl: imagePaths.perl,
    nodes: plan.nodes.map((node) => forwardedNode(node, failoverPorts)),
    ...(failoverPorts.length > 0 ? { failoverPorts } : {}),
  };
  const options: ContainerCreateOptions = {
    Image: embeddedImage,
    Entrypoint: [imagePaths.node, ...smallMemory, imagePaths.portForwarder],
    ...passSettingsByVariable(spec),
    HostConfig: {
      ...commonHostConfig(),
      NetworkMode: 'host',
      CapDrop: ['ALL'],
      // The check of users reads the kernel's connection tracking, which needs NET_ADMIN.
      CapAdd: ['NET_BIND_SERVICE', ...(owner === undefined ? [] : ['NET_ADMIN'])],
      Mounts: [forwarderMount(plan)],
    },
  };
  return finishContainerSpec(context, portForwarderName(plan.name), options, [], { [labels.kind]: 'port-forwarder' });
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
    !existing || isOutdated || existing.state === 'running' ? undefined : await readForwarder(docker, spec.name);
  await startContainer(docker, spec, new Set());
  const notReady = new Error('the port forwarder has not reported yet');
  const readNewStatus = async () => {
    const latest = await readForwarder(docker, spec.name);
    if (!latest || latest.stamp === staleReport?.stamp) throw notReady;
    return latest.status;
  };
  const { services } = await retry(readNewStatus, { maxDelayMs: 50, ...limits }).catch(async (error: unknown) => {
    throw error === notReady ? await describeTimeout(docker, spec.name, limits.timeoutMs) : error;
  });
  if (services.length > 0)
    throw new DevclusterError(
      'conflict',
      'PORT_IN_USE',
      `Ports of the cluster can't be opened: ${services.join('; ')}`,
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

/** Stops the forwarder when no node is running; `openPorts` starts it again. */
export async function closeIdlePorts(docker: Docker, plan: ClusterPlan): Promise<void> {
  const alive = (await listClusterContainers(docker, plan.name)).filter(isContainerAlive);
  if (alive.length !== 1 || alive[0]?.kind !== 'port-forwarder') return;
  await forEachContainer(docker, alive, (container) => container.stop({ t: 1 }));
  await disableRestart(docker, alive);
}

export async function inspectPorts(docker: Docker, plan: ClusterPlan): Promise<PortsStatus> {
  const name = portForwarderName(plan.name);
  const container = (await listClusterContainers(docker, plan.name)).find((each) => each.name === name);
  const state = containerState(container);
  const status = state === 'running' ? (await readForwarder(docker, name))?.status : undefined;
  if (!status) return { name, state, problems: [] };
  const [gateProblem] = plan.nodes.some(gateOf) ? (status.gates ?? ['an older devcluster has started the nodes']) : [];
  return { name, state, problems: [...status.services, ...status.tasks], ...(gateProblem && { gateProblem }) };
}

/**
 * Reads the forwarder's last status from its log. The line's time stamp tells a new status from an old one.
 * @returns undefined until the forwarder has tried to open all ports
 */
async function readForwarder(
  docker: Docker,
  name: string,
): Promise<{ stamp: string; status: ForwarderStatus } | undefined> {
  const options = { stdout: false, stderr: true, timestamps: true, tail: 200 };
  const latest = createLineReader()(await docker.getContainer(name).logs(options)).findLast(
    ({ text }) => text[0] === '{',
  );
  return latest && { stamp: latest.stamp, status: JSON.parse(latest.text) as ForwarderStatus };
}
