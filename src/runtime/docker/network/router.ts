// Runs the container of an isolated cluster's router.
import { posix } from 'node:path';
import type Docker from 'dockerode';
import type { ContainerCreateOptions } from 'dockerode';
import { hostGatewayName, type RouterSpec, type RouterStatus } from '#protocols/devcluster/router';
import { retry } from '#support/async/retry';
import { labels, networkName, routerName } from '../../../components/docker-names.ts';
import { createIsolationError } from '../../../config/isolation.ts';
import type { RouterReport } from '../../types.ts';
import { listClusterContainers, removeContainer } from '../cluster-containers.ts';
import {
  type ContainerContext,
  type ContainerSpec,
  commonHostConfig,
  containerPaths,
  finishContainerSpec,
  forwarderMount,
  passSettingsByVariable,
} from '../container-specs.ts';
import { busyEngineMs } from '../engine/engine.ts';
import { createLineReader } from '../engine/log-stream.ts';
import { imagePaths } from '../images/embedded-image.ts';
import { containerState } from '../inspect.ts';
import { inspectContainer } from '../inspect-container.ts';
import { startContainer } from '../lifecycle.ts';

/** The capability and the kernel's settings only reach the router's own network namespace. */
export function routerContainer(context: ContainerContext, router: RouterSpec): ContainerSpec {
  const network = networkName(router.cluster);
  const { Cmd, Env = [] } = passSettingsByVariable({ ...router, journalFile: containerPaths.routerJournal });
  // Containers remember the gateway's hardware address, so a new router needs the same one.
  const octets = router.address.split('.').map((octet) => Number(octet).toString(16).padStart(2, '0'));
  const MacAddress = ['02', '42', ...octets].join(':');
  const options: ContainerCreateOptions = {
    Image: context.embeddedImage,
    Entrypoint: [imagePaths.node, '--v8-pool-size=1', '--max-semi-space-size=1', imagePaths.router],
    Cmd,
    // The official Node.js image has a Perl of its own. Perl warns of any locale that the image lacks.
    Env: [...Env, 'LC_ALL=C', `PATH=${posix.dirname(imagePaths.perl)}:/usr/bin`],
    MacAddress,
    HostConfig: {
      ...commonHostConfig(),
      NetworkMode: network,
      CapDrop: ['ALL'],
      CapAdd: ['NET_ADMIN'],
      Mounts: [forwarderMount(context.plan)],
      ExtraHosts: [`${hostGatewayName}:host-gateway`],
      // With a rate limit, most refused datagrams would get no error.
      Sysctls: { 'net.ipv4.ip_forward': '1', 'net.ipv4.icmp_ratelimit': '0' },
    },
    NetworkingConfig: { EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address: router.address }, MacAddress } } },
  };
  return finishContainerSpec(context, routerName(router.cluster), options, [], { [labels.kind]: 'router' });
}

/**
 * Resolves once the router's list is in force. A router that doesn't run as specified is replaced, so that its log has no
 * status of an earlier run.
 * @throws DevclusterError CANNOT_ISOLATE
 */
export async function startRouter(docker: Docker, spec: ContainerSpec): Promise<void> {
  const existing = await inspectContainer(docker, spec.name);
  const isOwn = existing?.cluster === spec.options.Labels?.[labels.cluster];
  const isCurrent = existing?.state === 'running' && existing.hash === spec.hash;
  if (existing && isOwn && !isCurrent) await removeContainer(docker.getContainer(existing.id));
  if (!isOwn || !isCurrent) await startContainer(docker, spec, new Set());
  const { problem } = await waitForStatus(docker, spec.name);
  if (problem === undefined) return;
  throw createIsolationError(problem, 'Use Docker Engine 20.10 or later, with a kernel that has nftables');
}

async function waitForStatus(docker: Docker, name: string): Promise<RouterStatus> {
  const notReported = new Error('the router has not reported yet');
  const readStatus = async () => {
    const output = await docker.getContainer(name).logs({ stdout: false, stderr: true, timestamps: true });
    const line = createLineReader()(output).findLast(({ text }) => text.startsWith('{'));
    if (!line) throw notReported;
    return JSON.parse(line.text) as RouterStatus;
  };
  const retryable = (error: unknown) => error === notReported;
  return retry(readStatus, { delayMs: 10, maxDelayMs: 20, timeoutMs: busyEngineMs, retryable }).catch((error) => {
    if (!retryable(error)) throw error;
    return { problem: `its router didn't start within ${busyEngineMs / 1000} s` };
  });
}

export async function inspectRouter(docker: Docker, { cluster, allowed }: RouterSpec): Promise<RouterReport> {
  const name = routerName(cluster);
  const container = (await listClusterContainers(docker, cluster)).find((each) => each.name === name);
  return { name, state: containerState(container), allowed };
}
