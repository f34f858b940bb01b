// Runs the container of an isolated cluster's router.
import { posix } from 'node:path';
import type Docker from 'dockerode';
import type { ContainerCreateOptions } from 'dockerode';
import {
  hostGatewayName,
  type RouterProblemCause,
  type RouterSettings,
  type RouterSpec,
  type RouterStatus,
  selectRouterSettings,
} from '#protocols/devcluster/router';
import { retry } from '#support/async/retry';
import { fallBackTo } from '#support/ignored-errors';
import { labels, networkName, routerName } from '../../../components/docker-names.ts';
import { createIsolationError } from '../../../config/isolation.ts';
import type { RouterReport } from '../../types.ts';
import { listNamedContainers, removeContainer } from '../cluster-containers.ts';
import {
  type ContainerSpec,
  commonHostConfig,
  containerPaths,
  finishContainerSpec,
  forwarderMount,
  type NamedContext,
  passSettingsByVariable,
} from '../container-specs.ts';
import { createDockerTimeout, ignoreStatuses } from '../engine/errors.ts';
import { imagePaths } from '../images/embedded-image.ts';
import { containerState } from '../inspect.ts';
import { type InspectedContainer, inspectContainer } from '../inspect-container.ts';
import { startContainer, stopForGood } from '../lifecycle.ts';
import { fetchFirstSettings, fetchLastStatus, fetchSettingsInForce, sendSettings } from './router-settings.ts';

/** How long a command waits for the router's first report. */
export interface RouterLimits {
  timeoutMs: number;
  signal?: AbortSignal;
}

const defaultLimits: RouterLimits = { timeoutMs: 60_000 };

const remedies: Readonly<Record<RouterProblemCause, string>> = {
  perl: 'Install Perl on this machine, from which the image is built',
  gateway: "Use Docker Engine 20.10 or later, which follows a network's gateway",
  kernel: "Use a kernel that has nftables and these features, or load their modules on Docker's machine",
};

/** The capability and the kernel's settings only reach the router's own network namespace. */
export function routerContainer(context: NamedContext, router: RouterSpec): ContainerSpec {
  const network = networkName(router.cluster);
  const paths = { journalFile: containerPaths.routerJournal, settingsFolder: containerPaths.routerSettings };
  const passSettings = (settings: RouterSettings) => {
    const { Cmd, Env = [] } = passSettingsByVariable({ ...router, ...selectRouterSettings(settings), ...paths });
    // The official Node.js image has a Perl of its own. Perl warns of any locale that the image lacks.
    return { Cmd, Env: [...Env, 'LC_ALL=C', `PATH=${posix.dirname(imagePaths.perl)}:/usr/bin`] };
  };
  // Containers remember the gateway's hardware address, so a new router needs the same one.
  const octets = router.address.split('.').map((octet) => Number(octet).toString(16).padStart(2, '0'));
  const MacAddress = ['02', '42', ...octets].join(':');
  const options: ContainerCreateOptions = {
    Image: context.embeddedImage,
    Entrypoint: [imagePaths.node, '--v8-pool-size=1', '--max-semi-space-size=1', imagePaths.router],
    // The hash lacks the settings that a running router can change.
    ...passSettings({ allowed: [], nameservers: [], nodes: [], masters: [] }),
    MacAddress,
    HostConfig: {
      ...commonHostConfig(),
      NetworkMode: network,
      CapDrop: ['ALL'],
      CapAdd: ['NET_ADMIN'],
      // SELinux doesn't let a confined container load the kernel's modules for the rules.
      ...(context.hasSelinux && { SecurityOpt: ['label=disable'] }),
      Mounts: [forwarderMount(context.plan)],
      ExtraHosts: [`${hostGatewayName}:host-gateway`],
      // The router turns forwarding on by itself. With a rate limit, most refused datagrams would get no error.
      Sysctls: { 'net.ipv4.ip_forward': '0', 'net.ipv4.icmp_ratelimit': '0' },
    },
    NetworkingConfig: { EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address: router.address }, MacAddress } } },
  };
  const spec = finishContainerSpec(context, routerName(router.cluster), options, [], { [labels.kind]: 'router' });
  return { ...spec, options: { ...spec.options, ...passSettings(router) } };
}

