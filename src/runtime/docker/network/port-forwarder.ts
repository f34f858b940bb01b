import type Docker from 'dockerode';
import type { ContainerCreateOptions } from 'dockerode';
import { labels, portForwarderName } from '../../../components/docker-names.ts';
import { tasksAt } from '../../../plan/task-address.ts';
import type { ClusterPlan, NodePlan } from '../../../plan/types.ts';
import type { ForwardedNode, ForwarderSpec, ForwarderStatus } from '../../../protocols/port-forwarder.ts';
import { adaptCommands } from '../../../support/command-lines.ts';
import { DevclusterError } from '../../../support/errors.ts';
import { retry } from '../../../support/retry.ts';
import type { PortsStatus } from '../../types.ts';
import {
  type ContainerContext,
  type ContainerSpec,
  common,
  finish,
  forwarderMount,
  hasHolder,
  inContainer,
  publishedPorts,
  settingsOf,
} from '../containers.ts';
import { containersOf, forAll, isAlive, removeContainer } from '../containers-of.ts';
import { createLineReader } from '../engine/log-stream.ts';
import { inImage } from '../images/embedded-image.ts';
import { ownState } from '../inspect.ts';
import { inspectContainer } from '../inspected.ts';
import { leaveDown, startContainer } from '../lifecycle.ts';

/**
 * The port forwarder: a container in the network of the engine's machine that opens the nodes' ports there, instead of
 * a proxy of the engine for each of them.
 */
export function forwarderContainer(context: ContainerContext): ContainerSpec {
  const { plan, embeddedImage } = context;
  // The user who starts a cluster is its owner.
  const owner = plan.portForwarder?.shared ? undefined : process.getuid?.();
  const spec: ForwarderSpec = {
    cluster: plan.name,
    socketPath: inContainer.forwarderSocket,
    ...(owner === undefined ? {} : { owner }),
    perl: inImage.perl,
    nodes: plan.nodes.map(forwardedNode),
  };
  const options: ContainerCreateOptions = {
    Image: embeddedImage,
    Entrypoint: [inImage.node, ...smallMemory, inImage.portForwarder],
    ...settingsOf(spec),
    HostConfig: {
      ...common(),
      NetworkMode: 'host',
      CapDrop: ['ALL'],
      CapAdd: ['NET_BIND_SERVICE'],
      Mounts: [forwarderMount(plan)],
    },
  };
  return finish(context, portForwarderName(plan.name), options, [], { [labels.kind]: 'port-forwarder' });
}

/** These Node.js options keep the forwarder small, since it only copies data. */
const smallMemory = ['--v8-pool-size=1', '--max-semi-space-size=1'];

function forwardedNode(node: NodePlan): ForwardedNode {
  const { address, ports, published, taskPorts } = node.site;
  return {
    name: node.name,
    address,
    services: publishedPorts(node).map(({ name, protocol }) => {
      const { host, port } = published[name];
      return { protocol, at: { address: host, port }, port: ports[name] };
    }),
    tasksAt: tasksAt(node.site),
    lasting: hasHolder(node),
    // Upstream agents don't report the ports of their tasks.
    ...(hasRealAgent(node) ? { taskPorts } : {}),
  };
}

function hasRealAgent({ units }: NodePlan): boolean {
  const services = units.flatMap((unit) => unit.services);
  return services.some(({ component, engine }) => component === 'mesos-agent' && engine === 'mesos');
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
  const there = await inspectContainer(docker, spec.name);
  const isOwn = there?.cluster === spec.options.Labels?.[labels.cluster];
  const outdated = there && isOwn && there.hash !== spec.hash;
  if (outdated) await removeContainer(docker.getContainer(there.id));
  // A running forwarder has reported its ports before; the report of an earlier run doesn't count.
  const before = !there || outdated || there.state === 'running' ? undefined : await readForwarder(docker, spec.name);
  await startContainer(docker, spec, new Set());
  const notReady = new Error('the port forwarder has not reported yet');
  const tried = async () => {
    const latest = await readForwarder(docker, spec.name);
    if (!latest || latest.stamp === before?.stamp) throw notReady;
    return latest.status;
  };
  const { services } = await retry(tried, { maxDelayMs: 50, ...limits }).catch(async (error: unknown) => {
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
    hint: adaptCommands(
      'Give it longer with timeouts.service and timeouts.up in devcluster.yml, or look closer with `devcluster up --keep-failed`.',
    ),
  });
}

/** Stops the forwarder when no node is running; `openPorts` starts it again. */
export async function closeIdlePorts(docker: Docker, plan: ClusterPlan): Promise<void> {
  const alive = (await containersOf(docker, plan.name)).filter(isAlive);
  if (alive.length !== 1 || alive[0]?.kind !== 'port-forwarder') return;
  await forAll(docker, alive, (container) => container.stop({ t: 1 }));
  await leaveDown(docker, alive);
}

export async function inspectPorts(docker: Docker, plan: ClusterPlan): Promise<PortsStatus> {
  const name = portForwarderName(plan.name);
  const container = (await containersOf(docker, plan.name)).find((each) => each.name === name);
  const state = ownState(container);
  const status = state === 'running' ? (await readForwarder(docker, name))?.status : undefined;
  return { name, state, problems: status ? [...status.services, ...status.tasks] : [] };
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