/**
 * Resolves once the router enforces a list. An existing router keeps its program and its list, which only `up` changes.
 * @throws DevclusterError CANNOT_ISOLATE, DOCKER_TIMEOUT
 */
export async function startRouter(docker: Docker, spec: ContainerSpec, limits = defaultLimits): Promise<void> {
  const existing = await inspectOwnRouter(docker, spec);
  if (existing?.state === 'running' && (await fetchSettingsInForce(docker, spec.name))) return;
  if (existing?.state === 'paused') await ignoreStatuses(docker.getContainer(existing.id).unpause(), 409);
  if (existing?.state !== 'running')
    await startContainer(docker, { ...spec, hash: existing?.hash ?? spec.hash }, new Set());
  // A router that Docker keeps restarting has said why in its last run.
  const hadEnded = existing?.state === 'exited';
  const since = hadEnded ? Date.parse(existing.finishedAt) / 1000 : 0;
  const { problem, cause } = await waitForStatus(docker, spec.name, since, limits);
  if (problem === undefined) return;
  await stopForGood(docker, spec.name).catch(fallBackTo(undefined));
  throw createIsolationError(problem, cause ? remedies[cause] : 'Try again, and report it if it stays');
}

/**
 * Gives an existing router these settings. One that doesn't run as specified, or that doesn't confirm them, is replaced.
 * @throws DevclusterError CANNOT_ISOLATE
 */
export async function updateRouter(docker: Docker, spec: ContainerSpec, settings: RouterSettings): Promise<void> {
  const existing = await inspectOwnRouter(docker, spec);
  const isCurrent = existing?.state === 'running' && existing.hash === spec.hash;
  if (isCurrent && (await sendSettings(docker, spec.name, settings))) return;
  if (existing) await removeContainer(docker.getContainer(existing.id));
  await startRouter(docker, spec);
}

async function inspectOwnRouter(docker: Docker, spec: ContainerSpec): Promise<InspectedContainer | undefined> {
  const existing = await inspectContainer(docker, spec.name);
  return existing?.cluster === spec.options.Labels?.[labels.cluster] ? existing : undefined;
}

/** @param since the time in seconds since 1970 before which the log is that of an earlier run */
async function waitForStatus(docker: Docker, name: string, since: number, limits: RouterLimits): Promise<RouterStatus> {
  const notReported = new Error('the router has not reported yet');
  const readStatus = async () => {
    const status = await fetchLastStatus(docker, name, { since });
    if (!status) throw notReported;
    return status;
  };
  const retryable = (error: unknown) => error === notReported;
  return retry(readStatus, { delayMs: 10, maxDelayMs: 20, ...limits, retryable }).catch((error) => {
    if (!retryable(error)) throw error;
    const message = `The router that isolates the cluster didn't start within ${limits.timeoutMs / 1000} s`;
    throw createDockerTimeout(message, '`timeouts.service` and `timeouts.up` allow more time');
  });
}

export async function inspectRouter(docker: Docker, router: RouterSpec): Promise<RouterReport> {
  const name = routerName(router.cluster);
  const [containers, allowed] = await Promise.all([
    listNamedContainers(docker, router.cluster, [name]),
    fetchListInForce(docker, router),
  ]);
  return { name, state: containerState(containers.find((each) => each.name === name)), allowed };
}

/** Returns the list that the router enforces, or with which it would start. A missing router would get the planned one. */
export async function fetchListInForce(docker: Docker, planned: RouterSpec): Promise<readonly string[]> {
  const name = routerName(planned.cluster);
  return ((await fetchSettingsInForce(docker, name)) ?? (await fetchFirstSettings(docker, name)) ?? planned).allowed;
}
